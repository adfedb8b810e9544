import type { Authored } from './encode-resource.ts';
import { personReference } from './consent.ts';
import { objectsOf, textOf, type JsonObject } from '../resource.ts';

/** One of the two who write to each other. */
export interface MessageParty {
  /** Hex. */
  readonly id: string;
  readonly type: 'Patient' | 'Practitioner' | 'RelatedPerson';
  /** Empty when the writer does not know it. */
  readonly name: string;
}

export interface MessageInit {
  readonly id: string;
  /** `Patient/…` in whose record it is. */
  readonly subject: string;
  readonly from: MessageParty;
  readonly to: MessageParty;
  /** With zone. */
  readonly sent: string;
  readonly text: string;
  /** Id of the message that it answers. */
  readonly answers?: string;
}

const referenceTo = ({ id, type, name }: MessageParty) => ({
  ...personReference(id, type),
  ...(name === '' ? {} : { display: name }),
});

/** What a patient and a doctor write to each other, as a Communication of FHIR R4. */
export const messageResource = (init: MessageInit): Authored<'Communication'> => ({
  resourceType: 'Communication',
  id: init.id,
  ...(init.answers === undefined ? {} : { inResponseTo: [{ reference: `Communication/${init.answers}` }] }),
  status: 'completed',
  subject: { reference: init.subject },
  sent: init.sent,
  recipient: [referenceTo(init.to)],
  sender: referenceTo(init.from),
  payload: [{ contentString: init.text }],
});

/** Characters: what a text of ours may have. */
export const MESSAGE_LENGTH_MAX = 4_000;

/** Under which all messages between a patient and this doctor are found in her record. @param doctor id in hex */
export const messageKeyword = (doctor: string): string => `message:${doctor}`;

/** What it says; '' for one that is only a file. */
export const messageTextOf = (message: JsonObject): string =>
  objectsOf(message['payload'])
    .flatMap(({ contentString }) => textOf(contentString) ?? [])
    .join('\n');
