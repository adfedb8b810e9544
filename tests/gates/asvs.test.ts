import { describe, expect, it } from 'vitest';
import { readAsvsRows, type AsvsRow } from '../../scripts/documents/asvs-tables.ts';
import { ASVS_REQUIREMENTS, asvsProblems } from './asvs-checks.ts';
import { CHECKOUT_FILES } from './document-checks.ts';

describe('tests/asvs.json', () => {
  it('has each requirement of levels 1 and 2 once, and names only files and tests that exist', () => {
    expect(asvsProblems(readAsvsRows(), CHECKOUT_FILES)).toEqual([]);
  });

  it('checks against all 70 level 1 and 183 level 2 requirements', () => {
    const levels = [...ASVS_REQUIREMENTS.values()];
    expect([1, 2].map((level) => levels.filter((each) => each === level).length)).toEqual([70, 183]);
  });
});

describe('the ASVS check', () => {
  const SAMPLE = '7.2.3';
  const CODE = 'dashboard/security/sessions.ts';
  const FILE = 'tests/unit/dashboard/security/sessions.slow.test.ts';
  const SOUND: AsvsRow = {
    id: SAMPLE,
    status: 'met',
    note: 'tokens of 32 bytes',
    code: [CODE],
    tests: [`${FILE} > issues 256-bit tokens`],
  };
  /** Returns a valid row for every requirement, except that one row is replaced by the given rows. */
  const changed = (...others: AsvsRow[]): AsvsRow[] =>
    [...ASVS_REQUIREMENTS.keys()].flatMap((id) => (id === SAMPLE ? others : [{ ...SOUND, id }]));

  it('accepts a valid row', () => {
    expect(asvsProblems(changed(SOUND), CHECKOUT_FILES)).toEqual([]);
  });

  it.each<[string, AsvsRow[], string[]]>([
    ['a missing row', [], [`${SAMPLE}: missing`]],
    ['a second row', [SOUND, SOUND], [`${SAMPLE}: twice`]],
    ['an unknown status', [{ ...SOUND, status: 'mostly' }], [`${SAMPLE}: status mostly`]],
    [
      'no reason',
      [{ ...SOUND, status: 'not met', note: '', code: [], tests: [] }],
      [`${SAMPLE}: says nothing`],
    ],
    ['a claim without code', [{ ...SOUND, status: 'partly', code: [] }], [`${SAMPLE}: names no code`]],
    ['a claim without a test', [{ ...SOUND, tests: [] }], [`${SAMPLE}: names no test`]],
    [
      'code that does not exist',
      [{ ...SOUND, code: ['dashboard/security/tokens.ts'] }],
      [`${SAMPLE}: no file dashboard/security/tokens.ts`],
    ],
    [
      'a test file that does not exist',
      [{ ...SOUND, tests: ['tests/unit/dashboard/tokens.test.ts > x'] }],
      [`${SAMPLE}: no file tests/unit/dashboard/tokens.test.ts`],
    ],
    [
      'a title that does not exist',
      [{ ...SOUND, tests: [`${FILE} > hands out tokens of 257 bits`] }],
      [`${SAMPLE}: no test "hands out tokens of 257 bits" in ${FILE}`],
    ],
    [
      'a requirement that does not exist',
      [SOUND, { ...SOUND, id: '7.2.9' }],
      ['7.2.9: no requirement of level 1 or 2'],
    ],
    [
      'a section that covers a requirement with its own row',
      [SOUND, { ...SOUND, id: '6.1', status: 'not applicable' }],
      ['6.1.1: twice', '6.1.2: twice', '6.1.3: twice'],
    ],
  ])('reports exactly the expected problems for %s', (_, others, problems) => {
    expect(asvsProblems(changed(...others), CHECKOUT_FILES)).toEqual(problems);
  });
});
