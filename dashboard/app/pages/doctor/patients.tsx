import { useState } from 'preact/hooks';
import {
  Button,
  CommitNotice,
  EmptyState,
  LevelTag,
  Link,
  Literal,
  Notice,
  PageLayout,
  Table,
  Tag,
  TextField,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { urgentAlerts } from '../../state/worklist.ts';
import type { PatientRow } from '../../worker/doctor/patients.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { matchesName } from '../../i18n/name-match.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { KeyChangeTasks } from '../account/key-change-tasks.tsx';
import { CallResult } from '../common/call-result.tsx';
import { patientNameText } from '../common/name-text.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { RosterMatches } from '../team/roster-search.tsx';
import { useCommit, type OnCommitted } from '../../state/use-confirmation.ts';

/** Everybody this doctor is or was in charge of. The search also finds her teams' patients. */
export function Page() {
  const patients = useCall('doctor.patients', undefined);
  const { height, onDone } = useCommit(patients.reload);
  const [query, setQuery] = useState('');
  return (
    <PageLayout
      title={t('doctor.patients.title')}
      lead={t('doctor.patients.lead')}
      isWide
      actions={
        <Link to="/doctor/requests/new" kind="secondary">
          {t('doctor.patients.other')}
        </Link>
      }
    >
      <CommitNotice height={height} />
      <CallResult state={patients}>
        {(list) => {
          const found = list.filter(({ person, id }) =>
            matchesName(`${patientNameText(person, id)} ${person.born} ${person.number ?? ''}`, query),
          );
          const loading = list.filter(({ isLoading }) => isLoading).length;
          return (
            <>
              {list.some(({ state }) => state === 'waiting') ? <KeyChangeTasks /> : null}
              {list
                .filter(({ isSealedOut }) => isSealedOut)
                .map((row) => (
                  <GiveKeys key={row.id} row={row} onDone={onDone} />
                ))}
              <div class="filters" role="search">
                <TextField
                  name="patient-name"
                  type="search"
                  label={t('doctor.patients.search')}
                  value={query}
                  onInput={setQuery}
                />
              </div>
              {loading === 0 ? null : (
                <p role="status">{t('doctor.patients.loading', { patients: loading })}</p>
              )}
              {found.length === 0 ? null : <List rows={found} />}
              {query.trim() === '' ? (
                list.length === 0 && <NoOwnPatients />
              ) : (
                <RosterMatches query={query} listed={found.map(({ id }) => id)} />
              )}
            </>
          );
        }}
      </CallResult>
    </PageLayout>
  );
}

function NoOwnPatients() {
  const teams = useCall('team.mine', undefined);
  if (teams.kind === 'loading') return null;
  if (teams.kind === 'failed' || teams.value.length === 0)
    return <EmptyState {...titleAndText('doctor.patients.none')} />;
  return (
    <p>
      {t('doctor.patients.teams-only')} <Link to="/doctor/ward">{t('team.list.title')}</Link>
    </p>
  );
}

/** A patient's account was recovered: the doctor decides whether its new holder gets the record. */
function GiveKeys({ row, onDone }: { row: PatientRow; onDone: OnCommitted }) {
  const [isAsked, setAsked] = useState(false);
  const name = patientNameText(row.person, row.id);
  return (
    <Notice tone="wait" title={t('doctor.seal.title', { name })}>
      <p>{t('doctor.seal.text')}</p>
      <div class="actions">
        <Button kind="secondary" onClick={() => setAsked(true)}>
          {t('doctor.seal.action')}
        </Button>
      </div>
      {isAsked ? (
        <ConfirmDialog
          title={t('doctor.seal.action')}
          call="doctor.give-keys"
          input={{ patient: row.id }}
          action={t('doctor.seal.confirm')}
          kind="primary"
          onClose={() => setAsked(false)}
          onDone={onDone}
        >
          <p>{t('doctor.seal.warning', { name })}</p>
        </ConfirmDialog>
      ) : null}
    </Notice>
  );
}

function List({ rows }: { rows: readonly PatientRow[] }) {
  const urgent = new Set(urgentAlerts.value.map(({ chart }) => chart.patient));
  return (
    <Table
      caption={t('doctor.patients.title')}
      isCaptionHidden
      rows={rows}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('doctor.column.patient'),
          isHead: true,
          sort: ({ person, id }) => patientNameText(person, id),
          cell: ({ person, id, state }) =>
            state === 'in-charge' ? (
              <Link to={`/doctor/patients/${id}`}>
                <Literal>{patientNameText(person, id)}</Literal>
              </Link>
            ) : person.name === '' ? (
              t(state === 'ended' ? 'doctor.patients.former' : 'doctor.patients.unnamed')
            ) : (
              <Literal>{patientNameText(person, id)}</Literal>
            ),
        },
        {
          label: t('doctor.column.born'),
          sort: ({ person }) => person.born ?? '',
          cell: ({ person }) => <Literal>{formatPhrase({ date: person.born })}</Literal>,
        },
        ...(rows.some(({ person }) => person.number)
          ? [
              {
                label: t('doctor.column.number'),
                cell: ({ person }: PatientRow) => <Literal>{person.number ?? ''}</Literal>,
              },
            ]
          : []),
        { label: t('doctor.column.home'), cell: ({ home }) => <Literal>{home}</Literal> },
        {
          label: t('doctor.column.state'),
          cell: ({ id, state, isCovering }) => (
            <>
              <Tag tone={state === 'in-charge' ? 'good' : state === 'ended' ? 'plain' : 'wait'}>
                {t(isCovering && state === 'in-charge' ? 'urgent.cover' : `doctor.patients.${state}`)}
              </Tag>{' '}
              {urgent.has(id) ? <LevelTag level="urgent" /> : null}
            </>
          ),
        },
      ]}
    />
  );
}
