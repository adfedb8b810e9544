import '../record/record.css';
import { Button, CommitNotice, Link, Page as Frame, Panel } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { guardianshipEndText, GuardianshipTag } from '../common/guardianship-tag.tsx';
import { PersonName, shortId } from '../common/person-name.tsx';
import { CallResult } from '../common/call-result.tsx';
import { useConfirmation, type ConfirmationState } from '../../state/use-confirmation.ts';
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
    <Frame title={t('ties.guardian.title')} lead={t('ties.guardian.lead')}>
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
    </Frame>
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
  onDone: ConfirmationState<PendingAction>['onDone'];
}) {
  const { guardians } = props;
  return (
    <Panel title={t('ties.guardian.mine')}>
      {guardians.length === 0 ? <p class="soft">{t('ties.guardian.mine.none')}</p> : null}
      <ul class="lines">
        {guardians.map((line) => (
          <li key={line.guardian}>
            <span class="line-title">
              <PersonName name={line.guardianName} id={line.guardian} />
            </span>
            <Facts line={line} />
            {lacksKeys(line) ? <p>{t('ties.guardian.keys.none')}</p> : null}
            {wantsRenewal(line) ? (
              <p>{t(`ties.guardian.keys.${line.state === 'active' ? 'older' : 'left'}`)}</p>
            ) : null}
            <GuardianActions line={line} onAsk={props.onAsk} />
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

function GuardianActions({ line, onAsk }: { line: Guardian; onAsk: (asked: PendingAction) => void }) {
  const pair = { person: line.patient, guardian: line.guardian };
  const shared = { name: line.guardianName || shortId(line.guardian), onAsk };
  return (
    <span class="actions">
      {lacksKeys(line) ? <DecisionButton decision={{ act: 'accept-guardian', ...pair }} {...shared} /> : null}
      {line.mayEnd ? <DecisionButton decision={{ act: 'end-guardian', ...pair }} {...shared} /> : null}
    </span>
  );
}

function ErasureAction({ line, onAsk }: { line: Dependant; onAsk: (asked: PendingAction) => void }) {
  if (line.isErasureRequested) return <Link to={ALERTS_PATH}>{t('ties.guardian.ward.erasure')}</Link>;
  const name = line.patientName || shortId(line.patient);
  return (
    <DecisionButton decision={{ act: 'request-erasure', person: line.patient }} name={name} onAsk={onAsk} />
  );
}

function Facts({ line }: { line: Guardian | Dependant }) {
  return (
    <span class="line-facts">
      <GuardianshipTag state={line.state} fromMs={line.fromMs} />
      <span>{guardianshipEndText(line.untilMs)}</span>
      {line.changedMs === 0 ? null : (
        <span>{t('ties.guardian.since', { date: dateText(line.changedMs) })}</span>
      )}
    </span>
  );
}

function Renew({ onDone }: Pick<ConfirmationState<PendingAction>, 'onDone'>) {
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
        {wards.map((line) => (
          <li key={line.patient}>
            <span class="line-title">
              <PersonName name={line.patientName} id={line.patient} />
            </span>
            <Facts line={line} />
            {(line.state === 'active' || line.state === 'waiting') && !line.hasKeys ? (
              <p>{t('ties.guardian.ward.keys')}</p>
            ) : null}
            {line.state !== 'ended' && line.state !== 'over' ? (
              <span class="actions">
                {line.state === 'active' && line.hasKeys ? (
                  <Link to={`/patient/wards/${line.patient}`} kind="primary">
                    {t('ties.guardian.ward.open')}
                  </Link>
                ) : null}
                <Button
                  kind="danger"
                  label={`${t('ties.guardian.lay-down')}: ${line.patientName || shortId(line.patient)}`}
                  onClick={() => onAsk({ layDown: line.patient })}
                >
                  {t('ties.guardian.lay-down')}
                </Button>
                {line.state === 'active' && mayRequestErasure ? (
                  <ErasureAction line={line} onAsk={onAsk} />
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
