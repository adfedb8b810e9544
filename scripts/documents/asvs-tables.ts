import { readFileSync } from 'node:fs';
import { markdownTable } from './markdown.ts';

/** One row of `tests/asvs.json`: `id` is a requirement `1.2.3`, a section `4.3`, or a chapter `V17`. */
export interface AsvsRow {
  id: string;
  status: string;
  /** How the requirement is met, or what is missing. */
  note: string;
  /** The files that implement it. */
  code: string[];
  /** The most relevant tests, as `file > title`. */
  tests: string[];
}

export function readAsvsRows(): AsvsRow[] {
  const file = new URL('../../tests/asvs.json', import.meta.url);
  return JSON.parse(readFileSync(file, 'utf8')) as AsvsRow[];
}

/** Lists the unmet requirements first. How the others are met is described in the rows themselves. */
export function asvsTables(): string {
  const rows = readAsvsRows();
  const of = (status: string): AsvsRow[] => rows.filter((row) => row.status === status);
  const tableFor = (status: string): string =>
    markdownTable(
      ['id', 'assessment'],
      of(status).map(({ id, note }) => [id, note]),
    );
  const absent = of('not applicable').map(({ id, note }) => `${id}: ${note}`);
  return [
    `## Not met\n\n${tableFor('not met')}`,
    `## Partly met\n\n${tableFor('partly')}`,
    `## Met\n\n${of('met').length} entries in \`tests/asvs.json\` cover the requirements that are met.`,
    `## Not applicable\n\n${absent.map((line) => `- ${line}`).join('\n')}`,
  ].join('\n\n');
}
