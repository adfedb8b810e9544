import type { ComponentChild } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { FocusOnMount, FormWizard, Loading, Notice, PageLayout } from '../../design/index.ts';
import { navigate } from '../../router/location.ts';
import { session } from '../../state/session.ts';
import { useAction } from '../../state/use-action.ts';
import { useOnLock } from '../../state/use-on-lock.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import {
  clearRegistrationDraft,
  loadRegistrationDraft,
  saveRegistrationDraft,
  type RegistrationStart,
} from './registration-draft.ts';
import {
  emptyRegistration,
  registrationProfile,
  registrationRole,
  registrationSteps,
  type RegistrationValues,
} from './register-steps.tsx';
import { RecoverySheet } from '../account/recovery-sheet.tsx';
import { ActionStatus } from '../common/action-status.tsx';
import { LoadFailure } from '../common/load-failure.tsx';

export type RegistrationKind = 'patient' | 'professional';
type NodeInfo = OutputOf<'account.describeNode'>;

const follow = (): void => navigate('/account/application', 'replace');

/** Applies for an account. Keys are made in this browser; the institution decides about the application. */
export function RegisterPage({ kind }: { kind: RegistrationKind }) {
  const node = useCall('account.describeNode', undefined);
  const beginning = useRegistrationStart(kind);
  if (node.kind === 'failed') return <LoadFailure of={node} />;
  if (node.kind === 'loading' || beginning === undefined) return <Loading />;
  return <Questions kind={kind} node={node.value} beginning={beginning} />;
}

/** Asks the applicant to save the recovery code before continuing. */
export function Registered({ made }: { made: OutputOf<'account.submitRegistration'> }) {
  // The application's page offers to show the code again.
  useOnLock(follow);
  return (
    <FocusOnMount>
      <PageLayout title={t('public.registered.title')} lead={t('public.registered.lead')}>
        <RecoverySheet
          code={made.recoveryCode}
          person={made.person}
          onDone={() => navigate('/account/application', 'replace')}
        />
      </PageLayout>
    </FocusOnMount>
  );
}

/** Undefined while this tab's saved answers are being loaded. */
function useRegistrationStart(kind: RegistrationKind): RegistrationStart | undefined {
  const anew = { initial: emptyRegistration, startAt: 0 };
  const [beginning, setBeginning] = useState(sessionStorage.length === 0 ? anew : undefined);
  useEffect(() => {
    const now = session.peek();
    // The page was reloaded or revisited after the application was sent.
    if (now.kind === 'signed-in' && now.person.state === 'pending') follow();
    else if (beginning === undefined)
      void loadRegistrationDraft(kind).then(setBeginning, () => setBeginning(anew));
  }, []);
  return beginning;
}

function Questions({
  kind,
  node,
  beginning,
}: {
  kind: RegistrationKind;
  node: NodeInfo;
  beginning: RegistrationStart;
}) {
  const register = useAction('account.submitRegistration');
  const [done, setDone] = useState<ComponentChild>();
  const submit = async (values: RegistrationValues): Promise<void> => {
    const { name, passphrase, alertEmails } = values;
    const profile = registrationProfile(values);
    const made = await register.run({
      role: registrationRole(kind, values),
      home: node.node,
      profile,
      name,
      passphrase,
      ...(alertEmails !== undefined && { alertEmails }),
    });
    if (made === undefined) return;
    clearRegistrationDraft();
    setDone(<Registered made={made} />);
  };
  if (done !== undefined) return done;
  return (
    <FocusOnMount>
      <PageLayout
        title={t(`public.register.${kind}.title`)}
        lead={t(`public.register.${kind}.lead`, { name: node.name })}
      >
        <FormWizard
          steps={registrationSteps(kind)}
          {...beginning}
          onChange={(values) => saveRegistrationDraft(kind, values)}
          submitLabel={t('public.register.action')}
          isBusy={register.isRunning}
          onSubmit={(values) => void submit(values)}
          onCancel={() => {
            clearRegistrationDraft();
            navigate('/');
          }}
          beforeSubmit={() => <Notice text={t(`public.register.${kind}.who-sees`, { name: node.name })} />}
          outcome={<ActionStatus of={register} working={t('public.register.working')} />}
        />
      </PageLayout>
    </FocusOnMount>
  );
}
