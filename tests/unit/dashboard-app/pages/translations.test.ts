import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { REFUSAL_CODES, TRANSACTION_KINDS } from '#consensus/ledger';
import { API_ERROR_CODES } from '#node/services';
import { ENGLISH_DISPLAY_MESSAGES } from '#client/clinical';
import { transactionKindText } from '../../../../dashboard/app/pages/common/transaction-kind-text.ts';
import { arabicCatalogue, recordDisplayAr } from '../../../../dashboard/app/i18n/catalogue-ar.ts';
import { englishCatalogue as englishPages } from '../../../../dashboard/app/i18n/catalogue-en.ts';
import { dateText, minuteText, numberText } from '../../../../dashboard/app/i18n/format.ts';
import { pseudo } from '../../../../dashboard/app/i18n/pseudo-locale.ts';
import {
  chooseLanguage,
  hasTranslation,
  language,
  loadDeferredTexts,
  t,
} from '../../../../dashboard/app/i18n/translate.ts';
import type { Catalogue, TranslationText } from '../../../../dashboard/app/i18n/types.ts';
import { matchesName } from '../../../../dashboard/app/i18n/name-match.ts';

beforeEach(() => {
  vi.stubGlobal('document', { documentElement: {} });
  vi.stubGlobal('localStorage', { setItem: () => undefined });
});
afterEach(() => {
  vi.unstubAllGlobals();
  language.value = 'en';
});

const factsIn = (message: TranslationText): Set<string> => {
  const texts = typeof message === 'string' ? [message] : Object.values(message);
  return new Set(texts.flatMap((text) => [...text.matchAll(/\{([^}]*)\}/g)].map(([, name = '']) => name)));
};

/** Texts of the pages, and the wording of records. */
const english: Catalogue = { ...englishPages, ...ENGLISH_DISPLAY_MESSAGES };
const arabic: Catalogue = { ...arabicCatalogue, ...recordDisplayAr };

/** The node supplies the English texts for these keys. */
const NODE_KEYS = new Set(
  API_ERROR_CODES.flatMap((code) => ['message', 'safe', 'action'].map((part) => `error.${code}.${part}`)),
);
const isOfTheNode = (key: string): boolean => NODE_KEYS.has(key);

describe('the translations', () => {
  it('uses the same placeholders in both languages', () => {
    for (const [key, message] of Object.entries(english)) {
      const unknown = [...factsIn(arabic[key] ?? '')].filter((fact) => !factsIn(message).has(fact));
      expect(unknown, key).toEqual([]);
    }
    expect(Object.keys(arabic).filter((key) => !(key in english) && !isOfTheNode(key))).toEqual([]);
  });

  it('never says "your" in the access history that a guardian sees', () => {
    const keys = Object.keys(english).filter((key) => key.startsWith('patient.act.'));
    expect(
      keys.filter((key) => /\byour\b/i.test(JSON.stringify(english[`ward.${key}`] ?? english[key]))),
    ).toEqual([]);
  });

  it('never promises that only the patient and her doctors can read a record', () => {
    const promise =
      /only (you|the patient),? (and )?(your|their) doctors|nobody else can\.|(don’t|do not) have a doctor/i;
    expect(promise.test('Only the patient and their doctors can read it')).toBe(true);
    expect(Object.keys(english).filter((key) => promise.test(JSON.stringify(english[key])))).toEqual([]);
  });

  it('translates every text into Arabic', () => {
    expect(Object.keys(english).filter((key) => arabic[key] === undefined)).toEqual([]);
  });

  it('explains every ledger refusal and every node error, in both languages', () => {
    for (const tag of ['en', 'ar'] as const) {
      const words = tag === 'en' ? english : arabic;
      const unsaid = REFUSAL_CODES.filter((code) => words[`refusal.${code}`] === undefined);
      expect(unsaid, `words/errors/${tag}.ts`).toEqual([]);
      // Patients read these, so they must not name internal rules or files.
      for (const [key, text] of Object.entries(words).filter(([key]) => key.startsWith('refusal.')))
        expect(text, key).not.toMatch(/\.md|`|nonce|transaction/i);
    }
    expect([...NODE_KEYS].filter((key) => arabic[key] === undefined)).toEqual([]);
  });

  it('avoids technical terms for patients and doctors, except where a proof is requested', () => {
    const machinery = /\b(blocks?|ledger|nodes?|seal(s|ed|ing)?|grant(s|ed)?|voices?|converts?|anchor)\b/i;
    const proofs =
      /^(record\.node\.|public\.(verify|about)\.|patient\.line\.block|doctor\.opened\.block|design\.proof\.details)/;
    const found = Object.entries(english)
      .filter(([key]) => !/^(administrator|auditor|network)\./.test(key))
      .filter(([, message]) => machinery.test(JSON.stringify(message)))
      .map(([key]) => key);
    expect(found).toContain('design.proof.details');
    // The first is shown only to administrators who vote on members, and the second is the V of ACVPU.
    expect(found.filter((key) => !proofs.test(key))).toEqual(['refusal.height-wrong', 'news2.finding.voice']);
  });

  it('describes every kind of transaction', async () => {
    await loadDeferredTexts();
    expect(TRANSACTION_KINDS.filter((kind) => transactionKindText(kind) === kind)).toEqual([]);
    expect(transactionKindText('no.such-kind')).toBe('no.such-kind');
  });

  it('makes translations available as soon as the language changes', async () => {
    const seen: string[] = [];
    const stop = language.subscribe(() =>
      seen.push(t('account.title'), t('patient.home.title'), t('shell.menu')),
    );
    await chooseLanguage('ar');
    expect(seen.slice(3).filter((text) => !/\p{Script=Arabic}/u.test(text))).toEqual([]);
    expect(seen).toHaveLength(6);
    stop();
    await chooseLanguage('en');
  });

  it('keeps examples of search syntax left-to-right in Arabic', () => {
    const texts = Object.values(arabic).filter((message) => typeof message === 'string');
    const isTyped = /[\d-]\d(?:>?=|\.\.)/;
    expect(texts.filter((text) => isTyped.test(text)).length).toBeGreaterThan(1);
    const plain = texts.map((text) => text.replaceAll(/\u2066[^\u2069]*\u2069/g, ''));
    expect(plain.filter((text) => isTyped.test(text))).toEqual([]);
  });

  it("chooses the language's plural form, and isolates the direction of inserted values", async () => {
    expect(t('patient.home.waiting.requests', { count: 1 })).toBe('1 request to see your data');
    expect(t('patient.home.waiting.requests', { count: 3 })).toBe('3 requests to see your data');
    await chooseLanguage('ar');
    expect(t('patient.home.waiting.requests', { count: 2 })).toBe('طلبان للاطلاع على بياناتك');
    expect(t('patient.home.waiting.requests', { count: 4 })).toContain('\u20684\u2069 طلبات');
  });

  it('keep the placeholder when a value is missing, and make an unknown key detectable', () => {
    expect(t('shell.footer.node')).toContain('{name}');
    expect(hasTranslation('error.no-such-code.message')).toBe(false);
    expect(hasTranslation('error.no-keys.message')).toBe(true);
  });

  it('distinguishes translated from untranslated text in the pseudo-locale', async () => {
    await chooseLanguage('pseudo');
    const text = t('shell.footer.node', { name: 'North' });
    expect(text).toMatch(/^⟦.*⟧$/);
    expect(text).toContain('North');
    expect(pseudo('Name {name}')).toBe('⟦Ñámé {name}····⟧');
  });
});

it('a name is found by its parts in any order, ignoring case, accents and apostrophes', () => {
  const found = (typed: string): boolean => matchesName("O'BRIEN, Siobhán Mary", typed);
  expect(['mary o’brien', 'siobhan', 'OBRIEN', ''].map(found)).toEqual([true, true, true, true]);
  expect(['mary keller', 'siobhan x'].map(found)).toEqual([false, false]);
});

describe('dates and numbers', () => {
  it('uses month names, and the same digits in both languages', () => {
    const timeMs = Date.UTC(2026, 8, 3, 23, 5);
    expect(dateText(timeMs, 'UTC')).toBe('03-Sep-2026');
    expect(minuteText(timeMs, 'Asia/Kolkata')).toBe('04-Sep-2026 04:35');
    expect(numberText(12_345.678)).toBe('12,345.68');
    language.value = 'ar';
    expect(dateText(timeMs, 'UTC')).toMatch(/^03-\p{Script=Arabic}+-2026$/u);
  });
});

it.each([
  ['Łukasz', 'lukasz'],
  ['Yılmaz', 'YILMAZ'],
  ['Strauß', 'strauss'],
  ['Müller', 'mueller'],
  ['Mueller', 'Müller'],
  ['Lukasz', 'Łukasz'],
  ['Søren', 'soren'],
  ['فاطمه', 'فاطمة'],
  ['فاطمة', 'فاطمه'],
])('%s is found as %s', (name, typed) => {
  expect(matchesName(name, typed)).toBe(true);
});

it('keeps the language that was chosen last, while an earlier one still loads', async () => {
  await Promise.all([chooseLanguage('ar'), chooseLanguage('en')]);
  expect(language.value).toBe('en');
});
