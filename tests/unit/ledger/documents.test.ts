import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { TRANSACTION_KINDS } from '#consensus/ledger';

const document = readFileSync(new URL('../../../consensus/ledger/LEDGER.md', import.meta.url), 'utf8');

test('every kind of transaction is documented, and nothing that does not exist', () => {
  const kinds = document.split('\n## Kinds\n')[1]?.split('\n## ')[0] ?? '';
  const named = [...kinds.matchAll(/^\| `([^`]+)` +\|/gm)].map((match) => match[1] ?? '');
  // The kinds for care teams have a table of their own, which also names their fields.
  const ofTeams = [...document.matchAll(/^\| `([a-z]+\.[a-z-]+) \{/gm)].map((match) => match[1] ?? '');
  expect([...named, ...ofTeams].toSorted()).toEqual([...TRANSACTION_KINDS].toSorted());
});
