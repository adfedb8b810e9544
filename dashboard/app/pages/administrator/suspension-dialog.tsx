import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';

/** Suspending takes effect within a block; reinstating a doctor takes two voices. */
export function SuspensionDialog(props: {
  detail: OutputOf<'administrator.person'>;
  asked: 'suspend' | 'reinstate' | undefined;
  onClose: () => void;
  onDone: (height: number) => void;
}) {
  const { detail, asked, onClose, onDone } = props;
  if (asked === undefined) return null;
  const isSuspending = asked === 'suspend';
  return (
    <ConfirmDialog
      title={t(`administrator.standing.${asked}.title`)}
      call="administrator.decide"
      input={{ id: detail.id, decision: asked, reason: '' }}
      action={t(`administrator.standing.${asked}`)}
      kind={isSuspending ? 'danger' : 'primary'}
      reason={{
        label: t('administrator.decide.reason'),
        hint: t('administrator.decide.reason.hint'),
        missing: isSuspending ? t('administrator.decide.reason.missing') : undefined,
      }}
      onClose={onClose}
      onDone={({ height }) => onDone(height)}
    >
      <p>{t(`administrator.standing.${asked}.text`)}</p>
      {!isSuspending && detail.needed > 1 ? <p>{t('administrator.standing.reinstate.dual')}</p> : null}
    </ConfirmDialog>
  );
}
