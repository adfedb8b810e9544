import icon from '../icon.svg';
import { Literal, Tag } from '../design/index.ts';
import { networkStatus } from '../state/network.ts';
import { homePath, session } from '../state/session.ts';
import { t } from '../i18n/translate.ts';
import { LanguageSwitcher } from './language-switcher.tsx';
import { SignOut } from './sign-out.tsx';

/** Who serves this page, who is signed in, and the way out. */
export function Masthead() {
  const node = networkStatus.value;
  const now = session.value;
  return (
    <header class="masthead">
      <a class="brand" href={now.kind === 'signed-in' ? homePath(now.person) : '/'}>
        <img class="mark" src={icon} alt="" width="36" height="36" />
        <span>
          <span class="brand-name">{t('shell.name')}</span>
          {node === undefined ? null : (
            <span class="brand-node">
              <Literal>{node.name}</Literal>
            </span>
          )}
        </span>
      </a>
      <div class="masthead-middle">
        {node?.devnet === true ? <Tag tone="halt">{t('shell.devnet')}</Tag> : null}
        {now.kind === 'signed-in' ? (
          <p class="signed-in no-print">
            <span class="hidden">{t('shell.signed-in-as')} </span>
            <Literal>{now.person.name}</Literal> <Tag>{t(`shell.role.${now.person.role}`)}</Tag>
          </p>
        ) : null}
      </div>
      <div class="masthead-end">
        <LanguageSwitcher />
        {now.kind === 'signed-in' ? <SignOut /> : null}
      </div>
    </header>
  );
}
