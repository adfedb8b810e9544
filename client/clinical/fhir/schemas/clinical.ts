import * as z from 'zod/mini';
import {
  annotationSchema,
  attachmentSchema,
  conceptSchema,
  dateTimeSchema,
  identifierSchema,
  instantSchema,
  listSchema,
  optionalList,
  periodSchema,
  quantitySchema,
  rangeSchema,
  referenceSchema,
  resourceMembers,
  sampledDataSchema,
  textSchema,
} from './datatypes.ts';
import { COURSE_END_URL } from '../../identity/clinical-change.ts';

const values = {
  valueQuantity: z.optional(quantitySchema),
  valueCodeableConcept: z.optional(conceptSchema),
  valueString: z.optional(textSchema),
  valueBoolean: z.optional(z.boolean()),
  valueInteger: z.optional(z.int()),
  valueRange: z.optional(rangeSchema),
  valueSampledData: z.optional(sampledDataSchema),
  valueDateTime: z.optional(dateTimeSchema),
  valuePeriod: z.optional(periodSchema),
};
/** A choice element has at most one type (datatypes, value[x]). */
const hasOneOf = (prefix: string) => (resource: object) =>
  Object.keys(resource).filter((name) => name.startsWith(prefix)).length <= 1;

const referenceRange = z
  .strictObject({
    low: z.optional(quantitySchema),
    high: z.optional(quantitySchema),
    type: z.optional(conceptSchema),
    appliesTo: optionalList(conceptSchema),
    age: z.optional(rangeSchema),
    text: z.optional(textSchema),
  })
  .check(z.refine(({ low, high, text }) => low !== undefined || high !== undefined || text !== undefined));

const component = z
  .strictObject({
    code: conceptSchema,
    ...values,
    dataAbsentReason: z.optional(conceptSchema),
    interpretation: optionalList(conceptSchema),
    referenceRange: optionalList(referenceRange),
  })
  .check(z.refine(hasOneOf('value')));

/** http://hl7.org/fhir/R4/observation.html; obs-6: `dataAbsentReason` is not allowed with a value. */
export const observationSchema = z
  .strictObject({
    resourceType: z.literal('Observation'),
    ...resourceMembers,
    identifier: optionalList(identifierSchema),
    partOf: optionalList(referenceSchema),
    status: z.enum(['registered', 'preliminary', 'final', 'amended', 'corrected', 'cancelled']),
    category: optionalList(conceptSchema),
    code: conceptSchema,
    subject: referenceSchema,
    encounter: z.optional(referenceSchema),
    effectiveDateTime: z.optional(dateTimeSchema),
    effectivePeriod: z.optional(periodSchema),
    issued: z.optional(instantSchema),
    performer: optionalList(referenceSchema),
    ...values,
    dataAbsentReason: z.optional(conceptSchema),
    interpretation: optionalList(conceptSchema),
    note: optionalList(annotationSchema),
    bodySite: z.optional(conceptSchema),
    method: z.optional(conceptSchema),
    device: z.optional(referenceSchema),
    referenceRange: optionalList(referenceRange),
    hasMember: optionalList(referenceSchema),
    derivedFrom: optionalList(referenceSchema),
    component: optionalList(component),
  })
  .check(z.refine(hasOneOf('value')))
  .check(z.refine(hasOneOf('effective')))
  .check(
    z.refine((o) => o.dataAbsentReason === undefined || !Object.keys(o).some((n) => n.startsWith('value'))),
  );

/** http://hl7.org/fhir/R4/diagnosticreport.html */
export const diagnosticReportSchema = z
  .strictObject({
    resourceType: z.literal('DiagnosticReport'),
    ...resourceMembers,
    identifier: optionalList(identifierSchema),
    status: z.enum(['registered', 'partial', 'preliminary', 'final', 'amended', 'corrected', 'cancelled']),
    category: optionalList(conceptSchema),
    code: conceptSchema,
    subject: referenceSchema,
    effectiveDateTime: z.optional(dateTimeSchema),
    effectivePeriod: z.optional(periodSchema),
    issued: z.optional(instantSchema),
    performer: optionalList(referenceSchema),
    result: optionalList(referenceSchema),
    conclusion: z.optional(textSchema),
    conclusionCode: optionalList(conceptSchema),
    presentedForm: optionalList(attachmentSchema),
  })
  .check(z.refine(hasOneOf('effective')));

/** http://hl7.org/fhir/R4/allergyintolerance.html */
export const allergyIntoleranceSchema = z.strictObject({
  resourceType: z.literal('AllergyIntolerance'),
  ...resourceMembers,
  identifier: optionalList(identifierSchema),
  /** ait-1: required unless the entry is entered-in-error, which we never write. */
  clinicalStatus: conceptSchema,
  verificationStatus: z.optional(conceptSchema),
  type: z.optional(z.enum(['allergy', 'intolerance'])),
  category: optionalList(z.enum(['food', 'medication', 'environment', 'biologic'])),
  criticality: z.optional(z.enum(['low', 'high', 'unable-to-assess'])),
  code: conceptSchema,
  patient: referenceSchema,
  onsetDateTime: z.optional(dateTimeSchema),
  recordedDate: z.optional(dateTimeSchema),
  recorder: z.optional(referenceSchema),
  asserter: z.optional(referenceSchema),
  lastOccurrence: z.optional(dateTimeSchema),
  note: optionalList(annotationSchema),
  reaction: optionalList(
    z.strictObject({
      substance: z.optional(conceptSchema),
      manifestation: listSchema(conceptSchema),
      description: z.optional(textSchema),
      onset: z.optional(dateTimeSchema),
      severity: z.optional(z.enum(['mild', 'moderate', 'severe'])),
    }),
  ),
});

/** http://hl7.org/fhir/R4/condition.html; con-3 asks for a clinical status. */
export const conditionSchema = z.strictObject({
  resourceType: z.literal('Condition'),
  ...resourceMembers,
  identifier: optionalList(identifierSchema),
  clinicalStatus: conceptSchema,
  verificationStatus: z.optional(conceptSchema),
  category: optionalList(conceptSchema),
  severity: z.optional(conceptSchema),
  code: conceptSchema,
  bodySite: optionalList(conceptSchema),
  subject: referenceSchema,
  onsetDateTime: z.optional(dateTimeSchema),
  abatementDateTime: z.optional(dateTimeSchema),
  recordedDate: z.optional(dateTimeSchema),
  recorder: z.optional(referenceSchema),
  asserter: z.optional(referenceSchema),
  note: optionalList(annotationSchema),
});

/** http://hl7.org/fhir/R4/medicationstatement.html */
export const medicationStatementSchema = z
  .strictObject({
    resourceType: z.literal('MedicationStatement'),
    ...resourceMembers,
    extension: optionalList(z.strictObject({ url: z.literal(COURSE_END_URL), valueString: dateTimeSchema })),
    identifier: optionalList(identifierSchema),
    status: z.enum(['active', 'completed', 'intended', 'stopped', 'on-hold', 'unknown', 'not-taken']),
    medicationCodeableConcept: z.optional(conceptSchema),
    medicationReference: z.optional(referenceSchema),
    subject: referenceSchema,
    effectiveDateTime: z.optional(dateTimeSchema),
    effectivePeriod: z.optional(periodSchema),
    dateAsserted: z.optional(dateTimeSchema),
    informationSource: z.optional(referenceSchema),
    reasonCode: optionalList(conceptSchema),
    note: optionalList(annotationSchema),
    dosage: optionalList(
      z.strictObject({
        text: z.optional(textSchema),
        patientInstruction: z.optional(textSchema),
        route: z.optional(conceptSchema),
        doseAndRate: optionalList(z.strictObject({ doseQuantity: quantitySchema })),
      }),
    ),
  })
  .check(z.refine(hasOneOf('effective')))
  .check(
    z.refine((m) => (m.medicationCodeableConcept === undefined) !== (m.medicationReference === undefined)),
  );
