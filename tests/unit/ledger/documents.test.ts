import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { TRANSACTION_KINDS } from '#consensus/ledger';

const readPage = (name: string): string =>
  readFileSync(new URL(`../../../consensus/ledger/spec/${name}`, import.meta.url), 'utf8');

test('the specification has exactly one section for each kind of transaction', () => {
  const pages = readPage('TRANSACTIONS.md') + readPage('CARE-TEAMS.md');
  const documented = [...pages.matchAll(/^### `([^`]+)`$/gm)].map((match) => match[1] ?? '');
  expect(documented.toSorted()).toEqual([...TRANSACTION_KINDS].toSorted());
});
