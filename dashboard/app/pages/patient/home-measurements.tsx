/** The latest readings and test results on the patient's home page, in plain words. */
import type { Phrase, ResultFlag } from '#client/clinical';
import { LevelTag, Link, List, ListRow, Literal, Panel, ResultFlags, Time } from '../../design/index.ts';
import type { LabResultView } from '../../worker/record/measurements/lab-results.ts';
import type { VitalView } from '../../worker/record/measurements/vitals.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';

/** The maximum number of unflagged results shown. Flagged results are always shown. */
const RESULTS_SHOWN = 4;

export function LatestReadings({
  base,
  vitals,
  isComplete,
}: {
  base: string;
  vitals: readonly VitalView[];
  isComplete: boolean;
}) {
  const trends =
    vitals.length === 0 ? null : <Link to={`${base}/series/all`}>{t('patient.home.trends')}</Link>;
  return (
    <Panel title={t('patient.home.readings')} icon="vital-signs" actions={trends}>
      {vitals.length === 0 ? (
        <p class="soft">{t(isComplete ? 'patient.home.readings.none' : 'clinical.gap.incomplete')}</p>
      ) : (
        <List>
          {vitals.map(({ code, value, flags, timeMs, doubted }) => (
            <ListRow
              key={code}
              title={measurementName(code)}
              to={`${base}/series/${code === '85354-9' ? '8480-6' : code}`}
              detail={
                <>
                  <Time atMs={timeMs} />{' '}
                  {doubted === 0 ? null : formatPhrase({ word: 'later-doubted', facts: { count: doubted } })}
                </>
              }
              action={<Value value={value} flags={flags} />}
            />
          ))}
        </List>
      )}
    </Panel>
  );
}

export function LatestResults({
  base,
  ...props
}: {
  base: string;
  results: readonly LabResultView[];
  isComplete: boolean;
}) {
  const { results, isComplete } = props;
  const shown = results.filter(({ flags }, i) => i < RESULTS_SHOWN || flags.length > 0);
  return (
    <Panel title={t('patient.home.results')} icon="laboratory">
      {results.length === 0 ? (
        <p class="soft">{t(isComplete ? 'patient.home.results.none' : 'clinical.gap.incomplete')}</p>
      ) : (
        <List>
          {shown.map(({ record, course, value, flags, status, time }, i) => (
            <ListRow
              key={i}
              title={<Literal>{formatPhrase(course.name ?? '') || t('clinical.untitled')}</Literal>}
              to={`${base}/records/${record}`}
              detail={`${formatPhrase(time)} ${formatPhrase(status)}`}
              action={<Value value={value} flags={flags} />}
            />
          ))}
        </List>
      )}
      {shown.length === results.length ? null : (
        <Link to={`${base}/records`}>
          {t('patient.home.results.more', { count: results.length - shown.length })}
        </Link>
      )}
    </Panel>
  );
}

function Value({ value, flags }: { value: Phrase; flags: readonly ResultFlag[] }) {
  return (
    <span class="home-value">
      <Literal>{formatPhrase(value)}</Literal> <PlainFlags flags={flags} />
    </span>
  );
}

/**
 * Shows a value's flags. A value without flags is not tagged as normal, because it may have no reference
 * range.
 */
function PlainFlags({ flags }: { flags: readonly ResultFlag[] }) {
  const [only] = flags;
  if (flags.length !== 1 || (only !== 'high' && only !== 'low')) return <ResultFlags flags={flags} />;
  return <LevelTag level="out-of-range">{t(`patient.home.flag.${only}`)}</LevelTag>;
}
