import { signal } from '@preact/signals';
import type * as Arabic from './catalogue-ar.ts';
import { commonTexts } from './catalogue-en-common.ts';
import type { TranslationKey } from './catalogue-en.ts';
import { LANGUAGES, type Catalogue, type Language, type TranslationText } from './types.ts';

export type TranslationParams = Readonly<Record<string, string | number>>;

/** The page's language. A component that reads it re-renders when it changes. */
export const language = signal<Language>('en');

/** The parts of the English catalogue that have loaded. */
const english = new Set<Catalogue>([commonTexts]);
const rules = new Map<string, Intl.PluralRules>();
/** Only tests use the pseudo-locale, so it is loaded when it is chosen. */
let pseudo = (text: string): string => text;
/** Undefined until Arabic is chosen for the first time. */
let arabic: typeof Arabic | undefined;

/** The Arabic catalogue while the page is in Arabic, otherwise undefined. */
export const translation = (): typeof Arabic | undefined => (language.value === 'ar' ? arabic : undefined);

/** Translates a key into the page's language, falling back to English. */
export function t(key: TranslationKey, facts?: TranslationParams): string;
export function t(key: `error.${string}` | `refusal.${string}`, facts?: TranslationParams): string;
export function t(key: string, facts: TranslationParams = {}): string {
  const chosen = language.value;
  const message = lookUpText(key) ?? key;
  const text = pluralForm(message, facts, chosen);
  return interpolate(chosen === 'pseudo' ? pseudo(text) : text, facts);
}

type TitleOf<Key> = Key extends `${infer Title}.text` ? Title : never;
/** Do not constrain `infer` to the keys instead: that doubles the time of the whole type check. */
type TitleKey = Extract<TitleOf<TranslationKey>, TranslationKey>;

/**
 * Translates a title and its explanatory paragraph. The paragraph's key is the title's key followed by
 * `.text`.
 */
export function titleAndText(key: TitleKey): { title: string; text: string } {
  return { title: t(key), text: t(`${key}.text`) };
}

/** Whether there is a text for a key that is known only at run time. */
export function hasTranslation(key: string): key is `error.${string}` | `refusal.${string}` {
  return lookUpText(key) !== undefined;
}

function lookUpText(key: string): TranslationText | undefined {
  return translation()?.arabicCatalogue[key] ?? [...english].find((part) => key in part)?.[key];
}

function pluralForm(message: TranslationText, facts: TranslationParams, chosen: Language): string {
  if (typeof message === 'string') return message;
  const tag = chosen === 'ar' ? 'ar' : 'en';
  let rule = rules.get(tag);
  if (rule === undefined) rules.set(tag, (rule = new Intl.PluralRules(tag)));
  return message[rule.select(Number(facts['count'] ?? 0))] ?? message.other;
}

function interpolate(text: string, facts: TranslationParams): string {
  return text.replaceAll(/\{([a-zA-Z]+)\}/g, (whole, name: string) => {
    const fact = facts[name];
    if (fact === undefined) return whole;
    // A count gets digit grouping; a block height or a year does not.
    return bidiIsolate(name === 'count' && typeof fact === 'number' ? grouped(fact) : String(fact));
  });
}

const grouping = new Intl.NumberFormat('en-GB');
const grouped = (count: number): string => grouping.format(count);

/** A name or code keeps its own direction inside a right-to-left sentence (Unicode FSI, PDI). */
export function bidiIsolate(fact: string): string {
  return language.value === 'ar' ? `\u2068${fact}\u2069` : fact;
}

/** Loads the English texts that staff routes need. */
export async function loadStaffTexts(): Promise<void> {
  const [{ staffTexts }] = await Promise.all([import('./catalogue-en-staff.ts'), loadDeferredTexts()]);
  english.add(staffTexts);
}

/** Loads the English texts that the first load leaves out. */
export async function loadDeferredTexts(): Promise<void> {
  english.add((await import('./catalogue-en-deferred.ts')).deferredTexts);
}

/** Waits for a module that is loaded on demand, and for the deferred texts that it shows. */
export const withDeferredTexts = async <Module>(module: Promise<Module>): Promise<Module> =>
  (await Promise.all([module, loadDeferredTexts()]))[0];

const LANGUAGE_KEY = 'phr.language';

/** Picks the language from `?lang=`, then this device's saved preference, then the browser's settings. */
export function initLanguage(): Language {
  const asked = new URLSearchParams(location.search).get('lang') ?? localStorage.getItem(LANGUAGE_KEY);
  const known = LANGUAGES.find((each) => each === asked);
  if (known !== undefined) return known;
  return navigator.language.startsWith('ar') ? 'ar' : 'en';
}

let lastChosen: Language | undefined;

/** Changes the language once its texts have loaded. */
export async function chooseLanguage(next: Language): Promise<void> {
  lastChosen = next;
  if (next === 'ar') arabic = await import('./catalogue-ar.ts');
  if (next === 'pseudo') ({ pseudo } = await import('./pseudo-locale.ts'));
  if (next !== lastChosen) return;
  language.value = next;
  if (next !== 'pseudo') localStorage.setItem(LANGUAGE_KEY, next);
  document.documentElement.lang = next === 'ar' ? 'ar' : 'en';
  document.documentElement.dir = next === 'ar' ? 'rtl' : 'ltr';
}

/** Loads the texts in `en/staff/` along with a module that uses them. */
export const withStaffTexts = async <T>(module: Promise<T>): Promise<T> =>
  (await Promise.all([module, loadStaffTexts()]))[0];
