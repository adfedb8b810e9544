import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { LedgerApplication } from '#node/runtime';
import type { Member } from '../../../node/startup/node-context.ts';
import { Roster } from '../../../node/network/roster.ts';
import { Consortium } from '../ledger/consortium.ts';

it('a member that has moved is looked for where the operator says, then where the ledger does', () => {
  const { state } = new Consortium();
  const application = { state, height: 0 } as unknown as LedgerApplication;
  const rosterWith = (peers: Member['config']['peers']): Roster =>
    new Roster({ config: { peers } } as Member, application);
  const addressesOf = (roster: Roster): (readonly string[])[] => roster.peers().map((peer) => peer.addresses);
  const [known] = addressesOf(rosterWith([]));
  const [first, ...others] = rosterWith([]).peers();
  if (first === undefined || known === undefined) throw new Error('nobody belongs');
  const moved = { node: toHex(first.id), peerId: first.peerId, addresses: ['/ip4/192.0.2.7/tcp/7400'] };
  expect(addressesOf(rosterWith([moved]))).toEqual([
    ['/ip4/192.0.2.7/tcp/7400', ...known],
    ...others.map(({ addresses }) => addresses),
  ]);
});
