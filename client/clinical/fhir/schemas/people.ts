import * as z from 'zod/mini';
import {
  addressSchema,
  attachmentSchema,
  codeSchema,
  conceptSchema,
  contactPointSchema,
  dateSchema,
  dateTimeSchema,
  humanNameSchema,
  identifierSchema,
  optionalList,
  periodSchema,
  referenceSchema,
  resourceMembers,
  textSchema,
} from './datatypes.ts';

const genderSchema = z.enum(['male', 'female', 'other', 'unknown']);

const communication = z.strictObject({ language: conceptSchema, preferred: z.optional(z.boolean()) });

/** http://hl7.org/fhir/R4/patient.html */
export const patientSchema = z.strictObject({
  resourceType: z.literal('Patient'),
  ...resourceMembers,
  identifier: optionalList(identifierSchema),
  active: z.optional(z.boolean()),
  name: optionalList(humanNameSchema),
  telecom: optionalList(contactPointSchema),
  gender: z.optional(genderSchema),
  birthDate: z.optional(dateSchema),
  deceasedBoolean: z.optional(z.boolean()),
  deceasedDateTime: z.optional(dateTimeSchema),
  address: optionalList(addressSchema),
  maritalStatus: z.optional(conceptSchema),
  photo: optionalList(attachmentSchema),
  communication: optionalList(communication),
  generalPractitioner: optionalList(referenceSchema),
  managingOrganization: z.optional(referenceSchema),
});

/** http://hl7.org/fhir/R4/practitioner.html */
export const practitionerSchema = z.strictObject({
  resourceType: z.literal('Practitioner'),
  ...resourceMembers,
  identifier: optionalList(identifierSchema),
  active: z.optional(z.boolean()),
  name: optionalList(humanNameSchema),
  telecom: optionalList(contactPointSchema),
  address: optionalList(addressSchema),
  gender: z.optional(genderSchema),
  birthDate: z.optional(dateSchema),
  qualification: optionalList(
    z.strictObject({
      identifier: optionalList(identifierSchema),
      code: conceptSchema,
      period: z.optional(periodSchema),
      issuer: z.optional(referenceSchema),
    }),
  ),
  communication: optionalList(conceptSchema),
});

/** http://hl7.org/fhir/R4/organization.html; org-1 requires an identifier or a name. */
export const organizationSchema = z
  .strictObject({
    resourceType: z.literal('Organization'),
    ...resourceMembers,
    identifier: optionalList(identifierSchema),
    active: z.optional(z.boolean()),
    type: optionalList(conceptSchema),
    name: z.optional(textSchema),
    alias: optionalList(textSchema),
    telecom: optionalList(contactPointSchema),
    address: optionalList(addressSchema),
    partOf: z.optional(referenceSchema),
  })
  .check(z.refine(({ identifier, name }) => identifier !== undefined || name !== undefined));

/** http://hl7.org/fhir/R4/device.html */
export const deviceSchema = z.strictObject({
  resourceType: z.literal('Device'),
  ...resourceMembers,
  identifier: optionalList(identifierSchema),
  status: z.optional(z.enum(['active', 'inactive', 'entered-in-error', 'unknown'])),
  manufacturer: z.optional(textSchema),
  manufactureDate: z.optional(dateTimeSchema),
  expirationDate: z.optional(dateTimeSchema),
  lotNumber: z.optional(textSchema),
  serialNumber: z.optional(textSchema),
  deviceName: optionalList(
    z.strictObject({
      name: textSchema,
      type: z.enum([
        'udi-label-name',
        'user-friendly-name',
        'patient-reported-name',
        'manufacturer-name',
        'model-name',
        'other',
      ]),
    }),
  ),
  modelNumber: z.optional(textSchema),
  partNumber: z.optional(textSchema),
  type: z.optional(conceptSchema),
  version: optionalList(z.strictObject({ type: z.optional(conceptSchema), value: codeSchema })),
  patient: z.optional(referenceSchema),
  owner: z.optional(referenceSchema),
  note: optionalList(z.strictObject({ text: textSchema })),
});
