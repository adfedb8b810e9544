import { expect, it } from 'vitest';
import { lagOf } from '../../../../node/sync/lag.ts';

const LEVEL = {
  height: 100,
  otherHeights: [100, 100, 100],
  memberCount: 4,
  isSyncing: false,
  mayBeBehind: false,
  isDiskIncomplete: false,
  hasAskedForAccounts: true,
};
const STARTING = { mayBeBehind: true, otherHeights: [] };

it.each([
  ['is level with the others', {}, 'none'],
  ['trails a busy network', { isSyncing: true, otherHeights: [103, 103, 103] }, 'none'],
  ['hears one member claim a great height', { isSyncing: true, otherHeights: [999, 103, 103] }, 'none'],
  ['is back from a cut line', { isSyncing: true, otherHeights: [500, 500, 100] }, 'behind'],
  ['restarts while it is cut off', STARTING, 'none'],
  ['restarts and fetches what it missed', { ...STARTING, isSyncing: true }, 'behind'],
  ['is restored and has heard nobody', { ...STARTING, isDiskIncomplete: true }, 'behind'],
  [
    'is restored and fetches the rest',
    { ...STARTING, isDiskIncomplete: true, isSyncing: true },
    'rebuilding',
  ],
  ['has caught up after a restore', { isDiskIncomplete: true }, 'none'],
])('the lag of a node that %s', (_, facts, ledger) => {
  expect(lagOf({ ...LEVEL, ...facts }).ledger).toBe(ledger);
});

it.each([
  ['has an empty disk', { height: 0, otherHeights: [] }, true],
  ['is restored and reaches a quorum', { otherHeights: [100, 100] }, true],
  ['is restored and reaches no quorum', { otherHeights: [100] }, false],
])('whether a node that %s waits for its accounts', (_, facts, isFetchingAccounts) => {
  const incomplete = { ...LEVEL, isDiskIncomplete: true, hasAskedForAccounts: false };
  expect(lagOf({ ...incomplete, ...facts })).toMatchObject({ isFetchingAccounts });
});
