import { useEffect, useState } from 'preact/hooks';
import { Button, Panel } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { AlertEmails } from '../../worker/alerts/calls.ts';
import { call } from '../../worker/rpc/call.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';
import { textFor } from '../patient/ward-text.ts';

/** The patient's setting for e-mails about urgent values. `patient` is empty for the user's own record. */
export function AlertEmailsPanel({ patient = '' }: { patient?: string }) {
  const state = useCall('alerts.getAlertEmails', { patient });
  return (
    <CallResult state={state}>
      {(view) => <AlertEmailsSwitch patient={patient} view={view} onChanged={state.reload} />}
    </CallResult>
  );
}

interface SwitchProps {
  title?: string;
  patient: string;
  view: AlertEmails;
  onChanged: () => void;
}

/** Asks a patient who has not chosen, unless she answered when she applied. */
export function AlertEmailsQuestion(props: SwitchProps) {
  return props.patient === '' ? <OwnQuestion {...props} /> : <AlertEmailsSwitch {...props} />;
}

function OwnQuestion(props: SwitchProps) {
  const [isDue, setDue] = useState(false);
  useEffect(() => {
    call('alerts.recordApplicantAnswer', undefined).then(
      (isChosen) => (isChosen ? props.onChanged() : setDue(true)),
      () => setDue(true),
    );
  }, []);
  return isDue ? <AlertEmailsSwitch {...props} /> : null;
}

function AlertEmailsSwitch(props: SwitchProps) {
  const { patient, view, onChanged, title = textFor(patient, 'urgent.emails.title') } = props;
  const action = useAction('alerts.setEmails');
  const set = async (isOn: boolean): Promise<void> => {
    if (await action.run({ patient, isOn })) onChanged();
  };
  return (
    <Panel title={title} icon="message">
      <p role="status">{textFor(patient, view.isOn ? 'urgent.emails.on' : 'urgent.emails.off')}</p>
      {view.isChosen ? null : (
        <p>
          <strong>{t('urgent.emails.advice')}</strong>
        </p>
      )}
      {view.hasDoctor ? null : <p>{textFor(patient, 'urgent.emails.no-doctor')}</p>}
      <p class="soft small">{textFor(patient, 'urgent.emails.privacy')}</p>
      <ActionStatus of={action} />
      <div class="actions">
        <Button
          kind={view.isOn ? 'secondary' : 'primary'}
          isBusy={action.isRunning}
          onClick={() => void set(!view.isOn)}
        >
          {t(view.isOn ? 'urgent.emails.turn-off' : 'urgent.emails.turn-on')}
        </Button>
        {view.isChosen ? null : (
          <Button kind="quiet" isBusy={action.isRunning} onClick={() => void set(false)}>
            {t('urgent.emails.decline')}
          </Button>
        )}
      </div>
    </Panel>
  );
}
