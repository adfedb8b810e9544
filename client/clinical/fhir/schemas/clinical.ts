import * as z from 'zod/mini';
import {
  annotationSchema,
  attachmentSchema,
  conceptSchema,
  dateTimeSchema,
  identifierSchema,
  instantSchema,
  listSchema,
  periodSchema,
  quantitySchema,
  rangeSchema,
  referenceSchema,
  resourceMembers,
  sampledDataSchema,
  textSchema,
} from './datatypes.ts';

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
/** A choice element has one type at most (datatypes, value[x]). */
const hasOneOf = (prefix: string) => (resource: object) =>
  Object.keys(resource).filter((name) => name.startsWith(prefix)).length <= 1;

const referenceRange = z
  .strictObject({
    low: z.optional(quantitySchema),
    high: z.optional(quantitySchema),
    type: z.optional(conceptSchema),
    appliesTo: z.optional(listSchema(conceptSchema)),
    age: z.optional(rangeSchema),
    text: z.optional(textSchema),
  })
  .check(z.refine(({ low, high, text }) => low !== undefined || high !== undefined || text !== undefined));

const component = z
  .strictObject({
    code: conceptSchema,
    ...values,
    dataAbsentReason: z.optional(conceptSchema),
    interpretation: z.optional(listSchema(conceptSchema)),
    referenceRange: z.optional(listSchema(referenceRange)),
  })
  .check(z.refine(hasOneOf('value')));

/** http://hl7.org/fhir/R4/observation.html; obs-6: no reason for absence beside a value. */
export const observationSchema = z
  .strictObject({
    resourceType: z.literal('Observation'),
    ...resourceMembers,
    identifier: z.optional(listSchema(identifierSchema)),
    partOf: z.optional(listSchema(referenceSchema)),
    status: z.enum(['registered', 'preliminary', 'final', 'amended', 'corrected', 'cancelled']),
    category: z.optional(listSchema(conceptSchema)),
    code: conceptSchema,
    subject: referenceSchema,
    encounter: z.optional(referenceSchema),
    effectiveDateTime: z.optional(dateTimeSchema),
    effectivePeriod: z.optional(periodSchema),
    issued: z.optional(instantSchema),
    performer: z.optional(listSchema(referenceSchema)),
    ...values,
    dataAbsentReason: z.optional(conceptSchema),
    interpretation: z.optional(listSchema(conceptSchema)),
    note: z.optional(listSchema(annotationSchema)),
    bodySite: z.optional(conceptSchema),
    method: z.optional(conceptSchema),
    device: z.optional(referenceSchema),
    referenceRange: z.optional(listSchema(referenceRange)),
    hasMember: z.optional(listSchema(referenceSchema)),
    derivedFrom: z.optional(listSchema(referenceSchema)),
    component: z.optional(listSchema(component)),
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
    identifier: z.optional(listSchema(identifierSchema)),
    status: z.enum(['registered', 'partial', 'preliminary', 'final', 'amended', 'corrected', 'cancelled']),
    category: z.optional(listSchema(conceptSchema)),
    code: conceptSchema,
    subject: referenceSchema,
    effectiveDateTime: z.optional(dateTimeSchema),
    effectivePeriod: z.optional(periodSchema),
    issued: z.optional(instantSchema),
    performer: z.optional(listSchema(referenceSchema)),
    result: z.optional(listSchema(referenceSchema)),
    conclusion: z.optional(textSchema),
    conclusionCode: z.optional(listSchema(conceptSchema)),
    presentedForm: z.optional(listSchema(attachmentSchema)),
  })
  .check(z.refine(hasOneOf('effective')));

/** http://hl7.org/fhir/R4/allergyintolerance.html */
export const allergyIntoleranceSchema = z.strictObject({
  resourceType: z.literal('AllergyIntolerance'),
  ...resourceMembers,
  identifier: z.optional(listSchema(identifierSchema)),
  /** ait-1: present unless entered in error, and we write no errors. */
  clinicalStatus: conceptSchema,
  verificationStatus: z.optional(conceptSchema),
  type: z.optional(z.enum(['allergy', 'intolerance'])),
  category: z.optional(listSchema(z.enum(['food', 'medication', 'environment', 'biologic']))),
  criticality: z.optional(z.enum(['low', 'high', 'unable-to-assess'])),
  code: conceptSchema,
  patient: referenceSchema,
  onsetDateTime: z.optional(dateTimeSchema),
  recordedDate: z.optional(dateTimeSchema),
  recorder: z.optional(referenceSchema),
  asserter: z.optional(referenceSchema),
  lastOccurrence: z.optional(dateTimeSchema),
  note: z.optional(listSchema(annotationSchema)),
  reaction: z.optional(
    listSchema(
      z.strictObject({
        substance: z.optional(conceptSchema),
        manifestation: listSchema(conceptSchema),
        description: z.optional(textSchema),
        onset: z.optional(dateTimeSchema),
        severity: z.optional(z.enum(['mild', 'moderate', 'severe'])),
      }),
    ),
  ),
});

/** http://hl7.org/fhir/R4/condition.html; con-3 asks for a clinical status. */
export const conditionSchema = z.strictObject({
  resourceType: z.literal('Condition'),
  ...resourceMembers,
  identifier: z.optional(listSchema(identifierSchema)),
  clinicalStatus: conceptSchema,
  verificationStatus: z.optional(conceptSchema),
  category: z.optional(listSchema(conceptSchema)),
  severity: z.optional(conceptSchema),
  code: conceptSchema,
  bodySite: z.optional(listSchema(conceptSchema)),
  subject: referenceSchema,
  onsetDateTime: z.optional(dateTimeSchema),
  abatementDateTime: z.optional(dateTimeSchema),
  recordedDate: z.optional(dateTimeSchema),
  recorder: z.optional(referenceSchema),
  asserter: z.optional(referenceSchema),
  note: z.optional(listSchema(annotationSchema)),
});

/** http://hl7.org/fhir/R4/medicationstatement.html */
export const medicationStatementSchema = z
  .strictObject({
    resourceType: z.literal('MedicationStatement'),
    ...resourceMembers,
    identifier: z.optional(listSchema(identifierSchema)),
    status: z.enum(['active', 'completed', 'intended', 'stopped', 'on-hold', 'unknown', 'not-taken']),
    medicationCodeableConcept: z.optional(conceptSchema),
    medicationReference: z.optional(referenceSchema),
    subject: referenceSchema,
    effectiveDateTime: z.optional(dateTimeSchema),
    effectivePeriod: z.optional(periodSchema),
    dateAsserted: z.optional(dateTimeSchema),
    informationSource: z.optional(referenceSchema),
    reasonCode: z.optional(listSchema(conceptSchema)),
    note: z.optional(listSchema(annotationSchema)),
    dosage: z.optional(
      listSchema(
        z.strictObject({
          text: z.optional(textSchema),
          patientInstruction: z.optional(textSchema),
          route: z.optional(conceptSchema),
          doseAndRate: z.optional(listSchema(z.strictObject({ doseQuantity: quantitySchema }))),
        }),
      ),
    ),
  })
  .check(z.refine(hasOneOf('effective')))
  .check(
    z.refine((m) => (m.medicationCodeableConcept === undefined) !== (m.medicationReference === undefined)),
  );
