import { inverted, terminologyOf } from '../codes/standard-codes.ts';

/** The other code systems for clinical facts, by address and OID. Billing, status and format codes are not searchable. */
const PREFIXES = inverted({
  rxnorm: 'www.nlm.nih.gov/research/umls/rxnorm urn:oid:2.16.840.1.113883.6.88',
  cvx: 'hl7.org/fhir/sid/cvx urn:oid:2.16.840.1.113883.12.292',
  'icd-10': 'hl7.org/fhir/sid/icd-10 urn:oid:2.16.840.1.113883.6.3',
  'icd-10-cm': 'hl7.org/fhir/sid/icd-10-cm urn:oid:2.16.840.1.113883.6.90',
  'icd-10-gm': 'hl7.org/fhir/sid/icd-10-gm fhir.de/codesystem/bfarm/icd-10-gm',
  atc: 'fhir.de/codesystem/bfarm/atc www.whocc.no/atc urn:oid:2.16.840.1.113883.6.73',
  dcm: 'dicom.nema.org/resources/ontology/dcm urn:oid:1.2.840.10008.2.16.4',
});
const KNOWN_PREFIXES = new Set(['loinc', 'snomed', ...PREFIXES.values()]);

/** The prefix of a system's keywords, however the system is spelled. Undefined if its codes are not searchable. */
export function codePrefixOf(system: string): string | undefined {
  const prefix =
    terminologyOf(system) ?? PREFIXES.get(system.toLowerCase().replaceAll(/^https?:\/\/|\/$/g, ''));
  return KNOWN_PREFIXES.has(prefix ?? '') ? prefix : undefined;
}

export const isCodeKeyword = (keyword: string): boolean =>
  KNOWN_PREFIXES.has(/^([^:]+):./.exec(keyword)?.[1] ?? '');

/** The indexed form of a normalised `system|code`. Normalising shortens only some of these systems. */
export function codeKeywords(keyword: string): string[] {
  const [system = '', ...code] = keyword.split('|');
  const prefix = codePrefixOf(system);
  return prefix === undefined ? [] : [`${prefix}:${code.join('|')}`];
}

/** Marks a record whose codes were tagged under every spelling of their system. Readers check the others themselves. */
export const CODED_KEYWORD = 'codes:1';

/** The resource types that get that mark. */
export const CODED_TYPES: readonly string[] = [
  'AllergyIntolerance',
  'Condition',
  'DiagnosticReport',
  'DocumentReference',
  'Encounter',
  'FamilyMemberHistory',
  'ImagingStudy',
  'Immunization',
  'Medication',
  'MedicationAdministration',
  'MedicationDispense',
  'MedicationRequest',
  'MedicationStatement',
  'Observation',
  'Procedure',
  'ServiceRequest',
];
