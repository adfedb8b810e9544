/** Checks the parts of documents that can go out of date: file paths, npm scripts and test titles. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './planted-tree.ts';

const SOURCE_FOLDER =
  /^(?:base|crypto|consensus|storage|node|client|servers|cli|dashboard|scripts|testing|tests|docs|\.ci)\//;
const ROOT_FILE = /^[\w.-]+\.(?:md|json|ts|cjs)$|^LICENSE$/;

/** Returns the paths in inline code and link targets. A trailing `/` or `*` is removed. */
export function namedPaths(markdown: string): string[] {
  const prose = markdown.replaceAll(/^```[\s\S]*?^```$/gm, '');
  const marked = [...prose.matchAll(/`([^`\n]+)`/g)].map(([, text]) => text ?? '');
  const linked = [...prose.matchAll(/\]\(([^)#\s]+)(?:#[^)]*)?\)/g)].map(([, target]) => target ?? '');
  const paths = marked.filter((text) => SOURCE_FOLDER.test(text) || ROOT_FILE.test(text));
  const local = linked.filter((target) => !/^[a-z]+:/.test(target));
  return [...new Set([...paths, ...local].map((path) => path.replace(/\*.*$/, '').replace(/\/$/, '')))];
}

/** The fragment of each heading, as GitHub derives it. */
export function headingAnchors(markdown: string): string[] {
  return [...markdown.matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\d _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

/**
 * Returns the mentions of these releases, and of earlier ones in general. Code, generated sections and links to
 * docs/upgrading/ may have them.
 */
export function releaseMentions(markdown: string, releases: readonly string[]): string[] {
  const prose = markdown
    .replaceAll(/<!-- made from the code[^]*?<!-- end -->|```[^]*?```|`[^`\n]+`/g, '')
    .replaceAll(/\[[^\]]*\]\([\w./]*upgrading\/[^)]*\)/g, '');
  const numbers = prose.match(/\d+(?:\.\d+)+/g) ?? [];
  const phrases = prose.match(/\b(?:earlier|older|previous) (?:release|program|client|gateway|importer)/gi);
  return [...numbers.filter((number) => releases.includes(number)), ...(phrases ?? [])];
}

export interface RepositoryFiles {
  exists: (path: string) => boolean;
  read: (path: string) => string;
}

/** Reads files from the current checkout. */
export const CHECKOUT_FILES: RepositoryFiles = {
  exists: (path) => existsSync(join(ROOT, path)),
  read: (path) => readFileSync(join(ROOT, path), 'utf8'),
};

/**
 * The problems with test references, written as `file > title` or as a whole file; empty if there are none.
 */
export function claimProblems(tests: readonly string[], { exists, read }: RepositoryFiles): string[] {
  return tests.flatMap((test) => {
    const [file = '', title] = test.split(/ > (.*)/s);
    if (!exists(file)) return [`no file ${file}`];
    return title === undefined || holdsTitle(read(file), title) ? [] : [`no test "${title}" in ${file}`];
  });
}

/** Titles may be templates (`$path`, `%s`), so a reference must be a literal part of the file. */
function holdsTitle(source: string, title: string): boolean {
  const plain = (text: string): string => text.replaceAll("\\'", "'").replaceAll('’', "'");
  return plain(source).includes(plain(title));
}

/** Returns the scripts named by `npm test` and `npm run x`. */
export function namedScripts(markdown: string): string[] {
  const named = [...markdown.matchAll(/\bnpm (?:run (?:--silent )?([\w:-]+)|(test)\b)/g)];
  return [...new Set(named.map(([, script, test]) => script ?? test ?? ''))];
}

/** Rows of every table of a document, as cells. */
export function markdownTableRows(markdown: string): string[][] {
  const lines = markdown.split('\n').filter((line) => line.startsWith('|'));
  const rows = lines.map((line) =>
    line
      .slice(1, -1)
      .split(/(?<!\\)\|/)
      .map((cell) => cell.trim()),
  );
  return rows.filter((cells) => !cells.every((cell) => /^:?-+:?$/.test(cell)));
}
