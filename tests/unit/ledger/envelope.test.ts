import { describe, expect, test } from 'vitest';
import { decode, encode } from '#crypto';
import {
  applyTransactions,
  checkTransaction,
  decodeTransaction,
  EXPIRY_HEIGHTS_MAX,
  isPriority,
  LedgerError,
  readPerson,
  selectTransactions,
  STATE,
  TRANSACTION_BYTES_MAX,
  TRANSACTION_KINDS,
  TransactionDecoder,
  VerifiedCache,
  type DecodedTransaction,
} from '#consensus/ledger';
import { remembering } from '../../../consensus/ledger/schema/entry.ts';
import { backend, Consortium, genesisOf, person, standardConsortium } from './consortium.ts';

const report = { patient: person('maria').id, records: [], action: 'search' } as const;

describe('transaction envelope validation', () => {
  test('refuses a replayed transaction', () => {
    const chain = standardConsortium();
    const wire = chain.sign('maria', 'access.report', report);
    expect(chain.apply(wire)).toBe('ok');
    expect(chain.apply(wire)).toBe('nonce-used');
  });

  test('rejects a block that contains the same transaction twice', () => {
    const chain = standardConsortium();
    const wire = chain.sign('maria', 'access.report', report);
    const before = chain.state.root;
    expect(chain.apply(wire, wire)).toBe('nonce-used');
    expect(chain.state.root).toEqual(before);
  });

  test('refuses a transaction signed for another chain', () => {
    const chain = standardConsortium();
    const { chainId } = new Consortium(genesisOf('another'));
    expect(chain.send('maria', 'access.report', report, { chainId })).toBe('other-chain');
  });

  test('refuses a transaction that is signed by somebody else, unsigned or changed after signing', () => {
    const chain = standardConsortium();
    expect(chain.send('tom', 'access.report', report, { sender: person('maria').id, nonce: 3 })).toBe(
      'signature-invalid',
    );
    const wire = chain.sign('maria', 'access.report', report);
    const [signedBytes, signature] = decode(wire, TRANSACTION_BYTES_MAX) as [Uint8Array, Uint8Array];
    for (let i = 0; i < signature.length; i++) {
      const changed = Uint8Array.from(signature);
      changed[i] = (changed[i] ?? 0) ^ 1;
      expect(chain.apply(encode([signedBytes, changed]))).toBe('signature-invalid');
    }
    const other = decodeTransaction(chain.sign('maria', 'access.report', { ...report, action: 'export' }));
    expect(chain.apply(encode([other.signedBytes, signature]))).toBe('signature-invalid');
  });

  test('refuses an unknown sender', () => {
    expect(standardConsortium().send('nobody', 'access.report', report)).toBe('sender-unknown');
  });

  test('refuses a nonce that was already used or is too high', () => {
    const chain = standardConsortium();
    const nonce = decodeTransaction(chain.sign('maria', 'access.report', report)).transaction.nonce;
    expect(chain.send('maria', 'access.report', report, { nonce: nonce - 1 })).toBe('nonce-used');
    expect(chain.send('maria', 'access.report', report, { nonce: nonce + 1 })).toBe('nonce-ahead');
  });

  test('reports a forged signature rather than the nonce error when the nonce is also too high', () => {
    const chain = standardConsortium();
    expect(chain.send('tom', 'access.report', report, { sender: person('maria').id, nonce: 50 })).toBe(
      'signature-invalid',
    );
  });

  test('accepts a transaction up to its expiry height, and refuses an expiry too far in the future', () => {
    const chain = standardConsortium();
    const next = chain.height + 1;
    expect(chain.fork().send('maria', 'access.report', report, { expiresAtHeight: next - 1 })).toBe(
      'expired',
    );
    expect(chain.fork().send('maria', 'access.report', report, { expiresAtHeight: next })).toBe('ok');
    const latest = next + EXPIRY_HEIGHTS_MAX;
    expect(chain.fork().send('maria', 'access.report', report, { expiresAtHeight: latest })).toBe('ok');
    expect(chain.fork().send('maria', 'access.report', report, { expiresAtHeight: latest + 1 })).toBe(
      'expiry-too-far',
    );
  });

  test('refuses an oversized transaction before any other check', () => {
    const huge = encode([new Uint8Array(TRANSACTION_BYTES_MAX), new Uint8Array(64)]);
    expect(() => decodeTransaction(huge)).toThrow(LedgerError);
  });

  test('refuses fields that are missing, unknown, of another type or out of bounds', () => {
    const chain = standardConsortium();
    const envelope = decode(
      decodeTransaction(chain.sign('maria', 'access.report', report)).signedBytes,
      1 << 16,
    ) as object;
    const signature = new Uint8Array(64);
    const refusals = [
      { ...envelope, extra: 1 },
      { ...envelope, version: 2 },
      { ...envelope, nonce: -1 },
      { ...envelope, nonce: 1.5 },
      { ...envelope, sender: new Uint8Array(31) },
      { ...envelope, kind: 'person.delete' },
      { ...envelope, kind: 'toString' },
      { ...envelope, body: null },
      { ...envelope, body: { ...report, extra: 1 } },
      { ...envelope, body: { patient: report.patient, records: [] } },
      { ...envelope, body: { ...report, action: 'steal' } },
      { ...envelope, body: { ...report, records: Array.from({ length: 65 }, () => new Uint8Array(32)) } },
      { ...envelope, body: { ...report, records: [new Uint8Array(33)] } },
    ];
    for (const changed of refusals) {
      expect(chain.apply(encode([encode(changed), signature]))).toBe('malformed');
    }
    expect(chain.apply(encode([encode(envelope), signature]))).toBe('signature-invalid');
  });

  test('refuses non-canonical encodings', () => {
    const chain = standardConsortium();
    const wire = chain.sign('maria', 'access.report', report);
    const { signedBytes, signature } = decodeTransaction(wire);
    const longHead = Uint8Array.of(0x82, 0x5a, 0, 0, signedBytes.length >> 8, signedBytes.length & 255);
    const reframed = new Uint8Array([...longHead, ...signedBytes, 0x58, 0x40, ...signature]);
    expect(chain.apply(reframed)).toBe('malformed');
    expect(chain.apply(new Uint8Array([...wire, 0]))).toBe('malformed');
    expect(chain.apply(wire.slice(0, -1))).toBe('malformed');
    expect(chain.apply(new Uint8Array(0))).toBe('malformed');
    expect(chain.apply(wire)).toBe('ok');
  });

  test('gives priority only to revocations, emergencies and restarts', () => {
    expect(TRANSACTION_KINDS.filter(isPriority).toSorted()).toEqual([
      'assignment.end',
      'card.block',
      'care.end',
      'cover.end',
      'device.revoke',
      'emergency.countersign',
      'emergency.end',
      'emergency.request',
      'emergency.unshare',
      'erasure.cancel',
      'grant.revoke',
      'guardianship.end',
      'membership.object',
      'network.restart',
      'person.suspend',
      'recovery.unshare',
      'recovery.veto',
      'team.remove',
    ]);
  });
});

describe('the verification cache', () => {
  test('does not verify a valid transaction twice, but verifies a failed one again', () => {
    const chain = standardConsortium();
    let verifications = 0;
    const signatures = { ...backend.signatures };
    signatures.verify = (...args) => {
      verifications++;
      return backend.signatures.verify(...args);
    };
    const counting = {
      ...backend,
      group: backend.group,
      random: backend.random,
      name: backend.name,
      signatures,
    };
    const context = { ...chain.context(), verified: new VerifiedCache() };
    const good = decodeTransaction(chain.sign('maria', 'access.report', report));
    expect(checkTransaction(counting, chain.state, context, good)).toEqual({ ok: true });
    expect(checkTransaction(counting, chain.state, context, good)).toEqual({ ok: true });
    expect(verifications).toBe(1);
    const bad = decodeTransaction(
      chain.sign('tom', 'access.report', report, { sender: person('maria').id, nonce: 9 }),
    );
    for (let i = 0; i < 2; i++) {
      expect(checkTransaction(counting, chain.state, context, bad)).toMatchObject({
        code: 'signature-invalid',
      });
    }
    expect(verifications).toBe(3);
  });
});

describe('the decoding cache', () => {
  test('matches uncached decoding, returns one object for equal bytes, and refuses malformed bytes every time', () => {
    const chain = standardConsortium();
    const decoder = new TransactionDecoder();
    const wire = chain.sign('maria', 'access.report', report);
    const first = decoder.decode(wire);
    expect(first).toEqual(decodeTransaction(wire));
    for (const same of [wire, wire.slice()]) expect(decoder.decode(same)).toBe(first);
    const other = Uint8Array.from(wire);
    const at = other.length - 1;
    other[at] = (other[at] ?? 0) ^ 1;
    expect(decoder.decode(other)).not.toBe(first);
    expect(decoder.decode(other)).toEqual(decodeTransaction(other));
    for (let i = 0; i < 2; i++) expect(() => decoder.decode(wire.subarray(1))).toThrow(LedgerError);
  });

  test('peeking reads from the cache without adding to it', () => {
    const decoder = new TransactionDecoder();
    const wire = standardConsortium().sign('maria', 'access.report', report);
    const [peeked, decoded] = [decoder.peek(wire), decoder.decode(wire)];
    expect(decoded).toEqual(peeked);
    expect(decoded).not.toBe(peeked);
    expect(decoder.peek(wire)).toBe(decoded);
  });

  test('is limited in bytes, and evicts the oldest entry first', () => {
    const chain = standardConsortium();
    const wires = [0, 1, 2].map((ahead) =>
      chain.sign('maria', 'access.report', report, { nonce: 20 + ahead }),
    );
    const size = wires[0]?.length ?? 0;
    const decoder = new TransactionDecoder(2 * size);
    const [a, b, c] = wires.map((wire) => decoder.decode(wire));
    const again = (one?: DecodedTransaction): DecodedTransaction =>
      decoder.decode(one?.wire.slice() ?? new Uint8Array(0));
    expect([c, b].map((one) => one === again(one))).toEqual([true, true]);
    expect(again(a)).not.toBe(a);
  });

  test('frees the space of a removed transaction, and decodes it again when needed', () => {
    const chain = standardConsortium();
    const [a, b, c] = [1, 2, 3].map((nonce) => chain.sign('maria', 'access.report', report, { nonce }));
    const decoder = new TransactionDecoder(2 * a!.length);
    const [first, second] = [decoder.decode(a!), decoder.decode(b!)];
    decoder.forget([b!, b!, c!]);
    decoder.decode(c!);
    expect(decoder.decode(a!.slice())).toBe(first);
    expect(decoder.decode(b!)).not.toBe(second);
    expect(decoder.decode(b!)).toEqual(second);
  });

  test('produces the same state for a block as uncached decoding does', () => {
    const chain = standardConsortium();
    const decoder = new TransactionDecoder();
    const wire = chain.sign('maria', 'access.report', report);
    decoder.decode(wire);
    const context = chain.context();
    const anew = applyTransactions(backend, chain.state, context, [wire]);
    const remembered = applyTransactions(
      backend,
      chain.state,
      { ...context, decode: (bytes) => decoder.decode(bytes) },
      [wire],
    );
    if (!anew.ok || !remembered.ok) throw new Error('does not apply');
    expect(remembered.state.root).toEqual(anew.state.root);
    expect(anew.state.root).not.toEqual(chain.state.root);
  });
});

describe('cached state entries', () => {
  const entryOf = (id: number, approvals: Uint8Array[] = []): Uint8Array => {
    const chain = standardConsortium();
    const maria = readPerson(chain.get, person('maria').id);
    if (maria === undefined) throw new Error('nobody');
    return STATE.person.encode({ ...maria, id: new Uint8Array(32).fill(id), approvals });
  };

  test('cached entries match uncached decoding, and share one object only when their bytes are equal', () => {
    const bytes = entryOf(1);
    const first = STATE.person.decode(bytes);
    expect(STATE.person.decode(bytes.slice())).toBe(first);
    expect(STATE.person.encode(first)).toEqual(bytes);
    expect(STATE.person.decode(entryOf(2)).id).toEqual(new Uint8Array(32).fill(2));
    expect(() => STATE.person.decode(bytes.subarray(1))).toThrow(LedgerError);
    expect(() => STATE.person.decode(bytes.subarray(1))).toThrow(LedgerError);
  });

  test('a caller cannot modify a cached entry', () => {
    const entry = STATE.person.decode(entryOf(3, [new Uint8Array(32).fill(9)]));
    expect(() => (entry.status = 'revoked')).toThrow(TypeError);
    expect(() => entry.approvals.push(new Uint8Array(32))).toThrow(TypeError);
    expect(STATE.person.decode(entryOf(3, [new Uint8Array(32).fill(9)])).approvals).toHaveLength(1);
  });

  test('the cache holds a limited number of entries, and evicts the oldest first', () => {
    let decoded = 0;
    const codec = remembering(
      {
        encode: (value: { n: number }) => Uint8Array.of(value.n),
        decode: (bytes) => {
          decoded += 1;
          return { n: bytes[0] ?? 0 };
        },
      },
      2,
    );
    for (const n of [1, 2, 2, 3, 3, 2, 1]) expect(codec.decode(Uint8Array.of(n))).toEqual({ n });
    expect(decoded).toBe(4);
  });
});

describe('transaction selection for a proposal', () => {
  test('drops refused transactions, and the remaining block always applies', () => {
    const chain = standardConsortium();
    const first = chain.sign('maria', 'access.report', report);
    const nonce = decodeTransaction(first).transaction.nonce;
    const second = chain.sign(
      'maria',
      'access.report',
      { ...report, action: 'export' },
      { nonce: nonce + 1 },
    );
    const far = chain.sign('maria', 'access.report', report, { nonce: nonce + 5 });
    const refusedWire = chain.sign('bob', 'access.report', report);
    const candidates = [second, refusedWire, first, far].map(decodeTransaction);
    const selection = selectTransactions(backend, chain.state, chain.context(), candidates);
    expect(selection.chosen.map(({ wire }) => wire)).toEqual([first, second]);
    expect(selection.refused.map(({ refusal }) => refusal.code)).toEqual(['not-permitted', 'nonce-ahead']);
    expect(chain.apply(...selection.chosen.map(({ wire }) => wire))).toBe('ok');
    expect(chain.state.root).toEqual(selection.state.root);
  });
});
