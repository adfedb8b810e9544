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
  periodSchema,
  referenceSchema,
  resourceMembers,
  textSchema,
  uriSchema,
} from './datatypes.ts';

const provision = z.strictObject({
  type: z.enum(['deny', 'permit']),
  period: z.optional(periodSchema),
  actor: z.optional(listSchema(z.strictObject({ role: conceptSchema, reference: referenceSchema }))),
  action: z.optional(listSchema(conceptSchema)),
  securityLabel: z.optional(listSchema(codingSchema)),
  purpose: z.optional(listSchema(codingSchema)),
  class: z.optional(listSchema(codingSchema)),
  code: z.optional(listSchema(conceptSchema)),
  dataPeriod: z.optional(periodSchema),
});

/** http://hl7.org/fhir/R4/consent.html; ppc-1: a policy or a policy rule. */
export const consentSchema = z
  .strictObject({
    resourceType: z.literal('Consent'),
    ...resourceMembers,
    identifier: z.optional(listSchema(identifierSchema)),
    status: z.enum(['draft', 'proposed', 'active', 'rejected', 'inactive']),
    scope: conceptSchema,
    category: listSchema(conceptSchema),
    patient: referenceSchema,
    dateTime: dateTimeSchema,
    performer: z.optional(listSchema(referenceSchema)),
    organization: z.optional(listSchema(referenceSchema)),
    policy: z.optional(listSchema(z.strictObject({ authority: z.optional(uriSchema), uri: uriSchema }))),
    policyRule: z.optional(conceptSchema),
    provision,
  })
  .check(z.refine(({ policy, policyRule }) => policy !== undefined || policyRule !== undefined));

const agent = z.strictObject({
  type: conceptSchema,
  role: z.optional(listSchema(conceptSchema)),
  who: referenceSchema,
  altId: z.optional(textSchema),
  name: z.optional(textSchema),
  requestor: z.boolean(),
  policy: z.optional(listSchema(uriSchema)),
  network: z.optional(
    z.strictObject({ address: textSchema, type: z.optional(z.enum(['1', '2', '3', '4', '5'])) }),
  ),
  purposeOfUse: z.optional(listSchema(conceptSchema)),
});

const entity = z.strictObject({
  what: z.optional(referenceSchema),
  type: codingSchema,
  role: z.optional(codingSchema),
  securityLabel: z.optional(listSchema(codingSchema)),
  name: z.optional(textSchema),
  query: z.optional(base64Schema),
  detail: z.optional(listSchema(z.strictObject({ type: textSchema, valueString: textSchema }))),
});

/** http://hl7.org/fhir/R4/auditevent.html */
export const auditEventSchema = z.strictObject({
  resourceType: z.literal('AuditEvent'),
  ...resourceMembers,
  type: codingSchema,
  subtype: z.optional(listSchema(codingSchema)),
  action: z.optional(z.enum(['C', 'R', 'U', 'D', 'E'])),
  period: z.optional(periodSchema),
  recorded: instantSchema,
  outcome: z.enum(['0', '4', '8', '12']),
  outcomeDesc: z.optional(textSchema),
  purposeOfEvent: z.optional(listSchema(conceptSchema)),
  agent: listSchema(agent),
  source: z.strictObject({
    site: z.optional(textSchema),
    observer: referenceSchema,
    type: z.optional(listSchema(codingSchema)),
  }),
  entity: z.optional(listSchema(entity)),
});

/** http://hl7.org/fhir/R4/provenance.html */
export const provenanceSchema = z.strictObject({
  resourceType: z.literal('Provenance'),
  ...resourceMembers,
  target: listSchema(referenceSchema),
  occurredDateTime: z.optional(dateTimeSchema),
  recorded: instantSchema,
  policy: z.optional(listSchema(uriSchema)),
  activity: z.optional(conceptSchema),
  reason: z.optional(listSchema(conceptSchema)),
  agent: listSchema(
    z.strictObject({
      type: z.optional(conceptSchema),
      who: referenceSchema,
      onBehalfOf: z.optional(referenceSchema),
    }),
  ),
  entity: z.optional(
    listSchema(
      z.strictObject({
        role: z.enum(['derivation', 'revision', 'quotation', 'source', 'removal']),
        what: referenceSchema,
      }),
    ),
  ),
  signature: z.optional(
    listSchema(
      z.strictObject({
        type: listSchema(codingSchema),
        when: instantSchema,
        who: referenceSchema,
        targetFormat: z.optional(codeSchema),
        sigFormat: z.optional(codeSchema),
        data: z.optional(base64Schema),
      }),
    ),
  ),
});
