import { describe, expect, test } from 'vitest';
import { grantIdOf } from '#crypto';
import {
  GRANT_EXTENSIONS_MAX,
  GRANT_PARTS_MAX,
  PATIENT_EXTENSIONS_MAX,
  readCount,
  readGrant,
  readGrantIds,
  readKitSerial,
  readRunningGrant,
  readRunningGrants,
  RULES,
  RUNNING_GRANTS_MAX,
  STATE,
  type Bodies,
} from '#consensus/ledger';
import { addStandardActors, Consortium, DAY_MS, genesisOf, id32, person, recordId } from '../consortium.ts';

const patient = person('maria').id;
const NONCE = 2;
const idOfGrant = (issuer: string, nonce = NONCE): Uint8Array =>
  grantIdOf(person(issuer).id, patient, new Uint8Array(16).fill(nonce));
const grant = idOfGrant('alice');

/** Sets up Maria, her doctor Alice (a reader) and her doctor Carol (not a reader). */
function clinicUnder(rules: number): Consortium {
  const chain = addStandardActors(new Consortium(genesisOf('test', rules)));
  chain.must('maria', 'keyring.update', chain.keyring('maria', 'maria', 'alice'));
  chain.assign('maria', 'carol', 'north');
  return chain;
}
const clinic = clinicUnder(RULES.runningGrants);

function startGeneration(chain: Consortium): Consortium {
  const kitSerial = readKitSerial(chain.get, patient) + 1;
  chain.must('maria', 'keyring.update', { ...chain.keyring('maria', 'maria'), kitSerial });
  return chain;
}

/** Sets up a running grant from Alice to Bob, and a key generation that the grant does not cover yet. */
function due(changed: Partial<Bodies['grant.create']> = {}, parts = 1): Consortium {
  const chain = clinic.fork();
  chain.must('alice', 'grant.create', { ...chain.runningGrant('maria', 'bob', NONCE, parts), ...changed });
  return startGeneration(chain);
}

const extend = (chain: Consortium, changed: Partial<Bodies['grant.extend']> = {}, by = 'maria'): string =>
  chain.send(by, 'grant.extend', { ...chain.extension('maria', 'bob', grant), ...changed });

const accessUnder = (id: Uint8Array): Bodies['access.request'] => ({
  grant: id,
  items: [{ record: recordId('r1'), slot: 0, rekey: 0 }],
  purpose: id32('purpose'),
});

const atThreshold = (threshold: number): Pick<Bodies['grant.extend'], 'threshold' | 'rekeys'> => ({
  threshold,
  rekeys: [0, 1].map((i) => ({
    X: id32(`X ${i}`),
    commitments: Array.from({ length: threshold }, (_, k) => id32(`C ${k}`)),
  })),
});

describe('a running grant', () => {
  test('is refused before rules version 4, as are its extensions', () => {
    const chain = clinicUnder(RULES.runningGrants - 1);
    const body = chain.runningGrant('maria', 'bob', NONCE);
    expect(chain.send('alice', 'grant.create', body)).toBe('rules-not-in-force');
    chain.must('alice', 'grant.create', chain.grant('maria', 'bob', NONCE));
    expect(extend(startGeneration(chain))).toBe('rules-not-in-force');
  });

  test('must be issued by a reader, for a generation that has begun', () => {
    const chain = clinic.fork();
    const body = chain.runningGrant('maria', 'bob', NONCE);
    const ahead = { ...body, running: { ...body.running!, serial: 1 } };
    expect(chain.send('carol', 'grant.create', body)).toBe('not-a-reader');
    expect(chain.send('alice', 'grant.create', ahead)).toBe('kit-serial-wrong');
    expect(chain.send('alice', 'grant.create', body)).toBe('ok');
    expect(readRunningGrants(chain.get, patient, chain.timeMs)).toEqual([
      { grant, expiresAtMs: body.expiresAtMs, nextSerial: 1 },
    ]);
  });

  test('counts towards the limit on running grants until it is revoked or expires', () => {
    const chain = clinic.fork();
    const issue = (on: Consortium, nonce: number): string =>
      on.send('maria', 'grant.create', on.runningGrant('maria', 'bob', nonce));
    for (let nonce = 0; nonce < RUNNING_GRANTS_MAX; nonce++) expect(issue(chain, nonce)).toBe('ok');
    expect(issue(chain, 200)).toBe('too-many-grants');
    const [revoked, expired] = [chain.fork(), chain.fork()];
    revoked.must('maria', 'grant.revoke', { grant: idOfGrant('maria') });
    expired.timeMs += 30 * DAY_MS;
    expect([issue(revoked, 200), issue(expired, 200)]).toEqual(['ok', 'ok']);
  });

  test('has a bounded number of parts', () => {
    expect(() => due({}, GRANT_PARTS_MAX)).not.toThrow();
    expect(() => due({}, GRANT_PARTS_MAX + 1)).toThrow('malformed');
  });

  test.each(['the grant', 'an extension'])(
    'a running grant and all its extensions end in the block that revokes %s',
    (named) => {
      const chain = startGeneration(due());
      expect([extend(chain), extend(chain, {}, 'alice')]).toEqual(['ok', 'ok']);
      const ids = readGrantIds(chain.get, grant);
      expect(ids).toHaveLength(3);
      const revocation = chain.sign('maria', 'grant.revoke', {
        grant: named === 'the grant' ? grant : ids[1]!,
      });
      for (const id of ids) {
        const access = chain.sign('bob', 'access.request', accessUnder(id));
        expect(chain.fork().apply(access, revocation)).toBe('ok');
        expect(chain.fork().apply(revocation, access)).toBe('grant-revoked');
      }
      expect(chain.apply(revocation)).toBe('ok');
      expect(ids.map((id) => readGrant(chain.get, id)?.revokedHeight)).toEqual(ids.map(() => chain.height));
      expect(readRunningGrants(chain.get, patient, chain.timeMs)).toEqual([]);
      expect(extend(startGeneration(chain))).toBe('grant-revoked');
    },
  );
});

describe('a grant extension', () => {
  test('only a reader can extend a grant', () => {
    const senders = ['maria', 'alice', 'carol', 'bob', 'tom', 'north-admin-1'];
    const chain = due();
    expect(senders.map((name) => extend(chain.fork(), {}, name))).toEqual([
      'ok',
      'ok',
      'not-a-reader',
      'not-permitted',
      'not-permitted',
      'role-not-allowed',
    ]);
  });

  test('an extension must refer to a running grant of the same patient', () => {
    const chain = due();
    expect(extend(chain, { grant: idOfGrant('alice', 1) })).toBe('grant-unknown');
    expect(extend(chain, { patient: person('tom').id }, 'tom')).toBe('other-patient');
    expect(extend(chain)).toBe('ok');
    expect(extend(startGeneration(chain), { grant: readGrantIds(chain.get, grant)[1]! })).toBe(
      'grant-unknown',
    );
  });

  test('expires with its grant', () => {
    const chain = due();
    expect(extend(chain)).toBe('ok');
    const access = accessUnder(readGrantIds(chain.get, grant)[1]!);
    startGeneration(chain);
    const attemptsAt = (timeMs: number): string[] => {
      // The next block is a second later.
      chain.timeMs = timeMs - 1000;
      return [extend(chain.fork()), chain.fork().send('bob', 'access.request', access)];
    };
    const { expiresAtMs } = readGrant(chain.get, grant)!;
    expect(attemptsAt(expiresAtMs - 1)).toEqual(['ok', 'ok']);
    expect(attemptsAt(expiresAtMs)).toEqual(['grant-expired', 'grant-expired']);
  });

  test('an extension must keep the delegate and the number of rekeys, and cannot lower the threshold', () => {
    const chain = due(atThreshold(4));
    const same = atThreshold(4);
    expect(extend(chain, { ...same, delegate: person('rita').id })).toBe('delegate-not-allowed');
    expect(extend(chain, { ...same, rekeys: same.rekeys.slice(1) })).toBe('commitments-wrong');
    expect(extend(chain, atThreshold(3))).toBe('threshold-wrong');
    expect(extend(chain, same)).toBe('ok');
  });

  test('rejects an extension once the grant’s issuer is no longer a reader', () => {
    const [dismissed, recovered] = [due(), due()];
    dismissed.must('maria', 'assignment.end', { patient, doctor: person('alice').id });
    recovered.recover('alice', 'new keys');
    expect([extend(dismissed), extend(recovered)]).toEqual(['not-permitted', 'not-permitted']);
  });

  test('rejects an extension for a suspended delegate, or for keys that administrators installed', () => {
    const [suspended, recovered] = [due(), due()];
    suspended.must('east-admin-1', 'person.suspend', { person: person('bob').id, reason: null });
    recovered.recover('bob', 'new keys', 'east');
    expect([extend(suspended), extend(recovered)]).toEqual(['person-not-active', 'delegate-not-allowed']);
    const proof = recovered.recoveryProof('bob', 'new keys');
    expect(recovered.apply(recovered.signWith('new keys', 'bob', 'recovery.prove', proof))).toBe('ok');
    expect(extend(recovered)).toBe('ok');
  });

  test('rejects an extension that skips or repeats a position or whose generation has not begun, and adds one audit line per round', () => {
    const chain = due({}, 2);
    const lines = (): number => readCount(chain.get, 'audit', patient);
    const before = lines();
    expect(extend(chain, { position: 1 })).toBe('sequence-wrong');
    expect([extend(chain), lines()]).toEqual(['ok', before]);
    expect(extend(chain, { position: 0 })).toBe('sequence-wrong');
    expect([extend(chain), extend(chain), lines()]).toEqual(['ok', 'ok', before + 1]);
    expect(extend(chain)).toBe('kit-serial-wrong');
  });

  test('rejects an extension beyond the limit, and still allows a grant at the limit to be revoked', () => {
    const chain = due({}, GRANT_PARTS_MAX);
    for (let round = 0; round < GRANT_EXTENSIONS_MAX / GRANT_PARTS_MAX; round++) startGeneration(chain);
    for (let i = 0; i < GRANT_EXTENSIONS_MAX; i++) expect(extend(chain)).toBe('ok');
    expect(extend(chain)).toBe('too-many-grants');
    chain.must('maria', 'grant.revoke', { grant });
    const revoked = readGrantIds(chain.get, grant).map((id) => readGrant(chain.get, id)?.revokedHeight);
    expect(revoked).toEqual(Array.from({ length: GRANT_EXTENSIONS_MAX + 1 }, () => chain.height));
  });

  test('from version 5, extensions can exceed the per-grant limit until the patient’s running grants reach their combined limit', () => {
    const chain = clinicUnder(RULES.lifetimeBounds);
    const other = idOfGrant('alice', NONCE + 1);
    for (const nonce of [NONCE, NONCE + 1])
      chain.must('alice', 'grant.create', chain.runningGrant('maria', 'bob', nonce, GRANT_PARTS_MAX));
    for (let round = 0; round <= GRANT_EXTENSIONS_MAX / GRANT_PARTS_MAX; round++) startGeneration(chain);
    const pad = (id: Uint8Array, length: number): void => {
      const extensions = Array.from({ length }, (_, i) => id32(`extension ${i}`));
      const value = STATE.runningGrant.encode({ ...readRunningGrant(chain.get, id), extensions });
      chain.state = chain.state.with([[STATE.runningGrant.key(id), value]]);
    };
    pad(other, PATIENT_EXTENSIONS_MAX - GRANT_EXTENSIONS_MAX - 1);
    pad(grant, GRANT_EXTENSIONS_MAX);
    expect([extend(chain), extend(chain)]).toEqual(['ok', 'too-many-grants']);
    chain.must('maria', 'grant.revoke', { grant: other });
    expect(extend(chain)).toBe('ok');
  });
});
