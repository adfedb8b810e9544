import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { HOUR_MS, MINUTE_MS } from '#base';
import { utf8 } from '#crypto';
import { GuestCredentials } from '../../../../dashboard/accounts/guest-credentials.ts';
import { WrapStore } from '../../../../dashboard/accounts/wrap-store.ts';
import { CredentialChanges } from '../../../../node/network/credential-changes.ts';
import { NetworkError } from '../../../../node/network/network-error.ts';
import { backend, hexOf, idOf } from '../fake-services.ts';
import { ManualClock, recordingLogger } from '../harness.ts';

const NAMES = ['north', 'east'];
let clock: ManualClock;
let ada;
let link: 'up' | 'down' | 'slow';
let north: { aheadMs: number; isFetchingAccounts: boolean };
let nodes;

const failure = () => new NetworkError('timeout');

function startNode(name: string) {
  const other = NAMES.find((one) => one !== name)!;
  const node = { wraps: new WrapStore(':memory:', backend.random(32)), sessions: { endOthers: vi.fn() } };
  const credentialChanges = new CredentialChanges({
    handle: (_, answer) => Object.assign(node, { answer }),
    connected: () => (link === 'down' ? [] : [idOf(other)]),
    request: (_to, _protocol, bytes) =>
      link === 'up' ? nodes[other].answer(idOf(name), bytes) : Promise.reject(failure()),
  });
  const services = {
    nodeId: idOf(name),
    credentialChanges,
    account: () => ada,
    lag: () => ({ ledger: 'none', isFetchingAccounts: name === 'north' && north.isFetchingAccounts }),
    status: () => ({ validators: [{ id: hexOf(other), connected: link !== 'down' }] }),
  };
  const ownClock = {
    now: () => clock.now() + (name === 'north' ? north.aheadMs : 0),
    setTimeout: (fn, ms) => clock.setTimeout(fn, ms),
  };
  const guests = new GuestCredentials({ ...node, services, clock: ownClock, logger: recordingLogger() });
  guests.start();
  return Object.assign(node, { guests, credentialChanges });
}

function store(at: string, kind, lookup: Uint8Array): void {
  const { wraps, guests } = nodes[at];
  const [earlier, box] = [guests.passphrasesOf(ada), utf8('box')];
  const hardened = kind === 'passphrase' ? [{ lookup: idOf('hardened'), box }] : [];
  wraps.put(ada.id, { lookup, kind, box, label: utf8('') }, clock.now(), hardened);
  void guests.added(ada, lookup, kind, earlier);
}

function add(at: string, ...kinds): void {
  for (const kind of kinds) store(at, kind, idOf(kind));
}

const removed = (at: string, kind) => nodes[at].guests.removed(ada, idOf(kind ?? 'former'), kind);

async function keptAfter(ms: number, at = 'east'): Promise<string[]> {
  await setImmediate();
  clock.advance(ms);
  await setImmediate();
  return nodes[at].wraps
    .list(ada.id)
    .map(({ kind }) => kind)
    .toSorted();
}

const ALL = ['passkey', 'passphrase', 'recovery-code'];

beforeEach(async () => {
  clock = new ManualClock();
  ada = { id: idOf('ada'), role: 'doctor', home: idOf('north') };
  link = 'up';
  north = { aheadMs: 0, isFetchingAccounts: false };
  nodes = Object.fromEntries(NAMES.map((name) => [name, startNode(name)]));
  await setImmediate();
});
afterEach(() => {
  for (const { guests, wraps } of Object.values(nodes)) {
    guests.stop();
    wraps.close();
  }
});

it.each([
  ['doctor', 'passphrase'],
  ['administrator', 'passkey'],
  ['patient', 'passphrase'],
])('a %s who removes a %s at home loses what she left at another member', async (role, kind) => {
  ada.role = role;
  add('east', ...ALL);
  removed('north', 'recovery-code');
  expect(await keptAfter(HOUR_MS)).toEqual(ALL);
  removed('north', kind);
  expect(await keptAfter(1_000)).toEqual(['recovery-code']);
  expect(nodes.east.sessions.endOthers).toHaveBeenCalledWith(hexOf('ada'), '');
  add('east', 'passphrase');
  expect(await keptAfter(HOUR_MS)).toContain('passphrase');
});

it('gives another member only a patient’s own boxes that her root key opens', async () => {
  add('east', ...ALL);
  const find = (kind, person = ada.id) => nodes.north.credentialChanges.findBox(person, idOf(kind));
  expect(await find('recovery-code')).toBeUndefined();
  ada.role = 'patient';
  expect(await Promise.all(ALL.map((kind) => find(kind)))).toEqual([undefined, undefined, utf8('box')]);
  expect(await find('recovery-code', idOf('bo'))).toBeUndefined();
  link = 'slow';
  expect(await find('recovery-code')).toBeUndefined();
});

it('a member that missed the change learns of it before the credential is used', async () => {
  add('east', 'passphrase');
  link = 'down';
  await keptAfter(1);
  removed('north', 'passphrase');
  expect(await keptAfter(HOUR_MS)).toEqual(['passphrase']);
  link = 'up';
  await nodes.east.guests.review(idOf('passphrase'));
  expect(nodes.east.wraps.find(idOf('passphrase')).isKnown).toBe(false);
});

it.each([
  ['doctor', 'up', ['passkey', 'recovery-code']],
  ['doctor', 'slow', ALL],
  ['patient', 'up', ALL],
])('what a %s sets during an outage, once her node is back (%s)', async (role, back, kept) => {
  ada.role = role;
  link = 'down';
  add('east', ...ALL);
  expect(await keptAfter(HOUR_MS)).toEqual(ALL);
  link = back;
  expect(await keptAfter(MINUTE_MS)).toEqual(kept);
  expect(nodes.east.sessions.endOthers).not.toHaveBeenCalled();
});

it.each([
  { was: 'lasting', id: 'passphrase', kept: ['passphrase'] },
  { was: 'lasting', id: 'another', kept: ['passphrase'] },
  { was: 'temporary', id: 'another', kept: [] },
  { was: 'changed at home', id: 'passphrase', kept: [] },
  { was: 'changed at home', id: 'another', kept: [] },
])('a passphrase that is hardened again during an outage stays $was (id: $id)', async ({ was, id, kept }) => {
  if (was === 'temporary') link = 'down';
  add('east', 'passphrase');
  await keptAfter(1);
  link = 'down';
  if (was === 'changed at home') removed('north', 'passphrase');
  await keptAfter(1);
  store('east', 'passphrase', idOf(id));
  expect(await keptAfter(HOUR_MS)).toEqual(['passphrase']);
  link = 'up';
  expect(await keptAfter(MINUTE_MS)).toEqual(kept);
});

it('a passphrase that was temporary once lasts if she removes it and later sets it again', async () => {
  link = 'down';
  add('east', 'passphrase');
  await keptAfter(1);
  nodes.east.wraps.remove(ada.id, idOf('passphrase'));
  removed('east', 'passphrase');
  link = 'up';
  add('east', 'passphrase');
  expect(await keptAfter(HOUR_MS)).toEqual(['passphrase']);
});

it('a patient who has moved keeps her former passphrase until she changes the new one', async () => {
  ada.role = 'patient';
  add('north', 'passphrase');
  ada.home = idOf('east');
  expect(await keptAfter(HOUR_MS, 'north')).toEqual(['passphrase']);
  removed('east', 'passphrase');
  expect(await keptAfter(1_000, 'north')).toEqual([]);
});

it('a change at another member deletes nothing at home', async () => {
  add('north', 'passphrase');
  await keptAfter(1);
  removed('east', 'passphrase');
  expect(await keptAfter(HOUR_MS, 'north')).toEqual(['passphrase']);
});

it.each([-5, 5, 10_000])(
  'a change counts from when it was made, with the home clock %i hours ahead',
  async (hours) => {
    north.aheadMs = hours * HOUR_MS;
    add('east', 'passphrase');
    await keptAfter(1);
    removed('north', 'passphrase');
    expect(await keptAfter(1_000)).toEqual([]);
    add('east', 'passphrase');
    expect(await keptAfter(MINUTE_MS)).toEqual(['passphrase']);
  },
);

it('a change that a corrected clock has left in the future does not end later credentials', async () => {
  add('east', 'passkey');
  await keptAfter(1);
  north.aheadMs = 10_000 * HOUR_MS;
  removed('north', 'passphrase');
  north.aheadMs = 0;
  expect(await keptAfter(MINUTE_MS)).toEqual([]);
  add('east', 'passphrase');
  expect(await keptAfter(HOUR_MS)).toEqual(['passphrase']);
});

it.each(['down', 'up'])(
  'a passphrase lasts until her node has its accounts (set with the link %s)',
  async (was) => {
    [link, north.isFetchingAccounts] = [was, true];
    add('east', 'passphrase');
    link = 'up';
    expect(await keptAfter(HOUR_MS)).toEqual(['passphrase']);
    expect(nodes.east.guests.isTemporary(idOf('passphrase'))).toBe(true);
    north.isFetchingAccounts = false;
    expect(await keptAfter(MINUTE_MS)).toEqual([]);
  },
);

it('a patient who has moved keeps her only passphrase when she removes a passkey', async () => {
  ada.role = 'patient';
  add('north', 'passphrase', 'passkey');
  ada.home = idOf('east');
  await keptAfter(HOUR_MS);
  removed('east', 'passkey');
  expect(await keptAfter(1_000, 'north')).toEqual(['passphrase']);
  add('east', 'passphrase');
  removed('east', 'passkey');
  expect(await keptAfter(MINUTE_MS, 'north')).toEqual([]);
});

it('the removal that ends a renewal is no change', async () => {
  add('east', 'passphrase');
  await keptAfter(1);
  removed('north', undefined);
  expect(await keptAfter(HOUR_MS)).toEqual(['passphrase']);
});
