import { at, codingsOf, isObject, lookupOwn, objectsOf, resourceTypeOf, textOf } from './resource.ts';
import { toR4 } from './fhir-versions/to-r4.ts';
import { HL7_ORIGINAL_SYSTEM } from './codes/hl7-names.ts';
import { LOINC, VITAL_SIGN_CODES } from './codes/vital-sign-codes.ts';

/**
 * The categories by which records are filed and shared (SCHEME 3). The list is short, so that a patient can
 * easily choose among them.
 */
export const CATEGORIES = [
  'demographics',
  'vital-signs',
  'laboratory',
  'imaging',
  'medication',
  'immunization',
  'allergy',
  'condition',
  'procedure',
  'encounter',
  'care-plan',
  'survey',
  'social-history',
  'document',
  'device',
  'administrative',
  'emergency',
  'other',
] as const;
/** One of `CATEGORIES`. */
export type Category = (typeof CATEGORIES)[number];

/** The types of a letter, a note or an added file. */
export const LETTER_TYPES = ['DocumentReference', 'Composition', 'Media'];

const BY_TYPE: Readonly<Record<string, Category>> = {
  Patient: 'demographics',
  Person: 'demographics',
  RelatedPerson: 'demographics',
  ImagingStudy: 'imaging',
  Medication: 'medication',
  MedicationRequest: 'medication',
  MedicationStatement: 'medication',
  MedicationAdministration: 'medication',
  MedicationDispense: 'medication',
  Immunization: 'immunization',
  ImmunizationRecommendation: 'immunization',
  AllergyIntolerance: 'allergy',
  AdverseEvent: 'allergy',
  Condition: 'condition',
  ClinicalImpression: 'condition',
  FamilyMemberHistory: 'condition',
  Procedure: 'procedure',
  ServiceRequest: 'procedure',
  Encounter: 'encounter',
  EpisodeOfCare: 'encounter',
  Appointment: 'encounter',
  CarePlan: 'care-plan',
  CareTeam: 'care-plan',
  Goal: 'care-plan',
  QuestionnaireResponse: 'survey',
  Specimen: 'laboratory',
  DocumentReference: 'document',
  Composition: 'document',
  Binary: 'document',
  Media: 'document',
  Device: 'device',
  DeviceMetric: 'device',
  DeviceUseStatement: 'device',
  Organization: 'administrative',
  Practitioner: 'administrative',
  PractitionerRole: 'administrative',
  Location: 'administrative',
  Coverage: 'administrative',
  Claim: 'administrative',
  ClaimResponse: 'administrative',
  ExplanationOfBenefit: 'administrative',
};

/** The second category of the clinical types whose main one is `other`. */
export const ADDED_BY_TYPE: Readonly<Record<string, Category>> = {
  Flag: 'condition',
  DetectedIssue: 'condition',
  ImmunizationEvaluation: 'immunization',
  MolecularSequence: 'laboratory',
  ImagingSelection: 'imaging',
  BiologicallyDerivedProduct: 'procedure',
  AppointmentResponse: 'encounter',
  DeviceRequest: 'device',
  VisionPrescription: 'device',
  SupplyRequest: 'device',
  SupplyDelivery: 'device',
  NutritionOrder: 'care-plan',
  RequestGroup: 'care-plan',
  Task: 'care-plan',
  BodyStructure: 'document',
  DocumentManifest: 'document',
  GuidanceResponse: 'document',
  List: 'document',
  NutritionIntake: 'document',
  ResearchSubject: 'document',
  RiskAssessment: 'document',
  Substance: 'document',
};

/** Codes of observation-category and of diagnostic service sections (HL7 table 0074). */
const BY_CODE: Readonly<Record<string, Category>> = {
  'vital-signs': 'vital-signs',
  laboratory: 'laboratory',
  imaging: 'imaging',
  survey: 'survey',
  'social-history': 'social-history',
  procedure: 'procedure',
  LAB: 'laboratory',
  HM: 'laboratory',
  MB: 'laboratory',
  CH: 'laboratory',
  RAD: 'imaging',
  CT: 'imaging',
  NMR: 'imaging',
  CUS: 'imaging',
};

function categoryByCode(resource: unknown): Category | undefined {
  if (!isObject(resource)) return undefined;
  return objectsOf(resource['category'])
    .flatMap((concept) => objectsOf(concept['coding']))
    .flatMap((coding) => lookupOwn(BY_CODE, textOf(coding['code']) ?? '') ?? [])[0];
}

/**
 * The main category of a FHIR resource. The ids of imported records depend on it, so it never changes. A directive,
 * an alert or a clinical entry under `other` is filed under a second category too.
 *
 * Observations and reports are classified by their category codes. Failing that, an Observation is classified by its LOINC
 * code if it is a vital sign. Other resources are classified by type, and anything unrecognised is `other`.
 */
export function categoryOf(resource: unknown): Category {
  return categoryAsWritten(toR4(resource));
}

/**
 * Whether a resource is a laboratory result. Observations without a category count, because external
 * laboratories often send none.
 */
export const isLabResult = (resource: unknown): boolean =>
  categoryOf(resource) === 'laboratory' ||
  (resourceTypeOf(resource) === 'Observation' &&
    categoryOf(resource) === 'other' &&
    at(resource, 'category') === undefined);

/** The categories in which resources of a type are normally filed. */
export function categoriesOfType(resourceType: string): Category[] {
  const isFiledByCode = resourceType === 'Observation' || resourceType === 'DiagnosticReport';
  const added = lookupOwn(ADDED_BY_TYPE, resourceType) ?? [];
  return [categoryAsWritten({ resourceType }), isFiledByCode ? Object.values(BY_CODE) : added].flat();
}

/** The code of the List in which a clinician confirms the medication. It is filed with the medicines. */
export const CONFIRMATION_CODE = { system: 'urn:phr-mesh:list', code: 'confirmed-medication' };

export const isMedicationConfirmation = (resource: unknown): boolean =>
  resourceTypeOf(resource) === 'List' &&
  codingsOf(at(resource, 'code')).some(
    ({ system, code }) => system === CONFIRMATION_CODE.system && code === CONFIRMATION_CODE.code,
  );

/**
 * The category of a resource before it is converted to R4. Earlier releases filed resources under this
 * category.
 */
export function categoryAsWritten(resource: unknown): Category {
  const type = resourceTypeOf(resource);
  if (type === 'Observation') {
    const byCode = categoryByCode(resource);
    if (byCode) return byCode;
    const codings = isObject(resource) ? codingsOf(resource['code']) : [];
    return codings.some((c) => c.system === LOINC && VITAL_SIGN_CODES.has(c.code)) ? 'vital-signs' : 'other';
  }
  if (isMedicationConfirmation(resource)) return 'medication';
  if (type === 'DiagnosticReport') return categoryByCode(resource) ?? 'document';
  if (type === 'DocumentReference' && isObject(resource)) {
    // An original HL7 message is filed with its results, so that sharing documents does not reveal them.
    const code = codingsOf(resource['category']).find(({ system }) => system === HL7_ORIGINAL_SYSTEM)?.code;
    if (code !== undefined) return lookupOwn(BY_CODE, code) ?? (code === 'document' ? code : 'encounter');
  }
  return lookupOwn(BY_TYPE, type) ?? 'other';
}
