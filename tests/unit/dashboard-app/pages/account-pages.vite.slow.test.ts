// @vitest-environment happy-dom
import { beforeEach, expect, it, vi } from 'vitest';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { EmailNotificationsPanel } from '../../../../dashboard/app/pages/account/email-notifications.tsx';
import { DepositForm, OldCodeForm } from '../../../../dashboard/app/pages/account/former-keys-forms.tsx';
import { Page as PasskeysPage } from '../../../../dashboard/app/pages/account/passkeys.tsx';
import { Page as PassphrasePage } from '../../../../dashboard/app/pages/account/passphrase.tsx';
import { Reauthenticate } from '../../../../dashboard/app/pages/account/reauthenticate.tsx';
import { Page as RecoveryPage } from '../../../../dashboard/app/pages/account/recovery-code.tsx';
import { Page as AssignPage } from '../../../../dashboard/app/pages/administrator/assign-doctor.tsx';
import { CorrectDetails } from '../../../../dashboard/app/pages/administrator/correct-details.tsx';
import { Registered } from '../../../../dashboard/app/pages/public/register.tsx';
import {
  choose,
  field,
  fill,
  lock,
  noticeTones,
  press,
  screen,
  show,
  signIn,
  submit,
  textOf,
  within,
  worker,
} from './dom.ts';

const credentials = [
  { kind: 'passphrase', label: 'erna' },
  ...['Phone', 'Laptop'].map((label) => ({ kind: 'passkey', label, lookup: label, createdAtMs: 0 })),
];

beforeEach(async () => {
  worker.answer('account.listCredentials', credentials);
  worker.answer('account.reauthenticate', true);
  worker.answer('mail.getSettings', { isOffered: true });
  await signIn();
});

async function givePassphrase(): Promise<void> {
  await fill(t('account.confirm.passphrase'), 'seven storks');
  await press(t('account.confirm.action'));
}

it('discards a shown recovery code when the page locks', async () => {
  worker.answer('account.createRecoveryCode', { code: 'ABCD', person: '1' });
  const page = await show(RecoveryPage);
  await show(Registered, { made: { recoveryCode: 'EFGH', person: '1' } });
  await givePassphrase();
  expect(page.text()).toContain('ABCD');
  expect(location.pathname).toBe('/');
  await lock();
  expect(page.text()).not.toContain('ABCD');
  expect(location.pathname).toBe('/account/application');
});

it.each([
  [false, 1],
  [true, 0],
])('with the form closed during the passphrase check (%s), confirms %i times', async (isClosed, times) => {
  const onConfirmed = vi.fn();
  const form = await show(Reauthenticate, { name: 'erna', onConfirmed });
  const answer = worker.hold('account.reauthenticate');
  await givePassphrase();
  if (isClosed) await form.unmount();
  await answer(true);
  expect(onConfirmed).toHaveBeenCalledTimes(times);
});

it.each([
  ['cancelled', () => press(t('design.cancel')), []],
  ['edited', () => fill(t('administrator.profile.contact'), '555 0100'), ['555 0100']],
])('respects a correction that is %s during its duplicate check', async (_, meanwhile, contacts) => {
  const profile = { family: 'Berg', given: 'Erna', birthDate: '1941-03-02' };
  await show(CorrectDetails, { detail: { id: '1', profile, isUnfindable: true } });
  await press(t('administrator.correct.title'));
  const answer = worker.hold('administrator.findIdentityMatches');
  await submit();
  await meanwhile();
  await answer({ matches: [], unchecked: [], identifiers: [] });
  expect(worker.inputs('administrator.correctDetails').map((one) => one.profile.contact)).toEqual(contacts);
});

async function typeSecretsAndLock(...labels: string[]): Promise<string[]> {
  for (const label of labels) await fill(label, 'secret');
  await lock();
  return labels.map((label) => field(label).value);
}

it.each([
  ['sealed.code.label', OldCodeForm],
  ['sealed.deposit.label', DepositForm],
  ['account.confirm.passphrase', Reauthenticate],
])('discards what was typed in %s when the page locks', async (label, form) => {
  await show(form, { name: 'erna' });
  expect(await typeSecretsAndLock(t(label))).toEqual(['']);
});

it('discards a new passphrase, but not the account name, when the page locks', async () => {
  await show(PassphrasePage);
  await givePassphrase();
  const left = await typeSecretsAndLock(t('public.sign-in.passphrase'), t('public.passphrase.again'));
  expect([...left, field(t('public.sign-in.name')).value]).toEqual(['', '', 'erna']);
});

it.each([
  [true, ''],
  [false, 'ABCD'],
])('after a code test that says %s, the field holds "%s"', async (works, left) => {
  worker.answer('account.checkRecoveryCode', works);
  await show(RecoveryPage);
  await fill(t('account.recovery.code'), 'ABCD');
  await press(t('account.recovery.practise.action'));
  expect(field(t('account.recovery.code')).value).toBe(left);
});

async function sendAddress(isSaved: boolean): Promise<void> {
  worker.answer('mail.saveSettings', isSaved);
  await show(EmailNotificationsPanel);
  await press(t('account.mail.open'));
  await fill(t('account.mail.address'), 'erna@example.org');
  await submit();
}

it.each([
  ['another address', () => fill(t('account.mail.address'), 'berg@example.org')],
  ['other topics', () => choose(t('account.mail.news'))],
])('does not call email settings saved after %s', async (_, edit) => {
  await sendAddress(true);
  expect(textOf()).toContain(t('account.mail.saved'));
  await edit();
  expect(textOf()).not.toContain(t('account.mail.saved'));
});

it.each(['123 456', '١٢٣٤٥٦'])('accepts the emailed code typed as %s', async (typed) => {
  await sendAddress(false);
  await fill(t('account.mail.code'), typed);
  await submit();
  expect(worker.inputs('mail.confirm')).toEqual([{ code: '123456' }]);
});

it('opens a fresh removal dialog for each passkey, without an earlier error', async () => {
  worker.fail('account.removeCredential');
  await show(PasskeysPage);
  const errors = () => within(screen.getByRole('dialog')).queryAllByRole('alert');
  await press(`${t('account.passkeys.remove')}: Phone`);
  await givePassphrase();
  expect(errors()).toHaveLength(1);
  await press(t('account.passkeys.keep'));
  await press(`${t('account.passkeys.remove')}: Laptop`);
  expect(errors()).toEqual([]);
});

it('confirms the proposal of the last free doctor', async () => {
  const doctor = { id: 'd', name: 'Bob', family: 'Bob', role: 'doctor', speciality: '', home: 'North' };
  const patient = { id: 'p', name: 'Erna', role: 'patient', home: 'North' };
  worker.answer('administrator.getPerson', { ...patient, care: [] });
  worker.answer('administrator.listAssignableDoctors', { people: [doctor], search: null });
  worker.answer('administrator.proposeDoctor', { height: 7 });
  await show(AssignPage, { parameters: {} });
  await choose('Bob');
  worker.answer('administrator.getPerson', {
    ...patient,
    care: [{ state: 'proposed', doctor, patient, createdMs: 0, changedMs: 0 }],
  });
  await submit();
  await expect.poll(() => screen.queryByLabelText('Bob')).toBeNull();
  expect(noticeTones()).toEqual(['good']);
});

it('keeps the other details of an administrator who sets her name', async () => {
  const profile = { family: 'Berg', given: 'Erna', contact: '555 0100' };
  await show(CorrectDetails, { detail: { profile, isSelf: true } });
  await press(t('administrator.correct.self'));
  await submit();
  expect(worker.inputs('administrator.correctDetails')[0].profile).toEqual(profile);
});

it('keeps the focus in the field while a wrong e-mail code is corrected', async () => {
  worker.answer('mail.getSettings', { isOffered: true });
  worker.answer('mail.saveSettings', false);
  worker.answer('mail.confirm', false);
  await signIn();
  await show(EmailNotificationsPanel);
  await press(t('account.mail.open'));
  await fill(t('account.mail.address'), 'erna@example.org');
  await submit();
  await fill(t('account.mail.code'), '111111');
  await submit();
  const code = document.getElementById('mail-code');
  code.focus();
  await fill(code, '11111');
  expect(document.activeElement.id).toBe('mail-code');
});

it('lets her delete an address that is kept without a mail server', async () => {
  worker.answer('mail.getSettings', { isOffered: false, address: 'erna@example.org', topics: [] });
  worker.answer('mail.stop', true);
  await show(EmailNotificationsPanel);
  expect(textOf()).toContain('erna@example.org');
  await press(t('account.mail.delete'));
  expect(worker.inputs('mail.stop')).toHaveLength(1);
  expect(textOf()).toContain(t('account.mail.deleted'));
  expect(textOf()).not.toContain('erna@example.org');
});
