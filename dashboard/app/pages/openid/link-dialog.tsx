import { useEffect, useState } from 'preact/hooks';
import { t } from '../../i18n/translate.ts';
import { navigate } from '../../router/location.ts';
import { openIdStatus, refreshOpenIdStatus } from '../../state/openid.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';

/**
 * Links the account on first use. It shows both names first, because on a shared computer a colleague may be
 * signed in at the provider.
 */
export function LinkDialog({ account }: { account: string }) {
  const [isOpen, setOpen] = useState(false);
  useEffect(() => void refreshOpenIdStatus().then(() => setOpen(true)), []);
  const { provider, user, loginToLink } = openIdStatus.value;
  if (!isOpen || provider === null || user === undefined || loginToLink === undefined) return null;
  const { name } = provider;
  return (
    <ConfirmDialog
      title={t('openid.link.title', { name })}
      call="login.linkLogin"
      input={{ login: loginToLink }}
      action={t('openid.link.action')}
      kind="primary"
      closeLabel={t('openid.link.later')}
      onClose={() => setOpen(false)}
      onDone={({ hasPasskey }) => {
        void refreshOpenIdStatus();
        navigate(hasPasskey ? '/account' : '/account/passkeys');
      }}
    >
      <p>{t('openid.link.names', { account, name, user })}</p>
      <p>{t('openid.link.text', { name })}</p>
    </ConfirmDialog>
  );
}
