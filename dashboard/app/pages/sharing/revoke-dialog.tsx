import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { CheckboxesField } from '../../design/index.ts';
import { categoryNames } from '../../i18n/clinical-names.ts';
import { dateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { ConfirmationState } from '../../state/use-confirmation.ts';
import type { OtherShare } from '../../worker/sharing/other-shares.ts';
import type { ShareRow } from '../../worker/sharing/share-calls.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { LoadFailure } from '../common/load-failure.tsx';
import { recordedPeriodLines } from './share-period.ts';

interface RevokeProps extends Pick<ConfirmationState<never>, 'onClose' | 'onDone'> {
  /** The recipient's name. */
  name: string;
  /** The recipient may have several shares, so the dialog says which one ends. */
  share: ShareRow;
  call: 'patient.revokeShare' | 'doctor.revokeShare';
  input: { patient: string; grant: string };
  /** Any further consequences. */
  children?: ComponentChildren;
}

/** Lets the patient or a doctor end a share, and offers to end the recipient's other shares too. */
export function RevokeDialog({ name, share, input, children, ...question }: RevokeProps) {
  const state = useCall('share.listOtherShares', input);
  const listed = state.kind === 'ready' ? state.value : [];
  const shares = listed.filter(({ extendedUntilMs }) => extendedUntilMs === undefined);
  const ends = listed.flatMap(({ extendedUntilMs }) => extendedUntilMs ?? []);
  const [others, setOthers] = useState<string[]>([]);
  return (
    <ConfirmDialog
      title={t('sharing.revoke.title', { name })}
      action={t('sharing.revoke')}
      input={{ ...input, others }}
      {...question}
    >
      <p>
        <strong>{categoriesText(share)}</strong>
        <br />
        {listText(factsOf(share), ' · ')}
      </p>
      <p>{t('sharing.revoke.does')}</p>
      {ends.length === 0 ? null : (
        <p>{t('sharing.revoke.extended', { date: dateText(Math.max(...ends)) })}</p>
      )}
      <p>
        <strong>{t('sharing.revoke.not')}</strong>
      </p>
      {children}
      {state.kind === 'failed' ? <LoadFailure of={state} /> : null}
      {shares.length === 0 ? null : (
        <CheckboxesField
          name="others"
          label={t('sharing.revoke.others')}
          hint={t('sharing.revoke.others.hint', { name })}
          values={others}
          onChange={setOthers}
          choices={shares.map(choiceOf)}
        />
      )}
    </ConfirmDialog>
  );
}

const categoriesText = ({ categories }: ShareRow): string =>
  categoryNames(categories) || t('sharing.what.unknown');

const factsOf = (share: ShareRow): string[] => [
  ...(share.scope.length === 0 ? [] : recordedPeriodLines(share)),
  t('sharing.revoke.others.dates', { first: dateText(share.createdMs), last: dateText(share.expiresAtMs) }),
];

const choiceOf = (share: OtherShare) => ({
  value: share.id,
  label: categoriesText(share),
  hint: listText([...factsOf(share), ...(share.canStop ? [] : [t('sharing.revoke.others.barred')])], ' · '),
  disabled: !share.canStop,
});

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
