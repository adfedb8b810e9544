import { CodedError } from '#base';
import type { ApiErrorBody } from '#node/api';
import {
  CATCHING_UP,
  CATCHING_UP_MESSAGE,
  ERROR_TEXTS,
  OUTSIDE_SCOPE,
  OUTSIDE_SCOPE_MESSAGE,
  SERVICE_ERROR_CODES,
  ServiceError,
  type ApiErrorCode,
  type HttpErrorCode,
  type ServiceErrorDetails,
} from '#node/services';

/**
 * An error from the HTTP layer. As in a ServiceError, `facts` must not contain plaintext, keys, keywords or
 * names.
 */
export class HttpError extends CodedError<HttpErrorCode, ServiceErrorDetails> {
  override readonly name = 'HttpError';
  readonly headers: Readonly<Record<string, string>>;

  constructor(
    code: HttpErrorCode,
    facts: ServiceErrorDetails = {},
    headers: Readonly<Record<string, string>> = {},
  ) {
    super(code, { facts });
    this.headers = headers;
  }
}

export interface ErrorResponse {
  status: number;
  headers: Readonly<Record<string, string>>;
  body: { error: ApiErrorBody };
}

/** Converts any thrown value to a response. An unexpected error becomes `internal`, with no details. */
export function toErrorResponse(error: unknown): ErrorResponse {
  if (error instanceof HttpError) return buildErrorResponse(error.code, error.facts, error.headers);
  if (error instanceof ServiceError && SERVICE_ERROR_CODES.includes(error.code)) {
    const retryAfterMs = error.facts['retryAfterMs'];
    const headers: Record<string, string> = {};
    if (error.code === 'rate-limited' && typeof retryAfterMs === 'number') {
      headers['Retry-After'] = String(Math.max(1, Math.ceil(retryAfterMs / 1000)));
    }
    if (error.code === 'unauthorized') headers['WWW-Authenticate'] = 'Bearer';
    return buildErrorResponse(error.code, error.facts, headers);
  }
  return buildErrorResponse('internal', {}, {});
}

function buildErrorResponse(
  code: ApiErrorCode,
  facts: ServiceErrorDetails,
  headers: Readonly<Record<string, string>>,
): ErrorResponse {
  const { status, message, safe, action } = ERROR_TEXTS[code];
  const error: ApiErrorBody = { code, message, safe, action };
  if (facts['reason'] === OUTSIDE_SCOPE) error.message = OUTSIDE_SCOPE_MESSAGE;
  if (facts['what'] === CATCHING_UP) error.message = CATCHING_UP_MESSAGE;
  if (Object.keys(facts).length > 0) error.facts = facts;
  return { status, headers, body: { error } };
}

/**
 * The parts of an unexpected error that are safe to log: its name, code and stack location, but not its
 * message.
 */
export function describeFailure(error: unknown): { error: string; at: string[] } {
  if (!(error instanceof Error)) return { error: typeof error, at: [] };
  const code: unknown = 'code' in error ? error.code : undefined;
  const frames = (error.stack ?? '').split('\n').filter((line) => line.startsWith('    at '));
  return {
    error: typeof code === 'string' ? `${error.name}:${code}` : error.name,
    at: frames.slice(0, 6).map((line) => line.trim()),
  };
}
