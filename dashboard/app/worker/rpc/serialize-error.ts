import type { ErrorDetails, SerializedError } from './protocol.ts';

/**
 * The parts of an error that may leave the worker: its code and facts. An unexpected error's message is
 * withheld, since it could contain anything.
 */
export function serializeError(error: unknown): SerializedError {
  if (!(error instanceof Error)) return { code: 'unforeseen', facts: {} };
  const { code, reason, facts, api } = error as Error & Partial<SerializedError>;
  if (typeof code !== 'string') {
    return { code: error.name === 'AbortError' ? 'aborted' : 'unforeseen', facts: { error: error.name } };
  }
  const serialized: SerializedError = { code: api?.code ?? code, facts: { ...facts, ...factsOf(api) } };
  const isOurs = error.name === 'ClientError' || error.name === 'CryptoError';
  if (isOurs && api === undefined && reason !== undefined) serialized.reason = reason;
  if (api !== undefined) {
    serialized.api = { code: api.code, message: api.message, safe: api.safe, action: api.action };
  }
  return serialized;
}

function factsOf(api: unknown): ErrorDetails {
  return (api as { facts?: ErrorDetails } | undefined)?.facts ?? {};
}
