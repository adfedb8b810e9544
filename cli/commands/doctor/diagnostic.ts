import type { Problem } from '#node/monitoring/problems.ts';
import { explainErrorCode } from '../../errors/guide.ts';

/** One finding of `phr doctor`. For a problem, `safe` says what is unaffected and `mend` says what to do. */
export interface Diagnostic {
  part:
    | 'config'
    | 'genesis'
    | 'key'
    | 'rights'
    | 'clients'
    | 'recovery'
    | 'ports'
    | 'api'
    | 'shares'
    | 'tls'
    | 'member'
    | 'admins'
    | 'staff'
    | 'release'
    | 'nodejs'
    | 'units'
    | Problem['part'];
  state: 'ok' | 'skipped' | 'warning' | 'failed';
  text: string;
  safe?: string;
  mend?: string;
}

export const okDiagnostic = (part: Diagnostic['part'], text: string): Diagnostic => ({
  part,
  state: 'ok',
  text,
});

/** The digits of an account's id that the pages show. */
export const accountNumber = (id: string): string => id.slice(0, 8);

/** Describes a thrown error with the text from the error guide. */
export function diagnosticFromError(part: Diagnostic['part'], error: unknown): Diagnostic {
  if (!(error instanceof Error)) return { part, state: 'failed', text: 'an unknown failure' };
  const known = 'code' in error && typeof error.code === 'string' ? explainErrorCode(error.code) : undefined;
  return {
    part,
    state: 'failed',
    text: error.message,
    ...(known && { safe: known.safe, mend: `${known.meaning} ${known.action}` }),
  };
}
