import { useState } from 'preact/hooks';
import { Link, Literal, Notice } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { KeyChangeView } from '../../worker/account/key-change.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { DepositForm, OldCodeForm } from './former-keys-forms.tsx';

type Kind = KeyChangeView['tasks'][number]['kind'];

/** The tasks that can be resolved by restoring the user's previous keys. */
const RESTORABLE: ReadonlySet<Kind> = new Set(['record', 'team', 'profile', 'applications']);

/**
 * Lists the remaining tasks after a key change, if any. `hasForms` adds the forms that restore the previous
 * keys.
 */
export function KeyChangeTasks({ hasForms = false }: { hasForms?: boolean }) {
  const state = useCall('account.getKeyChangeTasks', undefined);
  const [isRestored, setRestored] = useState(false);
  if (state.kind !== 'ready') return null;
  const { tasks, hasDeposit } = state.value;
  if (tasks.length === 0)
    return isRestored ? (
      <div role="status">
        <Notice tone="good" text={t('keys.tasks.done')} />
      </div>
    ) : null;
  const isOwnLocked = tasks.some(({ kind }) => kind === 'own-record');
  const canRestore = !isOwnLocked && tasks.some(({ kind }) => RESTORABLE.has(kind));
  const onDone = (): void => {
    setRestored(true);
    state.reload();
  };
  return (
    <>
      <Notice tone="wait" title={t('keys.tasks')}>
        {tasks.map(({ kind, total, helpers }) => (
          <div key={kind}>
            <p>{t(`keys.tasks.${kind}`, { total })}</p>
            {helpers.length === 0 ? null : (
              <p class="soft small">
                {t('keys.tasks.helpers')} <Literal>{listText(helpers.map(({ name }) => name))}</Literal>
              </p>
            )}
          </div>
        ))}
        {isOwnLocked ? <Link to="/patient/sealed">{t('sealed.title')}</Link> : null}
        {canRestore && !hasForms ? <Link to="/account">{t('keys.tasks.link')}</Link> : null}
      </Notice>
      {canRestore && hasForms ? (
        <>
          {hasDeposit ? <DepositForm canStartAnew={false} onDone={onDone} /> : null}
          <OldCodeForm canStartAnew={false} onDone={onDone} />
        </>
      ) : null}
    </>
  );
}
