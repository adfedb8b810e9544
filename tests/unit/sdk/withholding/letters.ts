const CODES = {
  Allergies: '48765-2',
  Medicines: '10160-0',
  Problems: '11450-4',
  Directives: '42348-3',
  Alerts: '104605-1',
  Course: '8648-8',
};

export const RESTRICTED_CODE = '<confidentialityCode code="R" codeSystem="2.16.840.1.113883.5.25"/>';

/** A CDA document with the title `zqtitle`. `header` and `section` are further markup for those places. */
export function letter(
  year: number,
  sections: Partial<typeof CODES>,
  { header = '', section = '' } = {},
): File {
  const body = Object.entries(sections).map(
    ([title, text]) =>
      `<component><section><code code="${CODES[title as keyof typeof CODES]}"/><title>${title}</title><text>${text}</text>${section}</section></component>`,
  );
  const xml = `<ClinicalDocument xmlns="urn:hl7-org:v3"><title>zqtitle</title><effectiveTime value="${year}0310"/>${header}<component><structuredBody>${body.join('')}</structuredBody></component></ClinicalDocument>`;
  return new File([xml], `${year}.xml`);
}
