import { t } from '../../i18n/translate.ts';
import { plainText, type Parsed } from './typed-text.ts';

/** Accepts a blank, or any text with three digits, because people add an extension or "evenings". */
export function parseTypedPhone(typed: string): Parsed<string> {
  const value = plainText(typed);
  return value === '' || /(\p{Nd}\P{Nd}*){3}/u.test(value)
    ? { value }
    : { error: t('entry.contact.phone.missing') };
}
