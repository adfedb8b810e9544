import { Link, Literal, PageLayout, Panel, SummaryList, Tag } from '../../design/index.ts';
import { session } from '../../state/session.ts';
import { LanguageSwitcher } from '../../shell/language-switcher.tsx';
import { t } from '../../i18n/translate.ts';
import { guestHome } from '../../state/guest.ts';
import { LinkedNotice } from '../openid/linked-notice.tsx';
import { LinkCards } from '../common/link-cards.tsx';
import { AccountNumber } from './account-number.tsx';
import { useCredentials } from './use-credentials.ts';
import { AlertEmailsPanel } from '../alerts/alert-emails.tsx';
import { EmailNotificationsPanel } from './email-notifications.tsx';
import { BrowserNotifications } from './browser-notifications.tsx';
import { CallResult } from '../common/call-result.tsx';
import { DevicesAndErasure } from '../patient/access/record-settings.tsx';
import { KeyChangeTasks } from './key-change-tasks.tsx';
import { WorkPhonePanel } from './work-phone.tsx';

const SECTIONS = [
  ['/account/passkeys', 'passkeys'],
  ['/account/passphrase', 'passphrase'],
  ['/account/recovery', 'recovery'],
  ['/account/keys', 'keys'],
  ['/account/sessions', 'sessions'],
  ['/account/institution', 'institution'],
] as const;

/** The account's details and links to its credentials. */
export function Page() {
  const now = session.value;
  const { wraps, name: label } = useCredentials();
  if (now.kind !== 'signed-in') return null;
  const { person } = now;
  const name = label || (person.guest && person.account) || '';
  const list = wraps.kind === 'ready' ? wraps.value : [];
  const count = (kind: string): number => list.filter((wrap) => wrap.kind === kind && !wrap.isStale).length;
  return (
    <PageLayout title={t('account.title')} lead={t('account.lead')} isWide>
      <LinkedNotice />
      {person.state === 'active' ? <KeyChangeTasks hasForms /> : null}
      <div class="grid is-halves">
        <div class="stack">
          <Panel title={t('administrator.person.details')} icon="account">
            <SummaryList
              rows={[
                { label: t('account.person'), value: <Literal>{person.name}</Literal> },
                { label: t('account.role'), value: t(`shell.role.${person.role}`) },
                {
                  label: t('account.state'),
                  value:
                    person.state === 'pending' ? (
                      <Link to="/account/application">{t('account.application.title')}</Link>
                    ) : (
                      <AccountStatusTag state={person.state} />
                    ),
                },
                {
                  label: t('account.name.label'),
                  value: name === '' ? t('design.unknown') : <Literal>{name}</Literal>,
                },
                {
                  label: t('account.number'),
                  value: <AccountNumber id={person.id} role={person.role} />,
                },
                { label: t('shell.language'), value: <LanguageSwitcher /> },
              ]}
            />
            {person.role === 'patient' && person.state === 'active' ? (
              <div class="actions">
                <Link to="/patient/records?form=details">{t('entry.details.title')}</Link>
              </div>
            ) : null}
          </Panel>
          {person.role === 'patient' && person.state !== 'pending' ? (
            <Panel title={t('account.card')}>
              <p>{t('account.card.text')}</p>
              <div class="actions">
                <Link to="/patient/card">{t('account.card.show')}</Link>
                <Link to="/patient/number">{t('account.slip.show')}</Link>
              </div>
            </Panel>
          ) : null}
          {person.state === 'active' && ['doctor', 'administrator'].includes(person.role) ? (
            <WorkPhonePanel />
          ) : null}
          <BrowserNotifications />
          {person.state === 'active' && person.role === 'patient' ? <AlertEmailsPanel /> : null}
          {person.state === 'active' ? <EmailNotificationsPanel /> : null}
        </div>
        <div class="stack">
          <Panel title={t('account.ways')} icon="key">
            <CallResult state={wraps}>
              {() => (
                <ul class="numbered">
                  <Passphrases
                    count={count('passphrase')}
                    isTemporary={list.some((wrap) => wrap.isTemporary)}
                  />
                  <Passkeys count={count('passkey')} />
                  <li>{t('account.ways.code')}</li>
                </ul>
              )}
            </CallResult>
          </Panel>
          <LinkCards
            links={SECTIONS.map(([to, section]) => ({
              to,
              label: t(`account.${section}.title`),
              about: t(`account.${section}.about`),
            }))}
          />
          {person.role === 'patient' && person.state === 'active' ? (
            <>
              <Panel title={t('access.guardians.add')} icon="people">
                <p>{t('access.guardians.add.text')}</p>
              </Panel>
              <DevicesAndErasure ward="" />
            </>
          ) : null}
        </div>
      </div>
    </PageLayout>
  );
}

export function AccountStatusTag({ state }: { state: string }) {
  const known = (['pending', 'active', 'refused', 'suspended'] as const).find((each) => each === state);
  return (
    <Tag tone={known === 'active' ? 'good' : known === 'pending' ? 'wait' : 'halt'}>
      {known === undefined ? t('design.unknown') : t(`account.state.${known}`)}
    </Tag>
  );
}

function Passphrases({ count, isTemporary }: { count: number; isTemporary: boolean }) {
  const home = guestHome()?.name;
  return (
    <li>
      {home === undefined ? t('account.ways.passphrase', { count }) : t('stand-in.passphrase', { home })}
      {isTemporary ? <p class="soft">{t('account.passphrase.temporary')}</p> : null}
    </li>
  );
}

/** A stand-in does not know of the passkeys that a guest has at her own institution. */
function Passkeys({ count }: { count: number }) {
  const home = guestHome()?.name;
  const none = home === undefined ? 'account.ways.passkeys.none' : 'stand-in.passkeys.none';
  return (
    <li>
      {count === 0 ? t(none) : t('account.ways.passkeys', { count })}
      {home === undefined ? null : <p class="soft">{t('stand-in.passkeys.home', { home })}</p>}
    </li>
  );
}
