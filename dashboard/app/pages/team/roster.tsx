import { useState } from 'preact/hooks';
import { Button, EmptyState, FocusOnMount, Literal, Notice, Table, TextField } from '../../design/index.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { matchesName } from '../../i18n/name-match.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { RosterRow } from '../../worker/team/roster.ts';
import { CallResult } from '../common/call-result.tsx';
import { shortId } from '../common/person-name.tsx';
import { Registration } from '../desk/registration.tsx';
import { CareEnd } from './care-teams.tsx';
import { ConfirmButton } from './confirm-button.tsx';

const ROWS_SHOWN_MAX = 50;

export const nameOf = ({ id, details }: RosterRow): string =>
  details === null
    ? t('team.roster.unnamed', { number: shortId(id) })
    : [details.family, details.given].filter(Boolean).join(', ');

export const identityOf = ({ details }: RosterRow): string =>
  listText(
    [details?.birthDate && formatPhrase({ date: details.birthDate }), details?.number].flatMap(
      (one) => one || [],
    ),
  );

/** A receptionist's list of the team's patients, with a search box. `only` narrows it to one patient. */
export function Roster({ team, only }: { team: string; only?: string }) {
  const state = useCall('team.roster', { team });
  const [query, setQuery] = useState('');
  const [chosen, setChosen] = useState<RosterRow>();
  if (chosen !== undefined) return <PatientCard row={chosen} onBack={() => setChosen(undefined)} />;
  return (
    <CallResult state={state}>
      {(all) => {
        if (all.length === 0) return <EmptyState title={t('team.list.none')} />;
        const listed = all.filter(({ id }) => id === (only ?? id));
        const found = listed.filter(
          ({ details }) => details !== null && matchesName(Object.values(details).join(' '), query),
        );
        const missing = listed.filter(({ details }) => details === null);
        const rows = [...found, ...missing];
        return (
          <>
            {only === undefined ? (
              <div class="filters" role="search">
                <TextField
                  name="roster-search"
                  type="search"
                  label={t('team.roster.search')}
                  value={query}
                  onInput={setQuery}
                />
              </div>
            ) : null}
            <div role="status" class="stack">
              {found.length === 0 && query !== '' ? <p>{t('team.roster.no-match')}</p> : null}
              {rows.length > ROWS_SHOWN_MAX ? (
                <p>{t('team.roster.more', { shown: ROWS_SHOWN_MAX, patients: rows.length })}</p>
              ) : null}
            </div>
            {missing.length === 0 ? null : (
              <Notice
                tone="wait"
                title={t('team.roster.missing', { patients: missing.length })}
                text={t('team.roster.missing.text')}
              />
            )}
            {rows.length === 0 ? null : (
              <Rows
                team={team}
                rows={rows.slice(0, ROWS_SHOWN_MAX)}
                onCard={setChosen}
                onDischarged={state.reload}
              />
            )}
          </>
        );
      }}
    </CallResult>
  );
}

function Rows(props: {
  team: string;
  rows: RosterRow[];
  onCard: (row: RosterRow) => void;
  onDischarged: () => void;
}) {
  const { team, rows, onCard, onDischarged } = props;
  const actions = (row: RosterRow) => (
    <div class="actions">
      <Button kind="secondary" label={`${t('card.title')}: ${nameOf(row)}`} onClick={() => onCard(row)}>
        {t('card.title')}
      </Button>
      {row.untilMs === null ? null : (
        <ConfirmButton
          action="discharge-patient"
          subject={{ id: row.id, name: nameOf(row) }}
          call="team.discharge"
          input={{ patient: row.id, team }}
          onDone={onDischarged}
        />
      )}
    </div>
  );
  return (
    <Table
      caption={t('team.list.title')}
      isCaptionHidden
      rows={rows}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('doctor.column.patient'),
          isHead: true,
          cell: (row) => (
            <div>
              <Literal>{nameOf(row)}</Literal>
              <div class="soft small">
                <Literal>{identityOf(row)}</Literal>
              </div>
            </div>
          ),
        },
        { label: t('team.until'), cell: (row) => <CareEnd {...row} /> },
        { label: t('team.actions'), cell: actions },
      ]}
    />
  );
}

function PatientCard({ row, onBack }: { row: RosterRow; onBack: () => void }) {
  return (
    <>
      <FocusOnMount>
        <h2>
          <Literal>{nameOf(row)}</Literal>
        </h2>
      </FocusOnMount>
      <Registration patient={row.id} name={nameOf(row)} />
      <div class="actions">
        <Button kind="quiet" onClick={onBack}>
          {t('desk.lost.another')}
        </Button>
      </div>
    </>
  );
}

/** Tells a member how many patients the team cannot find by name, and lets her add them. */
export function MissingNames({ team }: { team: string }) {
  const state = useCall('team.roster', { team });
  const [isTried, setTried] = useState(false);
  const onDone = (): void => {
    setTried(true);
    state.reload();
  };
  return (
    <CallResult state={state}>
      {(rows) => {
        const patients = rows.filter(({ details }) => details === null).length;
        if (patients === 0) return isTried ? <Notice tone="good" text={t('team.fill.done')} /> : null;
        return (
          <Notice
            tone="wait"
            title={t('team.roster.missing', { patients })}
            text={t(isTried ? 'team.fill.left' : 'team.fill.why')}
          >
            <div class="actions">
              <ConfirmButton action="fill" call="team.fill-roster" input={{ team }} onDone={onDone} />
            </div>
          </Notice>
        );
      }}
    </CallResult>
  );
}
