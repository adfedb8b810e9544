import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { ml_kem768_x25519 as xWing } from '@noble/post-quantum/hybrid.js';
import { describe, expect, it } from 'vitest';
import {
  categorySeed,
  commitGeneration,
  concatBytes,
  derivePersonKeys,
  hash,
  kdf,
  markedOwner,
  nobleBackend,
  openBackLink,
  openKeyBox,
  openCheckpoint,
  openSupplement,
  sealCheckpoint,
  prf,
  sealBackLink,
  sealKeyBox,
  sealSupplement,
  uint32,
  utf8,
  verifyKeyBox,
} from '#crypto';
import { fc } from '../../seeded.ts';

const bytes = (fill) => new Uint8Array(32).fill(fill);
const tag = (name) => `phr-mesh/v1/${name}`;
const xor = (a, b) => a.map((byte, i) => byte ^ b[i]);
const flipped = (block, at) => block.with(at, block.at(at) ^ 1);

function generationOf(serial, secret) {
  const name = { chainId: bytes(1), patient: bytes(2), serial };
  return { ...name, starter: bytes(3), commitments: commitGeneration(name, secret), secret };
}
const [earlier, generation] = [generationOf(4, bytes(5)), generationOf(7, bytes(6))];
const secretsOf = ({ secret }) => ({
  full: secret,
  summary: prf(tag('generation-scope'), secret, utf8('summary')),
});
const [maria, alice] = [10, 11].map((fill) => derivePersonKeys(nobleBackend, bytes(fill)));
const reader = { id: maria.id, seal: maria.seal.publicKey };

describe('a generation', () => {
  it.each([
    ['full', ['laboratory', 'document', 'study-a']],
    ['summary', ['demographics', 'allergy', 'medication', 'condition', 'emergency']],
  ])('matches the formulas in SCHEME.md for the scope %s', (scope, categories) => {
    const secret = secretsOf(generation)[scope];
    const commitment = hash(tag('generation'), bytes(1), bytes(2), uint32(7), utf8(scope), secret);
    expect(generation.commitments[scope]).toEqual(commitment);
    for (const category of categories)
      expect(categorySeed(generation, category)).toEqual(prf(tag('generation-seed'), secret, utf8(category)));
    const link = sealBackLink(generation, earlier);
    expect(link[scope]).toEqual(
      xor(secretsOf(earlier)[scope], prf(tag('generation-back'), secret, commitment, uint32(4))),
    );
    expect(openBackLink({ ...generation, scope, secret }, link, scope)).toEqual(secretsOf(earlier)[scope]);
  });
});

describe('a key box', () => {
  const box = sealKeyBox(nobleBackend, generation, reader);

  it('matches the formulas in SCHEME.md', () => {
    const salt = box.slice(40, 56);
    const label = hash(
      tag('lock-label'),
      bytes(1),
      bytes(2),
      uint32(7),
      bytes(3),
      generation.commitments.full,
      reader.id,
      reader.seal,
    );
    const { cipherText, sharedSecret } = xWing.encapsulate(
      reader.seal,
      kdf(tag('lock-coins'), generation.secret, [label, salt], 64),
    );
    const mask = kdf(tag('lock-inner'), sharedSecret, [label, cipherText], 32);
    expect(box).toEqual(
      concatBytes(utf8('phr-keys'), bytes(2), salt, cipherText, xor(generation.secret, mask)),
    );
    expect(verifyKeyBox(generation, reader, box)).toBe(true);
    expect(verifyKeyBox(generation, reader, flipped(box, 8))).toBe(false);
  });

  it('starts with an owner mark that identifies its patient, and a truncated mark is invalid', () => {
    for (const marked of [box, box.slice(0, 40)]) expect(markedOwner(marked)).toEqual(generation.patient);
    for (const unmarked of [box.slice(0, 39), flipped(box, 0), flipped(box, 7), new Uint8Array()])
      expect(markedOwner(unmarked)).toBeUndefined();
  });

  it('opens only for its reader, even after a key change', async () => {
    expect(await openKeyBox(generation, maria, box)).toEqual(generation.secret);
    expect(
      await openKeyBox(generation, { id: maria.id, seal: { ...alice.seal, former: [maria.seal] } }, box),
    ).toEqual(generation.secret);
    expect(await openKeyBox(generation, { ...alice, id: maria.id }, box)).toBeUndefined();
    for (const moved of [{ serial: 8 }, { patient: bytes(9) }, { starter: bytes(9) }, { chainId: bytes(9) }])
      expect(await openKeyBox({ ...generation, ...moved }, maria, box)).toBeUndefined();
  });

  it('a modified box neither opens nor passes another reader’s verification', async () => {
    const other = sealKeyBox(nobleBackend, { ...generation, secret: bytes(9) }, reader);
    for (const wrong of [
      other,
      ...[56, 1150, -1].map((at) => flipped(box, at)),
      box.slice(1),
      new Uint8Array(box.length),
    ]) {
      expect(await openKeyBox(generation, maria, wrong)).toBeUndefined();
      expect(verifyKeyBox(generation, reader, wrong)).toBe(false);
    }
  });
});

function openBoth(held, block) {
  const [summary, full] = ['summary', 'full'].map((scope) => openSupplement(held, block, scope));
  return summary && full && { summary, full };
}

describe('a supplement', () => {
  const parts = { summary: utf8('a'), full: new Uint8Array(4093).fill(1) };
  const block = sealSupplement(nobleBackend, generation, parts);

  it('matches the formulas in SCHEME.md, and its first part opens with the summary secret alone', () => {
    expect([block.length, block.slice(0, 44)]).toEqual([
      44 + 4176 + 8272,
      concatBytes(utf8('phr-keys'), bytes(2), uint32(4176)),
    ]);
    const keys = kdf(
      tag('generation-supplement'),
      secretsOf(generation).summary,
      [generation.commitments.summary, block.slice(44, 76)],
      88,
    );
    const padded = xchacha20poly1305(keys.slice(0, 32), keys.slice(32, 56)).decrypt(block.slice(108, 4220));
    expect(padded).toEqual(concatBytes(uint32(1), parts.summary, new Uint8Array(4091)));
    expect(openBoth(generation, block)).toEqual(parts);
  });

  it('a supplement cannot be confused with a checkpoint, which has a different tag and no owner mark', () => {
    const checkpoint = sealCheckpoint(nobleBackend, generation, parts);
    const context = [generation.commitments.summary, checkpoint.slice(4, 36)];
    const keys = kdf(tag('generation-checkpoint'), secretsOf(generation).summary, context, 88);
    expect(checkpoint.slice(36, 68)).toEqual(keys.slice(56));
    expect(openCheckpoint(generation, checkpoint, 'full')).toEqual(parts.full);
    expect(openCheckpoint(generation, block.slice(40), 'full')).toBeUndefined();
  });

  it('does not open under another generation, or when altered or truncated', async () => {
    expect([openBoth(earlier, block), openBoth(generation, block.slice(0, 3))]).toEqual([
      undefined,
      undefined,
    ]);
    await fc.assert(
      fc.property(
        fc.nat(block.length - 1),
        (at) => !openBoth(generation, flipped(block, at)) && !openBoth(generation, block.slice(0, at)),
      ),
      { numRuns: 50, examples: [[8], [42]] },
    );
  });
});
