/** Checks requests and answers against their schemas, and reports a mismatch without revealing the value. */
import * as z from 'zod/mini';
import { ClientError } from './client-error.ts';

/** The `problem` of a `malformed` error. Clients depend on these words. */
export type ValidationProblem =
  | 'invalid_type'
  | 'invalid_format'
  | 'invalid_value'
  | 'invalid_union'
  | 'too_small'
  | 'too_big'
  | 'unrecognized_keys';

/** Where and why a value does not match its schema. */
export interface ValidationFault {
  readonly path: readonly (string | number)[];
  readonly problem: ValidationProblem;
}

/** Parses a node's answer and drops unknown fields. Returns undefined if the answer does not match. */
export function tryParseAnswer<T>(schema: z.ZodMiniType<T>, value: unknown): T | undefined {
  // `validate` stops at the first mismatch, whereas `parse` would collect millions of them from a hostile answer.
  return z.validate(schema, value) ? schema.parse(value) : undefined;
}

/** Parses a node's answer and drops unknown fields. @throws ClientError `answer-malformed`, with `what` as a fact */
export function parseAnswer<T>(schema: z.ZodMiniType<T>, value: unknown, what: string): T {
  const answer = tryParseAnswer(schema, value);
  if (answer === undefined) throw new ClientError('answer-malformed', { what });
  return answer;
}

/** The first issue of a failed parse. */
export function firstFault({ issues: [issue] }: z.core.$ZodError): ValidationFault {
  if (issue === undefined) throw new Error('a failed parse must report an issue');
  return { path: issue.path.filter((key) => typeof key !== 'symbol'), problem: problemOf(issue) };
}

function problemOf(issue: z.core.$ZodIssue): ValidationProblem {
  switch (issue.code) {
    case 'too_small':
    case 'too_big':
      // For compatibility, an integer beyond 2^53 is reported as the wrong type.
      return issue.origin === 'int' ? 'invalid_type' : issue.code;
    case 'invalid_type':
    case 'invalid_value':
    case 'invalid_union':
    case 'unrecognized_keys':
      return issue.code;
    default:
      return 'invalid_format';
  }
}
