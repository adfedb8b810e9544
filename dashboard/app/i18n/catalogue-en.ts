import { commonTexts } from './catalogue-en-common.ts';
import { deferredTexts } from './catalogue-en-deferred.ts';
import { staffTexts } from './catalogue-en-staff.ts';

/** All English texts of the pages, by key. The pages import only the type of the keys from this file. */
export const englishCatalogue = { ...commonTexts, ...deferredTexts, ...staffTexts };

/** Using a key that has no text is a compile error. */
export type TranslationKey = keyof typeof englishCatalogue;
