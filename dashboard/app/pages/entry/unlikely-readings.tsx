/** Asks about a value that is far from the patient's last one. It may be true and urgent, so no save waits for this. */
import { GLUCOSE, HEIGHT, WEIGHT } from '#client/clinical';
import { Link, Notice } from '../../design/index.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { PlainReading } from '../../worker/record/measurements/plain-reading.ts';
import { formPath, type ChartLocation } from '../record/chart-location.ts';
import { displayScale } from '../record/measurements/display-scale.ts';
import { inOwnUnit } from '../record/measurements/other-units.ts';

/** The ratios from which we ask, well below those of a wrong unit. A temperature in the wrong unit is impossible. */
const RATIOS: Readonly<Record<string, number>> = {
  [WEIGHT.code]: 1.25,
  [HEIGHT.code]: 1.25,
  [GLUCOSE.code]: 3,
};

export function UnlikelyReadings(props: {
  chart: ChartLocation;
  readings: readonly PlainReading[];
  /** The readings' records, once they are saved. */
  records?: readonly string[] | undefined;
}) {
  const { chart, readings, records = [] } = props;
  const isWanted = readings.some(({ code }) => code in RATIOS);
  const latest = useCall('record.getLatestMeasurements', chart.chartRef, isWanted);
  const vitals = latest.kind === 'ready' ? latest.value.vitals : [];
  const questions = readings.map(({ code, value }, i) => {
    const newest = vitals.find((one) => one.code === code);
    const last = records.includes(newest?.record ?? '') ? newest?.previous : newest;
    if (last?.reading === undefined) return null;
    const ratio = value / last.reading.value;
    if (Math.max(ratio, 1 / ratio) < (RATIOS[code] ?? Infinity)) return null;
    const { unit, convert } = displayScale(code, value);
    const facts = {
      sign: measurementName(code),
      value: formatPhrase(`${convert(value)} ${unit}`),
      last: formatPhrase(inOwnUnit(last)),
      date: dateText(last.when),
    };
    return (
      <Notice
        key={code}
        tone="halt"
        title={t('patient.reading.unlikely', facts)}
        text={t('patient.reading.unlikely.text', facts)}
      >
        {records[i] && <Link to={formPath(chart.base, 'reading', records[i])}>{t('entry.correct')}</Link>}
      </Notice>
    );
  });
  return <>{questions}</>;
}
