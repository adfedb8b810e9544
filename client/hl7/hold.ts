import { CONFLICT_TEXTS } from '#client/clinical/hl7';

/** Each text completes the sentence "The message is held because …". */
export const HOLD_TEXTS = {
  'unknown-patient': 'no patient in your care has this number',
  'no-number': 'it has no number from a system that is declared unique',
  'several-patients': 'its numbers belong to more than one patient',
  'details-differ': 'the name, sex, date of birth or another number differs from the patient’s record',
  'merge-of-records':
    'it merges two patients who each have a record, so one must first be closed as a duplicate',
  'record-incomplete': 'the server cannot read the patient’s full record',
  erased: 'the patient has erased an entry that it would bring back',
  network: 'the network is not answering',
  failed: 'storing it failed; the server’s log has the code',
  unreadable: 'it is damaged on disk, or does not fit the server’s current settings',
  ...CONFLICT_TEXTS,
} as const;

export type HoldReason = keyof typeof HOLD_TEXTS;

/** A message has to wait. */
export class Hold extends Error {
  override readonly name = 'Hold';
  readonly code: HoldReason;

  constructor(code: HoldReason) {
    super(HOLD_TEXTS[code]);
    this.code = code;
  }
}
