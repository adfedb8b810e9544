import { useLayoutEffect } from 'preact/hooks';
import { session } from './session.ts';

/** A locked page may stay in memory, so one that holds a recovery code or passphrase must discard it. */
export function useOnLock(discard: () => void): void {
  const isLocked = session.value.kind === 'locked';
  useLayoutEffect(() => {
    if (isLocked) discard();
  }, [isLocked]);
}
