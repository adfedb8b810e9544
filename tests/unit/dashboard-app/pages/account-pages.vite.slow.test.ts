import { act } from 'preact/test-utils';
import { beforeEach, expect, it, vi } from 'vitest';
import { Page as RecoveryPage } from '../../../../dashboard/app/pages/account/recovery-code.tsx';
import { Registered } from '../../../../dashboard/app/pages/public/register.tsx';
import { session } from '../../../../dashboard/app/state/session.ts';
import { Reauthenticate } from '../../../../dashboard/app/pages/account/reauthenticate.tsx';
import { CorrectDetails } from '../../../../dashboard/app/pages/administrator/correct-details.tsx';
import { EmailNotificationsPanel } from '../../../../dashboard/app/pages/account/email-notifications.tsx';
import { DepositForm, OldCodeForm } from '../../../../dashboard/app/pages/account/former-keys-forms.tsx';
import { Page as PassphrasePage } from '../../../../dashboard/app/pages/account/passphrase.tsx';
import { Page as PasskeysPage } from '../../../../dashboard/app/pages/account/passkeys.tsx';
import { Page as AssignPage } from '../../../../dashboard/app/pages/administrator/assign-doctor.tsx';
import { mountHook } from './hooks.ts';

const { run, navigate } = vi.hoisted(() => ({ run: vi.fn(), navigate: vi.fn() }));
vi.mock('../../../../dashboard/app/state/use-action.ts', () => ({
  useAction: (name) => ({ run: (input) => run(name, input) }),
}));
vi.mock('../../../../dashboard/app/state/use-call.ts', () => ({
  useCall: (name) =>
    name === 'mail.getSettings'
      ? { kind: 'ready', value: { isOffered: true } }
      : { kind: 'loading', reload() {} },
}));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({}));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({ navigate }));

beforeEach(() => {
  vi.resetAllMocks();
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('document', {});
});

const elementsOf = (node) =>
  [node].flat(Infinity).flatMap((one) => (one?.props ? [one, ...elementsOf(one.props.children)] : []));

/** Mounts one component without its children, which are found by a property. */
async function mount({ type, props = {} }) {
  const hook = await mountHook(() => type(props));
  const find = (prop) => elementsOf(hook.current).findLast((one) => prop in one.props);
  const fire = (prop, value?) => act(async () => await find(prop).props[prop](value));
  const child = (name, tree = hook.current) => elementsOf(tree).find((one) => one.type.name === name);
  return { find, fire, child, unmount: hook.unmount };
}

it('discards a shown recovery code when the page locks', async () => {
  session.value = { kind: 'signed-in', person: { id: '1' } };
  run.mockResolvedValue({ code: 'ABCD', person: '1' });
  const page = await mount({ type: RecoveryPage });
  await mount({ type: Registered, props: { made: { recoveryCode: 'ABCD', person: '1' } } });
  await page.fire('onConfirmed');
  expect(page.find('code')).toBeDefined();
  expect(navigate).not.toHaveBeenCalled();
  await act(() => void (session.value = { kind: 'locked', reason: 'idle' }));
  expect(page.find('code')).toBeUndefined();
  expect(navigate).toHaveBeenCalledWith('/account/application', 'replace');
});

it.each([
  [false, 1],
  [true, 0],
])('with the form closed during the passphrase check (%s), confirms %i times', async (isClosed, times) => {
  const onConfirmed = vi.fn();
  const form = await mount({ type: Reauthenticate, props: { name: 'erna', onConfirmed } });
  run.mockImplementation(async () => {
    if (isClosed) await form.unmount();
    return true;
  });
  await form.fire('onInput', 'seven storks');
  await form.find('onSubmit').props.onSubmit();
  expect(onConfirmed).toHaveBeenCalledTimes(times);
});

it.each([
  ['cancelled', (form) => form.unmount(), undefined],
  ['edited', (form) => form.fire('onInput', '555 0100'), '555 0100'],
])('respects a correction that is %s during its duplicate check', async (_, meanwhile, contact) => {
  const profile = { family: 'Berg', given: 'Erna', birthDate: '1941-03-02' };
  const button = await mount({
    type: CorrectDetails,
    props: { detail: { id: '1', profile, isUnfindable: true } },
  });
  await button.fire('onClick');
  const form = await mount(button.find('detail'));
  run.mockImplementationOnce(async () => {
    await meanwhile(form);
    return { matches: [], identifiers: [] };
  });
  await form.find('onSubmit').props.onSubmit();
  expect(run.mock.calls[1]?.[1].profile.contact).toBe(contact);
});

it('discards typed credentials when the page locks', async () => {
  session.value = { kind: 'signed-in', person: { id: '1' } };
  const forms = [];
  for (const type of [OldCodeForm, DepositForm, Reauthenticate]) {
    forms.push(await mount({ type, props: { name: 'erna' } }));
    await forms.at(-1).fire('onInput', 'secret');
  }
  const page = await mount({ type: PassphrasePage });
  const content = () => page.find('state').props.children();
  await act(content().props.onConfirmed);
  const change = await mount(page.child('NewPassphrase', content()));
  await change.fire('set', { name: 'erna', passphrase: 'secret', again: 'secret' });
  await act(() => void (session.value = { kind: 'locked', reason: 'idle' }));
  expect(forms.map((form) => form.find('onInput').props.value)).toEqual(['', '', '']);
  expect(change.find('set').props.values).toEqual({ name: 'erna', passphrase: '', again: '' });
});

it.each([
  [true, ''],
  [false, 'ABCD'],
])('after a code test that says %s, the field holds "%s"', async (works, left) => {
  run.mockResolvedValue(works);
  const form = await mount((await mount({ type: RecoveryPage })).child('Practice'));
  await form.fire('onInput', 'ABCD');
  await form.fire('onSubmit');
  expect(form.find('onInput').props.value).toBe(left);
});

it.each([
  ['onInput', 'berg@example.org'],
  ['onChange', ['emergency']],
])('does not call email settings saved after %s', async (event, value) => {
  run.mockResolvedValue(true);
  const panel = await mount({ type: EmailNotificationsPanel });
  await panel.fire('onClick');
  const form = await mount(panel.find('choice'));
  await form.fire('onInput', 'erna@example.org');
  await form.fire('onSubmit');
  expect(form.find('tone')).toBeDefined();
  await form.fire(event, value);
  expect(form.find('tone')).toBeUndefined();
});

it('opens a fresh removal dialog for each passkey, without an earlier error', async () => {
  const page = await mount({ type: PasskeysPage });
  await act(() => page.find('state').props.children([]).props.onRemove({ lookup: 'a' }));
  await page.fire('onClose', false);
  expect(page.child('RemoveDialog')).toBeUndefined();
});

it('confirms the proposal of the last free doctor', async () => {
  const detail = { care: [] };
  const page = await mount({ type: AssignPage, props: { parameters: {} } });
  const doctors = page.child('CallResult', page.find('state').props.children(detail));
  const form = await mount(doctors.props.children({ people: [{ id: 'd' }], search: null }));
  await form.fire('onChoose', 'd');
  detail.care.push({ state: 'proposed', doctor: { id: 'd' } });
  run.mockResolvedValue({ height: 7 });
  await form.fire('onSubmit');
  expect(form.find('tone')?.props.tone).toBe('good');
});

it('keeps the other details of an administrator who sets her name', async () => {
  const profile = { family: 'Berg', given: 'Erna', contact: '555 0100' };
  const button = await mount({ type: CorrectDetails, props: { detail: { profile, isSelf: true } } });
  await button.fire('onClick');
  await (await mount(button.find('detail'))).fire('onSubmit');
  expect(run.mock.calls[0][1].profile).toEqual(profile);
});

it.each(['123 456', '١٢٣٤٥٦'])('accepts the emailed code typed as %s', async (typed) => {
  run.mockResolvedValue(false);
  const panel = await mount({ type: EmailNotificationsPanel });
  await panel.fire('onClick');
  const address = await mount(panel.find('choice'));
  await address.fire('onInput', 'erna@example.org');
  await address.fire('onSubmit');
  const code = await mount(address.find('onBack'));
  await code.fire('onInput', typed);
  await code.fire('onSubmit');
  expect(run).toHaveBeenLastCalledWith('mail.confirm', { code: '123456' });
});
