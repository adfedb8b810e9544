import type { Resource } from '#client/clinical';
import { ClientError, isTransientError } from '#client/sdk';

/** The codes of http://hl7.org/fhir/R4/valueset-issue-type.html that this server uses. */
export type OutcomeIssueCode =
  | 'structure'
  | 'required'
  | 'value'
  | 'invalid'
  | 'login'
  | 'forbidden'
  | 'processing'
  | 'not-supported'
  | 'not-found'
  | 'deleted'
  | 'duplicate'
  | 'multiple-matches'
  | 'too-long'
  | 'too-costly'
  | 'conflict'
  | 'incomplete'
  | 'suppressed'
  | 'transient'
  | 'timeout'
  | 'throttled'
  | 'exception'
  | 'informational';

export interface OutcomeIssue {
  readonly severity?: 'error' | 'warning' | 'information';
  readonly code: OutcomeIssueCode;
  /** A human-readable message, which quotes nothing but the caller's own request. */
  readonly diagnostics: string;
  /** The element or parameter at fault, as a path such as `Observation.component[0].code`. */
  readonly expression?: string | undefined;
}

/** An error that is returned to the caller as an OperationOutcome. */
export class FhirError extends Error {
  override readonly name = 'FhirError';
  readonly status: number;
  readonly issues: readonly OutcomeIssue[];
  readonly headers: Readonly<Record<string, string>>;

  constructor(
    status: number,
    issues: OutcomeIssue | readonly OutcomeIssue[],
    headers: Readonly<Record<string, string>> = {},
  ) {
    const all = [issues].flat();
    super(all[0]?.diagnostics ?? 'refused');
    this.status = status;
    this.issues = all;
    this.headers = headers;
  }
}

/** An error with one issue; see `OutcomeIssue` for the arguments. */
export const fhirError = (
  status: number,
  code: OutcomeIssueCode,
  diagnostics: string,
  expression?: string,
): FhirError => new FhirError(status, { code, diagnostics, expression });

export const notFound = (key: string): FhirError =>
  fhirError(404, 'not-found', `${key.slice(0, 128)} was not found`);

export const operationOutcome = (issues: readonly OutcomeIssue[]): Resource => ({
  resourceType: 'OperationOutcome',
  issue: issues.map(({ severity = 'error', code, diagnostics, expression }) => ({
    severity,
    code,
    diagnostics,
    ...(expression === undefined ? {} : { expression: [expression] }),
  })),
});

/** Converts a network error to a FhirError whose message contains no record content. */
export function toFhirError(error: unknown): FhirError {
  if (error instanceof FhirError) return error;
  const code = error instanceof ClientError ? (error.api?.code ?? error.code) : 'internal';
  if (code === 'no-access')
    return fhirError(403, 'forbidden', 'this account has no keys for records of this category and month');
  if (code === 'block-unavailable')
    return fhirError(503, 'incomplete', `the node cannot fetch a part of this record now (${code})`);
  const isAway = error instanceof ClientError && isTransientError(error);
  if (!isAway && error instanceof ClientError && error.api !== undefined)
    return fhirError(500, 'exception', `the node refused the request (${error.reason ?? error.code})`);
  const diagnostics =
    isAway && error.facts['needs'] === 'keys'
      ? `this server does not hold the patient's keys, and cannot get them until the network is back (${code})`
      : `the network is not responding (${code}): try again`;
  return isAway
    ? new FhirError(503, { code: 'transient', diagnostics }, { 'retry-after': '5' })
    : fhirError(500, 'exception', `internal server error: ${code}`);
}

/** Whether a failure affects all records. One unavailable block must not stop the work on other patients. */
export function isOutage(error: unknown): boolean {
  const { status, issues } = toFhirError(error);
  return status === 503 && issues[0]?.code !== 'incomplete';
}
