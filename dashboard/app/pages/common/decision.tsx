import { useEffect } from 'preact/hooks';
import { Button, Literal, SummaryList } from '../../design/index.ts';
import { accountErasure } from '../../state/account-erasure.ts';
import { endSession } from '../../state/end-session.ts';
import type { ConfirmationState } from '../../state/use-confirmation.ts';
import type { Decision } from '../../worker/account/decisions.ts';
import { t } from '../../i18n/translate.ts';
import { session } from '../../state/session.ts';
import { EntryNames } from '../record/entry-name.tsx';
import { ConfirmDialog } from './confirm-dialog.tsx';
import { ErasureGuard } from './erasure-guard.tsx';

/** A decision about a recovery, a guardianship or an erasure, with what its confirmation shows. */
export interface Proposal {
  decision: Decision;
  /** The name of the patient, or of the guardian if the patient is deciding about one. */
  name: string;
  /** The fingerprint of a recovery's new keys. */
  fingerprint?: string;
}

const CONSENTS: ReadonlySet<Decision['act']> = new Set([
  'accept-guardian',
  'vouch-guardian',
  'accept-renewal',
  'vouch-renewal',
  'endorse-recovery',
]);

const ERASURES: ReadonlySet<Decision['act']> = new Set(['complete-erasure', 'erase-without-duplicates']);

export function DecisionButton({ onAsk, ...proposal }: Proposal & { onAsk: (proposal: Proposal) => void }) {
  const { act } = proposal.decision;
  return (
    <Button
      kind={CONSENTS.has(act) ? 'secondary' : 'danger'}
      label={`${t(`alerts.${act}`)}: ${proposal.name}`}
      onClick={() => onAsk(proposal)}
    >
      {t(`alerts.${act}`)}
    </Button>
  );
}

/** Says what a decision does, and to whom, before it is signed. */
export function DecisionQuestion({
  proposal,
  ...answer
}: { proposal: Proposal } & Pick<ConfirmationState<Proposal>, 'onClose' | 'onDone'>) {
  const { decision, name, fingerprint } = proposal;
  const { act } = decision;
  const entries = decision.act === 'complete-erasure' ? decision.records : undefined;
  const isOwn = session.value.kind === 'signed-in' && session.value.person.id === decision.person;
  const endsSession = isOwn && (entries === null || act === 'erase-without-duplicates');
  // The node ends the session before the call returns, which must not lock the page.
  useEffect(() => {
    if (!endsSession) return undefined;
    accountErasure.value = 'running';
    return () => {
      if (accountErasure.value === 'running') accountErasure.value = undefined;
    };
  }, [endsSession]);
  const code =
    'guardian' in decision
      ? { label: t('alerts.guardian-number'), value: decision.guardian.replaceAll(/(.{8})(?=.)/g, '$1 ') }
      : fingerprint && { label: t('alerts.fingerprint'), value: fingerprint };
  return (
    <ConfirmDialog
      title={`${t(`alerts.${act}`)}: ${name}`}
      call="account.decide"
      input={decision}
      action={t(`alerts.${act}.action`)}
      kind={CONSENTS.has(act) ? 'primary' : 'danger'}
      guard={ERASURES.has(act) ? ErasureGuard : undefined}
      {...answer}
      {...(endsSession && { onDone: leaveErasedAccount })}
    >
      <p>{t(entries === null ? 'alerts.complete-erasure.account' : `alerts.${act}.text`, { name })}</p>
      {entries && <EntryNames patient={isOwn ? '' : decision.person} ids={entries} />}
      {code ? (
        <SummaryList rows={[{ label: code.label, value: <Literal isCode>{code.value}</Literal> }]} />
      ) : null}
    </ConfirmDialog>
  );
}

function leaveErasedAccount(): void {
  accountErasure.value = 'done';
  endSession('sign-out');
}
