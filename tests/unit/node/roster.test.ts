import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { LedgerApplication } from '../../../node/ledger/ledger-application.ts';
import type { NodeContext } from '../../../node/startup/node-context.ts';
import { PeerRoster } from '../../../node/network/roster.ts';
import { Consortium } from '../ledger/consortium.ts';

it('a member that has moved is looked for where the operator says, then where the ledger does', () => {
  const { state } = new Consortium();
  const application = { state, height: 0 } as unknown as LedgerApplication;
  const rosterWith = (peers: NodeContext['config']['peers']): PeerRoster =>
    new PeerRoster({ config: { peers } } as NodeContext, application);
  const addressesOf = (roster: PeerRoster): (readonly string[])[] =>
    roster.peers().map((peer) => peer.addresses);
  const [known] = addressesOf(rosterWith([]));
  const [first, ...others] = rosterWith([]).peers();
  if (first === undefined || known === undefined) throw new Error('nobody belongs');
  const moved = { node: toHex(first.id), peerId: first.peerId, addresses: ['/ip4/192.0.2.7/tcp/7400'] };
  expect(addressesOf(rosterWith([moved]))).toEqual([
    ['/ip4/192.0.2.7/tcp/7400', ...known],
    ...others.map(({ addresses }) => addresses),
  ]);
});
