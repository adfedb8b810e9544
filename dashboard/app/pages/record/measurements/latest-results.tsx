import { GapNotice } from '../../../design/index.ts';
import { CallResult } from '../../common/call-result.tsx';
import { LabResults } from './lab-results.tsx';
import { LatestCoverage } from './latest-coverage.tsx';
import type { Latest } from './use-latest.ts';

/** The head of the laboratory tab. The list below it reports a refusal, which concerns both. */
export function LatestResults({ latest, base }: { latest: Latest; base: string }) {
  const { state } = latest;
  if (state.kind === 'failed' && state.error.code === 'no-access') return null;
  return (
    <CallResult state={state}>
      {(view) => (
        <>
          {view.proof.unavailable === undefined ? null : <GapNotice proof={view.proof} />}
          {view.results.length === 0 ? null : <LabResults view={view} base={base} />}
          <LatestCoverage latest={latest} view={view} />
        </>
      )}
    </CallResult>
  );
}
