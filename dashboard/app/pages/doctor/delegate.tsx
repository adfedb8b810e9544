import { useState } from 'preact/hooks';
import {
  CommitStatus,
  EmptyState,
  fieldErrorIf,
  FocusOnMount,
  Link,
  Literal,
  Notice,
  PageLayout,
  SelectField,
} from '../../design/index.ts';
import { currentQuery } from '../../router/location.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { PatientRow } from '../../worker/doctor/patients.ts';
import type { ShareInput } from '../../worker/sharing/share-calls.ts';
import type { ShareRecipient } from '../../worker/sharing/recipients.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';
import { patientNameText, personNameText } from '../common/name-text.ts';
import { ShareForm } from '../sharing/share-form.tsx';

export function Page() {
  const recipients = useCall('doctor.recipients', undefined);
  const patient = new URLSearchParams(currentQuery.value).get('patient');
  return (
    <PageLayout title={t('doctor.delegate.title')} isWide>
      <CallResult state={recipients}>
        {(others) =>
          patient === null ? (
            <ChoosePatient recipients={others} />
          ) : (
            <NamedPatient recipients={others} id={patient} />
          )
        }
      </CallResult>
    </PageLayout>
  );
}

interface FormProps {
  recipients: readonly ShareRecipient[];
  /** The patient whose chart or request led here. */
  named?: { id: string; name: string };
  /** Otherwise, the patients to choose from. */
  patients?: readonly PatientRow[];
}

function NamedPatient({ recipients, id }: FormProps & { id: string }) {
  const state = useCall('doctor.whose', { patient: id });
  return (
    <CallResult state={state}>
      {({ name, acts }) =>
        acts.includes('share') ? (
          <DelegateForm recipients={recipients} named={{ id, name }} />
        ) : (
          <EmptyState title={t('doctor.delegate.not-allowed')} />
        )
      }
    </CallResult>
  );
}

function ChoosePatient({ recipients }: FormProps) {
  const patients = useCall('doctor.patients', undefined);
  return (
    <CallResult state={patients}>
      {(all) => {
        const own = all.filter(({ state }) => state === 'in-charge');
        return own.length === 0 ? (
          <EmptyState {...titleAndText('doctor.delegate.from-chart')}>
            <Link to="/doctor/ward">{t('team.list.title')}</Link>
          </EmptyState>
        ) : (
          <DelegateForm recipients={recipients} patients={own} />
        );
      }}
    </CallResult>
  );
}

function DelegateForm({ recipients, named, patients = [] }: FormProps) {
  const delegate = useAction('doctor.delegate');
  const [done, setDone] = useState<SharedProps>();
  const [chosen, setChosen] = useState('');
  const patient = named?.id ?? chosen;
  if (done !== undefined) return <Shared {...done} />;
  const share = async (input: ShareInput): Promise<boolean> => {
    const result = await delegate.run({ ...input, patient });
    const name = personNameText(
      recipients.find(({ id }) => id === input.delegate)?.name ?? '',
      input.delegate,
    );
    if (result !== undefined) setDone({ ...result, patient, name });
    return result !== undefined;
  };
  return (
    <ShareForm
      sharer="doctor"
      recipients={recipients}
      patientErrors={fieldErrorIf(patient === '', 'patient', t('doctor.delegate.patient.missing'))}
      patient={patient}
      onShare={share}
      isBusy={delegate.isRunning}
      status={<ActionStatus of={delegate} working={t('doctor.delegate.working')} />}
      cancelTo={named === undefined ? '/doctor/delegations' : `/doctor/patients/${named.id}`}
    >
      {named === undefined ? (
        <SelectField
          name="patient"
          label={t('doctor.column.patient')}
          value={chosen}
          onChange={setChosen}
          options={[
            { value: '', label: t('doctor.delegate.patient.choose') },
            ...patients.map(({ id, person }) => ({ value: id, label: patientNameText(person, id) })),
          ]}
        />
      ) : (
        <h2>
          <Literal>{personNameText(named.name, named.id)}</Literal>
        </h2>
      )}
    </ShareForm>
  );
}

interface SharedProps {
  height: number;
  patient: string;
  /** The recipient's name. */
  name: string;
}

function Shared({ height, patient, name }: SharedProps) {
  return (
    <FocusOnMount>
      <Notice tone="good" title={t('doctor.delegate.done')} text={t('doctor.delegate.done.text', { name })}>
        <CommitStatus height={height} />
        <div class="actions">
          <Link to={`/doctor/patients/${patient}`} kind="primary">
            {t('entry.back')}
          </Link>
          <Link to="/doctor/delegations" kind="secondary">
            {t('doctor.delegations.title')}
          </Link>
        </div>
      </Notice>
    </FocusOnMount>
  );
}
