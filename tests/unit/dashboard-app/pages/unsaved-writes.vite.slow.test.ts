import { queryObjects } from 'node:v8';
import { act } from 'preact/test-utils';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { useAddPasskey } from '../../../../dashboard/app/pages/account/use-add-passkey.ts';
import { session } from '../../../../dashboard/app/state/session.ts';
import { refreshUnsavedWrites, unsavedWrites } from '../../../../dashboard/app/state/unsaved-writes.ts';
import { useAction } from '../../../../dashboard/app/state/use-action.ts';
import { unsavedWriteCalls } from '../../../../dashboard/app/worker/browser-store/unsaved-writes.ts';
import { CallError } from '../../../../dashboard/app/worker/rpc/call-error.ts';
import { call } from '../../../../dashboard/app/worker/rpc/call.ts';
import { useBrowserStorage, type BrowserStorage } from '../../sdk/scale/browser-storage.ts';
import { mountHook } from './hooks.ts';

vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({ call: vi.fn() }));

let disk: BrowserStorage;
let storage: Disposable;
let client: object | undefined;
const sent: PromiseWithResolvers<unknown>[] = [];

async function signIn(seed: number): Promise<void> {
  const bytes = new Uint8Array(32).fill(seed);
  client = { chainId: new Uint8Array(32), keys: { id: bytes, root: bytes } };
  session.value = { kind: 'signed-in', person: { id: toHex(bytes) } };
  await refreshUnsavedWrites();
}

function lock(): void {
  client = undefined;
  session.value = { kind: 'locked', name: '', reason: 'switch' };
}

const openForm = (name = 'patient.revokeShare') =>
  mountHook(() => useAction(name, { title: 'Stop sharing' }));

/** Returns a function that answers the call, with an error code or else with success. */
async function submit(form, input: object = { grant: 'a' }) {
  const done = form.current.run(input);
  const { resolve, reject } = await vi.waitUntil(() => sent.pop(), { interval: 1 });
  return (code?: string, reason?: string) =>
    act(async () => {
      if (code === undefined) resolve({});
      else reject(new CallError({ code, reason, facts: {} }));
      await done;
    });
}

async function states(): Promise<string[]> {
  await refreshUnsavedWrites();
  return unsavedWrites.value.map(({ isRunning }) => (isRunning ? 'running' : 'unsaved'));
}

beforeEach(async () => {
  vi.stubGlobal('document', { querySelector: () => null });
  vi.stubGlobal('navigator', {});
  vi.stubGlobal('location', { pathname: '/patient/sharing', search: '' });
  vi.mocked(call).mockImplementation(async (name, input) => {
    if (name in unsavedWriteCalls)
      return await unsavedWriteCalls[name]({ signedIn: () => ({ client }) }, input);
    sent.push(Promise.withResolvers());
    return await sent.at(-1)!.promise;
  });
  disk = new Map();
  storage = useBrowserStorage(disk);
  lock();
  await signIn(1);
  return () => storage[Symbol.dispose]();
});

it('keeps no client, and so no decrypted chart, after a lock', async () => {
  class DecryptedChart {
    text = 'Penicillin';
  }
  const charts = () => queryObjects(DecryptedChart, { format: 'count' });
  client = { ...client, chart: new DecryptedChart() };
  await refreshUnsavedWrites();
  expect(charts()).toBe(1);
  lock();
  expect(charts()).toBe(0);
});

it('a new passkey reaches the worker intact, and is wiped afterwards', async () => {
  const prf = new Uint8Array(32).fill(7);
  const answer = await submit(await mountHook(useAddPasskey), { prf, label: 'Badge' });
  const inputs = new Map<string, unknown>(vi.mocked(call).mock.calls.map(([name, input]) => [name, input]));
  expect(inputs.get('account.addPasskey')).toEqual({ prf: new Uint8Array(32).fill(7), label: 'Badge' });
  expect(inputs.get('outbox.beginWrite')).toMatchObject({ change: 'account.addPasskey' });
  await answer();
  expect(prf).toEqual(new Uint8Array(32));
});

describe('a submitted write', () => {
  it.each([
    ['before', undefined, []],
    ['before', 'unreachable', ['unsaved']],
    ['before', 'refused-by-ledger', ['unsaved']],
    ['after', 'unreachable', ['unsaved']],
    ['after', 'refused-by-ledger', []],
  ])('whose form closes %s an answer with the error %s leaves %j', async (when, code, left) => {
    const form = await openForm();
    const answer = await submit(form);
    if (when === 'before') await form.unmount();
    expect(await states()).toEqual(['running']);
    await answer(code);
    await form.unmount();
    expect(await states()).toEqual(left);
  });

  it.each(['open-work', 'last-carer'])(
    'that its check refused with %s leaves no reminder',
    async (reason) => {
      const answer = await submit(await openForm('team.discharge'));
      await answer('contended', reason);
      expect(await states()).toEqual([]);
    },
  );

  it('is sealed, hidden from the next user, and shown to its writer without being sent again', async () => {
    const answer = await submit(await openForm(), { card: 'a secret' });
    lock();
    await signIn(2);
    await answer('unauthorized');
    expect(await states()).toEqual([]);
    await signIn(1);
    expect(unsavedWrites.value).toMatchObject([{ title: 'Stop sharing', path: '/patient/sharing' }]);
    expect(JSON.stringify(unsavedWrites.value)).not.toContain('a secret');
    const [row] = disk.get('reports')!.values();
    expect(toHex(row.box)).not.toContain(toHex(utf8('sharing')));
    expect(sent).toEqual([]);
  });

  it('is forgotten if it succeeds after a lock', async () => {
    const answer = await submit(await openForm());
    lock();
    await answer();
    await signIn(1);
    expect(await states()).toEqual([]);
  });

  it('is settled by repeating it, but not by another change of its kind', async () => {
    for (const [grant, code, left] of [
      ['a', 'timed-out', 1],
      ['b', undefined, 1],
      ['a', undefined, 0],
    ]) {
      const answer = await submit(await openForm(), { grant });
      await answer(code);
      expect(await states()).toHaveLength(left);
    }
  });

  it('is shown in a browser without storage, unlike a failed search', async () => {
    storage[Symbol.dispose]();
    for (const name of ['patient.revokeShare', 'doctor.findPatient']) {
      const answer = await submit(await openForm(name));
      await answer('unreachable');
    }
    expect(await states()).toEqual(['unsaved']);
  });
});
