import { useEffect } from 'preact/hooks';
import type { ChartRef } from '../worker/record/resolve-access.ts';
import { call } from '../worker/rpc/call.ts';
import type { CallState } from './use-call.ts';

/** Tells the patient that a person has opened her chart, once `content` is shown in a visible tab. */
export function useReportedView({ patient, grant }: ChartRef, content: CallState<unknown>): void {
  const isShown = content.kind === 'ready' && !content.isPart;
  useEffect(() => {
    if (!isShown || (patient === '' && grant === undefined)) return undefined;
    const report = (): void => {
      // The lines of the reading itself are written anyway.
      if (!document.hidden)
        call('record.reportViewed', { patient, ...(grant && { grant }) }).catch(() => undefined);
    };
    report();
    document.addEventListener('visibilitychange', report);
    return () => document.removeEventListener('visibilitychange', report);
  }, [patient, grant, isShown]);
}
