import * as z from 'zod/mini';
import {
  attachmentSchema,
  base64Schema,
  codeSchema,
  codingSchema,
  conceptSchema,
  dateTimeSchema,
  identifierSchema,
  instantSchema,
  listSchema,
  narrativeSchema,
  optionalList,
  periodSchema,
  referenceSchema,
  resourceMembers,
  textSchema,
  uriSchema,
} from './datatypes.ts';

import { WORDS_EXTENSION } from '../document-index.ts';
import { patientSchema } from './people.ts';

/** http://hl7.org/fhir/R4/documentreference.html */
export const documentReferenceSchema = z.strictObject({
  resourceType: z.literal('DocumentReference'),
  ...resourceMembers,
  contained: optionalList(patientSchema),
  extension: optionalList(z.strictObject({ url: z.literal(WORDS_EXTENSION), valueString: z.string() })),
  masterIdentifier: z.optional(identifierSchema),
  identifier: optionalList(identifierSchema),
  status: z.enum(['current', 'superseded']),
  docStatus: z.optional(z.enum(['preliminary', 'final', 'amended'])),
  type: z.optional(conceptSchema),
  category: optionalList(conceptSchema),
  subject: z.optional(referenceSchema),
  date: z.optional(instantSchema),
  author: optionalList(referenceSchema),
  custodian: z.optional(referenceSchema),
  description: z.optional(textSchema),
  content: listSchema(z.strictObject({ attachment: attachmentSchema, format: z.optional(codingSchema) })),
  context: z.optional(z.strictObject({ period: z.optional(periodSchema) })),
});

/** http://hl7.org/fhir/R4/binary.html */
export const binarySchema = z.strictObject({
  resourceType: z.literal('Binary'),
  id: resourceMembers.id,
  meta: resourceMembers.meta,
  contentType: codeSchema,
  securityContext: z.optional(referenceSchema),
  data: base64Schema,
});

/** http://hl7.org/fhir/R4/communication.html */
export const communicationSchema = z.strictObject({
  resourceType: z.literal('Communication'),
  ...resourceMembers,
  inResponseTo: optionalList(referenceSchema),
  status: z.literal('completed'),
  category: optionalList(conceptSchema),
  subject: referenceSchema,
  sent: instantSchema,
  recipient: listSchema(referenceSchema),
  sender: referenceSchema,
  payload: listSchema(z.strictObject({ contentString: textSchema })),
});

/** Medications, allergies and problems: an IPS must say explicitly if there are none (ips-comp-1). */
const MUST_SAY = new Set(['10160-0', '48765-2', '11450-4']);

const section = z
  .strictObject({
    title: textSchema,
    code: conceptSchema,
    text: narrativeSchema,
    // The document's limit on entries applies, because one line can stand for years of prescriptions.
    entry: z.optional(z.array(referenceSchema).check(z.minLength(1))),
    emptyReason: z.optional(conceptSchema),
  })
  .check(
    z.refine(({ code, entry, emptyReason }) =>
      entry === undefined && emptyReason === undefined
        ? !code.coding?.some((coding) => MUST_SAY.has(coding.code ?? ''))
        : entry === undefined || emptyReason === undefined,
    ),
  );

/** http://hl7.org/fhir/R4/composition.html, as the IPS uses it. */
export const compositionSchema = z.strictObject({
  resourceType: z.literal('Composition'),
  ...resourceMembers,
  identifier: z.optional(identifierSchema),
  status: z.enum(['preliminary', 'final', 'amended']),
  type: conceptSchema,
  subject: referenceSchema,
  date: dateTimeSchema,
  author: listSchema(referenceSchema),
  title: textSchema,
  confidentiality: z.optional(z.enum(['U', 'L', 'M', 'N', 'R', 'V'])),
  custodian: z.optional(referenceSchema),
  section: listSchema(section),
});

const imported = z.looseObject({ resourceType: z.string().check(z.regex(/^[A-Z][A-Za-z]{1,63}$/)) });

/** http://hl7.org/fhir/R4/bundle.html; entries may come from other systems, so only their type is checked. */
export const bundleSchema = z
  .strictObject({
    resourceType: z.literal('Bundle'),
    ...resourceMembers,
    identifier: z.optional(identifierSchema),
    type: z.enum(['document', 'collection']),
    timestamp: z.optional(instantSchema),
    entry: z.optional(
      z
        .array(z.strictObject({ fullUrl: z.optional(uriSchema), resource: imported }))
        .check(z.maxLength(100_000)),
    ),
  })
  .check(
    z.refine(
      (b) =>
        b.type !== 'document' ||
        (b.identifier?.system !== undefined &&
          b.timestamp !== undefined &&
          b.entry?.[0]?.resource.resourceType === 'Composition'),
    ),
  )
  .check(
    z.refine(({ entry = [] }) => {
      const urls = entry.flatMap(({ fullUrl }) => fullUrl ?? []);
      return new Set(urls).size === urls.length;
    }),
  );
