import { useRef } from 'preact/hooks';
import { Icon } from '../design/index.ts';
import { t } from '../i18n/translate.ts';
import { findPatient } from '../state/patient-query.ts';

/** The top bar's search. A narrow window has only its button, which leads to the search field of the list. */
export function FindPatient() {
  const field = useRef<HTMLInputElement>(null);
  const label = t('shell.find');
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    findPatient(field.current?.value ?? '');
    field.current?.form?.reset();
  };
  return (
    <form role="search" class="find-patient" aria-label={label} onSubmit={submit}>
      <input
        ref={field}
        type="search"
        autocomplete="off"
        spellcheck={false}
        aria-label={label}
        placeholder={label}
      />
      <button aria-label={label}>
        <Icon name="search" />
      </button>
    </form>
  );
}
