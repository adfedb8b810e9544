/** The note that an accepted invitation adds to the sealed terms of its grants, and to the patient's copy of them. */
import * as z from 'zod/mini';
import { purposeOf } from '#client/clinical';
import { readField } from '../../records/sharing/covering-letter.ts';
import type { ReceivedShare } from '../../records/sharing/received-shares.ts';

export const CONSENT_BASES = ['written', 'verbal', 'guardian', 'waiver'] as const;
/** A doctor's ground for enrolling: the patient's written or verbal consent, a guardian's, or an ethics committee's waiver. */
export type ConsentBasis = (typeof CONSENT_BASES)[number];

export const OTHERS_MAX = 64;

const matching = (pattern: RegExp): z.ZodMiniString<string> => z.string().check(z.regex(pattern));
export const hexIdSchema = matching(/^[0-9a-f]{64}$/);

const schema = z.object({
  /** The invitation. */
  request: hexIdSchema,
  /** The source of her code and date shift in this study. */
  secret: hexIdSchema,
  sinceMs: z.number().check(z.gte(0), z.lte(8.64e15)),
  by: z.enum(['patient', 'guardian', 'doctor']),
  basis: z.optional(z.enum(CONSENT_BASES)),
  facts: z.object({
    sex: z.optional(z.string()),
    born: z.optional(matching(/^\d{4}$/)),
    died: z.optional(z.string()),
    others: z.optional(z.array(z.string()).check(z.maxLength(OTHERS_MAX))),
  }),
});

export type Enrolment = z.infer<typeof schema>;

/** Undefined unless the text is JSON of this shape. */
export function parseNote<T>(shape: z.ZodMiniType<T>, text: string | undefined): T | undefined {
  try {
    return shape.parse(JSON.parse(text ?? ''));
  } catch {
    return undefined;
  }
}

export const parseEnrolment = (text: string | undefined): Enrolment | undefined => parseNote(schema, text);

export const receivedEnrolment = ({ terms }: ReceivedShare): Enrolment | undefined =>
  parseEnrolment(readField(terms?.keywords ?? [], 'enrolment'));

/** A study's identity is its protocol number, in any case. Empty if the purpose names none. */
export const studyKeyOf = (purpose = ''): string => purposeOf(purpose)?.study?.protocol.toUpperCase() ?? '';
