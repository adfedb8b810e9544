import { useState } from 'preact/hooks';
import { Button, LevelTag, Link, List, ListRow, Literal, Notice, Tag } from '../../design/index.ts';
import { Sparkline } from '../../design/plot/sparkline.tsx';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { useReportedView } from '../../state/use-reported-view.ts';
import { chartPath } from '../../state/worklist.ts';
import type { ResultsToReview } from '../../worker/alerts/results-to-review.ts';
import type { ChartWork } from '../../worker/alerts/worklist.ts';
import { CallResult } from '../common/call-result.tsx';
import { patientNameText } from '../common/name-text.ts';
import { ResourceTitle, TaggedValue } from '../record/resource-row.tsx';
import { AcknowledgeButton } from './acknowledge-button.tsx';
import { Ago, alertValueText } from './alert-value.tsx';
import { EpisodeLines } from './episode-lines.tsx';
import { isStaff, session } from '../../state/session.ts';

type Review = NonNullable<ChartWork['review']>;

/** The open rows by chart, so that Back from a result finds them as they were. */
const openRows = new Map<string, Review | undefined>();

// Somebody else may sign in next.
session.subscribe(({ kind }) => {
  if (kind !== 'signed-in') openRows.clear();
});

/**
 * One patient's results to review. They are opened only on request, because each read appears in the
 * patient's access history.
 */
export function ReviewRow(props: { chart: ChartWork; review: Review; isOpenAtFirst?: boolean }) {
  const { chart, review } = props;
  // Captured when the row is opened, so that a result arriving later is not marked as reviewed without being
  // seen.
  const [opened, show] = useState(() => {
    if (props.isOpenAtFirst) return review;
    const left = openRows.get(chartPath(chart));
    return left?.records.some((id) => review.records.includes(id)) ? left : undefined;
  });
  const setOpened = (next: Review | undefined): void => {
    openRows.set(chartPath(chart), next);
    show(next);
  };
  const name = patientNameText(chart.person, chart.patient);
  const toggle = t(opened ? 'urgent.review.hide' : 'urgent.review.show');
  return (
    <>
      <ListRow
        title={<Literal>{name}</Literal>}
        to={chartPath(chart)}
        detail={
          <>
            {categoryNames(review.categories)} · <Ago atMs={review.newestMs} />
          </>
        }
        action={
          <Button
            kind="secondary"
            label={`${toggle}: ${name}`}
            onClick={() => setOpened(opened ? undefined : review)}
          >
            {toggle}
          </Button>
        }
      >
        <LevelTag level="out-of-range">{t('urgent.review.count', { count: review.records.length })}</LevelTag>
      </ListRow>
      {opened === undefined ? null : (
        <li class="review-results stack">
          <Results chart={chart} name={name} review={opened} onDone={() => setOpened(undefined)} />
        </li>
      )}
    </>
  );
}

function Results(props: { chart: ChartWork; name: string; review: Review; onDone: () => void }) {
  const { chart, name, review, onDone } = props;
  const { patient } = chart;
  const { records, grants, sinceMs } = review;
  const state = useCall('doctor.openResultsToReview', { patient, records, grants, sinceMs });
  useReportedView({ patient, ...(grants[0] !== undefined && { grant: grants[0] }) }, state);
  return (
    <CallResult state={state}>
      {({ results, settled, unreadable = [], left }) => (
        <>
          <List>
            {[...Map.groupBy(results, ({ id, report }) => report?.id ?? id)].map(([id, same]) => (
              <ReportRow key={id} patient={patient} results={same} />
            ))}
            {settled.map((alert) => (
              <ListRow
                key={alert.id + alertValueText(alert)}
                title={<Literal>{alertValueText(alert)}</Literal>}
                to={`${chartPath({ patient, grant: alert.grant })}/records/${alert.id}`}
                detail={
                  <>
                    <Sparkline course={alert.episodes[0]?.course} />
                    <EpisodeLines episodes={alert.episodes} />
                  </>
                }
              >
                <Tag>{t('urgent.review.brief')}</Tag>
              </ListRow>
            ))}
          </List>
          {unreadable.length === 0 ? null : (
            <Notice tone="wait" text={t('design.gap.unreadable', { count: unreadable.length })} />
          )}
          {left === 0 ? null : <p class="soft">{t('urgent.review.left', { left })}</p>}
          {results.length + settled.length + unreadable.length + left === 0 ? (
            <p class="soft">{t('urgent.review.gone')}</p>
          ) : null}
          {results.length + settled.length + unreadable.length === 0 ? null : (
            <div class="actions">
              <AcknowledgeButton
                kind="primary"
                chart={chart}
                records={[
                  ...results.map(({ id }) => id),
                  ...settled.flatMap((alert) => alert.records),
                  ...unreadable,
                ]}
                text={t('urgent.review.done')}
                about={name}
                subject={{ kind: 'results', timeMs: review.newestMs }}
                onDone={onDone}
              />
              {chart.grant !== null || isStaff() ? null : (
                <Link kind="secondary" icon="message" to={`/doctor/patients/${patient}?form=message`}>
                  {t('record.message')}
                </Link>
              )}
            </div>
          )}
        </>
      )}
    </CallResult>
  );
}

/** The results of one report, or a result that has none. */
function ReportRow({ patient, results }: { patient: string; results: ResultsToReview['results'] }) {
  const [first] = results;
  if (first === undefined) return null;
  const head = first.report ?? first;
  return (
    <ListRow
      title={<ResourceTitle read={head.read} />}
      to={`${chartPath({ patient, grant: first.grant })}/records/${head.id}`}
      time={formatPhrase(first.read.time)}
    >
      <div>
        {results.map(({ id, grant, read, report, isCorrected }) => (
          <div key={id} class="report-line">
            {report === undefined ? null : (
              <>
                <a href={`${chartPath({ patient, grant })}/records/${id}`}>
                  <ResourceTitle read={read} />
                </a>
                {': '}
              </>
            )}
            <TaggedValue read={read} isExcerpt={false} />
            {isCorrected ? <Tag>{t('urgent.corrected')}</Tag> : null}
          </div>
        ))}
      </div>
    </ListRow>
  );
}
