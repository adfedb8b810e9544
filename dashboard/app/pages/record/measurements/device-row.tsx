import { extremesOf, worstFlags } from '#client/clinical';
import { ListRow, Literal, ResultFlags } from '../../../design/index.ts';
import type { SampledRow } from '../../../worker/record/measurements/sampled-rows.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { numberText } from '../../../i18n/format.ts';
import { currentLocale } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { displayScale } from './display-scale.ts';

/** One row for the sampled measurements of a day or several, with the range and worst flag of each measure. */
export function DeviceRow({ series, base }: { series: readonly SampledRow[]; base: string }) {
  if (series.length === 0) return null;
  const count = series.reduce((sum, { readings }) => sum + readings, 0);
  return (
    <ListRow icon="device" title={t('record.list.measured')} time={t('record.samples', { count })}>
      <span class="line-facts">
        {Array.from(
          Map.groupBy(series, ({ code }) => code),
          ([code, rows]) => (
            <span key={code}>
              <a href={`${base}/series/${code === '85354-9' ? '8480-6' : code}`}>{measurementName(code)}</a>{' '}
              <Range code={code} rows={rows} />{' '}
              <ResultFlags flags={worstFlags(rows.map(({ flags }) => flags))} />
            </span>
          ),
        )}
      </span>
    </ListRow>
  );
}

/** `52–176 /min`, or `128–205/80–125 mmHg`. */
function Range({ code, rows }: { code: string; rows: readonly SampledRow[] }) {
  const parts = (rows[0]?.extremes ?? []).map(
    (_, i) => extremesOf(rows.flatMap(({ extremes }) => extremes[i] ?? [])) ?? [],
  );
  const all = parts.flat();
  if (all.length === 0) return null;
  const { unit, convert } = displayScale(code, Math.max(...all.map(({ value }) => value)));
  const texts = parts.map((part) => {
    const ends = new Set(part.map(({ value, bound = '' }) => `${bound}${numberText(convert(value))}`));
    return [...ends].join('–') || '–';
  });
  return (
    <span class="reading-range">
      <bdi dir="ltr" translate={false}>
        {texts.join('/')}
      </bdi>{' '}
      <Literal>{currentLocale().unit(unit)}</Literal>
    </span>
  );
}
