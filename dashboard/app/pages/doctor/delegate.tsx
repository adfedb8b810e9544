import { useState } from 'preact/hooks';
import { EmptyState, FocusOnMount, Link, Loading, Notice, PageLayout } from '../../design/index.ts';
import { currentQuery, navigate } from '../../router/location.ts';
import type { PageProps } from '../../router/route.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { ShareInput } from '../../worker/sharing/share-calls.ts';
import { t } from '../../i18n/translate.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { KeyParts } from '../sharing/key-parts.tsx';
import { ShareForm } from '../sharing/share-form.tsx';
import { PatientPicker } from './patient-picker.tsx';
import type { PeopleChoices } from '../../worker/people/choices.ts';

/** The share form in a patient's frame. Without a patient, it asks for one. */
export function Page({ parameters: { patient } }: PageProps) {
  return (
    <PageLayout title={t('doctor.delegate.title')} isWide>
      {patient === undefined ? <ChoosePatient /> : <Recipients patient={patient} />}
    </PageLayout>
  );
}

function Recipients({ patient }: { patient: string }) {
  const query = new URLSearchParams(currentQuery.value);
  const role = query.has('request') ? undefined : 'doctor';
  const recipients = useCall('doctor.listShareRecipients', {
    role,
    patient,
    named: query.getAll('to'),
  });
  // A doctor enrols a patient through a study's invitation, which records the basis of consent.
  const offered = ({ people, search }: PeopleChoices): PeopleChoices => ({
    people: people.filter((one) => one.role === 'doctor' || one.id === query.get('to')),
    search: search && { ...search, eligible: { ...search.eligible, roles: ['doctor'] } },
  });
  return (
    <CallResult state={recipients}>
      {(others) => <NamedPatient recipients={offered(others)} id={patient} />}
    </CallResult>
  );
}

interface FormProps {
  recipients: PeopleChoices;
}

function NamedPatient({ recipients, id }: FormProps & { id: string }) {
  const state = useCall('doctor.getPatientBanner', { patient: id, rightsFirst: true });
  // The form reads the chart while the name loads, and nobody can use it before the frame names the patient.
  const isUnnamed = state.kind === 'ready' && state.isPart === true;
  return (
    <CallResult state={state}>
      {({ acts }) =>
        acts.includes('share') ? (
          <>
            {isUnnamed ? <Loading /> : null}
            <div class={isUnnamed ? undefined : 'stack'} hidden={isUnnamed}>
              <DelegateForm recipients={recipients} patient={id} />
            </div>
          </>
        ) : (
          <EmptyState title={t('doctor.delegate.not-allowed')} />
        )
      }
    </CallResult>
  );
}

function ChoosePatient() {
  const choose = (id: string): void => {
    if (id !== '') navigate(`/doctor/patients/${id}/shares/new`);
  };
  return <PatientPicker patient="" onChange={choose} isOwnOnly />;
}

function DelegateForm({ recipients, patient }: FormProps & { patient: string }) {
  const delegate = useAction('doctor.share', { change: location.href });
  const [done, setDone] = useState<SharedProps>();
  if (done !== undefined) return <Shared {...done} />;
  const share = async (input: ShareInput, recipientName: string): Promise<boolean> => {
    const result = await delegate.run({ ...input, patient });
    const name = personNameText(recipientName, input.delegate);
    if (result !== undefined) setDone({ patient, name });
    return result !== undefined;
  };
  return (
    <ShareForm
      sharer="doctor"
      recipients={recipients}
      patient={patient}
      onShare={share}
      isBusy={delegate.isRunning}
      status={<ActionStatus of={delegate} working={t('doctor.delegate.working')} />}
      cancelTo={`/doctor/patients/${patient}`}
    />
  );
}

interface SharedProps {
  patient: string;
  /** The recipient's name. */
  name: string;
}

function Shared({ patient, name }: SharedProps) {
  return (
    <FocusOnMount>
      <Notice tone="good" title={t('doctor.delegate.done')} text={t('doctor.delegate.done.text', { name })}>
        <KeyParts />
        <div class="actions">
          <Link to={`/doctor/patients/${patient}`} kind="primary">
            {t('entry.back')}
          </Link>
          <Link to={`/doctor/patients/${patient}/shares`} kind="secondary">
            {t('doctor.shares.title')}
          </Link>
        </div>
      </Notice>
    </FocusOnMount>
  );
}
