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
import { find, mount } from './elements.ts';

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

it('discards a shown recovery code when the page locks', async () => {
  session.value = { kind: 'signed-in', person: { id: '1' } };
  run.mockResolvedValue({ code: 'ABCD', person: '1' });
  const page = await mount(RecoveryPage);
  await mount(Registered, { made: { recoveryCode: 'ABCD', person: '1' } });
  await page.fire('onConfirmed');
  expect(page.byProp('code')).toBeDefined();
  expect(navigate).not.toHaveBeenCalled();
  await act(() => void (session.value = { kind: 'locked', reason: 'idle' }));
  expect(page.byProp('code')).toBeUndefined();
  expect(navigate).toHaveBeenCalledWith('/account/application', 'replace');
});

it.each([
  [false, 1],
  [true, 0],
])('with the form closed during the passphrase check (%s), confirms %i times', async (isClosed, times) => {
  const onConfirmed = vi.fn();
  const form = await mount(Reauthenticate, { name: 'erna', onConfirmed });
  run.mockImplementation(async () => {
    if (isClosed) await form.unmount();
    return true;
  });
  await form.fire('onInput', 'seven storks');
  await form.byProp('onSubmit').props.onSubmit();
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
  const form = await mount(button.byProp('detail'));
  run.mockImplementationOnce(async () => {
    await meanwhile(form);
    return { matches: [], identifiers: [] };
  });
  await form.byProp('onSubmit').props.onSubmit();
  expect(run.mock.calls[1]?.[1].profile.contact).toBe(contact);
});

it('discards typed credentials when the page locks', async () => {
  session.value = { kind: 'signed-in', person: { id: '1' } };
  const forms = [];
  for (const type of [OldCodeForm, DepositForm, Reauthenticate]) {
    forms.push(await mount({ type, props: { name: 'erna' } }));
    await forms.at(-1).fire('onInput', 'secret');
  }
  const page = await mount(PassphrasePage);
  const content = () => page.byProp('state').props.children();
  await act(content().props.onConfirmed);
  const change = await mount(find(content(), 'NewPassphrase'));
  await change.fire('set', { name: 'erna', passphrase: 'secret', again: 'secret' });
  await act(() => void (session.value = { kind: 'locked', reason: 'idle' }));
  expect(forms.map((form) => form.byProp('onInput').props.value)).toEqual(['', '', '']);
  expect(change.byProp('set').props.values).toEqual({ name: 'erna', passphrase: '', again: '' });
});

it.each([
  [true, ''],
  [false, 'ABCD'],
])('after a code test that says %s, the field holds "%s"', async (works, left) => {
  run.mockResolvedValue(works);
  const form = await mount(find((await mount(RecoveryPage)).current, 'Practice'));
  await form.fire('onInput', 'ABCD');
  await form.fire('onSubmit');
  expect(form.byProp('onInput').props.value).toBe(left);
});

it.each([
  ['onInput', 'berg@example.org'],
  ['onChange', ['emergency']],
])('does not call email settings saved after %s', async (event, value) => {
  run.mockResolvedValue(true);
  const panel = await mount(EmailNotificationsPanel);
  await panel.fire('onClick');
  const form = await mount(panel.byProp('choice'));
  await form.fire('onInput', 'erna@example.org');
  await form.fire('onSubmit');
  expect(form.byProp('tone')).toBeDefined();
  await form.fire(event, value);
  expect(form.byProp('tone')).toBeUndefined();
});

it('opens a fresh removal dialog for each passkey, without an earlier error', async () => {
  const page = await mount(PasskeysPage);
  await act(() => page.byProp('state').props.children([]).props.onRemove({ lookup: 'a' }));
  await page.fire('onClose', false);
  expect(find(page.current, 'RemoveDialog')).toBeUndefined();
});

it('confirms the proposal of the last free doctor', async () => {
  const detail = { care: [] };
  const page = await mount(AssignPage, { parameters: {} });
  const doctors = find(page.byProp('state').props.children(detail), 'CallResult');
  const form = await mount(doctors.props.children({ people: [{ id: 'd' }], search: null }));
  await form.fire('onChoose', 'd');
  detail.care.push({ state: 'proposed', doctor: { id: 'd' } });
  run.mockResolvedValue({ height: 7 });
  await form.fire('onSubmit');
  expect(form.byProp('tone')?.props.tone).toBe('good');
});

it('keeps the other details of an administrator who sets her name', async () => {
  const profile = { family: 'Berg', given: 'Erna', contact: '555 0100' };
  const button = await mount(CorrectDetails, { detail: { profile, isSelf: true } });
  await button.fire('onClick');
  await (await mount(button.byProp('detail'))).fire('onSubmit');
  expect(run.mock.calls[0][1].profile).toEqual(profile);
});

it.each(['123 456', '١٢٣٤٥٦'])('accepts the emailed code typed as %s', async (typed) => {
  run.mockResolvedValue(false);
  const panel = await mount(EmailNotificationsPanel);
  await panel.fire('onClick');
  const address = await mount(panel.byProp('choice'));
  await address.fire('onInput', 'erna@example.org');
  await address.fire('onSubmit');
  const code = await mount(address.byProp('onBack'));
  await code.fire('onInput', typed);
  await code.fire('onSubmit');
  expect(run).toHaveBeenLastCalledWith('mail.confirm', { code: '123456' });
});
