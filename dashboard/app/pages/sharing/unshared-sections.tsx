import type { ComponentChildren } from 'preact';
import { ageInYears, unsharedSections } from '#client/clinical';
import { categoryName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';

/** The clinical categories that no section of the key information stands for. */
const RECORDS = ['document', 'imaging', 'laboratory', 'vital-signs', 'encounter', 'care-plan'];
/** The ages at which a missing questionnaire may hide a pregnancy. */
const PREGNANCY_YEARS = [9, 60] as const;

interface Patient {
  born: string;
  sex: string | undefined;
}

function mayBePregnant({ born, sex }: Patient): boolean {
  const years = ageInYears(born, Date.now()) ?? PREGNANCY_YEARS[0];
  return sex !== 'male' && years >= PREGNANCY_YEARS[0] && years <= PREGNANCY_YEARS[1];
}

/** Names what a share lacks. It follows from the terms, so it reveals no entry. */
export function UnsharedSections({
  categories,
  patient,
  children,
}: {
  categories: readonly string[];
  patient?: Patient;
  /** A link that follows the names. A share that lacks no category may still lack months. */
  children?: ComponentChildren;
}) {
  const names = [
    ...RECORDS.filter((one) => !categories.includes(one)).map(categoryName),
    ...unsharedSections(categories).map((section) => formatPhrase({ word: `section.${section}` })),
  ];
  if (!categories.includes('survey'))
    names.push(patient && mayBePregnant(patient) ? t('sharing.sections.survey') : categoryName('survey'));
  return names.length === 0 && !children ? null : (
    <p class="soft small">
      {names.length === 0 ? null : t('sharing.sections.unshared', { names: listText(names) })}
      {children && <span class="no-print"> {children}</span>}
    </p>
  );
}
