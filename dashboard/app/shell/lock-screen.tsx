import { useLayoutEffect, useRef } from 'preact/hooks';
import { Button, Literal } from '../design/index.ts';
import { UnlockForm } from '../pages/public/unlock-form.tsx';
import { redirectAfterSignIn } from '../pages/public/after-sign-in.ts';
import { endSession } from '../state/end-session.ts';
import type { LockReason } from '../worker/rpc/protocol.ts';
import { t } from '../i18n/translate.ts';

/**
 * Lies over the blurred page; nothing behind it can be reached. Who unlocks goes on where she was; somebody else
 * begins at the home of her own role, and nothing of the page behind stays.
 */
export function LockScreen({ name, reason }: { name: string; reason: LockReason }) {
  const box = useRef<HTMLDialogElement>(null);
  // Never on the way out: who comes back and types at once, without looking, would sign out with the first space.
  useLayoutEffect(() => {
    box.current?.showModal();
    box.current?.querySelector('input')?.focus();
  }, []);
  return (
    <dialog
      class="dialog"
      ref={box}
      aria-labelledby="locked-title"
      onCancel={(event) => event.preventDefault()}
    >
      <h2 id="locked-title">{t('shell.locked.title')}</h2>
      {name === '' ? null : (
        <p>
          <Literal>{name}</Literal>
        </p>
      )}
      <p>{t(`shell.locked.${reason}`)}</p>
      <UnlockForm
        submitLabel={t('shell.locked.action')}
        onResult={(result) => {
          if (result.kind === 'in' && result.person.name !== name) redirectAfterSignIn(result);
        }}
      />
      <Button kind="quiet" onClick={() => endSession('sign-out')}>
        {t('shell.sign-out')}
      </Button>
    </dialog>
  );
}
