import { toChildArray } from 'preact';
import { act } from 'preact/test-utils';
import { beforeAll, expect, it, vi } from 'vitest';
import { loadDeferredTexts } from '../../../../dashboard/app/i18n/translate.ts';
import { DraftForm } from '../../../../dashboard/app/pages/common/draft-form.tsx';
import { AppointmentForm } from '../../../../dashboard/app/pages/entry/appointment-form.tsx';
import { MessageForm } from '../../../../dashboard/app/pages/messaging/message-form.tsx';
import { MessageThread } from '../../../../dashboard/app/pages/messaging/message-thread.tsx';
import { AllergyForm } from '../../../../dashboard/app/pages/entry/key-information-forms.tsx';
import { ObservationsForm } from '../../../../dashboard/app/pages/entry/observations-form.tsx';
import { AppointmentsPanel } from '../../../../dashboard/app/pages/entry/upcoming-appointments.tsx';
import { Page as MessagesPage } from '../../../../dashboard/app/pages/messaging/messages.tsx';
import { session } from '../../../../dashboard/app/state/session.ts';
import { expand } from './elements.ts';
import { mountHook } from './hooks.ts';

const run = vi.hoisted(() => vi.fn());
vi.mock('../../../../dashboard/app/state/use-action.ts', () => ({ useAction: () => ({ run }) }));
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({ call: vi.fn() }));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({ currentPath: { value: '' } }));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({ actingFor: { value: '' } }));
const FAILED = vi.hoisted(() => ({ kind: 'failed', error: { code: 'unreachable' } }));
vi.mock('../../../../dashboard/app/state/use-call.ts', () => ({ useCall: () => FAILED }));
vi.mock('../../../../dashboard/app/state/remember-units.ts', () => ({ rememberUnits: vi.fn() }));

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

const chart = { reader: 'doctor', chartRef: { patient: 'ab' } };

it('an urgent NEWS2 is shown even if the limits cannot be read', async () => {
  const onSaved = vi.fn();
  const hook = await mountHook(() => expand(ObservationsForm({ chart, record: '', onSaved })));
  const input = { readings: [], findings: [], effective: '2020-03-04T10:30:00Z' };
  hook.current.props.onSent({ news2: { total: 9, missing: [] } }, input);
  const [, assessment] = expand(onSaved.mock.calls[0][0]).props.children;
  const [warning] = toChildArray(expand(assessment).props.children);
  expect(expand(warning).props.children.props.title).toMatch(/NEWS2.*9/);
});

it('"No known allergies" is not edited in a form without fields', () => {
  const { children } = expand(AllergyForm({ chart, record: 'cd' })).props;
  expect(children({ kind: 'allergy', isNone: true }).props.text).toContain('entered in error');
});

it('appointments that could not be fetched do not vanish', () => {
  expect(AppointmentsPanel({ state: FAILED })).not.toBeNull();
});

it("a lock keeps a doctor's conversation open", () => {
  session.value = { kind: 'signed-in', person: { role: 'doctor' } };
  session.value = { kind: 'locked' };
  const { props } = MessagesPage({ parameters: { person: 'ab' } });
  session.value = { kind: 'signed-out' };
  expect(props.person).toBe('ab');
});
