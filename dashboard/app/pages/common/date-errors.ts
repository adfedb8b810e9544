import type { FieldError } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** A browser reports a half-typed date as a blank, and the year "25" as 0025. */
export const dateErrors = (form: HTMLElement | null): FieldError[] =>
  Array.from(form?.querySelectorAll<HTMLInputElement>('input[type^=date]') ?? [])
    .filter(({ validity, value }) => validity.badInput || /^0|^\d{5}/.test(value))
    .map(({ id }) => ({ field: id, text: t('entry.date.incomplete') }));
