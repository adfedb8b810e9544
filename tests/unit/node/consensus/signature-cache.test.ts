import { expect, test } from 'vitest';
import { SIGNATURE_CACHE_SIZE, withSignatureCache } from '../../../../node/consensus/signature-cache.ts';
import { backend } from '../../ledger/consortium.ts';

const { publicKey, secretKey } = backend.signatures.keyPair(new Uint8Array(32).fill(7));
const message = new Uint8Array(32).fill(1);
const signature = backend.signatures.sign(message, secretKey);

function counted(answer?: boolean): { checks: number; verify: typeof backend.signatures.verify } {
  const made = { checks: 0, verify: backend.signatures.verify };
  const verify: typeof backend.signatures.verify = (...args) => {
    made.checks += 1;
    return answer ?? backend.signatures.verify(...args);
  };
  const remembering = withSignatureCache({ ...backend, signatures: { ...backend.signatures, verify } });
  made.verify = (...args) => remembering.signatures.verify(...args);
  return made;
}

test('a valid signature is verified once; a changed signature, message or key is verified each time and refused', () => {
  const memory = counted();
  for (let i = 0; i < 3; i++) expect(memory.verify(signature, message, publicKey)).toBe(true);
  expect(memory.checks).toBe(1);
  for (const place of [0, 1, 2]) {
    const parts = [signature, message, publicKey].map((part) => part.slice()) as Parameters<
      typeof memory.verify
    >;
    const [changed] = [parts[place]!];
    changed[5]! ^= 1;
    for (let i = 0; i < 2; i++) expect(memory.verify(...parts)).toBe(false);
  }
  expect(memory.checks).toBe(7);
  expect(memory.verify(signature, message.subarray(1), publicKey)).toBe(false);
});

test('a signature is evicted only by another one that maps to its slot', () => {
  const memory = counted(true);
  const at = (place: number, rest: number): Uint8Array => {
    const bytes = new Uint8Array(64).fill(rest);
    new DataView(bytes.buffer).setUint16(0, place, true);
    return bytes;
  };
  for (let round = 0; round < 2; round++)
    for (let place = 0; place < SIGNATURE_CACHE_SIZE; place++)
      memory.verify(at(place, 1), message, publicKey);
  expect(memory.checks).toBe(SIGNATURE_CACHE_SIZE);
  for (const next of [at(7, 2), at(7, 1), at(6, 1), at(8, 1)]) memory.verify(next, message, publicKey);
  expect(memory.checks).toBe(SIGNATURE_CACHE_SIZE + 2);
});

test('an empty cache slot matches nothing, and a used slot does not match if any byte differs', () => {
  const zeros = (length: number): Uint8Array => new Uint8Array(length);
  expect(counted().verify(zeros(64), zeros(32), zeros(32))).toBe(false);
  const memory = counted(true);
  const whole = Uint8Array.of(...signature, ...message, ...publicKey);
  const verify = (bytes: Uint8Array) =>
    memory.verify(bytes.subarray(0, 64), bytes.subarray(64, 96), bytes.subarray(96));
  for (const at of whole.keys()) {
    verify(whole);
    const { checks } = memory;
    verify(whole.with(at, whole[at]! ^ 0x80));
    expect(memory.checks).toBe(checks + 1);
  }
});

test('a signature made with the node’s own key is not verified, and is not accepted for another key', () => {
  let checks = 0;
  const verify: typeof backend.signatures.verify = (...args) => {
    checks += 1;
    return backend.signatures.verify(...args);
  };
  const own = { publicKey, secretKey };
  const { signatures } = withSignatureCache(
    { ...backend, signatures: { ...backend.signatures, verify } },
    own,
  );
  const other = backend.signatures.keyPair(new Uint8Array(32).fill(8));
  expect(signatures.verify(signatures.sign(message, secretKey), message, publicKey)).toBe(true);
  expect(checks).toBe(0);
  expect(signatures.verify(signature, message, other.publicKey)).toBe(false);
  expect(signatures.verify(signatures.sign(message, other.secretKey), message, publicKey)).toBe(false);
});
