import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { englishCatalogue } from '../../dashboard/app/i18n/catalogue-en.ts';
import { GENERATED_DOCUMENTS, withGeneratedSections } from '../../scripts/documents/generated-sections.ts';
import { SCREENSHOTS } from '../../scripts/screens/shots.ts';
import { shownPictures, unusedPictures } from '../../scripts/screens/shown-pictures.ts';
import {
  CHECKOUT_FILES,
  claimProblems,
  headingAnchors,
  markdownTableRows,
  namedPaths,
  namedScripts,
} from './document-checks.ts';
import { ROOT } from './planted-tree.ts';

const DOCUMENTS = [
  '.',
  'docs',
  'docs/security',
  'consensus',
  'consensus/ledger',
  'consensus/ledger/spec',
  'crypto',
  'tests/vectors/crypto',
].flatMap((folder) =>
  readdirSync(join(ROOT, folder))
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name)),
);
/** Files that commands create, and that no checkout has. */
const MADE = /(?:^|\/)(?:node\.key|config\.json|institution\.json)$/;
const { read, exists } = CHECKOUT_FILES;
/** The tests for each claim, grouped by the document or subject that makes the claim. */
const CLAIMS = JSON.parse(read('tests/claims.json')) as Record<string, Record<string, string[]>>;

describe.each(DOCUMENTS)('%s', (document) => {
  const text = read(document);

  it('names only files that exist', () => {
    const isThere = (path: string): boolean => exists(path) || exists(join(dirname(document), path));
    expect(namedPaths(text).filter((path) => !isThere(path) && !MADE.test(path))).toEqual([]);
  });

  it('links only to headings that exist', () => {
    const broken = [...text.matchAll(/\]\(([\w./-]+\.md)?#([^)]+)\)/g)].filter(
      ([, file, anchor = '']) =>
        !headingAnchors(file === undefined ? text : read(join(dirname(document), file))).includes(anchor),
    );
    expect(broken.map(([link]) => link)).toEqual([]);
  });

  it('names only npm scripts that exist', () => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
    expect(namedScripts(text).filter((name) => scripts[name] === undefined)).toEqual([]);
  });
});

it.each(['TUTORIAL', 'ACCOUNT', 'PATIENTS', 'CLINICIANS', 'ADMINISTRATORS', 'RESEARCHERS'])(
  'docs/%s.md uses bold only for labels that exist in the dashboard',
  (guide) => {
    const labels = new Set<unknown>(Object.values(englishCatalogue));
    const named = [...read(`docs/${guide}.md`).matchAll(/\*\*(.+?)\*\*/g)].flatMap(([, path = '']) =>
      path.replaceAll("'", '’').split(' → '),
    );
    expect(named).not.toEqual([]);
    expect(named.filter((label) => !labels.has(label))).toEqual([]);
  },
);

it('docs/screens/ has only pictures that the manual uses', () => {
  expect(shownPictures().size).toBeGreaterThan(0);
  expect(unusedPictures()).toEqual([]);
});

it('"npm run screens" can regenerate every screenshot in the manual', () => {
  const pages = [...shownPictures()].filter((path) => !path.startsWith('tutorial/'));
  const names = new Set(SCREENSHOTS.map(({ name }) => name));
  expect(pages.filter((path) => !names.has(path.replace(/-\d+\.png$/, '')))).toEqual([]);
});

describe('generated references', () => {
  it.each(GENERATED_DOCUMENTS)('%s matches the code (if not, run "npm run documents")', (document) => {
    expect(read(document)).toBe(withGeneratedSections(document, read(document)));
  });
});

describe('tests/claims.json', () => {
  it.each(Object.keys(CLAIMS))('%s: names only tests that exist', (subject) => {
    expect(claimProblems(Object.values(CLAIMS[subject] ?? {}).flat(), CHECKOUT_FILES)).toEqual([]);
  });

  // Each third-level heading in the threat model's detail pages is a claim.
  it.each(DOCUMENTS.filter((document) => dirname(document) === 'docs/security'))(
    'lists exactly the claims of %s',
    (document) => {
      const sections = read(document).split(/^(?=#+ )/m);
      const made = sections
        .filter((text) => text.startsWith('### '))
        .map((text) => text.slice(4).trim().split('\n\n'));
      expect(made.map(([claim]) => claim).toSorted()).toEqual(Object.keys(CLAIMS[document] ?? {}).toSorted());
      for (const [claim, mechanism, ...rest] of made) {
        expect(mechanism, claim).toMatch(/^(?!\*\*Known gap)./);
        // The claims about leakage describe gaps themselves.
        if (!document.endsWith('LEAKAGE.md'))
          expect(rest.join('\n'), claim).toMatch(/^\*\*Known gaps?:\*\*\s+\S/m);
      }
    },
  );

  it('lists exactly the claims of crypto/SCHEME.md', () => {
    const document = 'crypto/SCHEME.md';
    const tables = read(document)
      .split(/^\| claim +\|.*$/m)
      .slice(1);
    const made = tables.flatMap((text) => markdownTableRows(text.split('\n\n')[0] ?? ''));
    expect(made.map(([claim]) => claim).toSorted()).toEqual(Object.keys(CLAIMS[document] ?? {}).toSorted());
    for (const [claim, ...cells] of made) for (const cell of cells) expect(cell, claim).not.toBe('');
  });

  it('reports a test that does not exist', () => {
    const file = 'tests/gates/lockfile.test.ts';
    expect(claimProblems([file, `${file} > no such title`], CHECKOUT_FILES)).toEqual([
      `no test "no such title" in ${file}`,
    ]);
  });
});

describe('parsing documents', () => {
  it('finds paths in inline code and links, but not in code blocks', () => {
    const text =
      'See `crypto/hash.ts`, [this](docs/X.md#part), `node/*`, `x.y`.\n```\n`storage/absent.ts`\n```\n';
    expect(namedPaths(text)).toEqual(['crypto/hash.ts', 'node', 'docs/X.md']);
  });

  it('finds npm scripts', () => {
    expect(namedScripts('`npm ci && npm run demo`, `npm test`, `npm run phr -- init`')).toEqual([
      'demo',
      'test',
      'phr',
    ]);
  });
});
