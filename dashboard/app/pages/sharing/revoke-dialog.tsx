import type { ConfirmationState } from '../../state/use-confirmation.ts';
import type { InputOf } from '../../worker/calls.ts';
import type { ShareRow } from '../../worker/sharing/share-calls.ts';
import { t } from '../../i18n/translate.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';

/** Lets the patient or a doctor end a share. `name` is the recipient's name. */
export function RevokeDialog<N extends 'patient.revokeShare' | 'doctor.revokeShare'>({
  name,
  ...question
}: Pick<ConfirmationState<never>, 'onClose' | 'onDone'> & { name: string; call: N; input: InputOf<N> }) {
  return (
    <ConfirmDialog<'patient.revokeShare' | 'doctor.revokeShare'>
      title={t('sharing.revoke.title', { name })}
      action={t('sharing.revoke')}
      {...question}
    >
      <p>{t('sharing.revoke.does')}</p>
      <p>
        <strong>{t('sharing.revoke.not')}</strong>
      </p>
    </ConfirmDialog>
  );
}

/**
 * Splits shares into active and past. `ended` are those revoked on this page, which the list may not reflect
 * yet.
 */
export function splitActiveAndPast<T extends ShareRow>(
  shares: readonly T[],
  ended: readonly T[],
): [T[], T[]] {
  const all = shares.map((one) =>
    ended.some(({ id }) => id === one.id) ? { ...one, state: 'revoked' } : one,
  );
  return [all.filter(({ state }) => state === 'running'), all.filter(({ state }) => state !== 'running')];
}
