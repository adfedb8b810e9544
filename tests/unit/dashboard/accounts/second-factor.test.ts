/** Each refusal of a wrapped root, with a fake node. The slow file beside it tries real clients and a real provider. */
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { toBase64Url, utf8 } from '#crypto';
import { hexOf, idOf, personOf } from '../fake-services.ts';
import { startTestDashboard } from '../harness.ts';

const UNLIMITED = { perSecond: 1e6, burst: 1e6 };
const { services, clock, dashboard, ask, signIn } = await startTestDashboard({
  limits: { signInRate: UNLIMITED, addressRate: UNLIMITED },
  options: { staff: { secondFactor: true } },
});
afterAll(() => dashboard.stop());

const [ada, box] = [personOf('ada'), utf8('box')];
const REFUSED = 'second-factor-required';
const setAda = (more = {}) => services.addAccount(ada, 'active', { role: 'doctor', ...more });

const post = (path: string, json: object, token?: string) =>
  ask({ method: 'POST', path: `/api/v1${path}`, json, token });

async function unlock(name: string): Promise<string> {
  const answer = (await post('/unlock', { lookup: hexOf(name) })).json();
  return answer.error?.code ?? (answer.box === toBase64Url(box) ? 'opens' : 'decoy');
}

const store = async (kind: string) =>
  post('/wraps', { lookup: hexOf(kind), kind, box: toBase64Url(box), label: 'AAAA' }, await signIn(ada));

it('withholds a professional’s root from a passphrase, and anybody’s while her role is unknown', async () => {
  setAda({ home: services.nodeId });
  for (const kind of ['passphrase', 'passkey']) await store(kind);
  expect([await unlock('passphrase'), await unlock('passkey')]).toEqual([REFUSED, 'opens']);
  setAda({ home: services.nodeId, role: 'patient' });
  expect(await unlock('passphrase')).toBe('opens');
  services.accounts.clear();
  expect(await unlock('passphrase')).toBe('unavailable');
});

describe('at the stand-in', () => {
  const [HERE, ELSEWHERE] = [['127.0.0.1'], ['192.0.2.0/24']];
  const LINKED = { account: { login: 'hers' }, guest: { login: 'hers' } };

  function arrange({ account, guest, list, isVouchedFor = true, ledger = 'none', reachable = 4 }) {
    setAda(account);
    services.lag = () => ({ ledger, isFetchingAccounts: false });
    services.current = services.statusWith(reachable);
    const found = {
      home: idOf('North Hospital'),
      list: { secondFactor: false, networks: null, ...list },
      guest: { person: ada.id, key: ada.publicKey, login: null, untilMs: clock.now() + 1, ...guest },
      wrap: { kind: 'passphrase', box },
    };
    Object.assign(services.standIn, { find: () => found, isVouchedFor: () => isVouchedFor });
  }
  beforeEach(() => arrange({}));

  it.each([
    ['all is well', {}, 'opens'],
    ['this node is behind', { ledger: 'behind' }, 'unavailable'],
    ['this node is cut off', { reachable: 1 }, 'no-quorum'],
    ['she belongs to another member', { account: { home: idOf('East Clinic') } }, 'decoy'],
    ['she is a patient', { account: { role: 'patient' } }, 'decoy'],
    ['her keys are replaced', { account: { signPublicKey: idOf('new key') } }, 'decoy'],
    ['she is suspended', { account: { state: 'suspended' } }, 'forbidden'],
    ['her login is not vouched for', { ...LINKED, isVouchedFor: false }, 'provider-elsewhere'],
    ['her entry has expired', { guest: { untilMs: clock.now() } }, 'decoy'],
    ['she is inside the listed networks', { list: { networks: HERE } }, 'opens'],
    ['she is outside them', { list: { networks: ELSEWHERE } }, REFUSED],
    ['she needs a second factor', { list: { secondFactor: true, networks: HERE } }, REFUSED],
    ['it is waived for her login', { ...LINKED, list: { secondFactor: true, networks: HERE } }, 'opens'],
    ['it is waived elsewhere', { ...LINKED, list: { secondFactor: true, networks: ELSEWHERE } }, REFUSED],
  ])('a guest’s passphrase, when %s', async (_, change, outcome) => {
    arrange(change);
    expect(await unlock('guest')).toBe(outcome);
  });

  it('a guest can add a passkey, but no passphrase', async () => {
    Object.assign(services.standIn, { isStandInOf: () => true, isStandingInFor: () => true });
    expect((await store('passkey')).status).toBe(204);
    expect((await store('passphrase')).json()).toMatchObject({ error: { facts: { why: 'set-at-home' } } });
  });
});
