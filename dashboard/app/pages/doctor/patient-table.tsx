import './patient-table.css';
import { useEffect, useRef, useState } from 'preact/hooks';
import {
  Button,
  LevelTag,
  Link,
  Literal,
  Notice,
  OutdatedMark,
  Table,
  Tag,
  type DataTableColumn,
} from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { onClientEvent } from '../../state/live.ts';
import { useRowsCall, type CallState } from '../../state/use-call.ts';
import { urgentAlerts, worklist } from '../../state/worklist.ts';
import type { PatientIdentityView } from '../../worker/record/patient-identity.ts';
import type { LatestObservations } from '../../worker/team/latest-observations.ts';
import type { OwnTeamRow } from '../../worker/team/teams.ts';
import type { WardRow } from '../../worker/team/ward-banners.ts';
import { patientNameText } from '../common/name-text.ts';
import { useUnreadConsults } from '../messaging/consult.tsx';
import { useReferrals } from '../team/use-referrals.ts';
import { Allergies, Observations } from '../team/ward-cells.tsx';
import { CareReasons } from './care-reasons.tsx';
import {
  hasChart,
  identityText,
  recordPath,
  type ListedPatient,
  type PatientFilter,
} from './patient-list.ts';
import { valueOf } from './use-patients.ts';
import { LoadFailure } from '../common/load-failure.tsx';

const PATIENTS_PER_PAGE = 30;
const SCROLL_PAUSE_MS = 200;

interface PatientTableProps {
  rows: readonly ListedPatient[];
  teams: readonly OwnTeamRow[];
  filter: PatientFilter;
  /** False during a search, which must not open any records, and while the rows may still change. */
  mayOpenRecords: boolean;
  isSearching: boolean;
  /** Called when a record has supplied a name that the list lacked, so that a search can find it. */
  onNamesRead: () => void;
}

/** One page of the list. Patients who need attention come first; the worklist knows who they are, so sorting opens no record. */
export function PatientTable(props: PatientTableProps) {
  const { rows, teams, filter, mayOpenRecords, isSearching, onNamesRead } = props;
  const [wanted, setWanted] = useState(1);
  const { referrals, urgent, urgentlyReferred, silent, rank } = useAttention();
  const unread = useUnreadConsults();
  const pages = Math.ceil(rows.length / PATIENTS_PER_PAGE);
  const page = Math.min(wanted, pages);
  const shown = rows
    .toSorted((a, b) => rank(a) - rank(b))
    .slice((page - 1) * PATIENTS_PER_PAGE, page * PATIENTS_PER_PAGE);
  const clinical = new Set(teams.flatMap(({ id, isReceptionist: isDesk }) => (isDesk ? [] : id)));
  const isWard = clinical.has(filter);
  const needsRecord = (row: ListedPatient): boolean =>
    isWard || (row.person.name === '' && row.teams.some(({ team }) => clinical.has(team)));
  const { read, isUnlocked, banners } = useWardRows(mayOpenRecords ? shown.filter(needsRecord) : []);
  const { observed, followed, onView, latest } = useLatestValues(mayOpenRecords && isUnlocked);
  const failure = [banners, latest].find((one) => one.kind === 'failed');
  const isReadable = (row: ListedPatient): boolean =>
    isTreated(row) || row.teams.some(({ team, scope }) => clinical.has(team) && scope !== 'summary');
  const hasValues = isWard || (!isSearching && shown.some(isReadable));
  const isLoading = shown.some(({ id }) => read.get(id)?.banner.gap === 'coming');
  const newNames = shown.filter(({ id, person }) => person.name === '' && read.get(id)?.person.name).length;
  useEffect(() => {
    if (newNames > 0 && !isLoading) onNamesRead();
  }, [newNames, isLoading]);
  const ending = isSearching ? 0 : rows.filter(isEnding).length;
  const allergies: DataTableColumn<ListedPatient> = {
    label: formatPhrase({ word: 'section.allergies' }),
    cell: (row) => (
      <div class="ward-cell">
        <Allergies banner={read.get(row.id)?.banner} base={recordPath(row)} />
        <RowMark patient={row.id} state={banners} />
      </div>
    ),
  };
  const values: DataTableColumn<ListedPatient> = {
    label: t('team.list.observations'),
    cell: (row) =>
      isReadable(row) ? (
        <div class="ward-cell">
          <Observations
            latest={observed.get(row.id)}
            isFollowed={followed.includes(row.id)}
            onView={(isInView) => onView(row.id, isInView)}
          />
          <RowMark patient={row.id} state={latest} />
        </div>
      ) : (
        <span class="soft">{t(`team.list.observations.${hasChart(row) ? 'summary' : 'elsewhere'}`)}</span>
      ),
  };
  const team = teams.find(({ id }) => id === filter)?.id;
  const reasons = (row: ListedPatient) => (
    <CareReasons {...{ row, teams, referrals, unread }} within={team} withEnded={filter === 'shared'} />
  );
  return (
    <>
      {ending === 0 ? null : <Notice tone="wait" text={t('team.list.ending', { patients: ending })} />}
      {failure && <LoadFailure of={failure} />}
      <Table
        caption={t('doctor.patients.title')}
        isCaptionHidden
        rows={shown}
        keyOf={({ id }) => id}
        columns={[
          {
            label: t('doctor.column.patient'),
            isHead: true,
            cell: (row) => (
              <div class="patient-cell">
                <Name
                  row={row}
                  person={row.person.name === '' ? (read.get(row.id)?.person ?? row.person) : row.person}
                />
                {urgent.has(row.id) ? <LevelTag level="urgent" /> : null}
                {urgentlyReferred.has(row.id) ? (
                  <LevelTag level="urgent">{t('team.referral')}</LevelTag>
                ) : null}
                {silent.has(row.id) ? <Tag tone="wait">{t('team.list.silent')}</Tag> : null}
                {team === undefined ? null : reasons(row)}
              </div>
            ),
          },
          ...(isWard ? [allergies] : []),
          ...(hasValues ? [values] : []),
          ...(team === undefined ? [{ label: t('doctor.column.reason'), cell: reasons }] : []),
        ]}
      />
      {pages === 1 ? null : <Pager page={page} pages={pages} onChange={setWanted} />}
      {hasValues ? <p class="soft small">{t('team.list.lead')}</p> : null}
    </>
  );
}

function Pager({ page, pages, onChange }: { page: number; pages: number; onChange: (page: number) => void }) {
  return (
    <div class="actions">
      <Button kind="secondary" disabled={page === 1} onClick={() => onChange(page - 1)}>
        {t('team.list.previous')}
      </Button>
      <span>{t('team.list.page', { page, pages })}</span>
      <Button kind="secondary" disabled={page === pages} onClick={() => onChange(page + 1)}>
        {t('team.list.next')}
      </Button>
    </div>
  );
}

const isTreated = ({ state, shares }: ListedPatient): boolean =>
  state === 'in-charge' || shares.some(({ mayTreat }) => mayTreat);

const isEnding = (row: ListedPatient): boolean => row.teams.some((care) => care.isEnding);

/** The patients who need attention, by reason, and each row's place in the list. */
function useAttention() {
  const referrals = valueOf(useReferrals()) ?? [];
  const urgent = new Set(urgentAlerts.value.map(({ chart }) => chart.patient));
  const urgentlyReferred = new Set(
    referrals.flatMap((one) => (one.isUrgent && one.status !== 'accepted' ? one.patient : [])),
  );
  const charts = worklist.value?.charts ?? [];
  const silent = new Set(charts.flatMap((one) => (one.silent.length > 0 ? one.patient : [])));
  const toReview = new Set(charts.flatMap((one) => (one.review ? one.patient : [])));
  const rank = (row: ListedPatient): number =>
    [
      ...[urgent, urgentlyReferred, silent, toReview].map((ids) => ids.has(row.id)),
      isEnding(row),
      true,
    ].indexOf(true);
  return { referrals, urgent, urgentlyReferred, silent, rank };
}

/**
 * Loads the ward details of these patients. Loaded rows stay visible while another sort order or page loads.
 */
function useWardRows(rows: readonly ListedPatient[]) {
  const patients = rows.map(({ id }) => id).toSorted();
  const { state: banners, reloadRows } = useRowsCall('team.getWardList', { patients });
  const { current: read } = useRef(new Map<string, WardRow>());
  for (const row of valueOf(banners) ?? [])
    if (row.banner.gap !== 'coming' || !read.has(row.id)) read.set(row.id, row);
  useRetry(
    patients.filter((id) => ['unread', 'unreadable', 'incomplete'].includes(read.get(id)?.banner.gap ?? '')),
    reloadRows,
  );
  // Allergies load first, and that call unlocks the patients' keys.
  const isUnlocked = patients.every((id) => read.has(id) && read.get(id)?.banner.gap !== 'coming');
  return { read, isUnlocked, banners };
}

/** Loads the latest values of the rows in view, once scrolling has paused. */
function useLatestValues(mayLoad: boolean) {
  const [patients, setPatients] = useState<string[]>([]);
  const { current: view } = useRef({ ids: new Set<string>(), timer: 0 });
  const onView = (id: string, isInView: boolean): void => {
    view.ids[isInView ? 'add' : 'delete'](id);
    window.clearTimeout(view.timer);
    view.timer = window.setTimeout(() => setPatients([...view.ids].toSorted()), SCROLL_PAUSE_MS);
  };
  const wanted = mayLoad ? patients : [];
  const { state: latest, reloadRows } = useRowsCall('team.getLatestObservations', { patients: wanted });
  const { current: observed } = useRef(new Map<string, LatestObservations>());
  for (const [id, found] of Object.entries(valueOf(latest) ?? {})) observed.set(id, found);
  useRetry(
    wanted.filter((id) => lacksValues(observed.get(id))),
    reloadRows,
  );
  return { observed, followed: latest.kind === 'ready' ? wanted : [], onView, latest };
}

const lacksValues = (latest: LatestObservations | undefined): boolean =>
  typeof latest === 'object' ? latest.isPartial === true : latest === 'unread';

/** Asks again for the rows that could not be read, at each `time` event, since no change may follow. */
function useRetry(unread: readonly string[], reloadRows: (patients: readonly string[]) => void): void {
  useEffect(
    () =>
      unread.length === 0 ? undefined : onClientEvent(({ kind }) => kind === 'time' && reloadRows(unread)),
    [unread.join()],
  );
}

function RowMark({ patient, state }: { patient: string; state: CallState<unknown> }) {
  const isOutdated = state.kind === 'ready' && state.outdatedPatients?.includes(patient) !== false;
  return <OutdatedMark outdated={isOutdated ? state.outdated : undefined} />;
}

function Name({ row, person }: { row: ListedPatient; person: PatientIdentityView }) {
  const path = recordPath(row);
  const name = <Literal>{patientNameText(person, row.id)}</Literal>;
  const unnamed = t(row.state === 'ended' ? 'doctor.patients.former' : 'doctor.patients.unnamed');
  return (
    <>
      {path !== undefined ? <Link to={path}>{name}</Link> : person.name === '' ? unnamed : name}
      <div class="soft small patient-identity">
        <Literal>{identityText(person)}</Literal>
      </div>
    </>
  );
}
