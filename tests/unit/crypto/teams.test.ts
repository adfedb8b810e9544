import { ristretto255_hasher as hasher } from '@noble/curves/ed25519.js';
import { describe, expect, it } from 'vitest';
import {
  boxLabel,
  commitGeneration,
  concatBytes,
  decodeCard,
  deriveCardKeys,
  derivePersonKeys,
  deriveTeamKeys,
  DOMAIN,
  encodeCard,
  hash,
  hashToScalar,
  kdf,
  linkOf,
  nobleBackend as backend,
  openInnerLock,
  openLockedBox,
  openTeamSecret,
  sealLockedBox,
  sealTeamSecret,
  secretOfScope,
  teamIdOf,
  toggleTeamBackLink,
  verifyLockCapsule,
  verifyLockedBox,
  areCardKeys,
} from '#crypto';
import { fc } from '../../seeded.ts';

const bytes = (fill) => new Uint8Array(32).fill(fill);
const flipped = (block, at) => block.with(at, block.at(at) ^ 1);
const { group } = backend;
const card = deriveCardKeys(backend, bytes(7));

describe('a box with two locks', () => {
  const name = { chainId: bytes(1), patient: bytes(2), serial: 3 };
  const generation = {
    ...name,
    starter: bytes(4),
    commitments: commitGeneration(name, bytes(5)),
    secret: bytes(5),
  };
  const k = bytes(6);
  const reader = {
    id: card.id,
    seal: card.seal.publicKey,
    scope: 'summary',
    networkKey: group.multiplyBase(k),
  };
  const { box, capsule } = sealLockedBox(backend, generation, reader);
  const [label, link, E] = [boxLabel(generation, reader), linkOf('raw', box), capsule.slice(0, 32)];
  const secret = secretOfScope(generation, 'summary');

  it('seals a box as the scheme specifies, and opens it only with both keys', async () => {
    const r = hashToScalar(DOMAIN.lockScalar, secret, label, box.slice(40, 56));
    const G2 = hasher.hashToCurve(new Uint8Array(), { DST: DOMAIN.lockBase }).toBytes();
    expect(capsule.slice(0, 64)).toEqual(concatBytes(group.multiplyBase(r), group.multiply(r, G2)));
    const keys = { innerKey: await openInnerLock(card.seal, label, box), point: group.multiply(k, E) };
    const mask = kdf(
      DOMAIN.lockMask,
      concatBytes(keys.innerKey, keys.point),
      [label, box.slice(56, 1176), E],
      32,
    );
    expect(box.slice(1176).map((byte, i) => byte ^ mask[i])).toEqual(secret);
    expect(openLockedBox({ box, label, E, ...keys })).toEqual(secret);
    for (const lacking of [{ point: E }, { innerKey: E }])
      expect(openLockedBox({ box, label, E, ...keys, ...lacking })).not.toEqual(secret);
  });

  it("has a capsule that verifies only with the box's own label and link", () => {
    expect(verifyLockCapsule(backend, label, link, capsule)).toEqual(E);
    const moved = [
      boxLabel({ ...generation, patient: bytes(9) }, reader),
      ...[{ scope: 'full' }, { id: bytes(9) }, { networkKey: E }].map((change) =>
        boxLabel(generation, { ...reader, ...change }),
      ),
    ];
    for (const other of moved) expect(verifyLockCapsule(backend, other, link, capsule)).toBeUndefined();
    expect(verifyLockCapsule(backend, label, linkOf('raw', E), capsule)).toBeUndefined();
    for (const at of [0, 33, 64, 96])
      expect(verifyLockCapsule(backend, label, link, flipped(capsule, at))).toBeUndefined();
  });

  it('a holder of a scope can verify a box of that scope, but cannot seal a box of a wider scope', () => {
    const held = { ...generation, scope: 'summary', secret };
    const verdicts = [
      { box, E },
      { box: flipped(box, -1), E },
      { box, E: reader.networkKey },
    ].map((one) => verifyLockedBox(backend, held, reader, one));
    expect(verdicts).toEqual([true, false, false]);
    expect(() => sealLockedBox(backend, held, { ...reader, scope: 'full' })).toThrow('scope');
  });
});

it('a team’s id is the hash of its network, home and nonce', () => {
  const nonce = new Uint8Array(16).fill(3);
  expect(teamIdOf(bytes(1), bytes(2), nonce)).toEqual(hash('phr-mesh/v1/team', bytes(1), bytes(2), nonce));
});

it('a member accepts only the secret that matches the team’s public key, and derives the previous one', async () => {
  const nurse = derivePersonKeys(backend, bytes(8));
  const name = { team: bytes(1), number: 2 };
  const key = { ...name, seal: deriveTeamKeys(name, bytes(2)).publicKey };
  const given = (secret) =>
    openTeamSecret(
      key,
      nurse,
      sealTeamSecret(backend, key, secret, { id: nurse.id, seal: nurse.seal.publicKey }),
    );
  expect([await given(bytes(2)), await given(bytes(3))]).toEqual([bytes(2), undefined]);
  const link = toggleTeamBackLink(name, bytes(2), bytes(3));
  expect(
    [bytes(2), bytes(3)].map((secret) => toggleTeamBackLink(name, secret, link).join() === bytes(3).join()),
  ).toEqual([true, false]);
});

describe('a card', () => {
  const text = encodeCard(bytes(1), bytes(2), bytes(7));

  it('has different keys from an account with the same root', () => {
    expect(card.sign.publicKey).not.toEqual(derivePersonKeys(backend, bytes(7)).sign.publicKey);
    expect([card.publicKeys, { ...card.publicKeys, sign: bytes(0) }].map(areCardKeys)).toEqual([true, false]);
  });

  it('parses a card code in the formats that scanners and people enter', () => {
    expect(text).toMatch(/^PHR1[0-9A-Z]{112}$/);
    for (const form of [
      text,
      `\uFEFF${text.toLowerCase()}\r\n`,
      text.match(/.{4}/g).join(' '),
      text.match(/.{4}/g).join('-').replaceAll('0', 'O'),
      text.replace('PHR', 'PHR '),
      text.replaceAll('1', 'I'),
      text.replaceAll('1', 'l'),
    ])
      expect(decodeCard(bytes(1), form)).toEqual({ patient: bytes(2), root: bytes(7) });
    expect(decodeCard(bytes(9), text)).toBe('other-network');
  });

  it('rejects a code that is truncated, mistyped or not a card code', async () => {
    const wrong = fc.oneof(
      fc.string({ unit: 'binary' }),
      fc.nat(115).map((at) => text.slice(0, at)),
      fc.nat(115).map((at) => `${text.slice(0, at)}${text[at] === 'X' ? 'Y' : 'X'}${text.slice(at + 1)}`),
    );
    await fc.assert(fc.property(wrong, (one) => decodeCard(bytes(1), one) === 'unreadable'));
  });
});
