import { describe, expect, test } from 'vitest';
import { grantIdOf } from '#crypto';
import {
  ACCESS_ITEMS_MAX,
  GRANT_LIFETIME_MS_MAX,
  readAccess,
  readAudit,
  readAuditCount,
  readCount,
  readGrant,
  readItem,
  readRequest,
  RULES,
} from '#consensus/ledger';
import {
  addStandardActors,
  Consortium,
  DAY_MS,
  genesisOf,
  id32,
  link,
  person,
  recordId,
  standardConsortium,
} from '../consortium.ts';

const maria = person('maria').id;
const GRANT = grantIdOf(person('alice').id, maria, new Uint8Array(16).fill(1));
const items = (...names: string[]) => names.map((name) => ({ record: recordId(name), slot: 0, rekey: 0 }));
const access = (...names: string[]) => ({ grant: GRANT, items: items(...names), purpose: id32('purpose') });
const request = { patient: maria, to: person('alice').id, message: null };

describe('requests for a grant', () => {
  test('a sender can have only one open request per patient, and can send another once it is refused or granted', () => {
    const chain = standardConsortium();
    const first = chain.must('rita', 'grant.request', request);
    expect(chain.send('rita', 'grant.request', request)).toBe('request-open');
    expect(chain.send('bob', 'grant.request', request)).toBe('ok');
    chain.must('alice', 'grant.refuse', { request: first, reason: link('why') });
    expect(chain.send('alice', 'grant.refuse', { request: first, reason: null })).toBe('wrong-status');
    const second = chain.must('rita', 'grant.request', { ...request, to: maria });
    chain.must('alice', 'grant.create', { ...chain.grant('maria', 'rita', 3), request: second });
    expect(readRequest(chain.get, second)).toMatchObject({ status: 'granted' });
    expect(chain.send('rita', 'grant.request', request)).toBe('ok');
    expect(readCount(chain.get, 'requests-from', person('rita').id)).toBe(3);
  });

  test('a grant request must be addressed to the patient or a custodian, and nobody else can decline it', () => {
    const chain = standardConsortium();
    expect(chain.send('rita', 'grant.request', { ...request, to: person('carol').id })).toBe(
      'recipient-not-allowed',
    );
    expect(chain.send('rita', 'grant.request', { ...request, patient: person('bob').id })).toBe(
      'not-a-patient',
    );
    const hash = chain.must('rita', 'grant.request', request);
    expect(chain.send('carol', 'grant.refuse', { request: hash, reason: null })).toBe('not-permitted');
    expect(chain.send('tom', 'grant.refuse', { request: id32('none'), reason: null })).toBe(
      'request-unknown',
    );
    expect(chain.send('maria', 'grant.refuse', { request: hash, reason: null })).toBe('ok');
  });

  test('a grant can fulfil only a request from the same delegate for the same patient', () => {
    const chain = standardConsortium();
    const byRita = chain.must('rita', 'grant.request', request);
    const toTom = chain.must('rita', 'grant.request', {
      ...request,
      patient: person('tom').id,
      to: person('tom').id,
    });
    const grant = (answered: Uint8Array, delegate = 'rita') => ({
      ...chain.grant('maria', delegate, 4),
      request: answered,
    });
    expect(chain.send('alice', 'grant.create', grant(byRita, 'carol'))).toBe('delegate-not-allowed');
    expect(chain.send('alice', 'grant.create', grant(toTom))).toBe('other-patient');
    expect(chain.send('alice', 'grant.create', grant(id32('none')))).toBe('request-unknown');
    expect(chain.send('alice', 'grant.create', grant(byRita))).toBe('ok');
    expect(chain.send('alice', 'grant.create', { ...grant(byRita), nonce: new Uint8Array(16) })).toBe(
      'wrong-status',
    );
  });
});

describe('grants', () => {
  test('a grant is created once, listed for both the patient and the delegate, and stored in full', () => {
    const chain = standardConsortium();
    expect(chain.send('alice', 'grant.create', chain.grant('maria', 'bob'))).toBe('grant-exists');
    expect(readItem(chain.get, 'grants-to', person('bob').id, 0)).toEqual(GRANT);
    expect(readItem(chain.get, 'grants-of', maria, 0)).toEqual(GRANT);
    const { rekeys, shares } = chain.grant('maria', 'bob');
    expect(readGrant(chain.get, GRANT)).toMatchObject({
      id: GRANT,
      issuer: person('alice').id,
      rekeys,
      shares: shares.map(({ node, box }) => ({ node, boxes: [box] })),
      dealers: [],
    });
    // The same nonce from another issuer gives another grant, so nobody can steal an id.
    expect(chain.send('maria', 'grant.create', chain.grant('maria', 'bob'))).toBe('ok');
  });

  test.each([
    [
      'a delegate who is neither doctor nor researcher',
      { delegate: person('tom').id },
      'delegate-not-allowed',
    ],
    ['a device as delegate', { delegate: person('gateway').id }, 'delegate-not-allowed'],
    ['the issuer herself', { delegate: person('alice').id }, 'delegate-not-allowed'],
    ['an unknown delegate', { delegate: id32('nobody') }, 'person-unknown'],
    ['a threshold below the quorum', { threshold: 2 }, 'threshold-wrong'],
    ['a threshold above the number of members', { threshold: 5 }, 'threshold-wrong'],
    ['the wrong number of commitments', { threshold: 4 }, 'commitments-wrong'],
    ['no rekeys', { rekeys: [] }, 'malformed'],
    ['an expiry in the past', { expiresAtMs: 1 }, 'expiry-wrong'],
    [
      'an expiry that is too far ahead',
      { expiresAtMs: 1_790_000_000_000 + GRANT_LIFETIME_MS_MAX + DAY_MS },
      'expiry-wrong',
    ],
  ])('refuses %s', (_, changed, code) => {
    const chain = standardConsortium();
    expect(chain.send('alice', 'grant.create', { ...chain.grant('maria', 'bob', 2), ...changed })).toBe(code);
  });

  test('a grant needs exactly one key share for each institution, in order', () => {
    const chain = standardConsortium();
    const grant = chain.grant('maria', 'bob', 2);
    const [first, ...rest] = grant.shares;
    if (first === undefined) throw new Error('no share');
    for (const shares of [
      rest,
      [...rest, first],
      [first, ...rest, first],
      [{ ...first, node: id32('x') }, ...rest],
    ]) {
      expect(chain.send('alice', 'grant.create', { ...grant, shares })).toBe('shares-wrong');
    }
  });

  test('a delegate must be active', () => {
    const chain = standardConsortium();
    chain.must('south-admin-1', 'person.suspend', { person: person('rita').id, reason: null });
    expect(chain.send('alice', 'grant.create', chain.grant('maria', 'rita', 2))).toBe('person-not-active');
  });

  test('the issuer, the patient and custodians can revoke a grant, permanently', () => {
    const chain = standardConsortium();
    expect(chain.fork().send('maria', 'grant.revoke', { grant: GRANT })).toBe('ok');
    chain.must('maria', 'assignment.end', { patient: maria, doctor: person('alice').id });
    expect(chain.fork().send('alice', 'grant.revoke', { grant: GRANT })).toBe('ok');
    expect(chain.fork().send('carol', 'grant.revoke', { grant: GRANT })).toBe('not-permitted');
    chain.assign('maria', 'carol', 'north');
    expect(chain.send('carol', 'grant.revoke', { grant: GRANT })).toBe('ok');
    expect(chain.send('maria', 'grant.revoke', { grant: GRANT })).toBe('grant-revoked');
    expect(chain.send('maria', 'grant.revoke', { grant: id32('none') })).toBe('grant-unknown');
    expect(chain.send('alice', 'grant.create', chain.grant('maria', 'bob'))).toBe('not-permitted');
  });
});

describe('access requests', () => {
  test('an access request is stored with its items, and appears in the audit list', () => {
    const chain = standardConsortium();
    const before = readAuditCount(chain.get, maria);
    const hash = chain.must('bob', 'access.request', access('r1', 'r2'));
    expect(readAccess(chain.get, hash)).toMatchObject({ grant: GRANT, patient: maria, height: chain.height });
    expect(readAudit(chain.get, maria, before)).toMatchObject({
      kind: 'access.request',
      actor: person('bob').id,
      grant: GRANT,
      records: [recordId('r1'), recordId('r2')],
      transaction: hash,
    });
    expect(readAuditCount(chain.get, maria)).toBe(before + 1);
  });

  test('a request that was signed before a revocation is refused after it', () => {
    const chain = standardConsortium();
    const banked = chain.sign('bob', 'access.request', access('r1'));
    const revoked = chain.fork();
    revoked.must('alice', 'grant.revoke', { grant: GRANT });
    expect(revoked.apply(banked)).toBe('grant-revoked');
    expect(chain.apply(banked)).toBe('ok');
  });

  test('an access request is refused if the grant was revoked earlier in the same block', () => {
    const chain = standardConsortium();
    const revoke = chain.sign('maria', 'grant.revoke', { grant: GRANT });
    expect(chain.apply(revoke, chain.sign('bob', 'access.request', access('r1')))).toBe('grant-revoked');
  });

  test('an access request is refused from the moment the grant expires', () => {
    const chain = standardConsortium();
    const { expiresAtMs } = readGrant(chain.get, GRANT) ?? { expiresAtMs: 0 };
    const at = (timeMs: number): string => {
      const copy = chain.fork();
      copy.timeMs = timeMs - 1000;
      return copy.send('bob', 'access.request', access('r1'));
    };
    expect(at(expiresAtMs - 1)).toBe('ok');
    expect(at(expiresAtMs)).toBe('grant-expired');
  });

  test('an access request from a suspended delegate is refused', () => {
    const chain = standardConsortium();
    chain.must('east-admin-1', 'person.suspend', { person: person('bob').id, reason: null });
    expect(chain.send('bob', 'access.request', access('r1'))).toBe('sender-not-active');
  });

  test('an access request must come from the delegate, name the patient’s records and stay within the grant', () => {
    const chain = standardConsortium();
    expect(chain.send('bob', 'access.request', access('t1'))).toBe('other-patient');
    expect(chain.send('bob', 'access.request', access('r1', 't1'))).toBe('other-patient');
    expect(chain.send('bob', 'access.request', access('none'))).toBe('record-unknown');
    expect(chain.send('rita', 'access.request', access('r1'))).toBe('not-permitted');
    expect(chain.send('bob', 'access.request', { ...access('r1'), grant: id32('none') })).toBe(
      'grant-unknown',
    );
    const item = { record: recordId('r1'), slot: 0, rekey: 2 };
    expect(chain.send('bob', 'access.request', { ...access(), items: [item] })).toBe('rekey-unknown');
    expect(
      chain.send('bob', 'access.request', { ...access(), items: [{ ...item, rekey: 1, slot: 8 }] }),
    ).toBe('malformed');
    expect(chain.send('bob', 'access.request', access('r1', 'r1'))).toBe('duplicate');
    expect(chain.send('bob', 'access.request', access())).toBe('malformed');
    const many = Array.from({ length: ACCESS_ITEMS_MAX + 1 }, () => item);
    expect(chain.send('bob', 'access.request', { ...access(), items: many })).toBe('malformed');
  });
});

describe('announced searches', () => {
  test('announcing a search adds one audit line that names the grant but no search term', () => {
    const chain = standardConsortium();
    const before = readAuditCount(chain.get, maria);
    const hash = chain.must('bob', 'access.search', { grant: GRANT });
    expect(readAuditCount(chain.get, maria)).toBe(before + 1);
    expect(readAudit(chain.get, maria, before)).toMatchObject({
      kind: 'access.search',
      actor: person('bob').id,
      grant: GRANT,
      records: [],
      transaction: hash,
    });
    expect(readAccess(chain.get, hash)).toBeUndefined();
  });

  test('only the delegate can announce a search, and only until the grant ends', () => {
    const chain = standardConsortium();
    expect(chain.send('rita', 'access.search', { grant: GRANT })).toBe('not-permitted');
    expect(chain.send('bob', 'access.search', { grant: id32('none') })).toBe('grant-unknown');
    const expired = chain.fork();
    expired.timeMs = readGrant(chain.get, GRANT)?.expiresAtMs ?? 0;
    expect(expired.send('bob', 'access.search', { grant: GRANT })).toBe('grant-expired');
    chain.must('maria', 'grant.revoke', { grant: GRANT });
    expect(chain.send('bob', 'access.search', { grant: GRANT })).toBe('grant-revoked');
  });
});

describe('access reports', () => {
  test('an access report must list distinct records that belong to the patient', () => {
    const chain = standardConsortium();
    const report = (...names: string[]) => ({
      patient: maria,
      records: names.map((name) => recordId(name)),
      action: 'open' as const,
    });
    expect(chain.send('alice', 'access.report', report('r1', 't1'))).toBe('other-patient');
    expect(chain.send('alice', 'access.report', report('r1', 'r1'))).toBe('duplicate');
    expect(chain.send('alice', 'access.report', report('none'))).toBe('record-unknown');
    const disclosure = { recipient: new Uint8Array(400), accessedAtMs: null };
    expect(chain.send('alice', 'access.report', { ...report('r1'), disclosure })).toBe('rules-not-in-force');
    expect(chain.send('alice', 'access.report', report('r1', 'r2'))).toBe('ok');
    const last = readAuditCount(chain.get, maria) - 1;
    expect(readAudit(chain.get, maria, last)).toMatchObject({ kind: 'access.report', action: 'open' });
  });

  test('a late access report is accepted only from somebody who held the patient’s keys', () => {
    const chain = addStandardActors(new Consortium({ ...genesisOf(), version: RULES.lateReports }));
    const alice = person('alice').id;
    chain.must('maria', 'keyring.update', {
      patient: maria,
      entries: [{ recipient: alice, box: link('box') }],
    });
    chain.must('maria', 'assignment.end', { patient: maria, doctor: alice });
    const plain = { patient: maria, records: [recordId('r1')], action: 'open' as const };
    const late = { ...plain, accessedAtMs: chain.timeMs };
    expect(chain.send('alice', 'access.report', plain)).toBe('not-permitted');
    expect(chain.send('bob', 'access.report', late)).toBe('not-permitted');
    expect(chain.send('alice', 'access.report', { ...late, records: [recordId('t1')] })).toBe(
      'other-patient',
    );
    const named = (accessedAtMs: number | null) => ({
      ...plain,
      disclosure: { recipient: new Uint8Array(400), accessedAtMs },
    });
    expect(chain.send('alice', 'access.report', named(null))).toBe('not-permitted');
    expect(chain.send('bob', 'access.report', named(chain.timeMs))).toBe('not-permitted');
    expect(chain.send('alice', 'access.report', named(chain.timeMs))).toBe('ok');
    expect(chain.send('alice', 'access.report', late)).toBe('ok');
    expect(readAudit(chain.get, maria, readAuditCount(chain.get, maria) - 1)).toMatchObject({
      actor: alice,
      action: 'open',
    });
  });
});
