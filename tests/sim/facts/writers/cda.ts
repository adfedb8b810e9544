/** Writes a fact as a C-CDA document with one section. */
import { escapeXml, printedRange, printedValue, type Wording } from '../wording.ts';
import { hl7Time } from './hl7.ts';

export interface CdaDraft {
  title: string;
  section: { code: string | undefined; title: string };
  /** Each column's heading and cell. */
  columns: [heading: string, cell: string][];
  shape: 'table' | 'list' | 'paragraph';
  /** Coded entries, as XML. */
  entries: string;
}

export function writeCda(wording: Wording): CdaDraft {
  const { topic, name, value, unit } = wording;
  const status = (ended: string): string => (wording.event === 'stop' ? ended : 'Active');
  const draft = (code: string, title: string, columns: Record<string, string>): CdaDraft => ({
    title: topic.kind === 'note' ? name : 'Summary of care',
    section: { code, title },
    columns: Object.entries(columns),
    shape: 'table',
    entries: '',
  });
  if (topic.kind === 'allergy')
    return draft('48765-2', 'Allergies', { Substance: name, Reaction: value, Status: status('Inactive') });
  if (topic.kind === 'medicine')
    return draft('10160-0', 'Medications', {
      Medication: name,
      Instructions: value,
      Status: status('Completed'),
    });
  if (topic.kind === 'condition')
    return draft('11450-4', 'Problems', { Problem: name, Status: status('Resolved') });
  if (topic.kind === 'note')
    return { ...draft('51848-0', 'Assessment', { Text: value }), shape: 'paragraph' };
  return draft('30954-2', 'Results', {
    Test: name,
    Result: `${printedValue(wording)} ${unit?.text ?? ''}`,
    Range: printedRange(wording),
  });
}

export function cdaText(
  { title, section, columns, shape, entries }: CdaDraft,
  { person, serial, timeMs, clock }: Wording,
): string {
  const cells = (tag: string, index: 0 | 1): string =>
    `<tr>${columns.map((column) => `<${tag}>${escapeXml(column[index])}</${tag}>`).join('')}</tr>`;
  const line = escapeXml(columns.map(([, cell]) => cell).join(', '));
  const text = {
    table: `<table><thead>${cells('th', 0)}</thead><tbody>${cells('td', 1)}</tbody></table>`,
    list: `<list><item>${line}</item></list>`,
    paragraph: `<paragraph>${line}</paragraph>`,
  }[shape];
  const loinc = (code: string): string => `<code code="${code}" codeSystem="2.16.840.1.113883.6.1"/>`;
  return `<?xml version="1.0" encoding="UTF-8"?>
<ClinicalDocument xmlns="urn:hl7-org:v3" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
<typeId root="2.16.840.1.113883.1.3" extension="POCD_HD000040"/><id root="2.16.840.1.113883.19.5" extension="${serial}"/>
${loinc('34133-9')}<title>${title}</title><effectiveTime value="${hl7Time(timeMs, clock)}"/>
<confidentialityCode code="N" codeSystem="2.16.840.1.113883.5.25"/>
<recordTarget><patientRole><id root="2.16.840.1.113883.19.5.1" extension="${person.number}"/><patient>
<name>${person.given
    .split(' ')
    .map((given) => `<given>${given}</given>`)
    .join('')}<family>${person.family}</family></name>
<administrativeGenderCode code="${person.sex === 'male' ? 'M' : 'F'}" codeSystem="2.16.840.1.113883.5.1"/>
<birthTime value="${person.birthDate.replaceAll('-', '')}"/></patient></patientRole></recordTarget>
<component><structuredBody><component><section>${section.code ? loinc(section.code) : ''}<title>${section.title}</title>
<text>${text}</text>${entries}</section></component></structuredBody></component></ClinicalDocument>`;
}
