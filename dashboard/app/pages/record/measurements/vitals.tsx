import '../record.css';
import './vitals.css';
import { hasReferenceRange } from '#client/clinical';
import { Link, Literal, Panel, ResultFlags, Time, UncheckedNote } from '../../../design/index.ts';
import type { VitalView } from '../../../worker/record/measurements/vitals.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import { formPath } from '../chart-location.ts';
import { Sparkline } from './sparkline.tsx';

/** `base` is the path of the series pages. */
export function Vitals(props: {
  vitals: readonly VitalView[];
  base: string;
  isComplete: boolean;
  mayAdd?: boolean;
}) {
  const { vitals, base, isComplete } = props;
  const all = vitals.length < 2 ? null : <Link to={`${base}/series/all`}>{t('record.latest.all')}</Link>;
  const actions = (
    <span class="vitals-actions no-print">
      {all}
      {props.mayAdd === true ? <Link to={formPath(base, 'reading')}>{t('entry.reading.title')}</Link> : null}
    </span>
  );
  return (
    <Panel title={t('record.latest')} icon="vital-signs" actions={actions}>
      {vitals.length === 0 ? (
        <p class="soft">
          {t(isComplete ? 'record.latest.empty' : 'record.list.unknown')}. {t('record.latest.empty.text')}
        </p>
      ) : (
        <div class="vitals">
          {vitals.map((vital) => (
            <Vital key={vital.code} vital={vital} base={base} />
          ))}
        </div>
      )}
    </Panel>
  );
}

function Vital({ vital, base }: { vital: VitalView; base: string }) {
  const { code, value, timeMs, flags, doubted, recent, usual, origin } = vital;
  return (
    <a class="vital" href={`${base}/series/${code === '85354-9' ? '8480-6' : code}`}>
      <span>{measurementName(code)}</span>
      <span class="vital-value">
        <Literal>{formatPhrase(value)}</Literal>
      </span>
      <ResultFlags flags={flags} />
      <UncheckedNote reason={vital.unchecked} />
      <Sparkline
        timesMs={recent.timesMs}
        values={recent.values}
        usual={hasReferenceRange(code) ? usual : undefined}
      />
      {recent.hasOtherPatient && <span class="small">{t('record.series.other-patient')}</span>}
      <span class="vital-time soft small">
        <Time atMs={timeMs} /> {origin === 'sensed' ? <span>{t('record.origin.sensed')}</span> : null}
      </span>
      {doubted === 0 ? null : (
        <span class="soft small">{formatPhrase({ word: 'later-doubted', facts: { count: doubted } })}</span>
      )}
    </a>
  );
}
