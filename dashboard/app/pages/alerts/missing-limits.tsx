import { Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { ChartRef } from '../../worker/record/resolve-access.ts';

/** Warns a reader who cannot open the patient's own urgent limits, usually because a share leaves them out. */
export function MissingLimitsNotice({ chartRef }: { chartRef: ChartRef }) {
  const state = useCall('alerts.areLimitsMissing', chartRef);
  return state.kind === 'ready' && state.value ? (
    <Notice tone="wait" text={t('urgent.limits.missing')} />
  ) : null;
}
