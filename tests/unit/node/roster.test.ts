import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { signNodeKeyChange, type MemberChange } from '#consensus/ledger';
import type { LedgerApplication } from '../../../node/ledger/ledger-application.ts';
import type { NodeContext } from '../../../node/startup/node-context.ts';
import { findById, PeerRoster } from '../../../node/network/roster.ts';
import { backend, Consortium, DAY_MS, genesisOf, node } from '../ledger/consortium.ts';

it('applies a member’s new address and key immediately, and never accepts a replaced key from the configuration', () => {
  const chain = new Consortium(genesisOf('test', 4));
  const { id } = node('east');
  const rosterWith = (peerId: string) =>
    new PeerRoster(
      { config: { peers: [{ node: toHex(id), peerId, addresses: [] }] } } as unknown as NodeContext,
      chain as unknown as LedgerApplication,
    );
  const update = (change: MemberChange): void => {
    const proposal = chain.must('east-admin-1', 'membership.update', { institution: id, change });
    chain.agree(proposal, 'east', 'north', 'south');
    chain.timeMs += DAY_MS;
    chain.must('east-admin-1', 'membership.finish', { proposal });
  };
  const roster = rosterWith('peer-east');
  expect(findById(roster.peers(), id)?.peerId).toBe('peer-east');
  expect(findById(rosterWith('next').peers(), id)?.peerId).toBe('next');
  update({ kind: 'addresses', addresses: ['/dns4/new.example/tcp/1'] });
  expect(findById(roster.peers(), id)?.addresses).toEqual(['/dns4/new.example/tcp/1']);
  update(
    signNodeKeyChange(backend, chain.chainId, { ...node('next'), id }, { peerId: 'next', isLost: false }),
  );
  expect(findById(roster.peers(), id)?.peerId).toBe('next');
});

it('dials a member that has moved at its configured address first, and then at the address on the ledger', () => {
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

it('drops a configured peer that joined and left within the heights that a snapshot skipped', () => {
  const chain = new Consortium();
  const { id } = node('fifth');
  const roster = new PeerRoster(
    { config: { peers: [{ node: toHex(id), peerId: 'fifth', addresses: [] }] } } as unknown as NodeContext,
    chain as unknown as LedgerApplication,
  );
  expect(findById(roster.peers(), id)).toBeDefined();
  chain.advance(chain.exchange('fifth', 'fifth' as never));
  expect(findById(roster.peers(), id)).toBeUndefined();
});
