import { CodedError } from '#base';
import { CONFLICT_TEXTS } from '#client/clinical/hl7';

/** Each text completes the sentence "The message is held because …". */
export const HOLD_TEXTS = {
  parked: 'its patient is not in your care',
  'not-in-care': 'its patient is not in your care, and somebody may be waiting for this urgent result',
  'unknown-patient':
    'no patient in your care has this number, but one has the same given name and date of birth',
  'patients-unreadable': 'it may be about a patient in your care whose details the server cannot read',
  'no-number': 'it has no number from a system that is declared unique',
  'several-patients': 'its numbers belong to more than one patient',
  'details-differ':
    'the name, sex, date of birth, birth order or another number differs from the patient’s record',
  'number-in-doubt':
    'it identifies its patient only by a number that was retired, or was also sent with other details',
  'moved-from-patient':
    'it moves a visit or other data away from a patient in your care, whose record must be corrected by hand',
  'merge-of-records':
    'it merges two patients who each have a record, so one must first be closed as a duplicate',
  'record-incomplete':
    'the server cannot read the patient’s full record, or a doctor has yet to merge its duplicate',
  erased: 'the patient has erased an entry that it would bring back',
  network: 'the network is not answering',
  delayed: 'it has an urgent result, and has waited for over two minutes to be filed',
  failed: 'storing it failed; the server’s log has the code',
  unreadable: 'the server cannot read it',
  'too-large': 'it is too large, so only its beginning was saved',
  'partly-read': 'only a part of it could be added to the patient’s record',
  ...CONFLICT_TEXTS,
} as const;

export type HoldReason = keyof typeof HOLD_TEXTS;

/** Thrown when a message must be held. */
export class Hold extends CodedError<HoldReason> {
  override readonly name = 'Hold';

  constructor(code: HoldReason) {
    super(code, { message: HOLD_TEXTS[code] });
  }
}
