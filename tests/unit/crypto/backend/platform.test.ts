import { expect, it } from 'vitest';
import { capsuleIn, nobleBackend, sealBox, unsealBox, utf8 } from '#crypto';
import { goodSignatures, openedCapsule } from '#crypto/words';
import { alice, bob, eve } from '../fixtures.ts';

/** Runs a function on a platform that cannot import keys. */
async function withoutKeys(run: () => Promise<void>): Promise<void> {
  const { subtle } = crypto;
  const own = Object.getOwnPropertyDescriptor(subtle, 'importKey');
  Object.defineProperty(subtle, 'importKey', {
    configurable: true,
    value: () => Promise.reject(new Error('NotSupportedError')),
  });
  try {
    await run();
  } finally {
    if (own === undefined) Reflect.deleteProperty(subtle, 'importKey');
    else Object.defineProperty(subtle, 'importKey', own);
  }
}

it('opens a box with a shared secret computed by the platform, and computes none if the platform lacks X25519', async () => {
  const context = utf8('context');
  const box = sealBox(nobleBackend, {
    sender: { id: alice.id, secretKey: alice.sign.secretKey },
    recipientSeal: bob.seal.publicKey,
    context,
    plaintext: utf8('seeds'),
  });
  const init = { senderId: alice.id, recipient: bob.seal, context, box };
  const shared = await openedCapsule(capsuleIn(box), bob.seal);
  expect(shared).toHaveLength(32);
  expect(unsealBox({ ...init, shared })).toEqual(unsealBox(init));
  const twice = await Promise.all([bob, bob].map(({ seal }) => openedCapsule(capsuleIn(box), seal)));
  expect(twice).toEqual([shared, shared]);
  const others = await openedCapsule(capsuleIn(box), eve.seal);
  expect(() => unsealBox({ ...init, shared: others })).toThrow('open-failed');
  // A point of small order is refused, as in the JavaScript implementation.
  expect(await openedCapsule(capsuleIn(box).slice().fill(0, -32), bob.seal)).toBeUndefined();
  await withoutKeys(async () => expect(await openedCapsule(capsuleIn(box), bob.seal)).toBeUndefined());
});

it('without platform Ed25519, no signature is reported as valid and nothing is thrown', async () => {
  const { signatures } = nobleBackend;
  const { publicKey, secretKey } = signatures.keyPair(new Uint8Array(32).fill(1));
  const message = new Uint8Array([1, 2, 3]);
  const check = { signature: signatures.sign(message, secretKey), message, publicKey };
  expect(await goodSignatures([check])).toEqual([check]);
  await withoutKeys(async () => expect(await goodSignatures([check])).toEqual([]));
});
