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
  listSchema,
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
  identifier: z.optional(listSchema(identifierSchema)),
  active: z.optional(z.boolean()),
  name: z.optional(listSchema(humanNameSchema)),
  telecom: z.optional(listSchema(contactPointSchema)),
  gender: z.optional(genderSchema),
  birthDate: z.optional(dateSchema),
  deceasedBoolean: z.optional(z.boolean()),
  deceasedDateTime: z.optional(dateTimeSchema),
  address: z.optional(listSchema(addressSchema)),
  maritalStatus: z.optional(conceptSchema),
  photo: z.optional(listSchema(attachmentSchema)),
  communication: z.optional(listSchema(communication)),
  generalPractitioner: z.optional(listSchema(referenceSchema)),
  managingOrganization: z.optional(referenceSchema),
});

/** http://hl7.org/fhir/R4/practitioner.html */
export const practitionerSchema = z.strictObject({
  resourceType: z.literal('Practitioner'),
  ...resourceMembers,
  identifier: z.optional(listSchema(identifierSchema)),
  active: z.optional(z.boolean()),
  name: z.optional(listSchema(humanNameSchema)),
  telecom: z.optional(listSchema(contactPointSchema)),
  address: z.optional(listSchema(addressSchema)),
  gender: z.optional(genderSchema),
  birthDate: z.optional(dateSchema),
  qualification: z.optional(
    listSchema(
      z.strictObject({
        identifier: z.optional(listSchema(identifierSchema)),
        code: conceptSchema,
        period: z.optional(periodSchema),
        issuer: z.optional(referenceSchema),
      }),
    ),
  ),
  communication: z.optional(listSchema(conceptSchema)),
});

/** http://hl7.org/fhir/R4/organization.html; org-1 wants an identifier or a name. */
export const organizationSchema = z
  .strictObject({
    resourceType: z.literal('Organization'),
    ...resourceMembers,
    identifier: z.optional(listSchema(identifierSchema)),
    active: z.optional(z.boolean()),
    type: z.optional(listSchema(conceptSchema)),
    name: z.optional(textSchema),
    alias: z.optional(listSchema(textSchema)),
    telecom: z.optional(listSchema(contactPointSchema)),
    address: z.optional(listSchema(addressSchema)),
    partOf: z.optional(referenceSchema),
  })
  .check(z.refine(({ identifier, name }) => identifier !== undefined || name !== undefined));

/** http://hl7.org/fhir/R4/device.html */
export const deviceSchema = z.strictObject({
  resourceType: z.literal('Device'),
  ...resourceMembers,
  identifier: z.optional(listSchema(identifierSchema)),
  status: z.optional(z.enum(['active', 'inactive', 'entered-in-error', 'unknown'])),
  manufacturer: z.optional(textSchema),
  manufactureDate: z.optional(dateTimeSchema),
  expirationDate: z.optional(dateTimeSchema),
  lotNumber: z.optional(textSchema),
  serialNumber: z.optional(textSchema),
  deviceName: z.optional(
    listSchema(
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
  ),
  modelNumber: z.optional(textSchema),
  partNumber: z.optional(textSchema),
  type: z.optional(conceptSchema),
  version: z.optional(listSchema(z.strictObject({ type: z.optional(conceptSchema), value: codeSchema }))),
  patient: z.optional(referenceSchema),
  owner: z.optional(referenceSchema),
  note: z.optional(listSchema(z.strictObject({ text: textSchema }))),
});
