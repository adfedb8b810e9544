import { describe, expect, it } from 'vitest';
import {
  derivePersonKeys,
  deriveRosterKey,
  markedOwner,
  openRosterEntry,
  openRosterKeys,
  sealRosterEntry,
  sealRosterKeys,
  toHex,
  utf8,
} from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { hkdfSync } from 'node:crypto';

const backend = await createNativeBackend();
const filled = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
const name = { chainId: filled(1), team: filled(2), number: 3 };
const OTHER_NAMES = [{ chainId: filled(9) }, { team: filled(9) }, { number: 4 }].map((one) => ({
  ...name,
  ...one,
}));
const [secret, patient] = [filled(4), filled(5)];
const key = deriveRosterKey(name, secret);

describe('the keys of a roster', () => {
  it('derives the roster keys as SCHEME.md specifies', () => {
    const parts = [utf8('phr-mesh/v1/roster-key'), name.chainId, name.team, Uint8Array.of(0, 0, 0, 3)];
    const info = Uint8Array.from(parts.flatMap((part) => [0, 0, 0, part.length, ...part]));
    expect(toHex(key)).toBe(toHex(new Uint8Array(hkdfSync('sha256', secret, '', info, 32))));
  });

  it('opens an entry only for its own chain, team, key number and patient', () => {
    const block = sealRosterEntry(backend, name, key, patient, utf8('Berg'));
    expect(openRosterEntry(name, key, patient, block)).toEqual(utf8('Berg'));
    for (const other of OTHER_NAMES) expect(openRosterEntry(other, key, patient, block)).toBeUndefined();
    expect(openRosterEntry(name, secret, patient, block)).toBeUndefined();
    const remarked = Uint8Array.from(block).fill(9, 8, 40);
    for (const one of [patient, filled(9)]) expect(openRosterEntry(name, key, one, remarked)).toBeUndefined();
    for (const length of [0, 40, 375])
      expect(openRosterEntry(name, key, patient, block.subarray(0, length))).toBeUndefined();
  });

  it('hides the length of a name, and marks the entry for erasure with its patient', () => {
    const blocks = [0, 252].map((length) =>
      sealRosterEntry(backend, name, key, patient, new Uint8Array(length)),
    );
    expect(blocks.map(({ length }) => length)).toEqual([376, 376]);
    expect(blocks.map(markedOwner)).toEqual([patient, patient]);
  });

  it('seals the current and earlier roster keys to one receptionist', async () => {
    const [rosa, other] = [6, 7].map((byte) => derivePersonKeys(backend, filled(byte)));
    const earlier = new Map([[1, filled(8)]]);
    const box = sealRosterKeys(backend, name, { key, earlier }, { id: rosa.id, seal: rosa.seal.publicKey });
    expect(box).toHaveLength(1324 + 36);
    expect(await openRosterKeys(name, rosa, box)).toEqual(new Map([...earlier, [3, key]]));
    expect(await openRosterKeys(name, other, box)).toBeUndefined();
    expect(await openRosterKeys(name, rosa, box.subarray(0, -1))).toBeUndefined();
    for (const one of OTHER_NAMES) expect(await openRosterKeys(one, rosa, box)).toBeUndefined();
  });
});
