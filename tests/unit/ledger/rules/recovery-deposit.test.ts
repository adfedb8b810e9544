import { expect, test } from 'vitest';
import {
  readNonce,
  readPerson,
  readRecoverable,
  readRecoverySharing,
  signKeyChange,
  signTransaction,
} from '#consensus/ledger';
import { backend, DAY_MS, person, standardConsortium, type Consortium } from '../consortium.ts';

const maria = person('maria').id;

/** Maria has made a deposit, and an administrator has started a recovery for her. */
function started(): Consortium {
  const chain = standardConsortium();
  chain.must('maria', 'recovery.share', chain.recoveryDeposit('maria'));
  const body = { person: maria, ...chain.keyChange('maria', 'maria on a new phone') };
  chain.must('north-admin-1', 'recovery.start', body);
  return chain;
}

const isReleasable = (chain: Consortium): boolean => readRecoverable(chain.get, maria) !== undefined;

function finished(): Consortium {
  const chain = started();
  chain.timeMs += 7 * DAY_MS;
  chain.must('north-admin-2', 'recovery.finish', { person: maria });
  return chain;
}

test('a person can deposit only for herself, and a new recovery deposit replaces the old one', () => {
  const chain = standardConsortium();
  expect(chain.send('alice', 'recovery.share', chain.recoveryDeposit('maria'))).toBe('not-permitted');
  expect(chain.send('maria', 'recovery.unshare', {})).toBe('sharing-off');
  chain.must('maria', 'recovery.share', chain.recoveryDeposit('maria'));
  expect(chain.send('maria', 'recovery.share', chain.recoveryDeposit('maria'))).toBe('sharing-exists');
  // A recovery deposit cannot reuse the id of an emergency deposit either.
  expect(chain.send('maria', 'emergency.share', chain.deposit('maria', 2))).toBe('ok');
  expect(chain.send('maria', 'recovery.share', chain.recoveryDeposit('maria', 2))).toBe('sharing-exists');
  const few = { ...chain.recoveryDeposit('maria', 3), threshold: 1 };
  expect(chain.send('maria', 'recovery.share', few)).toBe('threshold-wrong');
  const short = { ...chain.recoveryDeposit('maria', 3), shares: chain.deposit('maria').shares.slice(1) };
  expect(chain.send('maria', 'recovery.share', short)).toBe('shares-wrong');
  // A recovery deposit must not include the scalar that opens a compartment.
  expect(chain.send('maria', 'recovery.share', chain.deposit('maria', 3))).toBe('commitments-wrong');
  chain.must('maria', 'recovery.share', chain.recoveryDeposit('maria', 3));
  chain.must('maria', 'recovery.unshare', {});
  expect(readRecoverySharing(chain.get, maria)?.endedHeight).toBe(chain.height);
});

test('a deposit is released to the new keys once the waiting period has passed and the recovery is finished', () => {
  const open = started();
  expect(isReleasable(open)).toBe(false);
  open.timeMs += 8 * DAY_MS;
  // The recovery does not finish automatically when the waiting period ends.
  expect(isReleasable(open)).toBe(false);
  const found = readRecoverable(finished().get, maria);
  expect(found?.person.keys.seal).toEqual(person('maria on a new phone').publicKeys.seal);
});

test.each([
  ['a veto', (chain: Consortium) => chain.must('alice', 'recovery.veto', { person: maria })],
  [
    'the person rotates her keys',
    (chain: Consortium) =>
      chain.must('maria', 'person.rotate-keys', chain.keyChange('maria', 'maria herself')),
  ],
])('a deposit is not released after %s', (_what, stop) => {
  const chain = started();
  stop(chain);
  chain.timeMs += 8 * DAY_MS;
  expect(chain.send('north-admin-2', 'recovery.finish', { person: maria })).toBe('wrong-status');
  expect(isReleasable(chain)).toBe(false);
});

test('nothing is released to a suspended person, or without a deposit', () => {
  const chain = finished();
  expect(isReleasable(chain)).toBe(true);
  const suspended = chain.fork();
  suspended.must('north-admin-1', 'person.suspend', { person: maria, reason: null });
  expect(isReleasable(suspended)).toBe(false);
  const without = standardConsortium();
  const body = { person: maria, ...without.keyChange('maria', 'maria on a new phone') };
  without.must('north-admin-1', 'recovery.start', body);
  without.timeMs += 7 * DAY_MS;
  without.must('north-admin-2', 'recovery.finish', { person: maria });
  expect(isReleasable(without)).toBe(false);
});

test('a deposit is released only to the keys that the recovery installed, not to later ones', () => {
  const chain = finished();
  expect(isReleasable(chain)).toBe(true);
  const later = person('maria, later');
  const signature = signKeyChange(backend, chain.chainId, maria, later.publicKeys, later.sign.secretKey);
  const wire = signTransaction(
    backend,
    {
      version: 1,
      chainId: chain.chainId,
      sender: maria,
      nonce: readNonce(chain.get, maria),
      expiresAtHeight: chain.height + 10,
      kind: 'person.rotate-keys',
      body: { keys: later.publicKeys, signature },
    },
    person('maria on a new phone').sign.secretKey,
  );
  expect(chain.apply(wire)).toBe('ok');
  expect(isReleasable(chain)).toBe(false);
});

test('erasing a patient is permanent, and no administrator can reverse it', () => {
  const chain = standardConsortium();
  expect(chain.send('alice', 'person.erase', { patient: maria })).toBe('role-not-allowed');
  expect(chain.send('tom', 'person.erase', { patient: maria })).toBe('not-permitted');
  chain.must('maria', 'person.erase', { patient: maria });
  expect(readPerson(chain.get, maria)?.status).toBe('revoked');
  expect(chain.send('maria', 'emergency.share', chain.deposit('maria'))).toBe('sender-not-active');
  expect(chain.send('alice', 'grant.create', chain.grant('maria', 'bob'))).toBe('person-not-active');
  expect(chain.send('north-admin-1', 'person.reinstate', { person: maria, reason: null })).toBe(
    'wrong-status',
  );
  const body = { person: maria, ...chain.keyChange('maria', 'again') };
  expect(chain.send('north-admin-1', 'recovery.start', body)).toBe('wrong-status');
});
