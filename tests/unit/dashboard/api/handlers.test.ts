import { afterAll, beforeEach, expect, it, vi } from 'vitest';
import { linkOf, toBase64Url, utf8 } from '#crypto';
import { ServiceError } from '#node/services';
import { accountOf, decodeBase64Field, linkFrom } from '../../../../dashboard/api/handler-types.ts';
import { hexOf, personOf } from '../fake-services.ts';
import { startTestDashboard, transactionOf, type TestResponse } from '../harness.ts';

const { services, dashboard, ask, signIn } = await startTestDashboard();
afterAll(() => dashboard.stop());
const maria = personOf('maria');
services.addAccount(maria);
const token = await signIn(maria);
beforeEach(() => void (services.calls.length = 0));

const outcomeOf = (reply: TestResponse): string => (reply.status < 300 ? 'ok' : reply.json().error.code);
const post = async (path: string, json: object) =>
  outcomeOf(await ask({ method: 'POST', path: `/api/v1${path}`, json, token }));
const called = () => services.calls.map(({ name }) => name);

it.each([
  ['access.report', 'maria', 'ok', ['submit', 'submit']],
  ['access.report', 'bob', 'forbidden', []],
  ['access.request', 'maria', 'malformed', []],
])('a batch of reports with %s by %s is %s', async (kind, sender, outcome, calls) => {
  const transactions = [transactionOf('access.report', 'maria'), transactionOf(kind, sender)].map(
    ({ transaction }) => transaction,
  );
  expect([await post('/reports', { transactions }), called()]).toEqual([outcome, calls]);
});

it.each([
  ['linked', 'ok', ['putBlocks', 'submit']],
  ['other', 'malformed', []],
])('a registration stores only the profile that it links (%s)', async (text, outcome, calls) => {
  const described = {
    sender: maria.id,
    kind: 'person.register',
    profile: String(linkOf('raw', utf8('linked'))),
  };
  using _describe = vi.spyOn(services, 'describe').mockReturnValue(described);
  const json = { ...transactionOf('person.register', 'maria'), profile: toBase64Url(utf8(text)) };
  expect([await post('/transactions', json), called()]).toEqual([outcome, calls]);
});

it('reads nothing outside the account’s read scope', async () => {
  using _scope = vi.spyOn(services, 'requireReadScope').mockRejectedValueOnce(new ServiceError('forbidden'));
  const read = async () => [await post('/state', { keys: [hexOf('key')] }), called()];
  expect(await read()).toEqual(['forbidden', []]);
  expect(await read()).toEqual(['ok', ['read']]);
});

it.each([
  ['/ledger/128', 'ok'],
  ['/ledger/129', 'not-found'],
  ['/ledger/0', 'malformed'],
  ['/ledger/1e2', 'malformed'],
  ['/unknown', 'not-found'],
])('%s is %s', async (path, outcome) => {
  expect(outcomeOf(await ask({ path: `/api/v1${path}`, token }))).toBe(outcome);
});

it('does not answer for a missing script with a page', async () => {
  expect(outcomeOf(await ask({ path: '/assets/main.0000000.js' }))).toBe('not-found');
});

it('has no head before the first block', async () => {
  using _head = vi.spyOn(services, 'head').mockReturnValue(undefined);
  expect(outcomeOf(await ask({ path: '/api/v1/head', token }))).toBe('not-found');
});

it.each([
  ['a caller without a session', () => accountOf({ kind: 'stranger' }), { code: 'unauthorized' }],
  ['a field that is not base64url', () => decodeBase64Field('!', 'box'), { facts: { field: 'box' } }],
  [
    'a field of another length',
    () => decodeBase64Field('AAAA', 'box', 4),
    { facts: { field: 'box', bytes: 4 } },
  ],
  ['a link that is none', () => linkFrom('none'), { facts: { field: 'cid' } }],
])('a handler refuses %s', (_, read, refusal) => {
  expect(read).toThrow(expect.objectContaining(refusal));
});

it('names the encoding of a body that does not parse', async () => {
  const headers = { 'content-type': 'application/json' };
  const reply = await ask({ method: 'POST', path: '/api/v1/state', body: '{', headers, token });
  expect(reply.json()).toMatchObject({ error: { code: 'malformed', facts: { encoding: 'json' } } });
});
