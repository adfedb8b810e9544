import { useEffect } from 'preact/hooks';
import { call } from '../../worker/rpc/call.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { CHART_FORMS, mayUseForm } from './chart-forms.ts';

/** The forms that must open while the node is away. */
const OFFLINE_FORMS = [CHART_FORMS.note, CHART_FORMS.reading];

/**
 * Fetches the scripts with which a note or vital signs are typed and queued, because only the node serves them.
 * @param isShown whether the chart has its contents, with which these scripts must not compete
 */
export function useOfflineForms(chart: ChartLocation, isShown: boolean): void {
  const forms = isShown ? OFFLINE_FORMS.filter((form) => mayUseForm(form, chart)) : [];
  useEffect(() => {
    if (forms.length === 0) return;
    void Promise.allSettled([
      ...forms.map((form) => form.load()),
      call('entry.loadOutboxScripts', undefined),
    ]);
  }, [forms.length]);
}
