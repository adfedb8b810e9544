import type * as z from 'zod/mini';
import { encodeObservation } from '../vitals/vital-signs-profile.ts';
import { codingsOf, memoizeFrozen } from '../resource.ts';
import { LOINC, VITAL_SIGN_CODES } from '../codes/vital-sign-codes.ts';
import { encodeAs } from './encode-as.ts';
import { auditEventSchema, consentSchema, provenanceSchema } from './schemas/consent-audit.ts';
import {
  allergyIntoleranceSchema,
  conditionSchema,
  diagnosticReportSchema,
  medicationStatementSchema,
  observationSchema,
} from './schemas/clinical.ts';
import {
  binarySchema,
  bundleSchema,
  communicationSchema,
  compositionSchema,
  documentReferenceSchema,
} from './schemas/documents.ts';
import { deviceSchema, organizationSchema, patientSchema, practitionerSchema } from './schemas/people.ts';

/** Schemas of the types that we write. They are strict, so that errors are caught at the source. */
export const RESOURCE_SCHEMAS = {
  Patient: patientSchema,
  Practitioner: practitionerSchema,
  Organization: organizationSchema,
  Observation: observationSchema,
  DocumentReference: documentReferenceSchema,
  Binary: binarySchema,
  DiagnosticReport: diagnosticReportSchema,
  Device: deviceSchema,
  Consent: consentSchema,
  AuditEvent: auditEventSchema,
  Provenance: provenanceSchema,
  Bundle: bundleSchema,
  AllergyIntolerance: allergyIntoleranceSchema,
  Condition: conditionSchema,
  MedicationStatement: medicationStatementSchema,
  Composition: compositionSchema,
  Communication: communicationSchema,
} as const;
export type AuthoredType = keyof typeof RESOURCE_SCHEMAS;
export type Authored<T extends AuthoredType> = z.infer<(typeof RESOURCE_SCHEMAS)[T]>;
type AnyAuthored = { [T in AuthoredType]: Authored<T> }[AuthoredType];

/**
 * Encodes a resource that we author as compact JSON. A vital sign with a profiled code must also match the
 * profile (unit, plausible value, category), unless it holds sampled data.
 *
 * @throws RecordsError `profile-violated`
 */
export function encodeResource(resource: AnyAuthored): Uint8Array {
  // The profile's schema is stricter than the type's, so it is the only check needed.
  if (resource.resourceType === 'Observation' && isVitalSign(resource)) return encodeObservation(resource);
  return encodeAs(RESOURCE_SCHEMAS[resource.resourceType], resource);
}

const isVitalSignCode = memoizeFrozen((concept) =>
  codingsOf(concept).some(({ system, code }) => system === LOINC && VITAL_SIGN_CODES.has(code)),
);
const isVitalSign = ({ valueSampledData, code }: Authored<'Observation'>): boolean =>
  valueSampledData === undefined && isVitalSignCode(code);
