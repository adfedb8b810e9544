import '../record/record.css';
import { Button, CommitNotice, Link, PageLayout, Panel } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { guardianshipEndText, GuardianshipTag, RenewalTag } from '../common/guardianship-tag.tsx';
import { PersonName, shortId } from '../common/person-name.tsx';
import { CallResult } from '../common/call-result.tsx';
import { type OnCommitted, useConfirmation, type ConfirmationState } from '../../state/use-confirmation.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { ActionStatus } from '../common/action-status.tsx';
import { DecisionButton, DecisionQuestion, type Proposal } from '../common/decision.tsx';
import { ALERTS_PATH } from '../../state/tasks.ts';

type View = OutputOf<'patient.guardians'>;
type Guardian = View['guardians'][number];
type Dependant = View['wards'][number];
type PendingAction = Proposal | { layDown: string };

/** Who may act for me, and for whom I may act. */
export function Page() {
  const state = useCall('patient.guardians', undefined);
  const { asked, ask, height, ...answer } = useConfirmation<PendingAction>(state.reload);
  return (
    <PageLayout title={t('ties.guardian.title')} lead={t('ties.guardian.lead')}>
      <CommitNotice height={height} />
      <CallResult state={state}>
        {({ guardians, wards, hasObjections }) => (
          <>
            <MyGuardians guardians={guardians} onAsk={ask} onDone={answer.onDone} />
            <Dependants wards={wards} mayRequestErasure={hasObjections} onAsk={ask} />
          </>
        )}
      </CallResult>
      {asked === undefined ? null : <Confirm asked={asked} {...answer} />}
    </PageLayout>
  );
}

/** A guardian who was given the keys lacks the newest, or a former one still has them. */
const wantsRenewal = ({ state, keys }: Guardian): boolean =>
  state === 'active' ? keys === 'older' : (state === 'ended' || state === 'over') && keys === 'newest';

const lacksKeys = ({ state, keys }: Guardian): boolean =>
  (state === 'waiting' || state === 'active') && keys === 'none';

function MyGuardians(props: {
  guardians: readonly Guardian[];
  onAsk: (asked: PendingAction) => void;
  onDone: OnCommitted;
}) {
  const { guardians } = props;
  return (
    <Panel title={t('ties.guardian.mine')}>
      {guardians.length === 0 ? <p class="soft">{t('ties.guardian.mine.none')}</p> : null}
      <ul class="lines">
        {guardians.map((row) => (
          <li key={row.guardian}>
            <span class="line-title">
              <PersonName name={row.guardianName} id={row.guardian} />
            </span>
            <Facts row={row} />
            {lacksKeys(row) ? <p>{t('ties.guardian.keys.none')}</p> : null}
            {wantsRenewal(row) ? (
              <p>{t(`ties.guardian.keys.${row.state === 'active' ? 'older' : 'left'}`)}</p>
            ) : null}
            <GuardianActions row={row} onAsk={props.onAsk} />
          </li>
        ))}
      </ul>
      {guardians.some(wantsRenewal) ? <Renew onDone={props.onDone} /> : null}
      <p class="soft">{t('ties.guardian.mine.text')}</p>
      {guardians.some(({ state, mayEnd }) => state === 'active' && !mayEnd) ? (
        <p class="soft">{t('ties.guardian.mine.end')}</p>
      ) : null}
    </Panel>
  );
}

function GuardianActions({ row, onAsk }: { row: Guardian; onAsk: (asked: PendingAction) => void }) {
  const pair = { person: row.patient, guardian: row.guardian };
  const shared = { name: row.guardianName || shortId(row.guardian), onAsk };
  return (
    <span class="actions">
      {lacksKeys(row) ? <DecisionButton decision={{ act: 'accept-guardian', ...pair }} {...shared} /> : null}
      {row.renewal?.state === 'confirmed' ? (
        <DecisionButton decision={{ act: 'accept-renewal', ...pair }} {...shared} />
      ) : null}
      {row.mayEnd ? <DecisionButton decision={{ act: 'end-guardian', ...pair }} {...shared} /> : null}
    </span>
  );
}

function ErasureAction({ row, onAsk }: { row: Dependant; onAsk: (asked: PendingAction) => void }) {
  if (row.isErasureRequested) return <Link to={ALERTS_PATH}>{t('ties.guardian.ward.erasure')}</Link>;
  const name = row.patientName || shortId(row.patient);
  return (
    <DecisionButton decision={{ act: 'request-erasure', person: row.patient }} name={name} onAsk={onAsk} />
  );
}

function Facts({ row }: { row: Guardian | Dependant }) {
  return (
    <span class="line-facts">
      <GuardianshipTag state={row.state} fromMs={row.fromMs} />
      <span>{guardianshipEndText(row.untilMs)}</span>
      <RenewalTag {...row} />
      {row.changedMs === 0 ? null : (
        <span>{t('ties.guardian.since', { date: dateText(row.changedMs) })}</span>
      )}
    </span>
  );
}

function Renew({ onDone }: { onDone: OnCommitted }) {
  const seal = useAction('patient.renew-keys');
  const act = async (): Promise<void> => {
    const done = await seal.run(undefined);
    if (done !== undefined) onDone(done);
  };
  return (
    <>
      <p>{t('ties.guardian.seal.text')}</p>
      <ActionStatus of={seal} working={t('design.commit.waiting')} />
      <div class="actions">
        <Button isBusy={seal.isRunning} onClick={() => void act()}>
          {t('ties.guardian.seal')}
        </Button>
      </div>
    </>
  );
}

function Dependants(props: {
  wards: readonly Dependant[];
  mayRequestErasure: boolean;
  onAsk: (asked: PendingAction) => void;
}) {
  const { wards, mayRequestErasure, onAsk } = props;
  return (
    <Panel title={t('ties.guardian.wards')}>
      {wards.length === 0 ? <p class="soft">{t('ties.guardian.wards.none')}</p> : null}
      <ul class="lines">
        {wards.map((row) => (
          <li key={row.patient}>
            <span class="line-title">
              <PersonName name={row.patientName} id={row.patient} />
            </span>
            <Facts row={row} />
            {(row.state === 'active' || row.state === 'waiting') && !row.hasKeys ? (
              <p>{t('ties.guardian.ward.keys')}</p>
            ) : null}
            {row.state !== 'ended' && row.state !== 'over' ? (
              <span class="actions">
                {row.state === 'active' && row.hasKeys ? (
                  <Link to={`/patient/wards/${row.patient}`} kind="primary">
                    {t('ties.guardian.ward.open')}
                  </Link>
                ) : null}
                <Button
                  kind="danger"
                  label={`${t('ties.guardian.lay-down')}: ${row.patientName || shortId(row.patient)}`}
                  onClick={() => onAsk({ layDown: row.patient })}
                >
                  {t('ties.guardian.lay-down')}
                </Button>
                {row.state === 'active' && mayRequestErasure ? (
                  <ErasureAction row={row} onAsk={onAsk} />
                ) : null}
              </span>
            ) : null}
          </li>
        ))}
      </ul>
      {wards.length === 0 ? null : <p class="soft">{t('ties.guardian.wards.text')}</p>}
    </Panel>
  );
}

function Confirm({
  asked,
  ...answer
}: Pick<ConfirmationState<PendingAction>, 'onClose' | 'onDone'> & { asked: PendingAction }) {
  if ('decision' in asked) return <DecisionQuestion proposal={asked} {...answer} />;
  return (
    <ConfirmDialog
      title={t('ties.guardian.lay-down.title')}
      call="patient.end-ward"
      input={{ patient: asked.layDown }}
      action={t('ties.guardian.lay-down.action')}
      {...answer}
    >
      <p>{t('ties.guardian.lay-down.text')}</p>
    </ConfirmDialog>
  );
}
