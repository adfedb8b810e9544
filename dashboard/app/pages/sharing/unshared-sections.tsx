import { unsharedSections } from '#client/clinical';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';

/** Names the sections of the key information that a share lacks. It follows from the terms, so it reveals no entry. */
export function UnsharedSections({ categories }: { categories: readonly string[] }) {
  const names = unsharedSections(categories).map((section) => formatPhrase({ word: `section.${section}` }));
  if (!categories.includes('survey')) names.push(t('sharing.sections.survey'));
  return names.length === 0 ? null : (
    <p class="soft small">{t('sharing.sections.unshared', { names: listText(names) })}</p>
  );
}
