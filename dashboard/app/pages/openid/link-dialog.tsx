import { useEffect, useState } from 'preact/hooks';
import { t } from '../../i18n/translate.ts';
import { navigate } from '../../router/location.ts';
import { openIdStatus, refreshOpenIdStatus } from '../../state/openid.ts';
import type * as ConfirmModule from '../common/confirm-dialog.tsx';

/**
 * Links the account on first use. It shows both names first, because on a shared computer a colleague may be
 * signed in at the provider.
 */
export function LinkDialog({ account }: { account: string }) {
  // The dialog brings the forms' code, which the first load does not need.
  const [dialog, setDialog] = useState<typeof ConfirmModule>();
  useEffect(() => {
    refreshOpenIdStatus()
      .then(() => import('../common/confirm-dialog.tsx'))
      .then(setDialog, () => undefined);
  }, []);
  const { provider, user, loginToLink } = openIdStatus.value;
  if (!dialog || provider === null || user === undefined || loginToLink === undefined) return null;
  const { name } = provider;
  return (
    <dialog.ConfirmDialog
      title={t('openid.link.title', { name })}
      call="login.linkLogin"
      input={{ login: loginToLink }}
      action={t('openid.link.action')}
      kind="primary"
      closeLabel={t('openid.link.later')}
      onClose={() => setDialog(undefined)}
      onDone={({ hasPasskey }) => {
        void refreshOpenIdStatus();
        navigate(hasPasskey ? '/account' : '/account/passkeys');
      }}
    >
      <p>{t('openid.link.names', { account, name, user })}</p>
      <p>{t('openid.link.text', { name })}</p>
    </dialog.ConfirmDialog>
  );
}
