import { effect, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { ChartRef } from '../worker/record/resolve-access.ts';
import { call } from '../worker/rpc/call.ts';
import { liveState, patientsByGrant } from './live.ts';
import { lastPerson } from './session.ts';

/** Says that a chart is open, which makes the patient's devices write at once; see `client.watch`. A hidden tab does not. */
export function useWatchedChart({ patient, grant }: ChartRef): void {
  useEffect(() => {
    const isVisible = signal(!document.hidden);
    const onVisibility = (): void => void (isVisible.value = !document.hidden);
    document.addEventListener('visibilitychange', onVisibility);
    const unwatch = effect(() => {
      if (!isVisible.value || liveState.value === 'off') return undefined;
      const stop = new AbortController();
      const input = { patient: patient || (lastPerson.peek()?.id ?? ''), grant };
      const onPart = (id: string): void => void (grant && patientsByGrant.set(grant, id));
      call('live.watchChart', input, { signal: stop.signal, onPart }).catch(() => undefined);
      return () => stop.abort();
    });
    return () => {
      document.removeEventListener('visibilitychange', onVisibility);
      unwatch();
    };
  }, [patient, grant]);
}
