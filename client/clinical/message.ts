import { objectsOf, textOf, type JsonObject } from './resource.ts';

/** Characters: what a text of ours may have. */
export const MESSAGE_LENGTH_MAX = 4_000;

/** Under which all messages between a patient and this doctor are found in her record. @param doctor id in hex */
export const messageKeyword = (doctor: string): string => `message:${doctor}`;

/** What it says; '' for one that is only a file. */
export const messageTextOf = (message: JsonObject): string =>
  objectsOf(message['payload'])
    .flatMap(({ contentString }) => textOf(contentString) ?? [])
    .join('\n');
