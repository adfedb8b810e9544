import type { ErrorDetails, SerializedError } from './protocol.ts';

/**
 * What of an error may leave the worker: code and facts. A message of an unforeseen error stays here, because
 * nobody has looked what is in it.
 */
export function serializeError(error: unknown): SerializedError {
  if (!(error instanceof Error)) return { code: 'unforeseen', facts: {} };
  const { code, reason, facts, api } = error as Error & Partial<SerializedError>;
  if (typeof code !== 'string') {
    return { code: error.name === 'AbortError' ? 'aborted' : 'unforeseen', facts: { error: error.name } };
  }
  const serialized: SerializedError = { code: api?.code ?? code, facts: { ...facts, ...factsOf(api) } };
  if (error.name === 'ClientError' && reason !== undefined) serialized.reason = reason;
  if (api !== undefined) {
    serialized.api = { code: api.code, message: api.message, safe: api.safe, action: api.action };
  }
  return serialized;
}

function factsOf(api: unknown): ErrorDetails {
  return (api as { facts?: ErrorDetails } | undefined)?.facts ?? {};
}
