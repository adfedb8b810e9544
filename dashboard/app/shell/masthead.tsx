import icon from '../icon.svg';
import { Button, Literal, MenuButton, Tag, type MenuItem } from '../design/index.ts';
import type { MenuSection } from '../router/menu.ts';
import { patientBase } from '../router/profile-paths.ts';
import { leave } from './unsaved-notice.tsx';
import { networkStatus } from '../state/network.ts';
import { PATIENTS_PATH } from '../state/patient-query.ts';
import { homePath, session } from '../state/session.ts';
import type { SessionPerson } from '../worker/rpc/protocol.ts';
import { chooseLanguage, language, t } from '../i18n/translate.ts';
import { FindPatient } from './find-patient.tsx';
import { LanguageSwitcher } from './language-switcher.tsx';
import { MainMenu } from './navigation.tsx';

/** The top bar: the institution, the main menu, and who is signed in. */
export function Masthead({ menu, ward }: { menu: readonly MenuSection[]; ward: string }) {
  const node = networkStatus.value;
  const now = session.value;
  return (
    <header class="masthead">
      <a
        class="brand"
        href={now.kind !== 'signed-in' ? '/' : ward === '' ? homePath(now.person) : patientBase(ward)}
      >
        <img src={icon} alt="" width="32" height="32" />
        <span class="brand-text">
          <span class="brand-name">{t('shell.name')}</span>
          {node === undefined ? null : (
            <span class="brand-node">
              <Literal>{node.name}</Literal>
            </span>
          )}
        </span>
      </a>
      {node?.devnet === true ? <Tag tone="halt">{t('shell.devnet')}</Tag> : null}
      {menu.length === 0 ? null : <MainMenu menu={menu} />}
      <div class="masthead-end">
        {menu.some(({ pages }) => pages[0].path === PATIENTS_PATH) ? <FindPatient /> : null}
        {now.kind === 'signed-in' ? (
          <UserMenu person={now.person} {...{ menu, ward }} />
        ) : (
          <LanguageSwitcher />
        )}
      </div>
    </header>
  );
}

function UserMenu(props: { person: SessionPerson; menu: readonly MenuSection[]; ward: string }) {
  const { person, menu, ward } = props;
  const other = language.value === 'ar' ? 'en' : 'ar';
  const signOut = (): void => leave('sign-out');
  const profiles: MenuItem = {
    label: t('profile.switch'),
    icon: 'people',
    to: `${patientBase(ward)}/profiles`,
  };
  const items: MenuItem[] = [
    ...menu
      .filter(({ isInUserMenu }) => isInUserMenu)
      .map((one) => ({ label: t(one.label), icon: one.icon, to: one.pages[0].path })),
    ...(person.role === 'patient' && person.state === 'active' ? [profiles] : []),
    { label: t('shell.switch-user'), icon: 'switch', onSelect: () => leave('switch') },
    {
      label: t(`shell.language.${other}`),
      lang: other,
      icon: 'language',
      onSelect: () => void chooseLanguage(other),
    },
    { label: t('shell.help'), icon: 'info', to: '/help' },
    { label: t('shell.sign-out'), icon: 'sign-out', onSelect: signOut },
  ];
  return (
    <>
      <MenuButton kind="quiet" items={items}>
        <span class="signed-in">
          <span class="hidden">{t('shell.signed-in-as')} </span>
          <Literal>{person.name}</Literal>
          <span class="signed-in-role">{t(`shell.role.${person.role}`)}</span>
        </span>
      </MenuButton>
      <Button kind="quiet" onClick={signOut}>
        {t('shell.sign-out')}
      </Button>
    </>
  );
}
