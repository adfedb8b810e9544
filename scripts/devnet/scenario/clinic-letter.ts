import { DAY_MS } from '#base';
import type { ClinicPerson } from './clinic-people.ts';

const row = (tag: string, cells: readonly string[]): string =>
  `<tr>${cells.map((cell) => `<${tag}>${cell}</${tag}>`).join('')}</tr>`;
const table = (headings: readonly string[], ...rows: (readonly string[])[]): string =>
  `<table><thead>${row('th', headings)}</thead><tbody>${rows.map((cells) => row('td', cells)).join('')}</tbody></table>`;
const section = (code: string, title: string, text: string): string =>
  `<component><section><code code="${code}" codeSystem="2.16.840.1.113883.6.1"/><title>${title}</title><text>${text}</text></section></component>`;

/** An invented hospital's discharge summary of three months ago, as a CDA document. */
export function dischargeSummary({ given, family, birthDate = '' }: ClinicPerson, endMs: number): File {
  const day = new Date(endMs - 90 * DAY_MS).toISOString().slice(0, 10);
  const sections = [
    section(
      '8648-8',
      'Hospital course',
      '<paragraph>Admitted for two nights with fever and pain in the left flank. Her lips swelled after the first dose of cefalexin, so we changed to ciprofloxacin. She recovered well.</paragraph>',
    ),
    section(
      '48765-2',
      'Allergies',
      table(
        ['Substance', 'Reaction', 'Severity', 'Status'],
        ['Cefalexin', 'Swollen lips', 'Moderate', 'Active'],
      ),
    ),
    section(
      '11450-4',
      'Problems',
      table(
        ['Problem', 'Onset', 'Status'],
        ['Iron deficiency anaemia', day, 'Active'],
        ['Pyelonephritis', day, 'Resolved'],
      ),
    ),
    section(
      '10183-2',
      'Discharge medications',
      table(
        ['Medication', 'Directions', 'Start', 'Status'],
        ['Ferrous sulfate 200 mg', 'One tablet a day', day, 'Active'],
      ),
    ),
    section(
      '30954-2',
      'Results',
      table(
        ['Test', 'Result', 'Range'],
        ['Haemoglobin', '10.4 g/dL', '12–16'],
        ['Ferritin', '6 µg/L', '15–150'],
      ),
    ),
    section(
      '18776-5',
      'Plan',
      '<paragraph>Please repeat the blood count and ferritin in three months.</paragraph><paragraph>An invented letter about an invented person.</paragraph>',
    ),
  ];
  const xml = `<?xml version="1.0" encoding="UTF-8"?>
<ClinicalDocument xmlns="urn:hl7-org:v3">
<title>Discharge summary</title><effectiveTime value="${day.replaceAll('-', '')}"/>
<recordTarget><patientRole><patient><name><given>${given}</given><family>${family}</family></name><birthTime value="${birthDate.replaceAll('-', '')}"/></patient></patientRole></recordTarget>
<author><assignedAuthor><assignedPerson><name><prefix>Dr</prefix><given>Paula</given><family>Imhof</family></name></assignedPerson><representedOrganization><name>Lakeside Hospital</name></representedOrganization></assignedAuthor></author>
<component><structuredBody>${sections.join('\n')}</structuredBody></component>
</ClinicalDocument>`;
  return new File([xml], 'discharge-summary.xml');
}
