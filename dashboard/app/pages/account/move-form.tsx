import {
  fieldErrorIf,
  FormWizard,
  Literal,
  Notice,
  RadiosField,
  type WizardStep,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import {
  emptyRegistration,
  patientSteps,
  registrationProfile,
  type RegistrationValues,
} from '../public/register-steps.tsx';
import { ActionStatus } from '../common/action-status.tsx';
import type { OnCommitted } from '../../state/use-confirmation.ts';

type View = OutputOf<'patient.getInstitution'>;
type MoveRequest = RegistrationValues & { home: string };

/**
 * The form for a move: the new institution, what it may read, and a review step. Nothing happens until it is
 * signed.
 */
export function MoveForm({
  view,
  onCancel,
  onDone,
}: {
  view: View;
  onCancel: () => void;
  onDone: OnCommitted;
}) {
  const move = useAction('patient.requestMove');
  const submit = async (values: MoveRequest): Promise<void> => {
    const done = await move.run({ home: values.home, profile: registrationProfile(values) });
    if (done !== undefined) onDone(done);
  };
  return (
    <FormWizard<MoveRequest>
      steps={[homeStep(view.others), ...patientSteps()]}
      initial={{ ...emptyRegistration, ...view.profile, home: '' }}
      submitLabel={t('ties.moving.submit')}
      isBusy={move.isRunning}
      onSubmit={(values) => void submit(values)}
      onCancel={onCancel}
      beforeSubmit={({ home }) => (
        <Notice text={t('ties.moving.sees', { name: institutionLabel(view.others, home) })} />
      )}
      outcome={<ActionStatus of={move} working={t('ties.moving.working')} />}
    />
  );
}

const institutionLabel = (others: View['others'], home: string): string =>
  others.find(({ id }) => id === home)?.name ?? '';

const homeStep = (others: View['others']): WizardStep<MoveRequest> => ({
  title: t('ties.moving.choose'),
  fields: ({ values: { home }, set }) => (
    <RadiosField
      name="home"
      label={t('ties.moving.choose')}
      value={home === '' ? undefined : home}
      onChange={(next) => set({ home: next })}
      choices={others.map(({ id, name }) => ({ value: id, label: name }))}
    />
  ),
  check: ({ home }) => fieldErrorIf(home === '', 'home', t('ties.moving.choose.missing')),
  answers: ({ home }) => [
    { label: t('ties.moving.choose'), value: <Literal>{institutionLabel(others, home)}</Literal> },
  ],
});
