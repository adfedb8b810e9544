import { useEffect, useState } from 'preact/hooks';
import { Button, ErrorMessage, Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import {
  beginProviderSignIn,
  forgetProviderSignIn,
  openIdStatus,
  refreshOpenIdStatus,
} from '../../state/openid.ts';
import type { CallError } from '../../worker/rpc/call-error.ts';

interface ProviderSignInProps {
  /** The most recent unlock error. It may mean that the provider sign-in status has changed. */
  unlockError: CallError | undefined;
  onPasskey: (() => void) | undefined;
}

/** The provider's step at the top of the sign-in form. It is empty at a node without a provider. */
export function ProviderSignIn({ unlockError, onPasskey }: ProviderSignInProps) {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<CallError>();
  useEffect(() => void refreshOpenIdStatus(), [unlockError, error]);
  const { provider, user } = openIdStatus.value;
  if (provider === null) return null;
  const { name, isDown, outageHours, needsSecondFactor } = provider;
  if (user !== undefined) {
    return (
      <Notice
        tone="good"
        title={t('openid.admitted.title', { name, user })}
        text={t(needsSecondFactor ? 'openid.admitted.second-factor' : 'openid.admitted.text')}
      >
        <div class="actions">
          {onPasskey === undefined ? null : <Button onClick={onPasskey}>{t('openid.passkey')}</Button>}
          <Button kind="quiet" onClick={forgetProviderSignIn}>
            {t('openid.not-me')}
          </Button>
        </div>
      </Notice>
    );
  }
  const begin = async (): Promise<void> => {
    setBusy(true);
    await beginProviderSignIn().catch(setError);
    setBusy(false);
  };
  const outageRule =
    outageHours === 0
      ? t('openid.down.closed')
      : t(
          needsSecondFactor && !provider.waivesSecondFactor
            ? 'openid.down.second-factor'
            : 'openid.down.text',
          { count: outageHours },
        );
  return (
    <div class="stack">
      {isDown ? (
        <Notice tone="wait" title={t('openid.down.title', { name })} text={outageRule} />
      ) : (
        <ErrorMessage error={error} />
      )}
      <Button kind="secondary" icon="key" isBusy={isBusy} onClick={() => void begin()}>
        {t('openid.begin', { name })}
      </Button>
    </div>
  );
}
