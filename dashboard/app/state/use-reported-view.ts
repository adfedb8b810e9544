import { useEffect } from 'preact/hooks';
import type { ChartRef } from '../worker/record/resolve-access.ts';
import { call } from '../worker/rpc/call.ts';
import type { CallState } from './use-call.ts';

/** Signs that a person is still at the page. */
const EVENTS = ['visibilitychange', 'pointerdown', 'keydown', 'wheel'];
const PAUSE_MS = 60_000;

/** Tells the patient that a person has opened her chart, once `content` is shown in a visible tab, and while it is used. */
export function useReportedView({ patient, grant }: ChartRef, content: CallState<unknown>): void {
  const isShown = content.kind === 'ready' && !content.isPart;
  useEffect(() => {
    if (!isShown || (patient === '' && grant === undefined)) return undefined;
    let reportedMs = -Infinity;
    const report = (): void => {
      if (document.hidden || Date.now() - reportedMs < PAUSE_MS) return;
      reportedMs = Date.now();
      // The lines of the reading itself are written anyway.
      call('record.reportViewed', { patient, ...(grant && { grant }) }).catch(() => undefined);
    };
    report();
    for (const name of EVENTS) document.addEventListener(name, report, { passive: true });
    return () => {
      for (const name of EVENTS) document.removeEventListener(name, report);
    };
  }, [patient, grant, isShown]);
}
