import { calendarDay, whenOf } from '#base';
import './alerts.css';
import type { ComponentChildren } from 'preact';
import { LevelTag, Link, List, ListRow, Literal, Loading, Notice, Panel, Tag } from '../../design/index.ts';
import { Sparkline } from '../../design/plot/sparkline.tsx';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { dateText, recentTimeText, whenText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import {
  alertGroups,
  chartPath,
  isWorklistStale,
  worklist,
  type AlertGroup,
  type ChartAlert,
} from '../../state/worklist.ts';
import type { ChartWork, HiddenAlert, ListedChart } from '../../worker/alerts/worklist.ts';
import { patientNameText } from '../common/name-text.ts';
import { PatientDoctors } from '../doctor/phone-list.tsx';
import { listViews, useReportedViews } from '../../state/reported-views.ts';
import { isStaff } from '../../state/session.ts';
import { AcknowledgeButton } from './acknowledge-button.tsx';
import { Ago, alertValueText } from './alert-value.tsx';
import { ChangedTag } from './changed-tag.tsx';
import { durationText, EpisodeLines } from './episode-lines.tsx';
import { HeldNotices } from './held-notices.tsx';
import { ownTasks } from './own-tasks.ts';
import { localDay, sortingMs } from '../../i18n/local-time.ts';

export const nameOf = ({ person, patient }: ListedChart): string => patientNameText(person, patient);

const keyOf = ({ alert }: ChartAlert): string => alert.id + alertValueText(alert);

export const charts = (): ChartWork[] => (worklist.value?.charts ?? []).map(ownTasks);

/** Patients whose check failed, or whose keys the doctor lacks. The network banner reports a failure for everybody. */
const unchecked = (): ListedChart[] => [
  ...charts().filter(({ isIncomplete }) => isIncomplete && !isWorklistStale.value),
  ...(worklist.value?.withoutKeys ?? []),
];

export const isEverybodyChecked = (): boolean => unchecked().length === 0;

/** Limits the names shown, because an outage can leave thousands of patients unchecked. */
const UNCHECKED_NAMES_MAX = 12;

function Unchecked() {
  const names = unchecked().map(nameOf);
  if (names.length === 0) return null;
  const others = names.splice(UNCHECKED_NAMES_MAX).length;
  if (others > 0) names.push(t('urgent.unchecked.others', { patients: others }));
  return <Notice tone="halt" text={t('urgent.unchecked', { names: listText(names) })} />;
}

/** The empty state. It says "None" only if every record was searched and the list is up to date. */
export function Nothing({ text }: { text: string }) {
  if (isWorklistStale.value) return <p class="soft">{t('urgent.stale')}</p>;
  return worklist.value?.isWhole === true ? <p class="soft">{text}</p> : <Loading />;
}

export function UrgentPanel() {
  const groups = alertGroups.value;
  // The worklist is loaded in the background, where nobody sees it.
  useReportedViews(listViews(groups.map(([{ chart }]) => chart)));
  const hidden = worklist.value?.hidden ?? [];
  const held = worklist.value?.held;
  const count = groups.length + hidden.length + (held?.urgent ?? 0);
  const none = held?.complete === false ? 'urgent.held.none-filed' : 'urgent.none';
  return (
    <div class={count > 0 ? 'worklist urgent-box' : 'worklist'} aria-live="polite">
      <Panel title={t('urgent.title')} icon="urgent">
        {count === 0 ? <Nothing text={t(isEverybodyChecked() ? none : 'urgent.partly-checked')} /> : null}
        {groups.length === 0 ? null : (
          <List>
            {groups.map((group) => (
              <UrgentRows key={keyOf(group[0])} group={group} />
            ))}
          </List>
        )}
        {hidden.map((alert) => (
          <HiddenNotice key={alert.patient} alert={alert} />
        ))}
        <HeldNotices />
        <Unchecked />
      </Panel>
    </div>
  );
}

/**
 * This notice has no "Acknowledge" button, because acknowledging would remove the alert for the doctors who
 * can see the value.
 */
function HiddenNotice({ alert }: { alert: HiddenAlert }) {
  return (
    <Notice tone="halt" title={t('urgent.hidden', { name: nameOf(alert) })}>
      <p class="soft">
        <Ago when={alert.timeMs} />
      </p>
      <p>
        {t(`urgent.hidden.${alert.reason}`)} {t('urgent.hidden.advice')}
      </p>
      <PatientDoctors patient={alert.patient} />
    </Notice>
  );
}

function UrgentRows({ group }: { group: AlertGroup }) {
  const [first] = group;
  const button = (
    <AcknowledgeButton
      kind="primary"
      chart={first.chart}
      records={[...new Set(group.flatMap(({ alert }) => alert.records))]}
      text={t(group.length === 1 ? 'urgent.acknowledge' : 'urgent.acknowledge.all')}
      about={listText([nameOf(first.chart), ...group.map(({ alert }) => alertValueText(alert))])}
      subject={{ kind: 'value', when: first.alert.when }}
    />
  );
  if (group.length === 1) return <UrgentRow {...first} action={button} />;
  return (
    <li class="list-row">
      <div class="list-body alert-group">
        <List>
          {group.map((one) => (
            <UrgentRow key={keyOf(one)} {...one} />
          ))}
        </List>
      </div>
      {button}
    </li>
  );
}

function UrgentRow({ chart, alert, action }: ChartAlert & { action?: ComponentChildren }) {
  const { id, records, when, firstMs, lastMs, episodes } = alert;
  const value = alertValueText(alert);
  // A score has a record for each value, so its records are not a number of alerts. The chart shows them together.
  const isScore = value.includes('NEWS2');
  const isRun = isScore ? lastMs > firstMs : records.length > 1;
  const run = t(isScore ? 'urgent.run.score' : 'urgent.run', {
    count: records.length,
    time: recentTimeText(lastMs),
  });
  return (
    <ListRow
      title={
        <>
          <LevelTag level="urgent" /> <Literal>{value}</Literal>
        </>
      }
      to={isScore ? chartPath(chart) : `${chartPath(chart)}/records/${id}`}
      time={<Ago when={when} />}
      detail={
        episodes.length > 0 ? (
          <>
            <Sparkline course={episodes[0]?.course} />
            <EpisodeLines episodes={episodes} />
            <RepeatNote alert={alert} />
          </>
        ) : isRun ? (
          run
        ) : undefined
      }
      action={action}
    >
      <a href={chartPath(chart)}>
        <Literal>{nameOf(chart)}</Literal>
      </a>{' '}
      {chart.grant === null ? null : <Tag>{t('urgent.covering')}</Tag>}
      {chart.isCovering ? <Tag>{t('urgent.cover')}</Tag> : null}
      <ChangedTag alert={alert} />
    </ListRow>
  );
}

/** Says when an episode that has not ended will alert again, because acknowledging it leaves the list empty until then. */
function RepeatNote({ alert: { episodes } }: Pick<ChartAlert, 'alert'>) {
  const repeats = episodes.flatMap(({ state, repeatMs }) => (state === 'continuing' ? (repeatMs ?? []) : []));
  return repeats.length === 0 ? null : (
    <span class="episode">{t('urgent.repeat', { duration: durationText(Math.max(...repeats)) })}</span>
  );
}

/** `only` limits the panel to these charts. */
export function SilentDevicesPanel({ only }: { only?: readonly ChartWork[] }) {
  const rows = (only ?? charts()).flatMap((chart) => chart.silent.map((device) => ({ chart, ...device })));
  return rows.length === 0 ? null : (
    <div class="worklist">
      <Panel title={t('urgent.silent.title')} icon="device">
        <List>
          {rows.map(({ chart, device, hasSent, records, lastMs, measure }) => (
            <ListRow
              key={device}
              title={<Literal>{nameOf(chart)}</Literal>}
              to={chartPath(chart)}
              action={
                records.length === 0 ? (
                  <DevicesLink chart={chart} />
                ) : (
                  <AcknowledgeButton
                    chart={chart}
                    records={records}
                    text={t('urgent.acknowledge')}
                    about={nameOf(chart)}
                    subject={{ kind: 'device', when: lastMs }}
                  />
                )
              }
            >
              {t(hasSent ? `urgent.silent.${measure ?? 'since'}` : 'urgent.silent.never', {
                time: recentTimeText(lastMs),
              })}
            </ListRow>
          ))}
        </List>
      </Panel>
    </div>
  );
}

/** Only the patient's own doctors can extend or disconnect a device. */
export const DevicesLink = ({ chart }: { chart: ListedChart }) =>
  isStaff() || chart.grant !== null ? null : (
    <Link kind="secondary" to={`${chartPath(chart)}/devices`}>
      {t('urgent.devices')}
    </Link>
  );

export function MergesPanel() {
  const rows = worklist.value?.merges ?? [];
  return rows.length === 0 ? null : (
    <Panel title={t('urgent.merges')} icon="warning">
      <List>
        {rows.map((row) => (
          <ListRow
            key={row.patient}
            title={<Literal>{nameOf(row)}</Literal>}
            to={`${chartPath(row)}/registration`}
          />
        ))}
      </List>
    </Panel>
  );
}

export function AppointmentsPanel() {
  const today = calendarDay(Date.now());
  const sinceMs = worklist.value?.appointmentsSinceMs;
  const rows = charts()
    .flatMap((chart) => chart.appointments.map((appointment) => ({ chart, ...appointment })))
    .filter(({ start }) => localDay(start) === today)
    .toSorted((a, b) => sortingMs(a.start) - sortingMs(b.start));
  useReportedViews(listViews(rows.map(({ chart }) => chart)));
  return (
    <Panel title={t('urgent.today.title')} icon="appointment">
      {rows.length === 0 ? (
        <Nothing text={t(isEverybodyChecked() ? 'urgent.today.none' : 'urgent.partly-checked')} />
      ) : (
        <List>
          {rows.map(({ chart, what, aside, start, startMs }, i) => (
            <ListRow
              key={i}
              title={<Literal>{nameOf(chart)}</Literal>}
              to={chartPath(chart)}
              time={whenText(whenOf(start, startMs), recentTimeText)}
              detail={formatPhrase(aside) || undefined}
            >
              {formatPhrase(what)}
            </ListRow>
          ))}
        </List>
      )}
      {sinceMs === undefined ? null : (
        <p class="soft small">{t('urgent.today.since', { date: dateText(sinceMs) })}</p>
      )}
    </Panel>
  );
}
