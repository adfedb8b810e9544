import type { ComponentChild } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import {
  Data,
  Failure,
  Loading,
  Notice,
  Outcome,
  Page as Frame,
  Progress,
  Steps,
} from '../../design/index.ts';
import { navigate } from '../../router/location.ts';
import { session } from '../../state/session.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { dropAnswers, keepAnswers, keptAnswers } from './registration-draft.ts';
import type { Beginning } from './registration-draft.ts';
import { emptyApplication, profileOf, roleOf, stepsFor } from './register-steps.tsx';
import type { Application } from './register-steps.tsx';
import { Registered } from './registered.tsx';

export type Kind = 'patient' | 'professional';
type Place = OutputOf<'account.place'>;

const follow = (): void => navigate('/account/application', 'replace');

/** Applies for an account. Keys are made in this browser; the institution decides about the application. */
export function RegisterPage({ kind }: { kind: Kind }) {
  const place = useCall('account.place', undefined);
  const beginning = useBeginning(kind);
  if (place.kind === 'failed') return <Failure error={place.error} onRetry={place.reload} />;
  if (place.kind === 'loading' || beginning === undefined) return <Loading />;
  return <Questions kind={kind} place={place.value} beginning={beginning} />;
}

/** Undefined while it is looked whether this tab has answers of before. */
function useBeginning(kind: Kind): Beginning | undefined {
  const anew = { initial: emptyApplication, startAt: 0 };
  const [beginning, setBeginning] = useState(sessionStorage.length === 0 ? anew : undefined);
  useEffect(() => {
    const now = session.peek();
    // Loaded anew, or gone back to, after the application was sent.
    if (now.kind === 'signed-in' && now.person.state === 'pending') follow();
    else if (beginning === undefined) void keptAnswers(kind).then(setBeginning, () => setBeginning(anew));
  }, []);
  return beginning;
}

function Questions({ kind, place, beginning }: { kind: Kind; place: Place; beginning: Beginning }) {
  const register = useAction('account.register');
  const [done, setDone] = useState<ComponentChild>();
  const submit = async (values: Application): Promise<void> => {
    const { name, passphrase } = values;
    const profile = profileOf(values);
    const made = await register.run({
      role: roleOf(kind, values),
      home: place.node,
      profile,
      name,
      passphrase,
    });
    if (made === undefined) return;
    dropAnswers();
    setDone(<Registered made={made} />);
  };
  if (done !== undefined) return done;
  return (
    <Outcome>
      <Frame title={t(`public.register.${kind}.title`)} lead={t(`public.register.${kind}.lead`)}>
        <Steps
          steps={stepsFor(kind)}
          {...beginning}
          onChange={(values) => keepAnswers(kind, values)}
          submitLabel={t('public.register.action')}
          isBusy={register.isRunning}
          onSubmit={(values) => void submit(values)}
          onCancel={() => {
            dropAnswers();
            navigate('/');
          }}
          beforeSubmit={() => (
            <Notice>
              <p>{t(`public.register.${kind}.who-sees`, { name: place.name })}</p>
            </Notice>
          )}
          outcome={
            <>
              {register.isRunning ? (
                <Progress step={register.step} label={t('public.register.working')} />
              ) : null}
              <Failure error={register.error} />
            </>
          }
        />
        <p class="soft">
          {t('public.register.at')} <Data>{place.name}</Data>
        </p>
      </Frame>
    </Outcome>
  );
}
