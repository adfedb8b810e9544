import type { ComponentChildren } from 'preact';
import { matchesAllergen } from '#client/clinical';
import { CheckboxesField, fieldErrorIf, Notice, type FieldError } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';

const FIELD = 'allergy-confirmed';

export interface AllergyCheck {
  /** Errors that block saving until the warning is confirmed. */
  problems: FieldError[];
  warning: ComponentChildren;
}

/**
 * Checks a medicine's name against the recorded allergies. Changing the name invalidates an earlier
 * confirmation.
 */
export function useAllergyCheck(
  patient: string,
  medicine: string,
  confirmed: { value: string; onChange: (value: string) => void },
): AllergyCheck {
  const state = useCall('entry.listAllergens', { patient });
  if (medicine.trim() === '') return { problems: [], warning: null };
  if (state.kind === 'loading')
    return { problems: [{ field: 'name', text: t('entry.check.loading') }], warning: null };
  const { allergies, isComplete } =
    state.kind === 'ready' ? state.value : { allergies: [], isComplete: false };
  const matches = allergies
    .filter(({ text, names }) => matchesAllergen(medicine, names.join(' ') || formatPhrase(text)))
    .map(({ text }) => formatPhrase(text));
  if (matches.length === 0 && isComplete) return { problems: [], warning: null };
  const subject = JSON.stringify([medicine, matches]);
  return {
    problems: fieldErrorIf(confirmed.value !== subject, FIELD, t('entry.check.unconfirmed')),
    warning: (
      <Notice tone="halt" title={t(matches.length > 0 ? 'entry.check.match' : 'entry.check.incomplete')}>
        {matches.map((text) => (
          <p key={text} class="is-grave">
            {text}
          </p>
        ))}
        <CheckboxesField
          name={FIELD}
          label={t('entry.check.question')}
          values={confirmed.value === subject ? ['yes'] : []}
          onChange={(chosen) => confirmed.onChange(chosen.length > 0 ? subject : '')}
          choices={[{ value: 'yes', label: t('entry.check.confirm') }]}
        />
      </Notice>
    ),
  };
}
