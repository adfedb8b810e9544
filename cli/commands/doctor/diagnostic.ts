import { explanationOf } from '../../errors/guide.ts';

/** One point of `phr doctor`. Where something is wrong, `safe` says what it does not touch, `mend` what to do. */
export interface Symptom {
  part:
    | 'config'
    | 'genesis'
    | 'key'
    | 'rights'
    | 'disk'
    | 'ports'
    | 'api'
    | 'network'
    | 'pages'
    | 'tls'
    | 'member'
    | 'clock'
    | 'release'
    | 'rules';
  state: 'ok' | 'skipped' | 'failed';
  text: string;
  safe?: string;
  mend?: string;
}

export const fine = (part: Symptom['part'], text: string): Symptom => ({ part, state: 'ok', text });

/** What was thrown, in the words of the error guide. */
export function symptomOf(part: Symptom['part'], error: unknown): Symptom {
  if (!(error instanceof Error)) return { part, state: 'failed', text: 'an unknown failure' };
  const known = 'code' in error && typeof error.code === 'string' ? explanationOf(error.code) : undefined;
  return {
    part,
    state: 'failed',
    text: error.message,
    ...(known && { safe: known.safe, mend: `${known.meaning} ${known.action}` }),
  };
}
