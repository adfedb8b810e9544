import { chooseLanguage, language, t } from '../i18n/translate.ts';
import type { Language } from '../i18n/types.ts';

/**
 * Offers the two languages by their native names. Switching does not reload the page, so typed input is kept.
 */
export function LanguageSwitcher() {
  const current = language.value === 'ar' ? 'ar' : 'en';
  return (
    <label class="language">
      <span class="hidden">{t('shell.language')}</span>
      <select
        value={current}
        onChange={({ currentTarget: select }) =>
          void chooseLanguage(select.value as Language).catch(() => (select.value = current))
        }
      >
        <option value="en" lang="en">
          {t('shell.language.en')}
        </option>
        <option value="ar" lang="ar">
          {t('shell.language.ar')}
        </option>
      </select>
    </label>
  );
}
