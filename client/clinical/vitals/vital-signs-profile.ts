import * as z from 'zod/mini';
import { RecordsError } from '../records-error.ts';
import { codingsOf, memoizeFrozen, type Resource } from '../resource.ts';
import {
  BLOOD_PRESSURE_PANEL,
  DIASTOLIC,
  LOINC,
  OBSERVATION_CATEGORY,
  OXYGEN_SATURATION,
  plausibleRange,
  PULSE_OXIMETRY,
  SINGLE_SIGNS,
  SYSTOLIC,
  UCUM,
  type VitalSign,
} from '../codes/vital-sign-codes.ts';

/**
 * Schemas for the vital sign Observations that we write (FHIR R4,
 * http://hl7.org/fhir/R4/observation-vitalsigns.html). They are strict, so that a bad reading is caught at
 * the source. Imports are lenient and do not use them.
 */
const id = z.string().check(z.regex(/^[A-Za-z0-9.-]{1,64}$/));
const reference = z.strictObject({
  reference: z.string().check(z.regex(/^(urn:[a-z0-9:-]+|[A-Z][A-Za-z]+\/[A-Za-z0-9.-]{1,64})$/)),
});
/** Date and time with zone, seconds required (FHIR dateTime with a time part). */
const instant = z.iso.datetime({ offset: true });
/** The profile requires at least the day (vs-1), which is all that some scales record. */
const dayOrInstant = z.union([instant, z.iso.date()]);

/**
 * Memoises a schema. Most readings share these parts as one immutable object, so it is validated only once.
 */
const once = <T extends object>(schema: z.ZodMiniType<T>): z.ZodMiniType<T> =>
  z.custom<T>(memoizeFrozen((part) => schema.safeParse(part).success));

const coding = (system: string, code: string) =>
  z.strictObject({
    system: z.literal(system),
    code: z.literal(code),
    display: z.optional(z.string().check(z.maxLength(200))),
  });
const loinc = (code: string) => coding(LOINC, code);

const quantity = (sign: VitalSign) =>
  z.strictObject({
    value: z.number().check(z.minimum(sign.plausible[0]), z.maximum(sign.plausible[1])),
    comparator: z.optional(z.enum(['<', '<=', '>=', '>'])),
    unit: z.string().check(z.minLength(1), z.maxLength(40)),
    system: z.literal(UCUM),
    code: z.literal(sign.ucum),
  });

const common = {
  resourceType: z.literal('Observation'),
  id,
  status: z.enum(['preliminary', 'final', 'amended', 'corrected']),
  category: once(
    z.tuple([z.strictObject({ coding: z.tuple([coding(OBSERVATION_CATEGORY, 'vital-signs')]) })]),
  ),
  subject: reference,
  effectiveDateTime: dayOrInstant,
  issued: z.optional(instant),
  performer: z.optional(z.array(reference).check(z.minLength(1), z.maxLength(8))),
  device: z.optional(reference),
};

const text = z.optional(z.string().check(z.minLength(1), z.maxLength(200)));

const conceptOf = (code: string) => once(z.strictObject({ coding: z.tuple([loinc(code)]), text }));
const measured = (sign: VitalSign) => ({ code: conceptOf(sign.code), valueQuantity: quantity(sign) });
const single = (sign: VitalSign) => z.strictObject({ ...common, ...measured(sign) });
const oxygenSaturationSchema = z.strictObject({
  ...common,
  code: z.strictObject({
    coding: z.tuple([loinc(OXYGEN_SATURATION.code), loinc(PULSE_OXIMETRY.code)]),
    text,
  }),
  valueQuantity: quantity(OXYGEN_SATURATION),
});

const bloodPressureSchema = z
  .strictObject({
    ...common,
    code: conceptOf(BLOOD_PRESSURE_PANEL.code),
    component: z.tuple([
      z.strictObject(measured(SYSTOLIC)),
      z.strictObject(measured({ ...DIASTOLIC, plausible: plausibleRange(DIASTOLIC, 0) })),
    ]),
  })
  .check(
    z.refine((o) => o.component[0].valueQuantity.value > o.component[1].valueQuantity.value, {
      path: ['component'],
      message: 'systolic must be above diastolic',
    }),
    z.refine(
      ({ component: [upper, lower] }) =>
        lower.valueQuantity.value >= plausibleRange(DIASTOLIC, upper.valueQuantity.value)[0],
    ),
  );

const SINGLE_SCHEMAS = SINGLE_SIGNS.filter((sign) => sign !== OXYGEN_SATURATION).map(
  (sign) => [sign.code, single(sign)] as const,
);
export const vitalSignsSchema = z.union([
  ...SINGLE_SCHEMAS.map(([, schema]) => schema),
  oxygenSaturationSchema,
  bloodPressureSchema,
]);
const SCHEMA_OF = new Map<string, z.ZodMiniType<VitalSignsObservation>>([
  ...SINGLE_SCHEMAS,
  [OXYGEN_SATURATION.code, oxygenSaturationSchema],
  [BLOOD_PRESSURE_PANEL.code, bloodPressureSchema],
]);
/** Selects the schema by code, because trying every member of a union costs ten times as much. */
const schemaFor = memoizeFrozen((code) => SCHEMA_OF.get(codingsOf(code)[0]?.code ?? '') ?? vitalSignsSchema);
export type VitalSignsObservation = z.infer<typeof vitalSignsSchema>;

/**
 * Encodes an Observation that we author.
 *
 * @throws RecordsError `profile-violated`. The facts only count the violations, because zod's messages would
 * quote values.
 */
export function encodeObservation(observation: Resource & { readonly code: unknown }): Uint8Array {
  const checked = schemaFor(observation.code).safeParse(observation);
  if (!checked.success) throw new RecordsError('profile-violated', { faults: checked.error.issues.length });
  return new TextEncoder().encode(JSON.stringify(checked.data));
}
