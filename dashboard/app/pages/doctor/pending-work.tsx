/** What the worklist holds for one patient, as her chart's frame offers it. Nothing here opens an entry. */
import './pending-work.css';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Button, Icon, Link, Tag } from '../../design/index.ts';
import { recentTimeText, whenText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { WORKLIST_PATH } from '../../state/tasks.ts';
import {
  alertGroups,
  chartPath,
  framedPatient,
  worklist,
  type AlertGroup,
  type ChartAlert,
} from '../../state/worklist.ts';
import { AcknowledgeButton } from '../alerts/acknowledge-button.tsx';
import { alertValueText } from '../alerts/alert-value.tsx';
import { ChangedTag } from '../alerts/changed-tag.tsx';
import { EpisodeLines } from '../alerts/episode-lines.tsx';
import { ownTasks } from '../alerts/own-tasks.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import type { PatientChartProps } from '../record/patient-chart.tsx';

/** More would push the chart off a phone's first screen. */
const GROUPS_SHOWN_AT_FIRST = 2;

interface FrameProps {
  chart: ChartLocation;
  /** The hex id of the entry that the frame shows. */
  entry?: string | undefined;
}

/** A patient's part of the worklist. She has several charts there if several shares reach her. */
export function workFor(patient: string) {
  const { charts = [], waiting = [] } = worklist.value ?? {};
  const hers = <Row extends { patient: string }>(rows: readonly Row[]): Row[] =>
    rows.filter((row) => row.patient === patient);
  return { charts: hers(charts).map(ownTasks), kinds: new Set(hers(waiting).map(({ kind }) => kind)) };
}

/** The patient's open alerts, the shown entry's first. It stands in for the shell's `UrgentBanner`. */
export function UrgentValues({ chart, entry = '' }: FrameProps) {
  const { patient } = chart.chartRef;
  const [isAll, setAll] = useState(false);
  useLayoutEffect(() => {
    framedPatient.value = patient;
    return () => {
      if (framedPatient.peek() === patient) framedPatient.value = undefined;
    };
  }, [patient]);
  const isHers = ([first]: AlertGroup): boolean => first.chart.patient === patient;
  const isShown = (group: AlertGroup): number =>
    Number(group.some(({ alert }) => alert.records.includes(entry)));
  const groups = alertGroups.value.filter(isHers).toSorted((a, b) => isShown(b) - isShown(a));
  if (groups.length === 0) return null;
  const folded = isAll ? 0 : groups.slice(GROUPS_SHOWN_AT_FIRST).flat().length;
  const others = alertGroups.value.filter((group) => !isHers(group)).flat().length;
  return (
    <div class="banner urgent-values no-print" data-level="urgent" role="alert">
      <Icon name="urgent" />
      <div>
        {groups.slice(0, isAll ? undefined : GROUPS_SHOWN_AT_FIRST).map((group) => (
          <UrgentGroup key={group[0].alert.id + alertValueText(group[0].alert)} group={group} entry={entry} />
        ))}
        {folded === 0 ? null : (
          <Button kind="quiet" onClick={() => setAll(true)}>
            {t('urgent.banner.more', { number: folded })}
          </Button>
        )}
        {others === 0 ? null : (
          <Link to={WORKLIST_PATH}>{t('urgent.banner.others', { number: others })}</Link>
        )}
      </div>
    </div>
  );
}

/** Acknowledging closes every value and episode of a group, so it names them all. */
function UrgentGroup({ group, entry }: { group: AlertGroup; entry: string }) {
  const [first] = group;
  const here = group.length === 1 && first.alert.id === entry ? [t('urgent.banner.this')] : [];
  return (
    <div class="urgent-group">
      <div>
        {group.map((one, i) => (
          <UrgentValue key={i} {...one} />
        ))}
      </div>
      <AcknowledgeButton
        kind="primary"
        chart={first.chart}
        records={[...new Set(group.flatMap(({ alert }) => alert.records))]}
        text={t(group.length === 1 ? 'urgent.acknowledge' : 'urgent.acknowledge.all')}
        about={listText([...here, ...group.map(({ alert }) => alertValueText(alert))])}
        subject={{ kind: 'value', when: first.alert.when }}
      />
    </div>
  );
}

function UrgentValue({ chart, alert }: ChartAlert) {
  const { id, records, when, firstMs, lastMs, episodes } = alert;
  const value = alertValueText(alert);
  // A score has a record for each value, so its records are not a number of alerts.
  const isScore = value.includes('NEWS2');
  const run = t(isScore ? 'urgent.run.score' : 'urgent.run', {
    count: records.length,
    time: recentTimeText(lastMs),
  });
  const text = t('urgent.banner.values', { values: value });
  return (
    <p>
      <strong>{isScore ? text : <a href={`${chartPath(chart)}/records/${id}`}>{text}</a>}</strong>{' '}
      {episodes.length > 0 ? (
        <EpisodeLines episodes={episodes} />
      ) : (
        listText([whenText(when, recentTimeText), ...(lastMs > firstMs ? [run] : [])], ' · ')
      )}{' '}
      <ChangedTag alert={alert} />
    </p>
  );
}

/** Leads to the patient's other tasks, if she has any. */
export function TasksLink({ chart }: FrameProps) {
  const { charts, kinds } = workFor(chart.chartRef.patient);
  const count = charts.reduce(
    (sum, { review, silent }) => sum + (review ? 1 : 0) + silent.length,
    kinds.size,
  );
  return count === 0 ? null : (
    <Link to={`${chart.base}/tasks`} kind="secondary">
      {t('doctor.tasks.title')} <Tag tone="wait">{count}</Tag>
    </Link>
  );
}

/** The page inside a frame, as `PatientChart` takes it. A result that awaits review offers to be marked. */
export function framedPage(
  chart: ChartLocation,
  { parameters, children }: PageProps,
): PatientChartProps['page'] {
  const content = (
    <>
      <EntryToReview chart={chart} entry={parameters['id']} />
      {children}
    </>
  );
  return children ? { content, hasBanner: 'id' in parameters || 'code' in parameters } : undefined;
}

function EntryToReview({ chart, entry = '' }: FrameProps) {
  // A colleague who only reads has no task, but still learns that nobody has reviewed the result.
  const work = worklist.value?.charts.find(
    ({ patient, review }) => patient === chart.chartRef.patient && review?.records.includes(entry),
  );
  return work?.review ? (
    <div class="entry-to-review no-print">
      <p>{t(work.review.letters.includes(entry) ? 'urgent.letters.this' : 'urgent.review.this')}</p>
      <AcknowledgeButton
        key={entry}
        chart={work}
        records={[entry]}
        text={t('urgent.review.done')}
        about={t('urgent.banner.this')}
        subject={{ kind: 'results', when: work.review.newestMs }}
      />
    </div>
  ) : null;
}
