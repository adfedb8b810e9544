import { toChildArray } from 'preact';
import { act } from 'preact/test-utils';
import { beforeAll, expect, it, vi } from 'vitest';
import { loadDeferredTexts } from '../../../../dashboard/app/i18n/translate.ts';
import { DraftForm } from '../../../../dashboard/app/pages/common/draft-form.tsx';
import { AppointmentForm } from '../../../../dashboard/app/pages/entry/appointment-form.tsx';
import { MessageForm } from '../../../../dashboard/app/pages/messaging/message-form.tsx';
import { MessageThread } from '../../../../dashboard/app/pages/messaging/message-thread.tsx';
import { mountHook } from './hooks.ts';

const run = vi.hoisted(() => vi.fn());
vi.mock('../../../../dashboard/app/state/use-action.ts', () => ({ useAction: () => ({ run }) }));
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({ call: vi.fn() }));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({ currentPath: { value: '' } }));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({ actingFor: { value: '' } }));

beforeAll(async () => {
  await loadDeferredTexts();
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('document', new EventTarget());
});

it.each([
  ['2025-03-04', false, []],
  ['2025-03-04T10:30', false, []],
  ['', false, []],
  ['', true, ['until']],
  ['0025-03-04', false, ['until']],
  ['20255-03-04T10:30', false, ['until']],
])('a form with the date %j, half typed: %s, has the errors %j', async (value, badInput, errors) => {
  run.mockClear();
  const form = { sending: async () => ({}) };
  const hook = await mountHook(() => DraftForm({ form, check: () => [], input: () => ({}) }));
  const { element = {}, onSubmit } = hook.current.props;
  element.current = { querySelectorAll: () => [{ id: 'until', value, validity: { badInput } }] };
  await act(onSubmit);
  expect(hook.current.props.problems.map(({ field }) => field)).toEqual(errors);
  expect(run).toHaveBeenCalledTimes(1 - errors.length);
});

it('an appointment of several days can be edited', async () => {
  const { type: Form, props } = AppointmentForm({ chart: { chartRef: { patient: '' } }, record: '' });
  const initial = { ...props.initial, what: 'Sleep study', start: '2020-03-04T10:30', minutes: '2880' };
  const hook = await mountHook(() => Form({ ...props, initial }));
  expect(hook.current.props.check()).toEqual([]);
});

it.each([
  ['First.', ''],
  ['First. Second.', 'Second.'],
  ['Another.', 'Another.'],
])('a message that became %j while it was sent leaves %j in its field', async (text, left) => {
  const hook = await mountHook(() => {
    const tree = MessageForm({ person: '', patient: '', role: 'patient', onSent: () => undefined });
    return toChildArray(tree.props.children)[0].props;
  });
  const { form, onSent } = hook.current;
  await act(() => form.set({ text }));
  await act(() => {
    form.clear();
    onSent({ height: 1 }, { text: 'First.' });
  });
  expect(hook.current.form.values.text).toBe(left);
});

it.each([
  [false, 900],
  [true, 0],
])('a thread that starts at its oldest message: %s, is scrolled to %i', async (startsAtOldest, top) => {
  const box = { scrollTop: 0, scrollHeight: 900 };
  await mountHook(() => {
    MessageThread({ messages: [{ id: 'a' }], name: '', startsAtOldest }).ref.current = box;
  });
  expect(box.scrollTop).toBe(top);
});
