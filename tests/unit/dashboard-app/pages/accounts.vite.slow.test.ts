import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { createPasskey, supportsPasskeys } from '../../../../dashboard/app/pages/account/webauthn.ts';
import {
  loadRegistrationDraft,
  saveRegistrationDraft,
} from '../../../../dashboard/app/pages/public/registration-draft.ts';
import { safeNextPath } from '../../../../dashboard/app/pages/public/next-path.ts';
import { passphraseProblem } from '../../../../dashboard/app/pages/public/passphrase-quality.ts';
import { emptyRegistration } from '../../../../dashboard/app/pages/public/register-steps.tsx';
import { AccountState } from '../../../../dashboard/app/worker/account/state.ts';
import type { SessionView } from '../../../../dashboard/app/worker/rpc/protocol.ts';
import { FakeNetwork } from '../../sdk/support/fake-network.ts';
import { until } from '../../../until.ts';
import { nobleBackend } from '#crypto';

afterEach(() => vi.unstubAllGlobals());

it.each([
  ['phr.lakeside.example', true],
  ['localhost', true],
  ['127.0.0.1', false],
  ['[::1]', false],
])('a page at %s offers a passkey: %s', (hostname, isOffered) => {
  vi.stubGlobal('window', { PublicKeyCredential: {} });
  vi.stubGlobal('isSecureContext', true);
  vi.stubGlobal('location', { hostname });
  expect(supportsPasskeys()).toBe(isOffered);
});

it.each([
  ['a buffer', (bytes: Uint8Array) => bytes.buffer],
  ['a view', (bytes: Uint8Array) => bytes],
  ['a plain array', (bytes: Uint8Array) => [...bytes]],
])("accepts a passkey's secret given as %s", async (_, shape) => {
  const secret = Uint8Array.from({ length: 32 }, (_value, i) => i + 1);
  class Credential {
    getClientExtensionResults = () => ({ prf: { enabled: true, results: { first: shape(secret.slice()) } } });
  }
  vi.stubGlobal('PublicKeyCredential', Credential);
  vi.stubGlobal('navigator', { credentials: { create: () => Promise.resolve(new Credential()) } });
  expect(await createPasskey(new Uint8Array(32), 'maria')).toEqual({ kind: 'done', prf: secret });
});

describe('an unsubmitted application', () => {
  const answers = { ...emptyRegistration, family: 'Keller', given: 'Maria', passphrase: 'seven storks' };
  const kept = new Map<string, string>();
  beforeEach(() => {
    kept.clear();
    vi.stubGlobal('location', { protocol: 'https:' });
    vi.stubGlobal('document', { cookie: '' });
    vi.stubGlobal('history', { state: { step: 1 } });
    vi.stubGlobal('sessionStorage', {
      getItem: (name: string) => kept.get(name) ?? null,
      setItem: (name: string, value: string) => kept.set(name, value),
      removeItem: (name: string) => kept.delete(name),
    });
  });
  afterEach(() => vi.restoreAllMocks());
  const keep = async (): Promise<void> => {
    saveRegistrationDraft('patient', answers);
    await until(() => expect(kept.size).toBe(1), 1);
  };

  it('restores an unsubmitted application after a reload, without the passphrase', async () => {
    await keep();
    expect(document.cookie).toMatch(/Path=\/register; Secure; SameSite=Strict$/);
    const initial = { ...answers, passphrase: '' };
    expect(await loadRegistrationDraft('patient')).toEqual({ initial, startAt: 1 });
    // An unanswered question cannot be skipped.
    vi.stubGlobal('history', { state: { step: 4 } });
    expect(await loadRegistrationDraft('patient')).toEqual({ initial, startAt: 1 });
  });

  it('discards the draft on another form, after the browser was closed, on a fresh visit, and after 15 minutes', async () => {
    const quarterMs = 15 * 60_000;
    const ends: ['patient' | 'professional', () => void][] = [
      ['professional', () => undefined],
      ['patient', () => void vi.stubGlobal('document', { cookie: '' })],
      ['patient', () => void vi.spyOn(Date, 'now').mockReturnValue(Date.now() + quarterMs)],
      ['patient', () => void vi.stubGlobal('history', { state: null })],
    ];
    for (const [kind, happens] of ends) {
      await keep();
      happens();
      expect(await loadRegistrationDraft(kind)).toEqual({ initial: emptyRegistration, startAt: 0 });
      expect(kept.size).toBe(0);
    }
  });
});

describe('a new passphrase', () => {
  it.each([
    ['eleven char', 'short'],
    ['', 'short'],
    // Length is counted in code points, not UTF-16 units.
    ['🐎🐎🐎🐎🐎🐎', 'short'],
    ['maria.keller', 'name'],
    ['maria.keller1', 'name'],
    ['MARIA.KELLER 12', 'name'],
    ['aaaaaaaaaaaaaa', 'repeats'],
    ['abababababababab', 'repeats'],
    ['aAaAbBbBaAaAbB', 'repeats'],
    ['password1234', 'common'],
    ['P@ssw0rd!2024', 'common'],
    ['qwertyuiop123', 'common'],
    ['iloveyou forever 1999', 'common'],
    ['123456abcdef', 'common'],
    ['my secret password', 'common'],
    ['asdfghjklzxcvb', 'common'],
    ['correct horse battery staple', 'common'],
    ['Welcome to summer 2026', 'common'],
    ['patient health record', 'common'],
  ])('%j is refused: %s', (passphrase, problem) => {
    expect(passphraseProblem(passphrase, 'Maria.Keller')).toBe(problem);
  });

  it("rejects a passphrase made up of the institution's names", () => {
    const place = ['Hôpital Saint-Louis', 'lakeside'];
    expect(passphraseProblem('Lakeside2026!', 'maria', place)).toBe('common');
    expect(passphraseProblem('saint-louis 1234', 'maria', place)).toBe('common');
    expect(passphraseProblem('Lakeside2026!', 'maria')).toBeUndefined();
  });

  it.each([
    'seven storks over the mill',
    'nine geese under the bridge',
    'maria.keller and her three dogs',
    'مفتاح البيت تحت الشجرة',
    '我的猫喜欢在窗边睡觉看下雨',
    '7319 82 goldfinch 55',
  ])('%j is accepted, whatever characters it contains', (passphrase) => {
    expect(passphraseProblem(passphrase, 'maria.keller')).toBeUndefined();
  });
});

describe('the redirect after sign-in', () => {
  it.each(['/patient', '/doctor/patients/ab?x=1', '/account#top'])(
    'accepts %s as a page of this app',
    (path) => {
      expect(safeNextPath(`?next=${encodeURIComponent(path)}`)).toBe(path);
    },
  );

  it.each([
    '//evil.example',
    '/\\evil.example',
    'https://evil.example',
    'javascript:alert(1)',
    'patient',
    '/',
    '',
  ])('%s is ignored', (path) => {
    expect(safeNextPath(`?next=${encodeURIComponent(path)}`)).toBeUndefined();
    expect(safeNextPath('')).toBeUndefined();
  });
});

describe('the keys in the worker', () => {
  const network = new FakeNetwork(nobleBackend);
  const enter = () => {
    const views: SessionView[] = [];
    const state = new AccountState((view) => views.push(view));
    const client = network.client(network.person('maria'));
    const person = { id: 'ab'.repeat(32), role: 'patient', state: 'active', name: 'Maria' } as const;
    state.enter({ client, person });
    return { state, views, client };
  };

  it("gives a call that is still running its own user's keys, but never the next user's", () => {
    const { state, client } = enter();
    const { person } = state.signedIn;
    const signedIn = state.forCaller();
    state.lock();
    state.enter({ client, person });
    expect(signedIn().person).toBe(person);
    state.leave();
    state.enter({ client, person: { ...person, id: 'cd'.repeat(32) } });
    expect(signedIn).toThrow(expect.objectContaining({ code: 'no-keys' }));
  });

  it.each(['lock', 'leave'] as const)(
    'calling %s() wipes the keys, so that they can no longer be used',
    (act) => {
      const { state, client } = enter();
      const { keys } = client;
      client.vault.keyrings.push({
        patient: keys.id,
        boxes: [],
        seeds: [{ category: 'laboratory', generation: 0, seed: new Uint8Array(32).fill(7) }],
        kits: [],
        devices: [],
        isPublished: true,
      });
      state[act]();
      const secrets = [keys.root, keys.sign.secretKey, keys.seal.secretKey, keys.delegate.secret];
      for (const secret of [...secrets, client.vault.keyrings[0]!.seeds[0]!.seed]) {
        expect(secret.every((byte) => byte === 0)).toBe(true);
      }
      expect(() => state.signedIn).toThrow(expect.objectContaining({ code: 'no-keys' }));
    },
  );

  it("locking discards the keys, and keeps only the user's name and the reason for the lock", () => {
    const { state, views } = enter();
    state.lock('ended');
    expect(state.view).toEqual({ kind: 'locked', name: 'Maria', reason: 'ended' });
    state.lock('idle');
    expect(state.view).toEqual({ kind: 'locked', name: 'Maria', reason: 'ended' });
    state.leave();
    expect(views.map(({ kind }) => kind)).toEqual(['signed-in', 'locked', 'signed-out']);
  });

  it('locks the keys when another person signs in from another tab, but not when the same person does', async () => {
    const { state } = enter();
    const other = new BroadcastChannel('phr-session');
    other.postMessage('ab'.repeat(32));
    other.postMessage('cd'.repeat(32));
    await expect.poll(() => state.view).toMatchObject({ kind: 'locked', reason: 'other-person' });
    other.close();
  });
});
