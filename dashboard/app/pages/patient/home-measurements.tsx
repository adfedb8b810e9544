/** The latest readings and test results on the patient's home page, in plain words. */
import type { Phrase, ResultFlag } from '#client/clinical';
import {
  LeftOutNotice,
  LevelTag,
  Link,
  List,
  ListRow,
  Literal,
  Panel,
  ResultFlags,
} from '../../design/index.ts';
import type { LatestView } from '../../worker/record/measurements/latest.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { emptyText, LatestCoverage, latestTitle } from '../record/measurements/latest-coverage.tsx';
import { PreviousValue, ReadingTime } from '../record/measurements/previous-value.tsx';
import type { Latest } from '../record/measurements/use-latest.ts';
import { inOwnUnit } from '../record/measurements/other-units.ts';

/** The maximum number of unflagged results shown. Flagged results are always shown. */
const RESULTS_SHOWN = 4;

export function HomeMeasurements({ base, latest }: { base: string; latest: Latest }) {
  return (
    <CallResult state={latest.state}>
      {(view) => (
        <>
          <LeftOutNotice proof={view.proof} />
          <div class="grid">
            <LatestReadings base={base} view={view} />
            <LatestResults base={base} view={view} />
          </div>
          <LatestCoverage latest={latest} view={view} />
        </>
      )}
    </CallResult>
  );
}

function LatestReadings({ base, view }: { base: string; view: LatestView }) {
  const { vitals } = view;
  const trends =
    vitals.length === 0 ? null : <Link to={`${base}/series/all`}>{t('patient.home.trends')}</Link>;
  return (
    <Panel
      title={latestTitle(t('patient.home.readings'), view, 'vitals')}
      icon="vital-signs"
      actions={trends}
    >
      {vitals.length === 0 ? (
        <p class="soft">{emptyText(view, 'vitals')}</p>
      ) : (
        <List>
          {vitals.map(({ code, value, flags, doubted, previous, ...reading }) => (
            <ListRow
              key={code}
              title={measurementName(code)}
              to={`${base}/series/${code === '85354-9' ? '8480-6' : code}`}
              detail={
                <>
                  <ReadingTime reading={{ value, ...reading }} />{' '}
                  {doubted === 0 ? null : formatPhrase({ word: 'later-doubted', facts: { count: doubted } })}
                  <PreviousValue of={previous} />
                </>
              }
              action={<Value value={inOwnUnit({ value, ...reading })} flags={flags} />}
            />
          ))}
        </List>
      )}
    </Panel>
  );
}

function LatestResults({ base, view }: { base: string; view: LatestView }) {
  const { results } = view;
  const shown = results.filter(({ flags }, i) => i < RESULTS_SHOWN || flags.length > 0);
  return (
    <Panel title={latestTitle(t('patient.home.results'), view, 'results')} icon="laboratory">
      {results.length === 0 ? (
        <p class="soft">{emptyText(view, 'results')}</p>
      ) : (
        <List>
          {shown.map(({ record, course, value, reading, flags, status, time, previous }, i) => (
            <ListRow
              key={i}
              title={<Literal>{formatPhrase(course.name) || t('clinical.untitled')}</Literal>}
              to={`${base}/records/${record}`}
              detail={
                <>
                  {formatPhrase(time)} {formatPhrase(status)}
                  <PreviousValue of={previous} />
                </>
              }
              action={<Value value={inOwnUnit({ value, reading })} flags={flags} />}
            />
          ))}
        </List>
      )}
      {shown.length === results.length ? null : (
        <Link to={`${base}/records?tab=laboratory`}>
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
