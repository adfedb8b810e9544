/** Each refusal of a wrapped root, with a fake node. The slow file beside it tries real clients and a real provider. */
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { toBase64Url, utf8 } from '#crypto';
import { GuestLists } from '../../../../dashboard/accounts/guest-list.ts';
import { accountHandlers } from '../../../../dashboard/accounts/handlers.ts';
import { canGainHardeners } from '../../../../dashboard/accounts/pilot-passphrases.ts';
import { requireSecondFactor } from '../../../../dashboard/accounts/second-factor.ts';
import { backend, hexOf, idOf, personOf } from '../fake-services.ts';
import { startTestDashboard } from '../harness.ts';

const UNLIMITED = { perSecond: 1e6, burst: 1e6 };
const { services, clock, dashboard, ask, signIn, signed } = await startTestDashboard({
  limits: { signInRate: UNLIMITED, addressRate: UNLIMITED },
  options: { staff: { secondFactor: true } },
});
afterAll(() => dashboard.stop());

const [ada, box] = [personOf('ada'), utf8('box')];
const REFUSED = 'second-factor-required';
const setAda = (more = {}) => services.addAccount(ada, 'active', { role: 'doctor', ...more });

const post = (path: string, json: object, token?: string) =>
  ask({ method: 'POST', path: `/api/v1${path}`, json, token });

async function unlock(name: string, token?: string): Promise<string> {
  const answer = (await post('/unlock', { lookup: hexOf(name) }, token)).json();
  return answer.error?.code ?? (answer.box === toBase64Url(box) ? 'opens' : 'decoy');
}

const store = async (kind: string) =>
  post(
    '/wraps',
    await signed(ada, { lookup: hexOf(kind), kind, box: toBase64Url(box), label: 'AAAA' }),
    await signIn(ada),
  );

it('withholds a professional’s root from a passphrase, and anybody’s while her role is unknown', async () => {
  setAda({ home: services.nodeId });
  for (const kind of ['passphrase', 'passkey']) await store(kind);
  expect([await unlock('passphrase'), await unlock('passkey')]).toEqual([REFUSED, 'opens']);
  setAda({ home: services.nodeId, role: 'patient' });
  expect(await unlock('passphrase')).toBe('opens');
  services.accounts.clear();
  expect(await unlock('passphrase')).toBe('unavailable');
});

it('takes only the owner’s own session for a second factor', async () => {
  const bea = personOf('bea');
  setAda({ home: services.nodeId });
  services.addAccount(bea);
  await store('passphrase');
  const unlockAs = async (person) => await unlock('passphrase', await signIn(person));
  expect([await unlockAs(ada), await unlockAs(bea)]).toEqual(['opens', REFUSED]);
});

it.each([
  ['her own sign-in', {}, { login: 'hers' }, 'met'],
  ['a colleague’s sign-in', {}, { login: 'his' }, REFUSED],
  ['her admission in an outage', {}, { admitted: 'hers' }, 'waived'],
  ['a colleague’s admission', {}, { admitted: 'his' }, REFUSED],
  ['her admission after a suspension', { state: 'suspended' }, { admitted: 'hers' }, REFUSED],
  ['a kind of credential that this release does not know', {}, { kind: 'later' }, REFUSED],
])('the second factor, with %s', (_, account, change, outcome) => {
  const staff = { secondFactor: true, outageNetworks: ['192.0.2.1'] };
  const owner = { role: 'doctor', state: 'active', home: services.nodeId, login: 'hers', ...account };
  const attempt = { kind: 'passphrase', owner, provenIp: () => '192.0.2.1', ...change };
  const decide = async () => requireSecondFactor({ services, staff }, attempt);
  return expect(decide().catch(({ code }) => code)).resolves.toBe(outcome);
});

it.each([
  ['a doctor without a passkey', {}, [1, 0]],
  ['a linked one', { login: 'hers' }, [0, 1]],
  ['a patient', { role: 'patient' }, [0, 0]],
  ['a refused applicant', { state: 'refused' }, [0, 0]],
])('the staff report counts %s as stopped or as linked: %o, %o', async (_, account, counts) => {
  const cy = personOf('cy');
  services.addAccount(cy, 'active', { home: services.nodeId });
  const wrap = { lookup: hexOf('cy'), kind: 'passphrase', box: toBase64Url(box), label: 'AAAA' };
  await post('/wraps', await signed(cy, wrap), await signIn(cy));
  services.addAccount(cy, 'active', { role: 'doctor', ...account });
  const request = toBase64Url(services.selfSealer.seal(utf8(''), utf8(String(clock.now()))));
  const { passphraseOnly, linkedOnly } = (await post('/staff/report', { request })).json();
  expect([passphraseOnly, linkedOnly]).toEqual(counts);
});

describe('a client is asked to renew a passphrase', () => {
  const PRESENT = { connected: true };

  it.each([
    ['that the stand-in can get no wrap of', {}, true],
    ['of a patient', { account: { role: 'patient' } }, false],
    ['of a guest', { account: { home: idOf('East Clinic') } }, false],
    ['that is a passkey', { kind: 'passkey' }, false],
    ['that nobody has hardened', { hardeners: 0 }, false],
    ['that the stand-in has', { hardened: [{}] }, false],
    ['while a member is away', { member: { connected: false } }, false],
    ['while a member hangs', { member: { ...PRESENT, silence: 'unresponsive' } }, false],
  ])(
    '%s: %o',
    (_, { account, kind = 'passphrase', hardeners = 1, hardened = [], member = PRESENT }, isAsked) => {
      const lists = new GuestLists({
        services: {
          nodeId: services.nodeId,
          account: () => ({ role: 'doctor', home: services.nodeId, ...account }),
          standInFeed: { evaluators: () => [idOf('south')] },
          status: () => ({ validators: [member] }),
        },
        wraps: {
          describe: () => ({ kind }),
          countHardeners: () => hardeners,
          listHardenedBy: () => hardened,
        },
      });
      expect(lists.wantsRenewal(idOf('lookup'))).toBe(isAsked);
    },
  );

  it.each([
    [PRESENT, 1, true],
    [PRESENT, 0, false],
    [PRESENT, 2, false],
    [{ ...PRESENT, self: true }, 1, false],
    [{ connected: false }, 1, false],
    [{ ...PRESENT, silence: 'unresponsive' }, 1, false],
  ])('in a pilot with a second member that is %o, if %i hardened it: %s', (member, hardeners, isAsked) => {
    const status = { pilot: {}, validators: [PRESENT, member] };
    expect(canGainHardeners(status, { countHardeners: () => hardeners }, idOf('lookup'))).toBe(isAsked);
  });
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

  it('her institution’s newer policy needs a second factor that its list does not', async () => {
    using _policy = vi.spyOn(services.staffPolicies, 'of').mockReturnValue({ secondFactor: true });
    expect(await unlock('guest')).toBe(REFUSED);
  });

  it.each([
    ['a guest whose node is back', {}, true],
    ['a linked guest whose node is back', { login: 'hers' }, false],
    ['a linked applicant', { login: 'hers', state: 'pending' }, true],
    ['a linked researcher', { login: 'hers', role: 'researcher' }, true],
  ])('%s may add a passphrase: %o, %s', async (_, account, mayAdd) => {
    const standIn = { isStandInOf: () => true, isStandingInFor: () => false };
    const deps = {
      services: { standIn, chainId: services.chainId, nodeId: services.nodeId },
      backend,
      challenges: { redeem: () => 'redeemed' },
      wraps: { list: () => [], put: () => 'kept', noteNumber() {} },
      guests: { passphrasesOf: () => [], added() {} },
      guestLists: { isOwnStaff: () => false },
      clock,
    };
    const actor = {
      kind: 'account',
      account: { id: ada.id, signPublicKey: ada.publicKey, role: 'doctor', state: 'active', ...account },
    };
    const body = await signed(ada, { lookup: hexOf('new'), kind: 'passphrase', box: 'AAAA', label: 'AAAA' });
    const added = accountHandlers(deps)['POST /wraps']({ actor, body });
    await expect(
      added.then(
        () => true,
        ({ facts }) => facts.why !== 'set-at-home',
      ),
    ).resolves.toBe(mayAdd);
  });

  it('a guest can add a passkey, but no passphrase', async () => {
    Object.assign(services.standIn, { isStandInOf: () => true, isStandingInFor: () => true });
    expect((await store('passkey')).status).toBe(204);
    expect((await store('passphrase')).json()).toMatchObject({ error: { facts: { why: 'set-at-home' } } });
  });
});
