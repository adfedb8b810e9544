import { Button } from '../../design/index.ts';
import { rangeText } from '../../design/plot/plot-series.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { ChartLocation } from '../record/chart-location.ts';

/** Offers a test's last range. It is never filled in unasked, because a stored range can keep a result from review. */
export function LastRange(props: {
  chartRef: ChartLocation['chartRef'];
  test: string;
  unit: string;
  onUse: (limits: { low: string; high: string }) => void;
}) {
  const { chartRef, test, unit, onUse } = props;
  const state = useCall('record.getLastRange', { ...chartRef, test, unit });
  if (state.kind !== 'ready' || state.value === null) return null;
  const { low, high, time } = state.value;
  const range = rangeText([low ?? -Infinity, high ?? Infinity]);
  return (
    <div class="field">
      <Button kind="secondary" onClick={() => onUse({ low: typed(low), high: typed(high) })}>
        {t('entry.result.range.last', { date: formatPhrase(time), range })}
      </Button>
      <p class="hint">{t('entry.result.range.last.hint')}</p>
    </div>
  );
}

/** A limit as it would be typed. With three decimals, it could be taken for thousands. */
const typed = (limit: number | undefined): string =>
  String(limit ?? '').replace(/^[1-9]\d{0,2}\.\d{3}$/, '$&0');
