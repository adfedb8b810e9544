import { expect, test, vi } from 'vitest';
import { toHex } from '#crypto';
import { decodeBlock, decodeCertificate } from '#consensus';
import { withTimeSlicedValidation } from '../../../../node/ledger/time-sliced-validation.ts';
import { backend, node, person } from '../../ledger/consortium.ts';
import { TestChain } from '../test-chain.ts';

const TRANSACTIONS = 30;
const CHECK_MS = 3;

test('validating a full block during catch-up yields to the event loop, and verifies no signature twice', async () => {
  const [ahead, behind] = [new TestChain(), new TestChain()];
  await ahead.commit();
  const { block, certificate } = ahead.application.blockAt(1) ?? {};
  await behind.application.commit(decodeBlock(block!), decodeCertificate(certificate!));
  for (let i = 0; i < TRANSACTIONS; i += 1) {
    const { publicKeys } = person(`patient ${i}`);
    const body = { role: 'patient', home: node('north').id, keys: publicKeys, profile: null } as const;
    ahead.application.mempool.admit(ahead.signer.sign(`patient ${i}`, 'person.register', body), true);
  }
  const full = ahead.build();
  expect(full.transactions).toHaveLength(TRANSACTIONS);

  const { application } = behind;
  const check = application.check.bind(application);
  const checks = vi.spyOn(application, 'check').mockImplementation((decoded) => {
    const endMs = performance.now() + CHECK_MS;
    while (performance.now() < endMs);
    return check(decoded);
  });
  const verify = vi.spyOn(backend.signatures, 'verify');
  let turns = 0;
  const count = (): void => {
    turns += 1;
    turn = setImmediate(count);
  };
  let turn = setImmediate(count);
  const judging = withTimeSlicedValidation(application);
  expect(await judging.validate(full, true)).toEqual({ ok: true });
  clearImmediate(turn);
  expect(turns).toBeGreaterThanOrEqual(5);
  const checked = verify.mock.calls.map((parts) => parts.map(toHex).join(' '));
  expect(checked.length).toBeGreaterThanOrEqual(TRANSACTIONS);
  expect(new Set(checked).size).toBe(checked.length);
  expect(await judging.validate(full, true)).toEqual({ ok: true });
  expect(checks).toHaveBeenCalledTimes(TRANSACTIONS);
  vi.restoreAllMocks();
  for (const { store } of [ahead, behind]) store.close();
});
