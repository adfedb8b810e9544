import type { PatientIdentityView } from './record/patient-identity.ts';

/** So that the longest text of the form and a name are one reason together. */
const NAME_LENGTH_MAX = 120;
const NOBODY = '?';
const NAMED = /^([^\n]{1,120}?) \((\d{4}-\d\d-\d\d|\?)\): ([^]*)$/;

/**
 * The reason of an emergency with whom it is about in front: it is sealed to those who vouch and judge, who at another institution
 * know the patient by no name. It stays a sentence, for the command line and for older pages.
 */
export function encodeEmergencyReason(about: PatientIdentityView | undefined, text: string): string {
  const name = about?.name.replaceAll(/\s+/g, ' ').trim().slice(0, NAME_LENGTH_MAX) ?? '';
  const born = /^\d{4}-\d\d-\d\d$/.test(about?.born ?? '') ? about?.born : '?';
  if (name !== '') return `${name} (${born}): ${text}`;
  // Words that only look like a name are not to be taken for one.
  return NAMED.test(text) ? `${NOBODY} (?): ${text}` : text;
}

/** The counterpart. `about` is the doctor's word, which nobody has checked. */
export function decodeEmergencyReason(encoded: string): { about: PatientIdentityView | null; text: string } {
  const [, name, born = '?', text = ''] = NAMED.exec(encoded) ?? [];
  if (name === undefined) return { about: null, text: encoded };
  return { about: name === NOBODY ? null : { name, born: born === '?' ? '' : born }, text };
}
