/**
 * Repeats as an entry what a summary's section says only in its narrative, such as a letter's allergy or "this list may be
 * incomplete". Other software takes the entries for the whole section, and hides the narrative.
 */
import { utf8 } from '#crypto';
import type { SummarySection } from '../display/index.ts';
import { toBase64 } from '../fhir/attachment.ts';
import { withOrigin } from '../identity/origin.ts';
import type { SummaryEntry } from './ips-composition.ts';
import { derivedUrl } from './ips-entries.ts';

export interface SectionText {
  /** The DocumentReference. An import skips it, because it reads the same text from the narrative. */
  readonly document: SummaryEntry;
  /**
   * An empty List, which an import stores under the skipped document's URL. Every release takes a section with a missing
   * entry for unreadable, and quotes any other type of resource a second time.
   */
  readonly standIn: SummaryEntry;
}

/**
 * The lines that a reader of the entries would miss. There are none if the section only has a caveat and no entry, because
 * its `emptyReason` then says so.
 * @param listed the section's entries
 * @param elsewhere its other resources, whose types the IPS does not allow in it
 */
export function uncodedLines(
  section: SummarySection,
  listed: readonly SummaryEntry[],
  elsewhere: readonly SummaryEntry[],
): string[] {
  const { code, lines, quotes, notes = [], omitted, isDoubtful } = section;
  // The List with which a clinician confirms the medication names no further medicine.
  const hasOthers = elsewhere.some(({ resource }) => resource.resourceType !== 'List');
  const hasQuote = quotes.some((quote) => !notes.includes(quote));
  const hasCaveat = listed.length > 0 && (notes.length > 0 || isDoubtful === true);
  return code !== '' && (hasOthers || hasQuote || hasCaveat)
    ? [...(hasOthers ? lines : []), ...quotes, ...omitted]
    : [];
}

export function sectionText(
  { title, code }: SummarySection,
  lines: readonly string[],
  summary: { readonly url: string; readonly patient: string; readonly date: string },
): SectionText {
  const documentUrl = derivedUrl(`${summary.url}#text ${code}`);
  const standInUrl = derivedUrl(`${summary.url}#stand-in ${code}`);
  const subject = { reference: summary.patient };
  const text = lines.join('\n');
  const document = {
    resourceType: 'DocumentReference',
    status: 'current',
    type: { coding: [{ system: 'http://loinc.org', code }], text: title },
    subject,
    date: summary.date,
    description: text,
    content: [
      { attachment: { contentType: 'text/plain; charset=utf-8', data: toBase64(utf8(text)), title } },
    ],
    context: { related: [{ reference: standInUrl }] },
  };
  const standIn = {
    resourceType: 'List',
    id: standInUrl.slice('urn:uuid:'.length),
    status: 'current',
    mode: 'snapshot',
    title: 'Placeholder for a text in the patient summary',
    subject,
    date: summary.date,
  };
  return {
    document: { fullUrl: documentUrl, resource: document },
    standIn: { fullUrl: standInUrl, resource: withOrigin(standIn, { fullUrl: documentUrl }) },
  };
}
