import { expect, test, vi } from 'vitest';
import { createNativeBackend } from '#crypto/native';
import { DOMAIN, signTagged, utf8 } from '#crypto';
import {
  bitmapOf,
  decodeBlock,
  encodeBlock,
  encodeCertificate,
  hashHeader,
  voteBytes,
  type Header,
} from '#consensus';
import { GOSSIP_HEIGHTS_MAX } from '../../../node/consensus/block-gossip.ts';
import { encodeCertified, type CertifiedBytes } from '../../../node/consensus/messages.ts';
import { fc } from '../../seeded.ts';
import { CHAIN, DriverCluster } from './driver-cluster.ts';

const backend = await createNativeBackend();
const NEXT_TERM = 65_536;

/** Three nodes decide five blocks. The fourth receives only what a test gossips to it. */
async function isolated() {
  const cluster = new DriverCluster(backend, 4, 5);
  cluster.cut = (from, to) => from === 3 || to === 3;
  await cluster.startAll();
  for (let i = 0; i < 5; i += 1) {
    for (const index of [0, 1, 2]) cluster.submit(index, `transaction ${i}`);
    await cluster.until(() => Math.min(...cluster.heights().slice(0, 3)) > i);
  }
  const driver = cluster.node(3).driver!;
  const real = (height: number): CertifiedBytes => cluster.node(0).ledger.blockAt(height)!;
  return {
    cluster,
    driver,
    real,
    tell: (item: CertifiedBytes, from = 0) =>
      driver.receiveGossip(cluster.keys(from).id, encodeCertified(item)),
    height: async () => {
      await cluster.run(100);
      return cluster.heights()[3];
    },
    /** Returns the block at this height with a new certificate, signed by validators 1 to 3 by default. */
    certify(
      height: number,
      { signers = [1, 2, 3], round = 0, changes = {} as Partial<Header> } = {},
    ): CertifiedBytes {
      const block = decodeBlock(real(height).block);
      const header = { ...block.header, ...changes };
      const blockHash = hashHeader(header);
      const vote = voteBytes(CHAIN, 'commit', height, round, blockHash);
      const signatures = signers.map((index) =>
        signTagged(backend, DOMAIN.vote, vote, cluster.keys(index).secretKey),
      );
      const bitmap = bitmapOf([1, 2, 3], 4);
      return {
        block: encodeBlock({ ...block, header }),
        certificate: encodeCertificate({ height, round, blockHash, scheme: 1, bitmap, signatures }),
      };
    },
  };
}

test('forged blocks are rejected and do not suppress the real block, which is forwarded once', async () => {
  const { real, tell, certify, height } = await isolated();
  const forgeries = [
    certify(1, { signers: [1, 2] }),
    certify(1, { signers: [1, 1, 1] }),
    certify(1, { changes: { chainId: new Uint8Array(32) } }),
    { ...real(1), block: real(2).block },
    { ...real(1), block: encodeBlock({ ...decodeBlock(real(1).block), transactions: [utf8('forged')] }) },
  ];
  for (const forgery of forgeries) expect(tell(forgery)).toBe('reject');
  expect(await height()).toBe(0);
  expect([tell(real(1)), tell(certify(1))]).toEqual(['accept', 'ignore']);
  expect(await height()).toBe(1);
});

test('a tampered gossip message is never forwarded and never stops the driver', async () => {
  const { cluster, driver, real, tell } = await isolated();
  const bytes = encodeCertified(real(1));
  const flipped = fc
    .tuple(fc.nat(bytes.length - 1), fc.nat(7))
    .map(([at, bit]) => bytes.with(at, bytes[at]! ^ (1 << bit)));
  await fc.assert(
    fc.property(
      fc.oneof(flipped, fc.uint8Array()),
      (message) => driver.receiveGossip(cluster.keys(0).id, message) !== 'accept',
    ),
    { numRuns: 500 },
  );
  expect(tell(real(1))).toBe('accept');
});

test('an already committed block is forwarded without being verified again, unless its certificate is invalid', async () => {
  const { cluster, real, certify } = await isolated();
  const tell = (item: CertifiedBytes) =>
    cluster.node(0).driver!.receiveGossip(cluster.keys(1).id, encodeCertified(item));
  using verify = vi.spyOn(backend.signatures, 'verify');
  expect(tell(real(5))).toBe('accept');
  expect(verify).not.toHaveBeenCalled();
  expect(tell(certify(4, { signers: [1, 1, 1] }))).toBe('reject');
  expect(tell({ ...certify(4, { changes: { time: 1 } }), block: real(4).block })).toBe('reject');
  expect(tell(certify(4))).toBe('accept');
  expect(verify).toHaveBeenCalled();
});

test('blocks that arrive early are committed in order, and not forwarded until their validator set is known', async () => {
  const { real, tell, height } = await isolated();
  expect([5, 4, 3, 2].map((at) => tell(real(at)))).toEqual(['ignore', 'ignore', 'ignore', 'accept']);
  expect(await height()).toBe(0);
  tell(real(1));
  expect(await height()).toBe(5);
});

test('a peer that floods a node with future blocks fills only its own buffer quota', async () => {
  const { real, tell, certify, height } = await isolated();
  const forgery = certify(3, { signers: [1, 1, 1] });
  for (let i = 0; i < GOSSIP_HEIGHTS_MAX; i += 1) tell(forgery, 1);
  tell(real(4), 1);
  for (const at of [3, 2, 1]) tell(real(at));
  expect(await height()).toBe(3);
});

test('a certificate is verified against the validator set of its own height', async () => {
  const { cluster, tell, certify } = await isolated();
  const next = cluster.validators.toReversed();
  cluster.validatorsAt = (height) => (height < 2 ? cluster.validators : next);
  expect([tell(certify(2)), tell(certify(2, { signers: [2, 1, 0] }))]).toEqual(['reject', 'accept']);
});

test('a conflicting block reaches the fork detector and is forwarded', async () => {
  const { driver, real, tell, certify, height } = await isolated();
  const forks: number[] = [];
  driver.onFork((fork) => forks.push(fork.height));
  expect([tell(real(1)), tell(certify(1, { changes: { time: 1 } }))]).toEqual(['accept', 'accept']);
  expect(await height()).toBe(1);
  expect(forks).toEqual([1]);
});

test('blocks from a term that preceded a network restart are ignored', async () => {
  const { real, tell, certify, height } = await isolated();
  expect(tell(certify(1, { round: NEXT_TERM }))).toBe('accept');
  expect(await height()).toBe(1);
  expect([tell(real(2)), tell(certify(1, { changes: { time: 1 } }))]).toEqual(['ignore', 'ignore']);
  expect(await height()).toBe(1);
});

test('a node stops when gossip shows that a restart abandoned its block', async () => {
  const { driver, real, tell, certify } = await isolated();
  tell(real(1));
  tell(certify(1, { round: NEXT_TERM, changes: { time: 1 } }));
  expect(await driver.failure).toMatchObject({ code: 'branch-abandoned' });
});

test.each([true, false])(
  'a validator with a single peer uses the catch-up protocol only when gossip is off (gossip: %s)',
  async (gossips) => {
    const cluster = new DriverCluster(backend, 4, 6);
    cluster.gossips = gossips;
    cluster.cut = (from, to) => Math.max(from, to) === 3 && Math.min(from, to) !== 0;
    await cluster.startAll();
    for (let i = 0; i < 6; i += 1) {
      for (const index of [0, 1, 2]) cluster.submit(index, `transaction ${i}`);
      expect(await cluster.until(() => Math.min(...cluster.heights()) > i)).toBe(true);
    }
    expect(cluster.carriedBytes.has('sync')).toBe(!gossips);
    expect(cluster.faults()).toEqual([]);
  },
);
