import './summary-line.css';
import type { ComponentChildren } from 'preact';
import { DAY_MS } from '#base';
import { DAY_PARTS, type GlucoseRange } from '#client/clinical';
import { Literal } from '../../../design/index.ts';
import type { SeriesView } from '../../../worker/record/measurements/series.ts';
import { numberText } from '../../../i18n/format.ts';
import { currentLocale } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { displayScale } from './display-scale.ts';

/** The consensus ranges as they are published in each unit. */
const RANGE_LIMITS: Record<GlucoseRange, Record<'mmol/L' | 'mg/dL', string>> = {
  'very-low': { 'mmol/L': '<3.0', 'mg/dL': '<54' },
  low: { 'mmol/L': '3.0–3.8', 'mg/dL': '54–69' },
  target: { 'mmol/L': '3.9–10.0', 'mg/dL': '70–180' },
  high: { 'mmol/L': '10.1–13.9', 'mg/dL': '181–250' },
  'very-high': { 'mmol/L': '>13.9', 'mg/dL': '>250' },
};

/** The mean and coverage of a plot's period, with time in range for glucose and times of day for pressure. */
export function SummaryLine({ plot: { code, spanMs, summaries = [] } }: { plot: SeriesView }) {
  const first = summaries.find((one) => one !== undefined);
  if (first === undefined) return null;
  const { unit, convert } = displayScale(code, first.mean);
  const means = (parts: readonly ({ mean: number } | undefined)[]): ComponentChildren => (
    <>
      <Numbers text={parts.map((one) => (one ? numberText(convert(one.mean)) : '–')).join('/')} />{' '}
      <Literal>{currentLocale().unit(unit)}</Literal>
    </>
  );
  const { coveredMs, count, days, ranges = [] } = first;
  return (
    <dl class="plot-summary">
      <Figure label={t('record.series.mean')}>{means(summaries)}</Figure>
      {coveredMs === undefined ? (
        <Figure label={t('record.series.days')} detail={t('record.samples', { count })}>
          {numberText(days)}
        </Figure>
      ) : (
        <Figure label={t('record.series.covered')}>{coverageText(coveredMs, spanMs)}</Figure>
      )}
      {ranges.map(({ range, share }) => (
        <Figure
          key={range}
          label={t(`record.series.range.${range}`)}
          detail={<Numbers text={RANGE_LIMITS[range][unit === 'mg/dL' ? unit : 'mmol/L']} />}
        >
          <Numbers text={shareText(share)} />
        </Figure>
      ))}
      {(['morning', 'evening'] as const).map((part) =>
        part in first ? (
          <Figure
            key={part}
            label={t(`record.series.${part}`, { from: DAY_PARTS[part][0], to: DAY_PARTS[part][1] })}
            detail={t('record.samples', { count: first[part]?.count ?? 0 })}
          >
            {first[part] === undefined ? '–' : means(summaries.map((one) => one?.[part]))}
          </Figure>
        ) : null,
      )}
    </dl>
  );
}

function Figure(props: { label: string; detail?: ComponentChildren; children: ComponentChildren }) {
  return (
    <div>
      <dt>{props.label}</dt>
      <dd>
        <strong>{props.children}</strong> {props.detail === undefined ? null : <>({props.detail})</>}
      </dd>
    </div>
  );
}

const Numbers = ({ text }: { text: string }) => (
  <bdi dir="ltr" translate={false}>
    {text}
  </bdi>
);

function coverageText(coveredMs: number, [fromMs, toMs]: SeriesView['spanMs']): string {
  const daysText = (ms: number): string => numberText(ms / DAY_MS, ms < DAY_MS ? 2 : 1);
  const periodMs = Math.max(toMs - fromMs, 0);
  return t('record.series.covered.of', {
    covered: daysText(Math.min(coveredMs, periodMs)),
    period: daysText(periodMs),
  });
}

/** A range in which any time was spent never shows 0%, and one that was ever left never shows 100%. */
function shareText(share: number): string {
  const percent = share * 100;
  if (percent > 0 && percent < 0.1) return '<0.1%';
  return percent > 99.9 && percent < 100 ? '>99.9%' : `${numberText(percent, 1)}%`;
}
