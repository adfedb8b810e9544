import type { Asking } from '../../state/use-question.ts';
import type { InputOf } from '../../worker/calls.ts';
import { t } from '../../words/translate.ts';
import { Question } from './question.tsx';

/** Ends a share, for the patient or her doctor. `name`: of who has it. */
export function TakeBack<N extends 'patient.revoke' | 'doctor.revoke'>({
  name,
  ...question
}: Pick<Asking<never>, 'onClose' | 'onDone'> & { name: string; call: N; input: InputOf<N> }) {
  return (
    <Question<'patient.revoke' | 'doctor.revoke'>
      title={t('sharing.revoke.title', { name })}
      action={t('sharing.revoke')}
      {...question}
    >
      <p>{t('sharing.revoke.does')}</p>
      <p>
        <strong>{t('sharing.revoke.not')}</strong>
      </p>
    </Question>
  );
}
