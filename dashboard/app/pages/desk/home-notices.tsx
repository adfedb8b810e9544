import { Button, CommitNotice, Link, Literal, Panel, Time } from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { useCommit, type OnCommitted } from '../../state/use-confirmation.ts';
import { refreshTaskCounts } from '../../state/watch-tasks.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { ActorName } from '../administrator/actor-name.tsx';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';
import { patientNameText } from '../common/name-text.ts';
import { teamText } from '../team/team-fields.tsx';
import { DeskAction } from './desk-action.tsx';

type Row = OutputOf<'desk.listHomeNotices'>[number];

interface Props<Kind extends Row['kind']> {
  row: Extract<Row, { kind: Kind }>;
  name: string;
  onDone: OnCommitted;
}

/**
 * Lists admissions, emergencies and card events for home patients who cannot check their own access history.
 */
export function HomeNotices() {
  const state = useCall('desk.listHomeNotices', undefined);
  const seen = useAction('desk.markHomeNoticesSeen');
  const reload = (): void => {
    state.reload();
    void refreshTaskCounts();
  };
  const { height, onDone } = useCommit(reload);
  return (
    <Panel title={t('desk.watch.title')} icon="key">
      <div class="stack">
        <p class="soft">{t('desk.watch.lead')}</p>
        <CommitNotice height={height} />
        <CallResult state={state}>
          {(rows) => {
            if (rows.length === 0) return <p>{t('desk.watch.none')}</p>;
            const newest = rows.find((row) => row.kind !== 'card');
            return (
              <>
                {rows.map((row) => (
                  <Entry key={keyOf(row)} row={row} onDone={onDone} />
                ))}
                {newest === undefined ? null : (
                  <div class="actions">
                    <Button
                      kind="secondary"
                      isBusy={seen.isRunning}
                      onClick={() => void seen.run({ height: newest.height }).then(reload)}
                    >
                      {t('team.card-use.seen')}
                    </Button>
                  </div>
                )}
                <ActionStatus of={seen} />
              </>
            );
          }}
        </CallResult>
      </div>
    </Panel>
  );
}

const keyOf = (row: Row): string =>
  row.kind === 'emergency'
    ? row.emergency
    : `${row.patient.id}/${row.kind === 'admission' ? row.team.id : ''}`;

function Entry({ row, onDone }: { row: Row; onDone: OnCommitted }) {
  const name = patientNameText(row.patient, row.patient.id);
  const shared = { name, onDone };
  return (
    <div class="stack">
      <h3>{t(`desk.watch.${row.kind}`, { name })}</h3>
      {row.kind === 'card' ? <Card row={row} {...shared} /> : null}
      {row.kind === 'admission' ? <Admission row={row} {...shared} /> : null}
      {row.kind === 'emergency' ? <Emergency row={row} {...shared} /> : null}
      <p>
        <Link to={`/doctor/patients/${row.patient.id}`}>{t('desk.watch.chart', { name })}</Link>
      </p>
    </div>
  );
}

function Card({ row: { patient, state, heldUntilMs }, ...action }: Props<'card'>) {
  return (
    <>
      {state === 'unsealed' ? <p>{t('desk.card.unsealed')}</p> : null}
      {heldUntilMs === null ? null : <p>{t('desk.card.held', { date: dateText(heldUntilMs) })}</p>}
      <div class="actions">
        <DeskAction action="cancel" call="desk.blockCard" input={{ patient: patient.id }} {...action} />
      </div>
    </>
  );
}

function Admission({ row, name, onDone }: Props<'admission'>) {
  const { patient, team, isByCard, isOwnReferral, access, timeMs } = row;
  const how = isByCard ? 'by-card' : isOwnReferral ? 'own-referral' : 'referred';
  const action = { name: `${name} (${team.name})`, input: { patient: patient.id, team: team.id }, onDone };
  return (
    <>
      <p>
        {t(`desk.watch.${how}`, { team: teamText(team) })} {t(`desk.watch.${access}`)}
      </p>
      <p class="soft">
        <Time atMs={timeMs} />
      </p>
      {access === 'barred' ? null : (
        <div class="actions">
          {access === 'running' ? <DeskAction action="end" call="team.discharge" {...action} /> : null}
          <DeskAction action="bar" call="desk.barTeam" {...action} />
        </div>
      )}
    </>
  );
}

function Emergency({ row: { emergency, doctor, phase, text, timeMs }, ...action }: Props<'emergency'>) {
  return (
    <>
      <p>
        <ActorName {...doctor} withHome />
      </p>
      <p>{t(`desk.watch.${phase}`)}</p>
      {text === null ? null : (
        <p>
          <Literal>{text}</Literal>
        </p>
      )}
      <p class="soft">
        <Time atMs={timeMs} />
      </p>
      {phase === 'open' || phase === 'waiting' ? (
        <div class="actions">
          <DeskAction action="end-emergency" call="desk.endEmergency" input={{ emergency }} {...action} />
        </div>
      ) : null}
    </>
  );
}
