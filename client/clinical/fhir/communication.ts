import type { Authored } from './encode-resource.ts';
import { personReference } from './consent.ts';
import { objectsOf, textOf, type JsonObject } from '../resource.ts';

/** The sender or recipient of a message. */
export interface MessageParty {
  /** The party's id in hex. */
  readonly id: string;
  readonly type: 'Patient' | 'Practitioner' | 'RelatedPerson';
  /** The party's name; empty if the writer does not know it. */
  readonly name: string;
}

export interface MessageInit {
  readonly id: string;
  /** The `Patient/…` reference of the record's owner. */
  readonly subject: string;
  readonly from: MessageParty;
  readonly to: MessageParty;
  /** Date and time with zone. */
  readonly sent: string;
  readonly text: string;
  /** The id of the message that this one replies to. */
  readonly answers?: string;
}

const referenceTo = ({ id, type, name }: MessageParty) => ({
  ...personReference(id, type),
  ...(name === '' ? {} : { display: name }),
});

/** Builds a FHIR R4 Communication for a message between a patient and a doctor. */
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

/** Maximum length of a message, in characters. */
export const MESSAGE_LENGTH_MAX = 4_000;

/**
 * The keyword that finds all messages between a patient and this doctor in the patient's record.
 *
 * @param doctor id in hex
 */
export const messageKeyword = (doctor: string): string => `message:${doctor}`;

/** The text of a message; '' if it contains only a file. */
export const messageTextOf = (message: JsonObject): string =>
  objectsOf(message['payload'])
    .flatMap(({ contentString }) => textOf(contentString) ?? [])
    .join('\n');
