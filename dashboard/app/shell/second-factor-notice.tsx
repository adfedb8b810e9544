import { useEffect, useState } from 'preact/hooks';
import { withDeferredTexts } from '../i18n/translate.ts';
import type { SecondFactorPrompt } from '../pages/account/second-factor-prompt.tsx';
import { openIdStatus, refreshOpenIdStatus } from '../state/openid.ts';

/** Loads the prompt for a second factor, if the node wants one of this account. */
export function SecondFactorNotice({ isApplicant }: { isApplicant: boolean }) {
  const [script, setScript] = useState<{ SecondFactorPrompt: typeof SecondFactorPrompt }>();
  const { secondFactor } = openIdStatus.value;
  // For an approved account, `LinkDialog` asks the node.
  useEffect(() => void (isApplicant && refreshOpenIdStatus()), [isApplicant]);
  useEffect(() => {
    if (secondFactor !== undefined)
      withDeferredTexts(import('../pages/account/second-factor-prompt.tsx')).then(setScript, () => undefined);
  }, [secondFactor]);
  return secondFactor && script ? <script.SecondFactorPrompt stage={secondFactor} /> : null;
}
