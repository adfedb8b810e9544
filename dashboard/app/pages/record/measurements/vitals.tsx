import '../record.css';
import './vitals.css';
import { EmptyState, Link, Literal, ResultFlags } from '../../../design/index.ts';
import type { VitalView } from '../../../worker/record/measurements/vitals.ts';
import { hasReferenceRange, measurementName } from '../../../i18n/clinical-names.ts';
import { minuteText, relativeTimeText } from '../../../i18n/format.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { t } from '../../../i18n/translate.ts';
import { Sparkline } from './sparkline.tsx';

/** A device's clock may be so far ahead without being wrong. */
const CLOCK_SKEW_MS = 120_000;

/** `base`: where the series are. */
export function Vitals(props: { vitals: readonly VitalView[]; base: string; isComplete: boolean }) {
  const { vitals, base, isComplete } = props;
  return (
    <section aria-labelledby="vitals-title" class="stack">
      <h2 id="vitals-title">{t('record.latest')}</h2>
      {vitals.length === 0 ? (
        <EmptyState title={t(isComplete ? 'record.latest.empty' : 'record.list.unknown')}>
          <p>{t('record.latest.empty.text')}</p>
          {base === '/patient' ? <Link to="/patient/add">{t('patient.home.add')}</Link> : null}
        </EmptyState>
      ) : (
        <div class="vitals">
          {vitals.map((vital) => (
            <Vital key={vital.code} vital={vital} base={base} />
          ))}
        </div>
      )}
      {vitals.length < 2 ? null : (
        <p class="no-print">
          <a href={`${base}/series/all`}>{t('record.latest.all')}</a>
        </p>
      )}
    </section>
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
      <Sparkline
        timesMs={recent.timesMs}
        values={recent.values}
        usual={hasReferenceRange(code) ? usual : undefined}
      />
      <span class="soft small">
        {timeMs > Date.now() + CLOCK_SKEW_MS ? minuteText(timeMs) : relativeTimeText(Date.now() - timeMs)}
        {t('design.comma')}
        {t(`record.origin.${origin}`)}
      </span>
      {doubted === 0 ? null : (
        <span class="soft small">{formatPhrase({ word: 'later-doubted', facts: { count: doubted } })}</span>
      )}
    </a>
  );
}
