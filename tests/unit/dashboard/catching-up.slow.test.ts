import { afterAll, beforeAll, expect, it } from 'vitest';
import { hexOf, personOf } from './fake-services.ts';
import { startTestDashboard, trySignIn, type TestDashboard, type TestResponse } from './harness.ts';

const [alice, applicant, unknown] = ['alice', 'applicant', 'unknown'].map((name) => personOf(name));
const WAIT = 'unavailable catching-up';
let node: TestDashboard;
let tokens: string[];

function outcomeOf(reply: TestResponse): string {
  if (reply.status < 300) return 'ok';
  const { code, facts } = reply.json().error;
  return code === 'unavailable' ? `${code} ${facts?.what}` : code;
}

beforeAll(async () => {
  node = await startTestDashboard();
  node.services.addAccount(alice, 'active');
  node.services.addAccount(applicant, 'pending');
  tokens = [await node.signIn(alice), await node.signIn(applicant)];
});
afterAll(() => node.dashboard.stop());

it.each([
  ['none', false, { read: 'ok', refusal: 'forbidden', stranger: 'unauthorized', missingWrap: 'ok' }],
  ['none', true, { read: 'ok', refusal: 'forbidden', stranger: 'unauthorized', missingWrap: WAIT }],
  ['behind', false, { read: 'ok', refusal: WAIT, stranger: WAIT, missingWrap: 'ok' }],
  ['rebuilding', false, { read: WAIT, refusal: WAIT, stranger: WAIT, missingWrap: WAIT }],
])(
  'gives no verdict on what it may lack (ledger: %s, accounts: %s)',
  async (ledger, isFetchingAccounts, expected) => {
    node.services.lag = () => ({ ledger, isFetchingAccounts });
    const post = async (path, json, token?) =>
      outcomeOf(await node.ask({ method: 'POST', path: `/api/v1${path}`, json, token }));
    const challenge = await post('/session/challenge', { person: hexOf('unknown') });
    expect({
      read: await post('/state', { keys: [hexOf('key')] }, tokens[0]),
      refusal: await post('/key-answers', { request: hexOf('request') }, tokens[1]),
      stranger: challenge === 'ok' ? outcomeOf(await trySignIn(node.ask, node.services, unknown)) : challenge,
      missingWrap: await post('/unlock', { lookup: hexOf('missing') }),
    }).toEqual(expected);
    expect(outcomeOf(await node.ask({ path: '/api/v1/status/details' }))).toBe('ok');
  },
);
