import './start.css';
import { useEffect, useRef } from 'preact/hooks';
import { Icon, Link, List, ListRow, Notice, Panel } from '../../design/index.ts';
import { accountErasure } from '../../state/account-erasure.ts';
import { networkStatus } from '../../state/network.ts';
import { session } from '../../state/session.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { redirectAfterSignIn } from './after-sign-in.ts';
import { linkedAccountName } from './sample-accounts.tsx';
import { UnlockForm } from './unlock-form.tsx';
import { currentQuery } from '../../router/location.ts';
import { keepingNext } from './next-path.ts';

const BENEFITS = [
  ['record', 'record'],
  ['share', 'share'],
  ['audit', 'view'],
] as const;

const LINKS = [
  ['/register/patient', 'patient', 'account'],
  ['/claim', 'claim', 'demographics'],
  ['/register/professional', 'professional', 'condition'],
  ['/application', 'application', 'survey'],
] as const;

/** The node's start page, with the sign-in form. Signed-in users are redirected. */
export function Page() {
  const now = session.value;
  // A link to one of the sample clinic's people does not lead to whoever was signed in before.
  const arrived = useRef(now).current;
  const isReplaced =
    now === arrived &&
    now.kind === 'signed-in' &&
    networkStatus.value?.devnet !== false &&
    ![null, now.person.account].includes(linkedAccountName());
  useEffect(() => {
    if (now.kind === 'signed-in' && !isReplaced) redirectAfterSignIn({ kind: 'in', person: now.person });
  }, [now.kind, isReplaced]);
  useEffect(() => () => (accountErasure.value = undefined), []);
  return (
    <div class="start">
      <header>
        <h1 tabIndex={-1}>{t('public.start.title')}</h1>
        <p class="lead">{t('public.start.lead')}</p>
      </header>
      <div class="stack start-forms">
        {accountErasure.value === 'done' ? (
          <Notice tone="good" {...titleAndText('access.erase.done')} />
        ) : null}
        <Panel title={t('public.sign-in.title')}>
          <UnlockForm />
          <div class="actions">
            <Link to={keepingNext('/recover', currentQuery.value)}>{t('public.start.recover')}</Link>
          </div>
        </Panel>
        <Panel title={t('public.start.new')}>
          <List>
            {LINKS.map(([to, name, icon]) => (
              <ListRow
                key={to}
                to={to}
                icon={icon}
                title={t(`public.start.${name}`)}
                action={<Icon name="next" />}
              />
            ))}
          </List>
        </Panel>
      </div>
      <ul class="start-benefits">
        {BENEFITS.map(([name, icon]) => (
          <li key={name}>
            <Icon name={icon} />
            <h2>{t(`public.start.${name}`)}</h2>
            <p class="soft">{t(`public.start.${name}.text`)}</p>
          </li>
        ))}
      </ul>
    </div>
  );
}
