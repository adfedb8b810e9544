import '../record/record.css';
import { useState } from 'preact/hooks';
import {
  Button,
  CommitNotice,
  ErrorMessage,
  Notice,
  PageLayout,
  Panel,
  ProgressBar,
  Tag,
  Time,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { EmergencyView } from '../../worker/patient/emergency.ts';
import { purposeName } from '../../i18n/clinical-names.ts';
import { t } from '../../i18n/translate.ts';
import { PatientSummarySheet } from '../record/patient-summary.tsx';
import { CallResult } from '../common/call-result.tsx';
import { EmergencyReasonQuote } from '../common/emergency-reason.tsx';
import { personNameText } from '../common/name-text.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { useCommit } from '../../state/use-confirmation.ts';
import type { PageProps } from '../../router/route.ts';
import { chartLocation, formPath } from '../record/chart-location.ts';
import { textFor } from './ward-text.ts';

const PHASES = ['waiting', 'open', 'over', 'lapsed'] as const;
const VERDICTS = ['justified', 'not-justified'] as const;

interface SectionProps {
  /** Empty for the reader's own record. */
  patient: string;
  view: EmergencyView;
  reload: () => void;
}

export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const state = useCall('patient.getEmergencySettings', { patient });
  return (
    <PageLayout
      title={t('patient.emergency.title')}
      lead={textFor(patient, 'patient.emergency.lead')}
      back={{ to: `${chart.base}/sharing`, label: textFor(patient, 'access.title') }}
    >
      <CallResult state={state}>
        {(view) => (
          <>
            {view.isBehind ? (
              <Notice
                tone="wait"
                title={textFor(patient, 'patient.emergency.behind')}
                text={textFor(patient, 'patient.emergency.behind.text')}
              />
            ) : null}
            <Choice patient={patient} view={view} reload={state.reload} />
            <Accesses patient={patient} view={view} reload={state.reload} />
            {view.setting.kind === 'off' ? null : <Written patient={patient} key={view.setting.height} />}
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

/**
 * The emergency summary. Finding it searches the whole record, so it loads separately and never delays ending
 * an access.
 */
function Written({ patient }: { patient: string }) {
  const state = useCall('patient.getEmergencySummary', { patient });
  if (state.kind === 'ready' && state.value === null) return null;
  return (
    <section aria-labelledby="summary-title" class="stack">
      <h2 id="summary-title">{t('patient.emergency.summary')}</h2>
      <p class="soft">{textFor(patient, 'patient.emergency.summary.text')}</p>
      <CallResult state={state}>
        {(summary) => (summary === null ? null : <PatientSummarySheet summary={summary} />)}
      </CallResult>
    </section>
  );
}

function Choice({ patient, view, reload }: SectionProps) {
  const optIn = useAction('patient.enableEmergencyAccess');
  const optOut = useAction('patient.disableEmergencyAccess');
  const { height, onDone } = useCommit(reload);
  const { kind, threshold, canBeLive } = view.setting;
  const isOn = kind !== 'off';
  const [wasOptOut, setOptOut] = useState(false);
  const act = async (action: typeof optIn): Promise<void> => {
    setOptOut(action === optOut);
    onDone(await action.run({ patient }));
  };
  const running = [optIn, optOut].find(({ isRunning }) => isRunning);
  const { error } = wasOptOut ? optOut : optIn;
  return (
    <Panel title={textFor(patient, 'patient.emergency.state')}>
      <p>
        {isOn
          ? textFor(patient, 'patient.emergency.on', {
              threshold,
              total: view.institutions,
            })
          : textFor(patient, 'patient.emergency.off')}
      </p>
      <p class="soft">
        {canBeLive && kind !== 'deposit'
          ? t('patient.emergency.what.live')
          : textFor(patient, 'patient.emergency.what')}
      </p>
      {canBeLive && kind === 'deposit' ? <p>{t('patient.emergency.widen.text')}</p> : null}
      {isOn && patient === '' ? (
        <p>
          <a href="/patient/number">{t('patient.emergency.card')}</a>
        </p>
      ) : null}
      {patient === '' ? (
        <p>
          <a href={formPath('/patient', 'wishes')}>{t('entry.wishes.add')}</a>
        </p>
      ) : null}
      {running === undefined ? null : <ProgressBar step={running.step} label={t('design.commit.waiting')} />}
      <ErrorMessage error={error} />
      <CommitNotice height={running || error ? undefined : height} />
      <div class="actions">
        {/* An emergency access that is already open keeps using the previously prepared data. */}
        {kind === 'live' ||
        (isOn && view.accesses.some(({ phase }) => phase === 'waiting' || phase === 'open')) ? null : (
          <Button
            kind={isOn ? 'secondary' : 'primary'}
            isBusy={running !== undefined}
            onClick={() => void act(optIn)}
          >
            {t(
              isOn
                ? canBeLive
                  ? 'patient.emergency.widen'
                  : 'patient.emergency.renew'
                : 'patient.emergency.prepare',
            )}
          </Button>
        )}
        {isOn ? (
          <Button kind="danger" isBusy={running !== undefined} onClick={() => void act(optOut)}>
            {t('patient.emergency.take')}
          </Button>
        ) : null}
      </div>
    </Panel>
  );
}

function Accesses({ patient, view, reload }: SectionProps) {
  const end = useAction('patient.endEmergencyAsPatient');
  const { height, onDone } = useCommit(reload);
  const review = useAction('patient.reviewEmergency');
  const stop = async (id: string): Promise<void> => onDone(await end.run({ id, patient }));
  const judge = async (id: string, verdict: (typeof VERDICTS)[number]): Promise<void> =>
    onDone(await review.run({ id, verdict }));
  return (
    <Panel title={t('patient.emergency.list')}>
      {view.accesses.length === 0 ? <p class="soft">{t('patient.emergency.none')}</p> : null}
      <ActionStatus of={end} />
      <CommitNotice height={height} />
      <ActionStatus of={review} />
      <ul class="lines">
        {view.accesses.map(({ id, doctor, doctorName, reason, text, phase, verdict, mayReview, timeMs }) => (
          <li key={id}>
            <span class="line-title">{personNameText(doctorName, doctor)}</span>
            <span class="line-facts">
              <Time atMs={timeMs} />
              <span>{purposeName(reason)}</span>
              <Tag tone={phase === 'open' || phase === 'waiting' ? 'halt' : 'plain'}>{phaseText(phase)}</Tag>
              {verdict === '' ? null : <Tag>{verdictText(verdict)}</Tag>}
            </span>
            <EmergencyReasonQuote text={text} />
            {phase === 'open' || phase === 'waiting' ? (
              <span class="actions">
                <Button kind="danger" isBusy={end.isRunning} onClick={() => void stop(id)}>
                  {t('sharing.emergency.end')}
                </Button>
              </span>
            ) : null}
            {mayReview ? (
              <span class="actions">
                {VERDICTS.map((each) => (
                  <Button
                    key={each}
                    kind="secondary"
                    isBusy={review.isRunning}
                    onClick={() => void judge(id, each)}
                  >
                    {t(`patient.emergency.judge.${each}`)}
                  </Button>
                ))}
              </span>
            ) : null}
          </li>
        ))}
      </ul>
    </Panel>
  );
}

function phaseText(phase: string): string {
  const known = PHASES.find((each) => each === phase);
  return known === undefined ? phase : t(`sharing.emergency.phase.${known}`);
}

function verdictText(verdict: string): string {
  const known = VERDICTS.find((each) => each === verdict);
  return known === undefined ? verdict : t(`sharing.emergency.verdict.${known}`);
}
