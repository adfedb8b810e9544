/** What every reader needs of a message. The rest, in `communication.ts`, loads on demand. */
import { objectsOf, textOf, type JsonObject } from '../resource.ts';

export const NOTIFICATION = [
  {
    coding: [
      { system: 'http://terminology.hl7.org/CodeSystem/communication-category', code: 'notification' },
    ],
  },
];

/** The text of a message; '' if it contains only a file. */
export const messageTextOf = (message: JsonObject): string =>
  objectsOf(message['payload'])
    .flatMap(({ contentString }) => textOf(contentString) ?? [])
    .join('\n');
