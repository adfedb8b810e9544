import '../record/record.css';
import { Agreed, Button, Link, Page as Frame, Panel } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { dateText } from '../../words/dates.ts';
import { t } from '../../words/translate.ts';
import { GuardianshipTag, untilText } from '../parts/guardianship.tsx';
import { PersonName, shortId } from '../parts/person-name.tsx';
import { Ready } from '../parts/ready.tsx';
import { useQuestion } from '../../state/use-question.ts';
import type { Asking } from '../../state/use-question.ts';
import { Question } from '../parts/question.tsx';
import { Outcome } from '../parts/outcome.tsx';
import { TheirRecovery } from '../parts/their-recovery.tsx';

type View = OutputOf<'patient.guardians'>;
type Guardian = View['guardians'][number];
type Ward = View['wards'][number];
type Asked = { act: 'decline'; guardian: string } | { act: 'lay-down'; patient: string };

/** Who may act for me, and for whom I may act. */
export function Page() {
  const state = useCall('patient.guardians', undefined);
  const { asked, ask, height, ...answer } = useQuestion<Asked>(state.reload);
  return (
    <Frame title={t('ties.guardian.title')} lead={t('ties.guardian.lead')}>
      <Agreed height={height} />
      <Ready state={state}>
        {({ guardians, wards }) => (
          <>
            {wards
              .filter(({ isBeingRecovered }) => isBeingRecovered)
              .map(({ patient, patientName }) => (
                <TheirRecovery
                  key={patient}
                  person={patient}
                  name={patientName || shortId(patient)}
                  onDone={answer.onDone}
                />
              ))}
            <Mine guardians={guardians} onAsk={ask} onDone={answer.onDone} />
            <Wards wards={wards} onAsk={ask} />
          </>
        )}
      </Ready>
      {asked === undefined ? null : <Confirm asked={asked} {...answer} />}
    </Frame>
  );
}

/** Whether new keys would change something: for who has none yet, or for who should have none any more. */
const wantsKeys = ({ state, keys }: Guardian): boolean =>
  state === 'active' ? keys !== 'newest' : state !== 'proposed' && keys === 'newest';

/** What is wrong with his keys, of one who wants new ones made. */
const faultOf = ({ state, keys }: Guardian): 'none' | 'older' | 'left' =>
  state === 'active' && keys !== 'newest' ? keys : 'left';

function Mine(props: {
  guardians: readonly Guardian[];
  onAsk: (asked: Asked) => void;
  onDone: Asking<Asked>['onDone'];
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
            {wantsKeys(line) ? <p>{t(`ties.guardian.keys.${faultOf(line)}`)}</p> : null}
            {line.state === 'proposed' ? (
              <span class="actions">
                <Button
                  kind="danger"
                  label={`${t('ties.guardian.decline')}: ${line.guardianName || shortId(line.guardian)}`}
                  onClick={() => props.onAsk({ act: 'decline', guardian: line.guardian })}
                >
                  {t('ties.guardian.decline')}
                </Button>
              </span>
            ) : null}
          </li>
        ))}
      </ul>
      {guardians.some(wantsKeys) ? <Seal onDone={props.onDone} /> : null}
      <p class="soft">{t('ties.guardian.mine.text')}</p>
      {guardians.some(({ state }) => state === 'active') ? (
        <p class="soft">{t('ties.guardian.mine.end')}</p>
      ) : null}
    </Panel>
  );
}

function Facts({ line }: { line: Guardian | Ward }) {
  return (
    <span class="line-facts">
      <GuardianshipTag state={line.state} />
      <span>{untilText(line.untilMs)}</span>
      {line.changedMs === 0 ? null : (
        <span>{t('ties.guardian.since', { date: dateText(line.changedMs) })}</span>
      )}
    </span>
  );
}

function Seal({ onDone }: Pick<Asking<Asked>, 'onDone'>) {
  const seal = useAction('patient.seal-guardians');
  const act = async (): Promise<void> => {
    const done = await seal.run(undefined);
    if (done !== undefined) onDone(done);
  };
  return (
    <>
      <p>{t('ties.guardian.seal.text')}</p>
      <Outcome of={seal} working={t('design.commit.waiting')} />
      <div class="actions">
        <Button isBusy={seal.isRunning} onClick={() => void act()}>
          {t('ties.guardian.seal')}
        </Button>
      </div>
    </>
  );
}

function Wards({ wards, onAsk }: { wards: readonly Ward[]; onAsk: (asked: Asked) => void }) {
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
            {line.state === 'active' && !line.hasKeys ? <p>{t('ties.guardian.ward.keys')}</p> : null}
            {line.state === 'active' || line.state === 'proposed' ? (
              <span class="actions">
                {line.state === 'active' && line.hasKeys ? (
                  <Link to={`/patient/wards/${line.patient}`} kind="primary">
                    {t('ties.guardian.ward.open')}
                  </Link>
                ) : null}
                <Button
                  kind="danger"
                  label={`${t('ties.guardian.lay-down')}: ${line.patientName || shortId(line.patient)}`}
                  onClick={() => onAsk({ act: 'lay-down', patient: line.patient })}
                >
                  {t('ties.guardian.lay-down')}
                </Button>
              </span>
            ) : null}
          </li>
        ))}
      </ul>
      {wards.length === 0 ? null : <p class="soft">{t('ties.guardian.wards.text')}</p>}
    </Panel>
  );
}

function Confirm({ asked, ...answer }: Pick<Asking<Asked>, 'onClose' | 'onDone'> & { asked: Asked }) {
  const { act, ...input } = asked;
  return (
    <Question
      title={t(`ties.guardian.${act}.title`)}
      call={act === 'decline' ? 'patient.decline-guardian' : 'patient.end-ward'}
      input={input}
      action={t(`ties.guardian.${act}.action`)}
      {...answer}
    >
      <p>{t(`ties.guardian.${act}.text`)}</p>
    </Question>
  );
}
