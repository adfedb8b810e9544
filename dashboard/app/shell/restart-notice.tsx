import { useEffect, useState } from 'preact/hooks';
import { withDeferredTexts } from '../i18n/translate.ts';
import { onClientEvent } from '../state/live.ts';
import { call } from '../worker/rpc/call.ts';
import type { Report, RestartReport } from './restart-report.tsx';

const RETRY_MS = 30_000;

/** Shows on every page which changes a network restart has undone, until the user dismisses it. */
export function RestartNotice() {
  const [report, setReport] = useState<Report | null>(null);
  const [script, setScript] = useState<{ RestartReport: typeof RestartReport }>();
  useEffect(() => {
    const ended = new AbortController();
    let timer: number | undefined;
    // Restarts are rare, so the report's script and texts are not part of the first load.
    const load = async (): Promise<void> => {
      const next = await call('restart.getReport', { all: false }, { signal: ended.signal });
      if (next !== null) setScript(await withDeferredTexts(import('./restart-report.tsx')));
      setReport(next);
    };
    const check = (): void =>
      void load().catch(() => {
        if (!ended.signal.aborted) timer = window.setTimeout(check, RETRY_MS);
      });
    const unsubscribe = onClientEvent(({ kind }) => kind === 'restart' && check());
    return () => {
      unsubscribe();
      ended.abort();
      window.clearTimeout(timer);
    };
  }, []);
  return report && script ? <script.RestartReport report={report} onChange={setReport} /> : null;
}
