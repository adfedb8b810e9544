import { useEffect } from 'preact/hooks';
import {
  Chips,
  CommitNotice,
  EmptyState,
  Link,
  Loading,
  Notice,
  PageLayout,
  TextField,
} from '../../design/index.ts';
import { IncompleteNotice } from '../alerts/incomplete-notice.tsx';
import { t, titleAndText } from '../../i18n/translate.ts';
import { currentQuery, navigate } from '../../router/location.ts';
import { isSearchAsked, patientQuery, setPatientQuery } from '../../state/patient-query.ts';
import { isReceptionist, isStaff } from '../../state/session.ts';
import { useCall } from '../../state/use-call.ts';
import { useCommit } from '../../state/use-confirmation.ts';
import type { OwnTeamRow } from '../../worker/team/teams.ts';
import { KeyChangeTasks } from '../account/key-change-tasks.tsx';
import { parseAccountNumber, SCANNED_LENGTH_MAX } from '../common/account-number.ts';
import { PatientSearch } from '../common/patient-search.tsx';
import { KeyRenewal } from '../team/own-team.tsx';
import { OlderShares } from './ended-shares.tsx';
import { GiveKeys } from './give-keys.tsx';
import {
  hasChart,
  isCurrent,
  isInFilter,
  onlyWard,
  recordPath,
  type ListedPatient,
  type PatientFilter,
} from './patient-list.ts';
import { CardHolder, isWholeCard } from './patient-picker.tsx';
import { PatientTable } from './patient-table.tsx';
import { usePatients, valueOf, type Patients } from './use-patients.ts';
import { LoadFailure } from '../common/load-failure.tsx';
import { findPatients } from '../common/find-patients.ts';

/** The combined patient list and search box for doctors, nurses and receptionists. */
export function Page() {
  const patients = usePatients();
  const { rows, isWhole, ended } = patients;
  const sources = [...patients.sources, ended.state];
  const ownTeams = useCall('team.listOwnTeams', undefined);
  const teams = valueOf(ownTeams) ?? [];
  const isLoading = [...sources, ownTeams].some(({ kind }) => kind === 'loading');
  const { height, onDone } = useCommit(patients.reload);
  const query = patientQuery();
  useFocusOnSearch();
  const address = new URLSearchParams(currentQuery.value);
  const isSearching = query.trim() !== '';
  const choices = filterChoices(patients, teams);
  const wanted = address.get('filter') ?? onlyWard(rows);
  const filter = (isSearching ? undefined : choices.find(({ value }) => value === wanted)?.value) ?? 'all';
  const choose = (next: PatientFilter): void => navigate(`/doctor/patients?filter=${next}`, 'replace');
  const openPatient = (id: string): void => {
    // Back would find the card, and open her again.
    if (isWholeCard(query)) setPatientQuery('');
    const shared = rows.find((row) => row.id === id && row.shares.some(({ state }) => state === 'running'));
    navigate((shared && recordPath(shared)) ?? `/doctor/patients/${id}`);
  };
  const accountNumber = parseAccountNumber(query);
  const numbered = rows.filter(({ id }) => id === accountNumber);
  const { found: shown, isSimilar } =
    isSearching && numbered.length === 0
      ? findPatients(rows, query, ({ person }) => person)
      : { found: isSearching ? numbered : rows.filter((row) => isInFilter(row, filter)), isSimilar: false };
  const listsEnded = filter === 'shared' || filter === 'former';
  const needsEnded =
    ended.hasOlder && (listsEnded || (isSearching && isWhole && (shown.length === 0 || isSimilar)));
  useEffect(() => {
    if (needsEnded) ended.loadFirst();
  }, [needsEnded]);
  return (
    <PageLayout title={t('doctor.patients.title')} isWide>
      <CommitNotice height={height} />
      <IncompleteNotice />
      {address.has('handed-over') ? <Notice tone="good" text={t('team.refer.handed-over')} /> : null}
      {teams.length === 0 ? null : <KeyRenewal />}
      {rows.some(({ state }) => state === 'waiting') ? <KeyChangeTasks /> : null}
      {rows.flatMap((row) => (row.isSealedOut ? <GiveKeys key={row.id} row={row} onDone={onDone} /> : []))}
      <div role="search" class="stack">
        <TextField
          name="patient-name"
          type="search"
          label={t('doctor.patients.search')}
          lengthMax={SCANNED_LENGTH_MAX}
          value={query}
          onInput={setPatientQuery}
        />
        {choices.length === 1 ? null : (
          <Chips label={t('doctor.patients.filter')} choices={choices} value={filter} onChange={choose} />
        )}
      </div>
      {sources.flatMap((one, i) => (one.kind === 'failed' ? <LoadFailure key={i} of={one} /> : []))}
      {isWholeCard(query) ? (
        <CardHolder key={query} card={query} onFound={openPatient} />
      ) : (
        <>
          {isSimilar ? <Notice tone="wait" text={t('doctor.patients.similar')} /> : null}
          {shown.length === 0 ? null : (
            <PatientTable
              key={`${filter} ${isSearching}`}
              rows={shown}
              teams={teams}
              filter={filter}
              mayOpenRecords={!isSearching && isWhole}
              isSearching={isSearching}
              onNamesRead={patients.reload}
            />
          )}
          <div role="status" class="stack">
            {shown.length === 0 ? (
              <Nobody patients={patients} filter={filter} isSearching={isSearching} />
            ) : null}
            {shown.length > 0 && isLoading ? <Loading /> : null}
            <MissingNames rows={rows} teams={teams} />
          </div>
          {listsEnded || isSearching ? <OlderShares ended={ended} /> : null}
          {isSearching ? (
            <Strangers
              query={query}
              accountNumber={shown.length === 0 ? accountNumber : ''}
              onFound={openPatient}
            />
          ) : null}
        </>
      )}
    </PageLayout>
  );
}

/** A search that began in the top bar goes on in this page's field. */
function useFocusOnSearch(): void {
  const isAsked = isSearchAsked.value;
  useEffect(() => {
    if (!isAsked) return;
    isSearchAsked.value = false;
    document.querySelector<HTMLElement>('main [name=patient-name]')?.focus();
  }, [isAsked]);
}

/**
 * Offers only the filters that would narrow the list. Team filters are always offered, because their rows
 * show more detail.
 */
function filterChoices({ rows, ended }: Patients, teams: readonly OwnTeamRow[]) {
  const some = (filter: 'own' | 'shared' | 'former') =>
    (filter !== 'own' && (ended.hasOlder || ended.rows.length > 0)) ||
    (rows.some((row) => isInFilter(row, filter)) &&
      (filter === 'former' || rows.some((row) => !isInFilter(row, filter) || !isCurrent(row))))
      ? [{ value: filter, label: t(`doctor.patients.filter.${filter}`) }]
      : [];
  const ownTeams = isReceptionist() && teams.length === 1 ? [] : teams;
  return [
    { value: 'all', label: t('doctor.patients.filter.all') },
    ...some('own'),
    ...ownTeams.map(({ id, name }) => ({ value: id, label: name, isLiteral: true })),
    ...some('shared'),
    ...some('former'),
  ];
}

function Nobody(props: { patients: Patients; filter: PatientFilter; isSearching: boolean }) {
  const { patients, filter, isSearching } = props;
  if ([...patients.sources, patients.ended.state].some(({ kind }) => kind === 'failed')) return null;
  if (!patients.isWhole || patients.ended.state.kind === 'loading') return <Loading />;
  if (isSearching) return <EmptyState title={t('doctor.patients.unfound')} />;
  if (filter === 'former' || filter === 'shared')
    return patients.ended.hasOlder ? null : <EmptyState title={t('doctor.patients.none.filtered')} />;
  if (filter !== 'all') return <EmptyState title={t('team.list.none')} />;
  return <EmptyState {...titleAndText('doctor.patients.none')} />;
}

/** Says how many patients a search would miss. */
function MissingNames({ rows, teams }: { rows: readonly ListedPatient[]; teams: readonly OwnTeamRow[] }) {
  const unnamed = rows.filter((row) => row.person.name === '' && hasChart(row));
  const loading = unnamed.filter(({ isLoading }) => isLoading).length;
  if (loading > 0) return <p>{t('doctor.patients.loading', { patients: loading })}</p>;
  if (unnamed.length === 0) return null;
  const count = t('team.search.unnamed', { patients: unnamed.length });
  if (isReceptionist()) return <Notice tone="wait" title={count} text={t('team.roster.missing.text')} />;
  return (
    <p class="soft">
      {count}{' '}
      {teams.some(({ hasRoster }) => hasRoster) ? (
        <Link to="/doctor/team">{t('team.search.add-names')}</Link>
      ) : (
        t('team.search.no-roster')
      )}
    </p>
  );
}

/** The fallback search across the whole network, which is rate-limited. */
function Strangers(props: { query: string; accountNumber: string; onFound: (patient: string) => void }) {
  const { query, accountNumber, onFound } = props;
  return (
    <section class="stack" aria-labelledby="strangers">
      <h2 id="strangers">{t('doctor.patients.stranger')}</h2>
      <p>{t('doctor.patients.stranger.text')}</p>
      {accountNumber === '' ? null : (
        <Link to={`/doctor/patients/${accountNumber}`}>{t('doctor.patients.stranger.number')}</Link>
      )}
      <div>
        <PatientSearch typed={query} onFound={({ id }) => onFound(id)} />
      </div>
      {isStaff() ? null : (
        <p>
          <Link to="/doctor/emergency">{t('doctor.patients.stranger.emergency')}</Link>
        </p>
      )}
    </section>
  );
}
