/** Who may have names evaluated, as the asking node and the answering node each decide it. */
import { expect, it } from 'vitest';
import { encode, equalBytes, utf8 } from '#crypto';
import { blindIdentity, deriveIdentityKeys } from '#crypto/identity';
import { STATE } from '#consensus/ledger';
import { rowsInMemory } from '#testing/fake-identities.ts';
import { collectIdentities } from '../../../node/services/identity-collector.ts';
import { decodeIdentityReply, IdentityOracle } from '../../../node/services/identity-oracle.ts';
import { backend, id32, node, person, standardConsortium } from '../ledger/consortium.ts';

const NORTH = node('north').id;
const blinded = [blindIdentity(backend, utf8('a name')).blinded];

function oracleOf(state: () => unknown, rows = rowsInMemory()): IdentityOracle {
  const identityKeys = deriveIdentityKeys(id32('identity'));
  const clock = { now: () => 0 };
  return new IdentityOracle({ backend, nodeId: NORTH, identityKeys, clock, state, rows });
}

function replyTo(oracle: IdentityOracle, request: Uint8Array): string {
  const reply = decodeIdentityReply(oracle.answer(NORTH, request));
  return 'refused' in reply ? reply.refused : 'answered';
}

it.each([
  ['an administrator about her patient', 'answered', 'north-admin-1', 'maria'],
  ['an administrator about a patient elsewhere', 'forbidden', 'north-admin-1', 'tom'],
  ['an administrator of another institution', 'forbidden', 'east-admin-1', 'maria'],
  ['a doctor’s search', 'answered', 'alice', 'alice'],
  ['a doctor’s search under a colleague’s id', 'forbidden', 'alice', 'carol'],
  ['a patient’s search', 'forbidden', 'maria', 'maria'],
  ['a guest’s search while his node is away', 'answered', 'bob', 'bob', { away: 'east' }],
  ['a guest’s search while his node is up', 'forbidden', 'bob', 'bob'],
  ['a guest’s query without a purpose', 'forbidden', 'bob', 'bob', { away: 'east', purpose: undefined }],
])('a node is asked by %s: %s', async (_case, outcome, requester, applicant, { away, ...more } = {}) => {
  const { state } = standardConsortium();
  const init = {
    nodeId: NORTH,
    oracle: oracleOf(() => state),
    institutions: () => [NORTH],
    state: () => state,
    standIn: { isStandingInFor: (home) => away !== undefined && equalBytes(home, node(away).id) },
  };
  const ids = { requester: person(requester).id, applicant: person(applicant).id };
  const question = { ...ids, blinded, purpose: 'search', ...more };
  const result = await collectIdentities(init, question, new AbortController().signal).then(
    ({ refusals }) => refusals[0]?.code ?? 'answered',
    ({ code }) => code,
  );
  expect(result).toBe(outcome);
});

it.each([
  ['its active patient', 'answered', 'maria', 'active'],
  ['its applicant', 'answered', 'maria', 'pending'],
  ['its suspended patient', 'answered', 'maria', 'suspended'],
  ['its erased patient', 'applicant-unknown', 'maria', 'revoked'],
  ['another’s active patient', 'applicant-unknown', 'tom', 'active'],
  ['another’s applicant', 'applicant-unknown', 'tom', 'pending'],
  ['another’s suspended patient', 'applicant-unknown', 'tom', 'suspended'],
  ['its active doctor', 'answered', 'alice', 'active'],
  ['its suspended doctor', 'applicant-unknown', 'alice', 'suspended'],
  ['another’s doctor', 'applicant-unknown', 'bob', 'active'],
  ['its administrator', 'applicant-unknown', 'north-admin-1', 'active'],
])('a member asks an oracle for %s: %s', (_case, outcome, name, status) => {
  const chain = standardConsortium();
  const applicant = person(name).id;
  chain.patch(STATE.person, [applicant], { status });
  const oracle = oracleOf(() => chain.state);
  expect(replyTo(oracle, IdentityOracle.request({ applicant, blinded }))).toBe(outcome);
});

it.each([
  ['no CBOR', Uint8Array.of(255)],
  ['a short id', encode({ applicant: new Uint8Array(31), blinded })],
  ['no points', encode({ applicant: person('maria').id, blinded: [] })],
  ['an invalid point', encode({ applicant: person('maria').id, blinded: [new Uint8Array(32).fill(255)] })],
])('an oracle refuses a query with %s', (_case, request) => {
  const { state } = standardConsortium();
  const oracle = oracleOf(() => state);
  expect(replyTo(oracle, request)).toBe('malformed');
});

it('an oracle does not report its own failure as a refusal', () => {
  const oracle = oracleOf(() => {
    throw new Error('the disk failed');
  });
  const request = IdentityOracle.request({ applicant: person('maria').id, blinded });
  expect(() => oracle.answer(NORTH, request)).toThrow('the disk failed');
});

it('holds back bulk checks while the desks still have 30 of the hour', async () => {
  const { state } = standardConsortium();
  const rows = { ...rowsInMemory(), get: () => undefined };
  const init = {
    nodeId: NORTH,
    oracle: oracleOf(() => state, rows),
    institutions: () => [NORTH],
    state: () => state,
  };
  const { id } = person('alice');
  const answered = async (purpose: string): Promise<number> => {
    const question = { requester: id, applicant: id, blinded, purpose };
    const { answers } = await collectIdentities(init, question, new AbortController().signal);
    return answers.length === 0 ? 0 : 1 + (await answered(purpose));
  };
  expect([await answered('bulk'), await answered('check')]).toEqual([210, 30]);
});

it('lists the patients whom an earlier release approved without tags, once', () => {
  const { state } = standardConsortium();
  const { log } = oracleOf(() => state);
  const office = { id: id32('reader'), role: 'administrator', home: NORTH };
  log.listStored(() => undefined);
  log.listStored(() => ['maria', 'tom', 'alice'].map((name) => person(name).id));
  log.listStored(() => expect.unreachable());
  expect(log.untagged(office)).toEqual([person('maria').id]);
});

it('shows emergency searches only to auditors, and unchecked patients only to its own administrators', () => {
  const { state } = standardConsortium();
  const { log } = oracleOf(() => state);
  const reader = (role, home = 'north') => ({ id: id32('reader'), role, home: node(home).id });
  const forbidden = expect.objectContaining({ code: 'forbidden' });
  log.noteEmergencySearch(person('alice').id);
  expect(log.emergencySearches(reader('auditor'))).toHaveLength(1);
  expect(() => log.emergencySearches(reader('administrator'))).toThrow(forbidden);
  expect(log.untagged(reader('administrator'))).toEqual([]);
  expect(() => log.untagged(reader('auditor'))).toThrow(forbidden);
  expect(() => log.untagged(reader('administrator', 'east'))).toThrow(forbidden);
});
