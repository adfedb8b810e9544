/** Each kind of request, from an account that may make it and from one that may not. */
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { STATE } from '#consensus/ledger';
import { directoryListKeys } from '#node/api';
import { ReadScopes } from '#node/services';
import { teamChange } from '../ledger/care-teams.ts';
import { node, person, recordId } from '../ledger/consortium.ts';
import { ENROLLED, idOf, REGISTERED, sceneOf } from '../ledger/refusals/scene.ts';
import { TestChain } from './test-chain.ts';

const MARIA = idOf('maria');
const entry = (key: Uint8Array) => ({ kind: 'state', keys: [toHex(key)] });
const logsOf = (patient: Uint8Array) => ({ kind: 'logs', patients: [toHex(patient)] });

function outcomeOf(chain, name: string, read, { block, isSuspended } = {}): Promise<string> {
  const clock = { now: () => 0, setTimeout: (run) => (queueMicrotask(run), () => undefined) };
  const scopes = new ReadScopes({ get: chain.get, head: () => chain, blockAt: () => block, clock });
  return scopes.require(idOf(name), read, new AbortController().signal, isSuspended).then(
    () => 'ok',
    ({ code }) => code,
  );
}

it.each([
  ['account', entry(STATE.person.key(MARIA))],
  ['nonce', entry(STATE.nonce.key(MARIA))],
  ['device', entry(STATE.person.key(idOf('gateway')))],
  ['record', entry(STATE.record.key(recordId('r1')))],
  ['assignment', entry(STATE.assignment.key(MARIA, idOf('alice')))],
  ['audit line', entry(STATE.audit.key(MARIA, 0))],
  ['log of records', logsOf(MARIA)],
  ['list of events', { kind: 'directory', lists: [toHex(directoryListKeys.acts(MARIA))] }],
])(
  'a patient’s %s is for her and for professionals, and not for another patient or an applicant',
  async (_what, read) => {
    const { chain } = sceneOf();
    chain.register('applicant', 'auditor', 'north');
    const readers = ['maria', 'bob', 'tom', 'applicant', 'nobody'];
    const outcomes = await Promise.all(readers.map((name) => outcomeOf(chain, name, read)));
    expect(outcomes).toEqual(['ok', 'ok', 'forbidden', 'forbidden', 'unauthorized']);
  },
);

it('the whole chain is only for professionals', async () => {
  const { chain } = sceneOf();
  const outcomes = await Promise.all(
    ['bob', 'maria'].map((name) => outcomeOf(chain, name, { kind: 'chain' })),
  );
  expect(outcomes).toEqual(['ok', 'forbidden']);
});

it('a block is only for the patients whom it concerns', async () => {
  const other = new TestChain();
  const body = { role: 'patient', home: node('north').id, keys: person('maria').publicKeys, profile: null };
  other.application.mempool.admit(other.signer.sign('maria', 'person.register', body), true);
  await other.commit();
  const block = other.store.blockAt(1);
  other.store.close();
  const read = (name) => outcomeOf(sceneOf().chain, name, { kind: 'block', height: 1 }, { block });
  expect([await read('maria'), await read('father')]).toEqual(['ok', 'forbidden']);
});

it('a suspended nurse reads her team’s patients only while she belongs to the team', async () => {
  const s = sceneOf();
  const read = () => outcomeOf(s.chain, 'practice nurse', logsOf(idOf(ENROLLED)));
  s.ok('gp', 'team.change', teamChange(s.chain, s.teams.practice, ['gp', 'practice nurse', 'clerk']));
  s.suspend('practice nurse');
  expect(await read()).toBe('ok');
  s.ok('north-admin-1', 'team.remove', { team: s.teams.practice, person: idOf('practice nurse') });
  expect(await read()).toBe('forbidden');
});

it('an applicant gains nothing by a session that may only object', async () => {
  const { chain } = sceneOf();
  chain.register('applicant', 'doctor', 'north');
  const read = (name) => outcomeOf(chain, name, entry(STATE.person.key(idOf('gp'))), { isSuspended: true });
  expect([await read('bob'), await read('applicant')]).toEqual(['ok', 'forbidden']);
});

it('a patient may list an institution’s doctors, but not its patients', async () => {
  const { chain } = sceneOf();
  const list = (role) =>
    outcomeOf(chain, 'tom', {
      kind: 'directory',
      lists: [toHex(directoryListKeys.people(node('north').id, role))],
    });
  expect([await list('doctor'), await list('patient')]).toEqual(['ok', 'forbidden']);
});

it('after a merge is undone, the duplicate’s account is for its former survivor, and not for another patient', async () => {
  const s = sceneOf();
  s.close({ reason: 'duplicate', survivor: idOf(REGISTERED) });
  s.close(null);
  const read = (name) => outcomeOf(s.chain, name, entry(STATE.person.key(s.patient)));
  expect([await read(REGISTERED), await read('tom')]).toEqual(['ok', 'forbidden']);
});
