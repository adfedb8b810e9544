import * as z from 'zod/mini';
import {
  base64Schema,
  codeSchema,
  codingSchema,
  conceptSchema,
  dateTimeSchema,
  identifierSchema,
  instantSchema,
  listSchema,
  optionalList,
  periodSchema,
  referenceSchema,
  resourceMembers,
  textSchema,
  uriSchema,
} from './datatypes.ts';

const provision = z.strictObject({
  type: z.enum(['deny', 'permit']),
  period: z.optional(periodSchema),
  actor: optionalList(z.strictObject({ role: conceptSchema, reference: referenceSchema })),
  action: optionalList(conceptSchema),
  securityLabel: optionalList(codingSchema),
  purpose: optionalList(codingSchema),
  class: optionalList(codingSchema),
  code: optionalList(conceptSchema),
  dataPeriod: z.optional(periodSchema),
});

/** http://hl7.org/fhir/R4/consent.html; ppc-1: a policy or a policy rule. */
export const consentSchema = z
  .strictObject({
    resourceType: z.literal('Consent'),
    ...resourceMembers,
    identifier: optionalList(identifierSchema),
    status: z.enum(['draft', 'proposed', 'active', 'rejected', 'inactive']),
    scope: conceptSchema,
    category: listSchema(conceptSchema),
    patient: referenceSchema,
    dateTime: dateTimeSchema,
    performer: optionalList(referenceSchema),
    organization: optionalList(referenceSchema),
    policy: optionalList(z.strictObject({ authority: z.optional(uriSchema), uri: uriSchema })),
    policyRule: z.optional(conceptSchema),
    provision,
  })
  .check(z.refine(({ policy, policyRule }) => policy !== undefined || policyRule !== undefined));

const agent = z.strictObject({
  type: conceptSchema,
  role: optionalList(conceptSchema),
  who: referenceSchema,
  altId: z.optional(textSchema),
  name: z.optional(textSchema),
  requestor: z.boolean(),
  policy: optionalList(uriSchema),
  network: z.optional(
    z.strictObject({ address: textSchema, type: z.optional(z.enum(['1', '2', '3', '4', '5'])) }),
  ),
  purposeOfUse: optionalList(conceptSchema),
});

const entity = z.strictObject({
  what: z.optional(referenceSchema),
  type: codingSchema,
  role: z.optional(codingSchema),
  securityLabel: optionalList(codingSchema),
  name: z.optional(textSchema),
  query: z.optional(base64Schema),
  detail: optionalList(z.strictObject({ type: textSchema, valueString: textSchema })),
});

/** http://hl7.org/fhir/R4/auditevent.html */
export const auditEventSchema = z.strictObject({
  resourceType: z.literal('AuditEvent'),
  ...resourceMembers,
  type: codingSchema,
  subtype: optionalList(codingSchema),
  action: z.optional(z.enum(['C', 'R', 'U', 'D', 'E'])),
  period: z.optional(periodSchema),
  recorded: instantSchema,
  outcome: z.enum(['0', '4', '8', '12']),
  outcomeDesc: z.optional(textSchema),
  purposeOfEvent: optionalList(conceptSchema),
  agent: listSchema(agent),
  source: z.strictObject({
    site: z.optional(textSchema),
    observer: referenceSchema,
    type: optionalList(codingSchema),
  }),
  entity: optionalList(entity),
});

/** http://hl7.org/fhir/R4/provenance.html */
export const provenanceSchema = z.strictObject({
  resourceType: z.literal('Provenance'),
  ...resourceMembers,
  target: listSchema(referenceSchema),
  occurredDateTime: z.optional(dateTimeSchema),
  recorded: instantSchema,
  policy: optionalList(uriSchema),
  activity: z.optional(conceptSchema),
  reason: optionalList(conceptSchema),
  agent: listSchema(
    z.strictObject({
      type: z.optional(conceptSchema),
      who: referenceSchema,
      onBehalfOf: z.optional(referenceSchema),
    }),
  ),
  entity: optionalList(
    z.strictObject({
      role: z.enum(['derivation', 'revision', 'quotation', 'source', 'removal']),
      what: referenceSchema,
    }),
  ),
  signature: optionalList(
    z.strictObject({
      type: listSchema(codingSchema),
      when: instantSchema,
      who: referenceSchema,
      targetFormat: z.optional(codeSchema),
      sigFormat: z.optional(codeSchema),
      data: z.optional(base64Schema),
    }),
  ),
});
