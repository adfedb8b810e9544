import { Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { openIdStatus } from '../../state/openid.ts';

/** Tells the owner of a linked account to sign in at the provider before using the account's credentials. */
export function LinkedNotice() {
  const { provider, isLinked } = openIdStatus.value;
  if (provider === null || isLinked !== true) return null;
  return <Notice tone="good" text={t('openid.linked', { name: provider.name })} />;
}
