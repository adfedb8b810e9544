/** Code systems for clinical facts. Billing, status and format codes are not searchable. */
export const CLINICAL: Readonly<Record<string, string>> = {
  'http://loinc.org': 'loinc',
  'http://snomed.info/sct': 'snomed',
  'http://www.nlm.nih.gov/research/umls/rxnorm': 'rxnorm',
  'http://hl7.org/fhir/sid/cvx': 'cvx',
  'http://hl7.org/fhir/sid/icd-10': 'icd-10',
  'http://hl7.org/fhir/sid/icd-10-cm': 'icd-10-cm',
  'http://hl7.org/fhir/sid/icd-10-gm': 'icd-10-gm',
  'http://fhir.de/CodeSystem/bfarm/icd-10-gm': 'icd-10-gm',
  'http://fhir.de/CodeSystem/bfarm/atc': 'atc',
  'http://www.whocc.no/atc': 'atc',
  'http://dicom.nema.org/resources/ontology/DCM': 'dcm',
};

/** The indexed form of a normalised `system|code`. Normalising shortens only some of these systems. */
export const codeKeywords = (keyword: string): string[] =>
  Object.entries(CLINICAL).flatMap(([system, prefix]) =>
    keyword.startsWith(`${system.toLowerCase()}|`) ? `${prefix}:${keyword.slice(system.length + 1)}` : [],
  );
