import { useEffect } from 'preact/hooks';
import { whenIdle } from '../../state/when-idle.ts';
import { call } from '../../worker/rpc/call.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { CHART_FORMS, mayUseForm } from './chart-forms.ts';

/** The forms that must open while the node is away. */
const OFFLINE_FORMS = [CHART_FORMS.note, CHART_FORMS.reading];
/** The timeline arrives after the key information, and these scripts would take its connections. */
const REST_OF_CHART = { idleChecks: 1, checksMax: 12 };

/**
 * Fetches the scripts with which a note or vital signs are typed and queued, because only the node serves them.
 * @param isShown whether the chart shows its key information or its banner
 */
export function useOfflineForms(chart: ChartLocation, isShown: boolean): void {
  const forms = isShown ? OFFLINE_FORMS.filter((form) => mayUseForm(form, chart)) : [];
  useEffect(() => {
    if (forms.length === 0) return undefined;
    return whenIdle(REST_OF_CHART, () => {
      void Promise.allSettled([
        ...forms.map((form) => form.load()),
        call('entry.loadOutboxScripts', undefined),
      ]);
    });
  }, [forms.length]);
}
