import { useMemo, useState } from 'preact/hooks';
import {
  CommitStatus,
  EmptyState,
  fieldErrorIf,
  FormWizard,
  Link,
  Literal,
  Notice,
  PageLayout,
  SelectField,
  type WizardStep,
} from '../../design/index.ts';
import { currentQuery, navigate } from '../../router/location.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { PatientRow } from '../../worker/doctor/patients.ts';
import type { ShareRecipient } from '../../worker/sharing/recipients.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { RequestMessage } from '../sharing/request-details.tsx';
import { CallResult } from '../common/call-result.tsx';
import { defaultShare, withRecipient, type ShareValues } from '../sharing/share-values.ts';
import { recipientText, shareSteps, toShareInput } from '../sharing/share-steps.tsx';
import { patientNameText } from '../common/name-text.ts';
import { ActionStatus } from '../common/action-status.tsx';

interface Values extends ShareValues {
  patient: string;
}

/** Of whom, to whom, what, why and until when; then all answers to check; then the signature. */
export function Page() {
  const recipients = useCall('doctor.recipients', undefined);
  const patients = useCall('doctor.patients', undefined);
  return (
    <PageLayout title={t('doctor.delegate.title')} lead={t('doctor.delegate.lead')}>
      <CallResult state={recipients}>
        {(others) => (
          <CallResult state={patients}>
            {(all) => {
              const own = all.filter(({ state }) => state === 'in-charge');
              return own.length === 0 ? (
                <EmptyState {...titleAndText('doctor.patients.none')} />
              ) : (
                <Wizard recipients={others} patients={own} />
              );
            }}
          </CallResult>
        )}
      </CallResult>
    </PageLayout>
  );
}

function Wizard({
  recipients,
  patients,
}: {
  recipients: readonly ShareRecipient[];
  patients: readonly PatientRow[];
}) {
  const delegate = useAction('doctor.delegate');
  const [done, setDone] = useState<{ height: number; grant: string; isOnRecord: boolean }>();
  const nowMs = useMemo(() => Date.now(), []);
  const asked = new URLSearchParams(currentQuery.value);
  const request = asked.get('request') ?? undefined;
  const known = patients.some(({ id }) => id === asked.get('patient'));
  const initial: Values = {
    ...defaultShare(nowMs),
    ...withRecipient(recipients, asked.get('to') ?? ''),
    patient: known ? (asked.get('patient') ?? '') : '',
  };
  const [patient, setPatient] = useState(initial.patient);
  const submit = async (values: Values): Promise<void> => {
    const input = { ...toShareInput(values, request, nowMs), patient: values.patient };
    const signed = await delegate.run(input);
    if (signed !== undefined) setDone(signed);
  };
  if (done !== undefined) return <Signed {...done} />;
  // The steps of a share know nothing of a patient: they see and set their own answers only.
  const steps = shareSteps(recipients, nowMs) as unknown as WizardStep<Values>[];
  const patientRow = patients.find(({ id }) => id === patient);
  return (
    <>
      {patientRow === undefined ? null : (
        <p>
          <strong>
            <Literal>{patientNameText(patientRow.person, patientRow.id)}</Literal>
          </strong>
        </p>
      )}
      {request === undefined ? null : <RequestMessage id={request} />}
      <FormWizard
        steps={known ? steps : [patientStep(patients), ...steps]}
        initial={initial}
        given={known ? patientStep(patients).answers(initial) : []}
        onChange={(values) => setPatient(values.patient)}
        submitLabel={t('sharing.new.sign')}
        onSubmit={(values) => void submit(values)}
        isBusy={delegate.isRunning}
        onCancel={() => navigate('/doctor/delegations')}
        beforeSubmit={({ delegate: chosen }) => (
          <Before recipient={recipients.find(({ id }) => id === chosen)} />
        )}
        outcome={<ActionStatus of={delegate} working={t('doctor.delegate.working')} />}
      />
    </>
  );
}

function patientStep(patients: readonly PatientRow[]): WizardStep<Values> {
  const textOf = ({ person, id }: PatientRow): string => patientNameText(person, id);
  return {
    title: t('doctor.delegate.patient'),
    check: ({ patient }) => fieldErrorIf(patient === '', 'patient', t('doctor.delegate.patient.missing')),
    fields: ({ values: { patient }, set }) => (
      <SelectField
        name="patient"
        label={t('doctor.column.patient')}
        value={patient}
        onChange={(next) => set({ patient: next })}
        options={[
          { value: '', label: t('doctor.delegate.patient.choose') },
          ...patients.map((each) => ({ value: each.id, label: textOf(each) })),
        ]}
      />
    ),
    answers: ({ patient }) => {
      const found = patients.find(({ id }) => id === patient);
      return [{ label: t('doctor.column.patient'), value: found === undefined ? '' : textOf(found) }];
    },
  };
}

function Before({ recipient }: { recipient: ShareRecipient | undefined }) {
  return (
    <Notice title={t('sharing.new.before')}>
      <ul>
        <li>
          {t('doctor.delegate.before.does', {
            name: recipient === undefined ? '' : recipientText(recipient),
          })}
        </li>
        <li>{t('doctor.delegate.before.sees')}</li>
        <li>{t('sharing.new.before.not')}</li>
      </ul>
    </Notice>
  );
}

function Signed({ height, isOnRecord }: { height: number; isOnRecord: boolean }) {
  return (
    <Notice tone="good" title={t('doctor.delegate.done')}>
      <CommitStatus height={height} />
      {isOnRecord ? null : <p>{t('sharing.new.done.copy')}</p>}
      <p>
        <Link to="/doctor/delegations">{t('doctor.delegations.title')}</Link>
      </p>
    </Notice>
  );
}
