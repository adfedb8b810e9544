import clinical from './en/clinical.json' with { type: 'json' };
import { listText } from './locale.ts';
import { t } from './translate.ts';

type Key = keyof typeof clinical;

const isKey = (key: string): key is Key => Object.hasOwn(clinical, key);

/** The name of a sharing category. An unknown category is shown by its code. */
export function categoryName(category: string): string {
  const key = `clinical.category.${category}`;
  return isKey(key) ? t(key) : category;
}

/** Category names, joined with the language's comma. */
export const categoryNames = (categories: readonly string[]): string =>
  listText(categories.map(categoryName));

/** Name of a measured sign by its LOINC code. */
export function measurementName(code: string): string {
  const key = `clinical.sign.${code}`;
  return isKey(key) ? t(key) : `${t('clinical.sign.other')} ${code}`;
}

/** Purpose of use (v3-ActReason) in words; empty stays empty. */
export function purposeName(code: string): string {
  const key = `clinical.purpose.${code}`;
  return isKey(key) ? t(key) : code;
}

/** Height, weight and steps have no normal range, so a band would be misleading. */
export const hasReferenceRange = (code: string): boolean => !['8302-2', '29463-7', '55423-8'].includes(code);
