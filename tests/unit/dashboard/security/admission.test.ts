/** Each condition under which the provider or a stand-in admits an account. `openid.slow` tries a real provider. */
import { describe, expect, it } from 'vitest';
import { admit, isStillAdmitted } from '../../../../dashboard/openid/admission.ts';
import { openIdHandlers } from '../../../../dashboard/openid/handlers.ts';
import { idOf } from '../fake-services.ts';

const [HERE, ELSEWHERE] = [idOf('north'), idOf('east')];
const ADA = { id: idOf('ada'), role: 'doctor', state: 'active', home: HERE, login: 'hers' };

/** Ada's browser has signed in at a provider that works, and her node stands in for nobody. */
function nodeWith({
  user = 'hers',
  verdict = 'confirmed',
  isRecent = true,
  isDown = false,
  required = true,
  isVouchedFor = false,
  isStandingIn = false,
  admitted = user,
  secondFactor = true,
  ip = '192.0.2.1',
}) {
  const standIn = { isVouchedFor: () => isVouchedFor, isStandingInFor: () => isStandingIn };
  return {
    services: { nodeId: HERE, standIn, staffPolicies: { of: () => undefined } },
    provider: {
      options: { required },
      monitor: { check: async () => verdict, refusals: () => [] },
      health: { isDown, refresh: async () => {} },
      userOf: () => (user ? { login: user } : undefined),
      isRecent: () => isRecent,
    },
    sessions: { use: () => ({ admission: { login: admitted } }) },
    staff: { secondFactor, outageNetworks: ['192.0.2.0/24'] },
    call: { openIdCookie: () => undefined, provenIp: () => ip },
  };
}

const GUEST = { isVouchedFor: true, isStandingIn: true };
const [AWAY, UNLINKED] = [{ home: ELSEWHERE }, { login: null }];

it.each([
  ['her own sign-in', {}, {}, { login: 'hers' }],
  ['a colleague’s sign-in', {}, { user: 'his' }, 'provider-required'],
  ['a login that the provider refuses', {}, { verdict: 'refused' }, 'provider-refused'],
  ['an outage after a recent sign-in', {}, { user: '', verdict: 'unreachable' }, { login: 'hers' }],
  [
    'an outage after an old one',
    {},
    { user: '', verdict: 'unreachable', isRecent: false },
    'provider-unavailable',
  ],
  ['another institution’s account', AWAY, {}, 'provider-elsewhere'],
  ['a guest', AWAY, GUEST, { isGuest: true }],
  ['a suspended guest', { ...AWAY, state: 'suspended' }, GUEST, 'provider-elsewhere'],
  ['a guest for whom nobody vouches', AWAY, { ...GUEST, isVouchedFor: false }, 'provider-elsewhere'],
  ['a guest whose node is back', AWAY, { ...GUEST, isStandingIn: false }, 'provider-elsewhere'],
  ['an unlinked account with a sign-in', UNLINKED, {}, { login: 'hers' }],
  ['an unlinked account with a refused one', UNLINKED, { verdict: 'refused' }, 'provider-required'],
  ['an unlinked account where no link is required', UNLINKED, { user: '', required: false }, {}],
  ['an unlinked applicant', { ...UNLINKED, state: 'pending' }, { user: '' }, {}],
])('admission for %s', async (_, account, change, outcome) => {
  const node = nodeWith(change);
  const admission = admit(node, { ...ADA, ...account }, { ...node.call, client: 'page' });
  expect(await admission.catch(({ code }) => code)).toEqual(outcome);
});

it.each([
  [{ login: 'hers' }, false, true],
  [{ login: 'his' }, true, false],
  [{ isGuest: true }, true, true],
  [{ isGuest: true }, false, false],
])(
  'a linked account keeps a session with %o, if vouching for her is %s: %s',
  (admission, isVouchedFor, keeps) => {
    expect(isStillAdmitted(nodeWith({ isVouchedFor }).services, ADA, admission)).toBe(keeps);
  },
);

describe('the pages', () => {
  function ask(path: string, account: object, change: object = {}) {
    const node = nodeWith(change);
    const actor = { kind: 'account', account: { ...ADA, ...account } };
    return openIdHandlers(node)[`GET ${path}`]({ ...node.call, actor }).value;
  }

  it.each([
    ['an unlinked account', UNLINKED, {}, [true, 'hers']],
    ['a linked one', {}, {}, [false, undefined]],
    ['an applicant', { ...UNLINKED, state: 'pending' }, {}, [false, 'hers']],
    ['another institution’s account', { ...UNLINKED, ...AWAY }, {}, [false, 'hers']],
    ['a session that another login opened', UNLINKED, { admitted: 'his' }, [true, undefined]],
  ])('are told whether and to which login they can link %s', (_, account, change, expected) => {
    const { isLinkable, loginToLink } = ask('/openid', account, change);
    expect([isLinkable, loginToLink]).toEqual(expected);
  });

  it.each([
    [{ isDown: true }, true],
    [{ isDown: false }, undefined],
    [{ isDown: true, ip: '198.51.100.7' }, undefined],
    [{ isDown: true, secondFactor: false }, undefined],
  ])('are told of a waiver only in an outage, and inside the institution: %o', (change, isWaived) => {
    expect(ask('/openid', {}, change).provider.waivesSecondFactor).toBe(isWaived);
  });

  it('show refused logins only to this institution’s administrators', () => {
    expect(ask('/openid/refusals', { role: 'administrator' })).toEqual({ refusals: [] });
    for (const account of [{}, { role: 'administrator', ...AWAY }])
      expect(() => ask('/openid/refusals', account)).toThrow(expect.objectContaining({ code: 'forbidden' }));
  });
});
