import { useLayoutEffect, useRef } from 'preact/hooks';
import { Button, Icon, Literal, Notice } from '../design/index.ts';
import { UnlockForm } from '../pages/public/unlock-form.tsx';
import { navigate } from '../router/location.ts';
import { endSession } from '../state/end-session.ts';
import { networkStatus } from '../state/network.ts';
import { homePath, lastPerson, session } from '../state/session.ts';
import { lockedUpdates } from '../state/tasks.ts';
import { alertCountAtLock } from '../state/worklist.ts';
import type { LockReason } from '../worker/rpc/protocol.ts';
import { t } from '../i18n/translate.ts';

/**
 * Replaces the page until somebody signs in. The same user returns to the same page. A different user starts
 * at their own home page, and nothing of the previous page remains.
 */
export function LockScreen({ reason }: { reason: LockReason }) {
  const box = useRef<HTMLDialogElement>(null);
  const previous = useRef(lastPerson.peek()).current;
  const isSwitch = reason === 'switch';
  // At a stand-in, the next user of a member of staff's computer may be a guest too.
  const isStandingIn = networkStatus.value?.standsInFor?.some(({ isActive }) => isActive) === true;
  const takesCode =
    previous?.guest !== undefined || (isSwitch && isStandingIn && previous?.role !== 'patient');
  // Put the initial focus in the form. If the sign-out button had the focus, typing a space in the passphrase
  // would press it.
  useLayoutEffect(() => {
    if (box.current?.open === false) box.current.showModal();
    box.current?.querySelector<HTMLElement>('input:not([hidden])')?.focus();
  }, [isSwitch]);
  // The sign-in may also happen in another tab.
  useLayoutEffect(
    () =>
      session.subscribe((now) => {
        if (now.kind === 'signed-in' && now.person.id !== previous?.id)
          navigate(homePath(now.person), 'replace');
      }),
    [],
  );
  return (
    <dialog
      class="dialog lock"
      ref={box}
      aria-labelledby="locked-title"
      closedby="none"
      onCancel={(event) => event.preventDefault()}
      // A browser without `closedby` ignores the cancellation of a repeated Escape.
      onClose={() => box.current?.showModal()}
    >
      <h2 id="locked-title">
        <Icon name={isSwitch ? 'switch' : 'lock'} />{' '}
        {t(isSwitch ? 'shell.switch-user' : 'shell.locked.title')}
      </h2>
      <p class="soft">{t(`shell.locked.${reason}`)}</p>
      {isSwitch || previous === undefined ? null : (
        <p class="lock-name">
          <Literal>{previous.name}</Literal>
        </p>
      )}
      <div class="stack" aria-live="polite">
        {alertCountAtLock.value > 0 ? <Notice tone="halt" title={t('shell.locked.waiting')} /> : null}
        <Updates />
        {lockedUpdates.value?.isStopped ? (
          <Notice tone="halt" title={t('shell.locked.stopped')} text={t('shell.locked.unknown')} />
        ) : null}
      </div>
      <UnlockForm
        key={isSwitch}
        account={isSwitch ? undefined : previous?.account}
        takesCode={takesCode}
        submitLabel={t(isSwitch ? 'shell.sign-in' : 'shell.locked.action')}
      />
      <div class="actions lock-exits">
        {isSwitch ? null : (
          <Button kind="quiet" icon="switch" onClick={() => endSession('switch')}>
            {t('shell.switch-user')}
          </Button>
        )}
        <Button kind="quiet" icon="sign-out" onClick={() => endSession('sign-out')}>
          {t('shell.sign-out')}
        </Button>
      </div>
    </dialog>
  );
}

/**
 * Shows what has arrived while the page was locked. The node knows that a value is urgent only if the patient
 * has alert emails on, so other updates may be urgent too.
 */
function Updates() {
  const updates = lockedUpdates.value;
  if (updates === undefined) return null;
  if (updates.patients === 0)
    return updates.isStopped ? null : <p class="soft">{t('shell.locked.watching')}</p>;
  return updates.hasUrgent ? (
    <Notice tone="halt" title={t('shell.locked.urgent')} text={t('shell.locked.urgent.text')} />
  ) : (
    <Notice
      tone="wait"
      title={t('shell.locked.new')}
      text={t('shell.locked.new.text', { count: updates.patients })}
    />
  );
}
