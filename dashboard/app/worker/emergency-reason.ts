import type { PatientIdentityView } from './record/patient-identity.ts';

/** Maximum name length, chosen so that a name and the form's longest text fit into one reason. */
const NAME_LENGTH_MAX = 120;
const NOBODY = '?';
/** A year alone follows "born", since a reason without a name may begin with "Stroke (2019)". */
const NAMED = /^([^\n]{1,120}?) \((?:(\d{4}-\d\d-\d\d)|born (\d{4})|\?)\): ([^]*)$/;

/**
 * Prefixes an emergency's reason with the patient's identity, since countersigners and reviewers at another
 * institution do not know the name. The result is still a readable sentence, for the command line and older
 * pages.
 */
export function encodeEmergencyReason(about: PatientIdentityView | undefined, text: string): string {
  const name = about?.name.replaceAll(/\s+/g, ' ').trim().slice(0, NAME_LENGTH_MAX) ?? '';
  const [, day, year] = /^(\d{4}-\d\d-\d\d)$|^(\d{4})/.exec(about?.born ?? '') ?? [];
  const born = day ?? (year === undefined ? '?' : `born ${year}`);
  if (name !== '') return `${name} (${born}): ${text}`;
  // If the text merely looks like it has a name prefix, add a placeholder prefix so that it is not misparsed.
  return NAMED.test(text) ? `${NOBODY} (?): ${text}` : text;
}

/** The inverse of `encodeEmergencyReason`. `about` is the doctor's unverified claim. */
export function decodeEmergencyReason(encoded: string): { about: PatientIdentityView | null; text: string } {
  const [, name, day, year, text = ''] = NAMED.exec(encoded) ?? [];
  if (name === undefined) return { about: null, text: encoded };
  return { about: name === NOBODY ? null : { name, born: day ?? year ?? '' }, text };
}
