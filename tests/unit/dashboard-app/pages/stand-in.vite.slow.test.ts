// @vitest-environment happy-dom
import { afterEach, expect, it } from 'vitest';
import { UnlockForm } from '../../../../dashboard/app/pages/public/unlock-form.tsx';
import { SignInNotice, StandInBanner } from '../../../../dashboard/app/pages/stand-in/notices.tsx';
import { connectionState, networkStatus } from '../../../../dashboard/app/state/network.ts';
import { session } from '../../../../dashboard/app/state/session.ts';
import { STAND_IN } from '../../../../dashboard/app/state/stand-in-memory.ts';
import { watchStandIn } from '../../../../dashboard/app/state/stand-in.ts';
import { fill, screen, settle, show, submit, worker } from './dom.ts';

const EAST = { name: 'east', url: 'https://east.example' };
const NORTH = { member: '01', name: 'north', url: 'https://north.example' };
const signIn = (role: string, more = {}) =>
  settle(() => (session.value = { kind: 'signed-in', person: { id: '02', role, state: 'active', ...more } }));

watchStandIn();
afterEach(() => {
  networkStatus.value = undefined;
  connectionState.value = 'waiting';
  localStorage.clear();
});

it.each([
  [{ name: 'east', fault: 'starting' }, true],
  [{ name: 'east', fault: 'no-consent' }, false],
  [undefined, false],
])('after the status %j, the stand-in is remembered: %s', (standIn, isKept) => {
  networkStatus.value = { standIn: EAST };
  networkStatus.value = { standIn };
  expect(localStorage.getItem(STAND_IN) !== null).toBe(isKept);
});

it.each([
  ['doctor', 'lost', {}, true],
  ['patient', 'lost', {}, false],
  ['doctor', 'connected', { condition: 'stopped', reachable: 1 }, true],
  ['doctor', 'connected', { condition: 'stopped', reachable: 2 }, false],
  ['doctor', 'connected', { condition: 'working', reachable: 4 }, false],
])(
  'a %s whose connection is %s, at %j, is offered the stand-in: %s',
  async (role, state, status, isOffered) => {
    networkStatus.value = { standIn: EAST, ...status };
    connectionState.value = state;
    await signIn(role);
    await show(StandInBanner);
    expect(screen.queryByRole('link')?.origin).toBe(isOffered ? EAST.url : undefined);
  },
);

it.each([
  [true, 'You’re working at east while north’s system is down.'],
  [false, 'Return to north'],
])('tells a guest where she is (her node is away: %s), and nobody else', async (isActive, text) => {
  networkStatus.value = { name: 'east', standsInFor: [{ ...NORTH, isActive }] };
  await signIn('doctor');
  const banner = await show(StandInBanner);
  expect(banner.text()).toBe('');
  await signIn('doctor', { guest: { home: '01', draftOwner: '03', prefixes: [] } });
  expect(banner.text()).toContain(text);
});

it.each([
  [true, 'Use your usual account name and passphrase'],
  [false, 'Passphrases from north don’t work here now'],
])('tells guests how to sign in (their list has passphrases: %s)', async (hasPassphrases, text) => {
  networkStatus.value = { name: 'east', standsInFor: [{ ...NORTH, isActive: true, hasPassphrases }] };
  expect((await show(SignInNotice)).text()).toContain(text);
});

it.each([
  [{ kind: 'signed-out' }, true],
  [{ kind: 'locked', name: 'Eva', reason: 'idle' }, false],
])('links to the page for a recovery code, unless a lock would cover it: %j', async (state, isLinked) => {
  networkStatus.value = { name: 'east', standsInFor: [{ ...NORTH, isActive: true }] };
  await settle(() => (session.value = state));
  await show(SignInNotice);
  expect(screen.queryByRole('link') !== null).toBe(isLinked);
});

it.each([
  [false, 'with your usual account name and passphrase, or with your recovery code'],
  [true, 'Your passphrase won’t work'],
])(
  'a dead node’s page says how to sign in (passphrases are refused: %s)',
  async (refusesPassphrases, text) => {
    networkStatus.value = { standIn: { ...EAST, refusesPassphrases } };
    connectionState.value = 'lost';
    expect((await show(SignInNotice)).text()).toContain(text);
  },
);

it.each([
  [true, 'open-failed', {}, 'Sign in with your recovery code instead'],
  [true, 'unreachable', { what: 'passphrase-upgrade' }, 'Sign in with your recovery code instead'],
  [false, 'open-failed', {}, 'only while its system is down'],
  [true, 'second-factor-required', { why: 'network' }, 'only from your institution’s own network'],
  [true, 'provider-elsewhere', {}, 'hasn’t admitted you recently'],
])('explains a refusal at a stand-in (active: %s, %s)', async (isActive, code, facts, text) => {
  await settle(() => (networkStatus.value = { name: 'east', standsInFor: [{ ...NORTH, isActive }] }));
  worker.fail('account.unlock', code, { facts, reason: facts['what'] });
  const form = await show(UnlockForm);
  await fill('Account name', 'ada');
  await fill('Passphrase', 'nine lanterns');
  await submit();
  expect(form.text()).toContain(text);
});
