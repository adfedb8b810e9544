import { signal } from '@preact/signals';
import { act } from 'preact/test-utils';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { tasksRevision } from '../../../../dashboard/app/state/tasks.ts';
import { useCall } from '../../../../dashboard/app/state/use-call.ts';
import { mountHook } from './hooks.ts';

const calls = vi.hoisted((): { signal: AbortSignal; resolve: (value: unknown) => void }[] => []);
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({
  call: (_name, _input, init) => new Promise((resolve) => calls.push({ signal: init.signal, resolve })),
}));

beforeEach(() => {
  calls.length = 0;
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('document', new EventTarget());
});

describe('a running call', () => {
  it.each([
    ['reloads', (state) => state.reload()],
    ['new tasks', () => void (tasksRevision.value += 1)],
  ])('shows its result despite %s, and is then repeated once', async (_, disturb) => {
    const hook = await mountHook(() => useCall('contact.listContacts', undefined));
    for (let i = 0; i < 5; i += 1) await act(() => disturb(hook.current));
    await act(async () => calls[0]!.resolve('first'));
    expect(hook.current).toMatchObject({ value: 'first', isReloading: true });
    await act(async () => calls[1]!.resolve('second'));
    expect(hook.current).toMatchObject({ value: 'second', isReloading: false });
    expect(calls).toHaveLength(2);
  });

  it('is aborted, and never shown, when the patient changes', async () => {
    const patient = signal('maria');
    const hook = await mountHook(() => useCall('record.getKeyInformation', { patient: patient.value }));
    await act(() => void (patient.value = 'omar'));
    await act(async () => calls[0]!.resolve('of Maria'));
    expect(calls.map((one) => one.signal.aborted)).toEqual([true, false]);
    expect(hook.current.kind).toBe('loading');
  });
});
