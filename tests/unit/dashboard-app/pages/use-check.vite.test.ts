import { useState } from 'preact/hooks';
import { act } from 'preact/test-utils';
import { beforeEach, expect, it, vi } from 'vitest';
import { useDuplicateCheck } from '../../../../dashboard/app/pages/administrator/duplicate-check.tsx';
import { useCheck } from '../../../../dashboard/app/state/use-check.ts';
import { mountHook } from './hooks.ts';

const calls = vi.hoisted(() => []);
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({
  call: (_name, input, { signal }) =>
    new Promise((resolve) => calls.push({ signal, answer: async () => resolve(input) })),
}));

beforeEach(() => {
  calls.length = 0;
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('document', new EventTarget());
  vi.stubGlobal('location', new URL('http://localhost/'));
});

it.each([[[0, 1]], [[1, 0]]])('shows only the last choice when the answers arrive as %o', async (order) => {
  const hook = await mountHook(() => {
    const [input, choose] = useState();
    return { choose, ...useCheck('patient.previewImport', input) };
  });
  for (const file of ['first', 'second']) await act(() => hook.current.choose({ file }));
  expect(calls.map(({ signal }) => signal.aborted)).toEqual([true, false]);
  for (const i of order) {
    await act(calls[i].answer);
    expect(hook.current.answer?.file).not.toBe('first');
  }
  expect(hook.current).toMatchObject({ isRunning: false, answer: { file: 'second' } });
  await act(() => hook.current.choose(undefined));
  expect(hook.current.answer).toBeUndefined();
});

it.each([
  ['Berg', 'Berg'],
  ['Borg', undefined],
])('keeps a check for duplicates of Berg only for that name, with %s in the form', async (family, kept) => {
  const profile = { family: 'Berg', given: 'Erna', birthDate: '1941-03-02' };
  const hook = await mountHook(() => useDuplicateCheck({ id: '1', profile }));
  const asked = hook.current.ask();
  await act(() => hook.current.change({ ...profile, family }));
  await act(calls[0].answer);
  expect((await asked)?.family).toBe(kept);
});
