/**
 * Gives an extract or a notice what FHIR requires of a Composition, so that other software does not refuse the warning
 * and keep the "no known allergy" that it contradicts. The stored form lacks these members, and must stay as it is.
 */
import { sha256, toHex, utf8 } from '#crypto';
import { extractSectionOf, isNotice, type ExtractSection } from '../fhir/extract.ts';
import { firstConceptCode } from '../datatypes/codeable-concept.ts';
import { objectsOf, type JsonObject, type Resource } from '../resource.ts';
import { ENGLISH_DISPLAY_MESSAGES } from '../wording/english.ts';
import { DATA_ABSENT_UNKNOWN } from './ips-entries.ts';

/** The name of each list, and the LOINC code of its section in a patient summary. */
const LISTS: Readonly<Record<ExtractSection, { name: string; code: string }>> = {
  directives: { name: 'directives', code: '42348-3' },
  allergies: { name: 'allergies', code: '48765-2' },
  alerts: { name: 'alerts', code: '104605-1' },
  conditions: { name: 'conditions', code: '11450-4' },
  drugs: { name: 'medicines', code: '10160-0' },
};

/**
 * Undefined for any other resource, and for an extract that is complete already.
 * @param patient the hex id of her account, or undefined if nothing else in the export names a patient. An import of that
 * file asks for nobody, and must not begin to because of an extract
 * @param timeMs when the extract was made
 */
export function completeExtract(
  stored: Resource,
  patient: string | undefined,
  timeMs: number,
): Uint8Array | undefined {
  const list = stored.resourceType === 'Composition' ? extractSectionOf(stored) : undefined;
  if (list === undefined || stored['author'] !== undefined) return undefined;
  const { name, code } = LISTS[list];
  const warning = `The shared ${name} may be incomplete`;
  const completeSection = (section: JsonObject): JsonObject => ({
    // Under the list's code, the `nilknown` of "Latex allergy: none" would deny every allergy.
    ...(firstConceptCode(section['emptyReason']) !== 'nilknown' && {
      code: { coding: [{ system: 'http://loinc.org', code }] },
    }),
    text: { status: 'generated', div: `<div xmlns="http://www.w3.org/1999/xhtml">${warning}.</div>` },
    ...section,
  });
  // An extract has its document's date. Any other would make an old "none known" look recent.
  const date = stored['date'] ?? (isNotice(stored) ? new Date(timeMs).toISOString().slice(0, 10) : undefined);
  const { resourceType, ...members } = stored;
  const content = {
    title: isNotice(stored) ? warning : ENGLISH_DISPLAY_MESSAGES.extract,
    ...(patient !== undefined && { subject: { reference: `Patient/${patient}` } }),
    author: [{ display: 'PHR Mesh' }],
    ...members,
    ...(date === undefined ? { _date: DATA_ABSENT_UNKNOWN } : { date }),
    section: objectsOf(stored['section']).map(completeSection),
  };
  const id = toHex(sha256(utf8(JSON.stringify(content)))).slice(0, 32);
  return utf8(JSON.stringify({ resourceType, id, ...content }));
}
