import type { AsvsRow } from '../../scripts/documents/asvs-tables.ts';
import { claimProblems, type RepositoryFiles } from './document-checks.ts';

export const ASVS_STATUSES = ['met', 'partly', 'not met', 'not applicable'] as const;

/**
 * The numbers of the OWASP ASVS 5.0.0 requirements by section: level 1, then level 2. None of the standard's
 * text is included.
 */
const NUMBERS: Readonly<Record<string, readonly [readonly number[], readonly number[]]>> = {
  '1.1': [[], [1, 2]],
  '1.2': [
    [1, 2, 3, 4, 5],
    [6, 7, 8, 9],
  ],
  '1.3': [
    [1, 2],
    [3, 4, 5, 6, 7, 8, 9, 10, 11],
  ],
  '1.4': [[], [1, 2, 3]],
  '1.5': [[1], [2]],
  '2.1': [[1], [2, 3]],
  '2.2': [[1, 2], [3]],
  '2.3': [[1], [2, 3, 4]],
  '2.4': [[], [1]],
  '3.2': [[1, 2], []],
  '3.3': [[1], [2, 3, 4]],
  '3.4': [
    [1, 2],
    [3, 4, 5, 6],
  ],
  '3.5': [
    [1, 2, 3],
    [4, 5],
  ],
  '3.7': [[], [1, 2]],
  '4.1': [[1], [2, 3]],
  '4.2': [[], [1]],
  '4.3': [[], [1, 2]],
  '4.4': [[1], [2, 3, 4]],
  '5.1': [[], [1]],
  '5.2': [[1, 2], [3]],
  '5.3': [[1, 2], []],
  '5.4': [[], [1, 2, 3]],
  '6.1': [[1], [2, 3]],
  '6.2': [
    [1, 2, 3, 4, 5, 6, 7, 8],
    [9, 10, 11, 12],
  ],
  '6.3': [
    [1, 2],
    [3, 4],
  ],
  '6.4': [
    [1, 2],
    [3, 4],
  ],
  '6.5': [[], [1, 2, 3, 4, 5]],
  '6.6': [[], [1, 2, 3]],
  '6.8': [[], [1, 2, 3, 4]],
  '7.1': [[], [1, 2, 3]],
  '7.2': [[1, 2, 3, 4], []],
  '7.3': [[], [1, 2]],
  '7.4': [
    [1, 2],
    [3, 4, 5],
  ],
  '7.5': [[], [1, 2]],
  '7.6': [[], [1, 2]],
  '8.1': [[1], [2]],
  '8.2': [[1, 2], [3]],
  '8.3': [[1], []],
  '8.4': [[], [1]],
  '9.1': [[1, 2, 3], []],
  '9.2': [[1], [2, 3, 4]],
  '10.1': [[], [1, 2]],
  '10.2': [[], [1, 2]],
  '10.3': [[], [1, 2, 3, 4]],
  '10.4': [
    [1, 2, 3, 4, 5],
    [6, 7, 8, 9, 10, 11],
  ],
  '10.5': [[], [1, 2, 3, 4, 5]],
  '10.6': [[], [1, 2]],
  '10.7': [[], [1, 2, 3]],
  '11.1': [[], [1, 2]],
  '11.2': [[], [1, 2, 3]],
  '11.3': [[1, 2], [3]],
  '11.4': [[1], [2, 3, 4]],
  '11.5': [[], [1]],
  '11.6': [[], [1]],
  '12.1': [[1], [2, 3]],
  '12.2': [[1, 2], []],
  '12.3': [[], [1, 2, 3, 4]],
  '13.1': [[], [1]],
  '13.2': [[], [1, 2, 3, 4, 5]],
  '13.3': [[], [1, 2]],
  '13.4': [[1], [2, 3, 4, 5]],
  '14.1': [[], [1, 2]],
  '14.2': [[1], [2, 3, 4]],
  '14.3': [[1], [2, 3]],
  '15.1': [[1], [2, 3]],
  '15.2': [[1], [2, 3]],
  '15.3': [[1], [2, 3, 4, 5, 6, 7]],
  '16.1': [[], [1]],
  '16.2': [[], [1, 2, 3, 4, 5]],
  '16.3': [[], [1, 2, 3, 4]],
  '16.4': [[], [1, 2, 3]],
  '16.5': [[], [1, 2, 3]],
  '17.1': [[], [1]],
  '17.2': [[], [1, 2, 3, 4]],
  '17.3': [[], [1, 2]],
};

/** Every requirement of levels 1 and 2, `1.2.3`, with its level. */
export const ASVS_REQUIREMENTS: ReadonlyMap<string, number> = new Map(
  Object.entries(NUMBERS).flatMap(([section, levels]) =>
    levels.flatMap((numbers, i) =>
      numbers.map((number): [string, number] => [`${section}.${number}`, i + 1]),
    ),
  ),
);

function requirementsOf(id: string): string[] {
  const part = id.replace(/^V/, '');
  return [...ASVS_REQUIREMENTS.keys()].filter((each) => each === part || each.startsWith(`${part}.`));
}

/** The problems with the rows; empty if there are none. */
export function asvsProblems(rows: readonly AsvsRow[], disk: RepositoryFiles): string[] {
  const covered = rows.flatMap(({ id }) => requirementsOf(id));
  const twice = covered.filter((id, i) => covered.indexOf(id) !== i);
  const missing = [...ASVS_REQUIREMENTS.keys()].filter((id) => !covered.includes(id));
  return [
    ...rows.flatMap((row) => rowProblems(row, disk)),
    ...twice.map((id) => `${id}: twice`),
    ...missing.map((id) => `${id}: missing`),
  ];
}

function rowProblems({ id, status, note, code, tests }: AsvsRow, disk: RepositoryFiles): string[] {
  const problems: string[] = [];
  if (requirementsOf(id).length === 0) problems.push(`${id}: no requirement of level 1 or 2`);
  if (!(ASVS_STATUSES as readonly string[]).includes(status)) problems.push(`${id}: status ${status}`);
  if (note === '') problems.push(`${id}: says nothing`);
  problems.push(...code.filter((path) => !disk.exists(path)).map((path) => `${id}: no file ${path}`));
  problems.push(...claimProblems(tests, disk).map((fault) => `${id}: ${fault}`));
  if (status !== 'met' && status !== 'partly') return problems;
  if (code.length === 0) problems.push(`${id}: names no code`);
  if (tests.length === 0) problems.push(`${id}: names no test`);
  return problems;
}
