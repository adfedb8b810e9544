/** Proofs and outlines come from other machines. Each row has one fault, and names the check that finds it. */
import { expect, test } from 'vitest';
import { concatBytes } from '#crypto';
import { LedgerState, PROOF_KEYS_MAX, verifyProof } from '#consensus/ledger';
import { piecesOf } from '../../../consensus/ledger/map/outline.ts';

const keyOf = (first: number, second = 0) => Uint8Array.of(first, second, ...new Uint8Array(30));
const [LEFT, RIGHT] = [keyOf(0), keyOf(128)];
const stateOf = (...keys: Uint8Array[]) =>
  new LedgerState(null).with(keys.map((key) => [key, Uint8Array.of(7)]));
const state = stateOf(LEFT, RIGHT);
const proof = state.prove([LEFT]);
const [EMPTY, HASH, BRANCH, VALUE] = [0, 1, 2, 3];
const HIDDEN = [HASH, ...LEFT];
const forged = (...bytes: number[]) => Uint8Array.of(proof[0], ...bytes);
const manyKeys = Array.from({ length: PROOF_KEYS_MAX + 1 }, (_, i) => keyOf(i >> 8, i));

function faultOf(check: () => unknown): string {
  try {
    check();
    return 'none';
  } catch (error) {
    return error.facts?.field ?? error.message;
  }
}

test.each([
  ['nothing wrong', 'none', proof],
  ['too many keys', 'size', proof, manyKeys],
  ['another version', 'version', proof.with(0, proof[0] + 1)],
  ['a byte too many', 'length', concatBytes(proof, Uint8Array.of(0))],
  ['a value that is cut short', 'length', forged(VALUE, ...LEFT, 255, 255)],
  ['another state', 'root', stateOf(LEFT).prove([LEFT])],
  ['a key in a hidden branch', 'coverage', proof, [RIGHT]],
  ['a short key', 'key', proof, [LEFT.subarray(1)]],
  ['an empty branch', 'empty', forged(BRANCH, 0, EMPTY, ...HIDDEN)],
  ['a repeated bit', 'bit', forged(BRANCH, 0, BRANCH, 0, ...HIDDEN, ...HIDDEN, ...HIDDEN)],
  ['a value of 4 GB', 'value', forged(VALUE, ...LEFT, 255, 255, 255, 255)],
  ['an unknown kind of node', 'kind', forged(9)],
])('a proof with %s: %s', (_case, fault, bytes, keys = [LEFT]) => {
  expect(faultOf(() => verifyProof(state.root, bytes, keys))).toBe(fault);
});

test('no proof is made for too many keys', () => {
  const faults = [manyKeys.slice(1), manyKeys].map((keys) => faultOf(() => state.prove(keys)));
  expect(faults).toEqual(['none', 'keys']);
});

const [left, right] = [LEFT, RIGHT].map((key) => [stateOf(key).root, key]);

test.each([
  ['nothing wrong', /^none$/, [0, left, right]],
  ['a gap before its first piece', /outline order$/, [0, [left[0], keyOf(1)], right]],
  ['pieces that overlap', /outline order$/, [0, left, [right[0], LEFT]]],
  ['another hash', /outline$/, [0, left, [left[0], RIGHT]]],
  ['an item too many', /outline$/, [0, left, right, 1]],
])('an outline with %s', (_case, fault, outline) => {
  const whole = { root: state.root, from: LEFT, to: undefined };
  expect(faultOf(() => piecesOf(outline, whole, 8))).toMatch(fault);
});
