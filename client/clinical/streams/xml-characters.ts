/**
 * Characters that XML 1.0 forbids, both literal and as references. Phones and clinics write them into names
 * and notes.
 */
// oxlint-disable-next-line no-control-regex -- this is the place that takes them out
const FORBIDDEN = /[\u0000-\u0008\u000B\u000C\u000E-\u001F\uFFFE\uFFFF]/g;
const FORBIDDEN_REFERENCE = /&#(?:x0*(?:[0-8bcef]|1[\da-f])|0*(?:[0-8]|1[124-9]|2\d|3[01]));/gi;

export function stripInvalidXmlCharacters(text: string): string {
  FORBIDDEN.lastIndex = 0;
  return FORBIDDEN.test(text) ? text.replaceAll(FORBIDDEN, '') : text;
}

/** @param text must not end in the middle of a character reference */
export const stripInvalidXmlReferences = (text: string): string =>
  text.includes('&#') ? text.replaceAll(FORBIDDEN_REFERENCE, '') : text;

/** Whether a saxes error is only about a blank line or a comment before the XML declaration. */
export const isLateDeclaration = ({ message }: Error): boolean =>
  message.includes('declaration must be at the start');
