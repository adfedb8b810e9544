import { ml_kem768_x25519 as xWing } from '@noble/post-quantum/hybrid.js';
import { expect, test } from 'vitest';
import {
  answerUnlock,
  combineUnlockAnswers,
  concatBytes,
  dealNewKey,
  deriveNodeKeys,
  DOMAIN,
  innerKeyFromSeed,
  emergencyServiceKeys,
  isUnlockAnswerSigned,
  joinNetworkSeeds,
  kdf,
  networkKeyIdOf,
  nobleBackend as backend,
  openUnlockAnswer,
  sealUnlockAnswer,
  verifyNewKeyDeal,
  verifyUnlockAnswer,
} from '#crypto';
import { ownerMark } from '../../../crypto/generation/owner-mark.ts';
import { commit, evaluate } from '../../../crypto/grant/polynomial.ts';
import { scalarToBytes } from '../../../crypto/scalar.ts';
import { bytesOf } from './fixtures.ts';

const times = (scalar: bigint) => backend.group.multiplyBase(scalarToBytes(scalar));
const other = bytesOf('other');
const node = deriveNodeKeys(backend, bytesOf('node'));
const sender = { id: node.id, index: 1, ...node.validator };
const chainId = bytesOf('chain');
const keyId = networkKeyIdOf(chainId, 1);
const polynomial = [7n, 11n, 13n];
const commitments = commit(backend, polynomial);
const context = {
  chainId,
  keyId,
  request: bytesOf('request'),
  requester: bytesOf('nurse'),
  sharesHeight: 5,
  capsules: [times(2n), times(3n)],
};
const answerOf = (index: number) =>
  answerUnlock(backend, context, index, scalarToBytes(evaluate(polynomial, index)));
const OTHER_CONTEXTS = [
  { chainId: other },
  { keyId: other },
  { request: other },
  { requester: other },
  { sharesHeight: 6 },
].map((change) => ({ ...context, ...change }));

test('a dealer’s proof is bound to the key, the epoch, the dealer, the lock and every commitment', () => {
  const holders = [node.id, other].map((id, i) => ({ id, index: i + 1, seal: node.seal.publicKey }));
  const deal = dealNewKey(backend, { owner: keyId, epoch: 0, dealer: sender, threshold: 2, holders });
  const claim = {
    owner: keyId,
    epoch: 0,
    dealer: node.id,
    commitments: deal.commitments.flat(),
    lock: deal.lock,
  };
  expect(verifyNewKeyDeal(backend, claim, deal.proof)).toBe(true);
  for (const change of [
    { owner: networkKeyIdOf(chainId, 2) },
    { epoch: 1 },
    { dealer: other },
    { lock: other },
    { commitments: [] },
    { commitments: claim.commitments.with(1, times(5n)) },
  ])
    expect(verifyNewKeyDeal(backend, { ...claim, ...change }, deal.proof)).toBe(false);
});

test('three answers combine into r*K, but two answers are not enough', () => {
  const combine = (...indices: number[]) => combineUnlockAnswers(backend, indices.map(answerOf), 1);
  expect([combine(1, 2, 3), combine(5, 2, 9)]).toEqual([times(21n), times(21n)]);
  expect(combine(1, 2)).not.toEqual(times(21n));
  expect(combine(1, 2, 2)).toBeUndefined();
});

test('an answer’s proof holds only for its own request, share and points', () => {
  const good = answerOf(1);
  expect(verifyUnlockAnswer(backend, context, commitments, good)).toBe(true);
  for (const changed of OTHER_CONTEXTS)
    expect(verifyUnlockAnswer(backend, changed, commitments, good)).toBe(false);
  const withLast = (point: Uint8Array) => ({
    index: 1,
    answer: concatBytes(good.answer.subarray(0, 96), point),
  });
  for (const bad of [
    { ...good, index: 2 },
    ...[times(5n), new Uint8Array(32), new Uint8Array()].map(withLast),
  ])
    expect(verifyUnlockAnswer(backend, context, commitments, bad)).toBe(false);
});

test('a sealed answer opens only for its requester and request', () => {
  const requester = deriveNodeKeys(backend, other).seal;
  const answer = { ...answerOf(1), innerKeys: [null, other] };
  const box = sealUnlockAnswer(backend, context, answer, sender, requester.publicKey);
  const holder = { ...sender, validatorKey: sender.publicKey };
  const opened = openUnlockAnswer(backend, context, holder, requester, box)!;
  expect(opened).toMatchObject(answer);
  expect(isUnlockAnswerSigned(backend, context, opened, sender.publicKey)).toBe(true);
  expect(openUnlockAnswer(backend, context, holder, node.seal, box)).toBeUndefined();
  for (const changed of OTHER_CONTEXTS) {
    expect(openUnlockAnswer(backend, changed, holder, requester, box)).toBeUndefined();
    expect(isUnlockAnswerSigned(backend, changed, opened, sender.publicKey)).toBe(false);
  }
});

test('an emergency box releases its inner key only under its own label', () => {
  const { seed } = joinNetworkSeeds(keyId, [bytesOf('z1'), bytesOf('z2')]);
  const { cipherText, sharedSecret } = xWing.encapsulate(
    emergencyServiceKeys(seed).publicKey,
    concatBytes(other, other),
  );
  const box = concatBytes(ownerMark(other), new Uint8Array(16), cipherText, other);
  const label = bytesOf('label');
  const w = kdf(DOMAIN.lockInner, sharedSecret, [label, cipherText], 32);
  expect(innerKeyFromSeed(seed, label, box)).toEqual(w);
  expect(innerKeyFromSeed(seed, other, box)).not.toEqual(w);
  for (const bad of [box.subarray(1), new Uint8Array(box.length)])
    expect(innerKeyFromSeed(seed, label, bad)).toBeNull();
});
