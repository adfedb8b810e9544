import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { deferredTexts } from '../../../../dashboard/app/i18n/catalogue-en-deferred.ts';
import { staffTexts } from '../../../../dashboard/app/i18n/catalogue-en-staff.ts';
import { hasTranslation, loadStaffTexts } from '../../../../dashboard/app/i18n/translate.ts';

const APP = fileURLToPath(new URL('../../../../dashboard/app/', import.meta.url));
const STAFF_ROUTES = /pages\/(administrator|auditor|doctor|researcher)\/routes\.ts$/;
const STATIC_IMPORT = /^(?:import|export) (?!type )[^;]*?from '(\.[^']+\.tsx?)'/gm;
/** `withStaffTexts` loads the staff texts together with the module. */
const DYNAMIC_IMPORT = /(?<!withStaffTexts\()import\('(\.[^']+\.tsx?)'\)/g;
const IMPORT_WITHOUT_TEXTS = /(?<!with(?:Staff|Deferred)Texts\()import\('(\.[^']+\.tsx?)'\)/g;

const captures = (source: string, pattern: RegExp): string[] =>
  [...source.matchAll(pattern)].map(([, captured = '']) => captured);

/** The files that can run before a staff route has been opened. */
const commonFiles = () => filesFrom(['main.tsx'], STAFF_ROUTES);
const staffKeysIn = (file: string) => keysIn(file, staffTexts);

/** The files that `roots` can load, without opening a page of `closedRoutes`. */
function filesFrom(roots: string[], closedRoutes: RegExp, followed = DYNAMIC_IMPORT): string[] {
  const files = new Set(roots.map((root) => join(APP, root)));
  for (const file of files) {
    const source = readFileSync(file, 'utf8');
    const onDemand = closedRoutes.test(file) ? [] : captures(source, followed);
    for (const path of [...captures(source, STATIC_IMPORT), ...onDemand])
      files.add(join(dirname(file), path));
  }
  return [...files];
}

/** The texts that a file refers to, by full key or by prefix. */
function keysIn(file: string, texts: object): string[] {
  const source = readFileSync(file, 'utf8');
  const names = captures(source, /['"]([a-z\d-]+\.[\w.-]+)['"]/g);
  const prefixes = captures(source, /`([a-z\d-]+\.[\w.-]+)\$\{/g);
  // A template such as `team.${action}` would match a whole catalogue, so count only the keys whose last word
  // appears in the file.
  const words = captures(source, /([\w-]+)[':]/g);
  for (const area of captures(source, /`([a-z\d-]+\.)\$\{/g)) names.push(...words.map((word) => area + word));
  const isNamed = (key: string) =>
    names.includes(key) ||
    names.includes(key.replace(/\.(title|lead|text)$/, '')) ||
    prefixes.some((prefix) => key.startsWith(prefix));
  // A guardian gets the variant `ward.<key>`.
  return Object.keys(texts).filter((key) => isNamed(key) || isNamed(key.replace(/^ward\./, '')));
}

it('only staff routes use the staff translations', () => {
  expect(commonFiles().flatMap(staffKeysIn)).toEqual([]);
  // Controls: the search reaches pages that load on demand, and finds the texts of a staff page.
  expect(commonFiles()).toContain(join(APP, 'pages/patient/home-cards.tsx'));
  expect(staffKeysIn(join(APP, 'pages/doctor/home.tsx'))).not.toEqual([]);
});

it('the start page and the patient’s home page use no deferred text, and no error message is deferred', () => {
  const files = filesFrom(
    ['main.tsx', 'pages/public/start.tsx', 'pages/patient/home.tsx'],
    /routes\.ts$/,
    IMPORT_WITHOUT_TEXTS,
  ).filter((file) => !file.endsWith('catalogue-en-deferred.ts'));
  expect(files.flatMap((file) => keysIn(file, deferredTexts))).toEqual([]);
  expect(Object.keys(deferredTexts).filter((key) => /^(error|refusal)\./.test(key))).toEqual([]);
  expect(commonFiles().flatMap((file) => keysIn(file, deferredTexts))).not.toEqual([]);
});

it('the staff translations are available after loading, and include no error messages', async () => {
  const keys = Object.keys(staffTexts);
  expect(keys.filter((key) => hasTranslation(key) || /^(error|refusal)\./.test(key))).toEqual([]);
  await loadStaffTexts();
  expect(keys.filter((key) => !hasTranslation(key))).toEqual([]);
});
