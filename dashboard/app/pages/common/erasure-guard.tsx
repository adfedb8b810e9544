import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { t } from '../../i18n/translate.ts';
import { extendSitting, isInSitting } from '../../state/erasure-sitting.ts';
import { Reauthenticate } from '../account/reauthenticate.tsx';
import { useCredentials } from '../account/use-credentials.ts';

/** Withholds the button that erases what clinicians wrote, until the user has given her passphrase in this sitting. */
export function ErasureGuard({ children }: { children: ComponentChildren }) {
  const [isConfirmed, setConfirmed] = useState(isInSitting);
  useEffect(() => {
    if (isConfirmed) extendSitting();
  }, [isConfirmed]);
  return isConfirmed ? <>{children}</> : <Passphrase onConfirmed={() => setConfirmed(true)} />;
}

function Passphrase({ onConfirmed }: { onConfirmed: () => void }) {
  const { name } = useCredentials();
  return <Reauthenticate name={name} why={t('ties.erase.confirm')} onConfirmed={onConfirmed} />;
}
