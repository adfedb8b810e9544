// @vitest-environment happy-dom
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { SecondFactorPrompt } from '../../../../dashboard/app/pages/account/second-factor-prompt.tsx';
import { credentialsChanged } from '../../../../dashboard/app/pages/account/use-credentials.ts';
import { UnlockForm } from '../../../../dashboard/app/pages/public/unlock-form.tsx';
import { openIdStatus } from '../../../../dashboard/app/state/openid.ts';
import { fill, screen, settle, show, signIn, submit, textOf, worker } from './dom.ts';

const provider = { name: 'North ID', isDown: false, outageHours: 72 };
const passphrase = { kind: 'passphrase', label: 'alice' };

beforeEach(() => void vi.stubGlobal('fetch', () => Promise.reject(new TypeError('no node in this test'))));
afterEach(() => {
  vi.unstubAllGlobals();
  openIdStatus.value = { provider: null };
});

it.each([
  ['only a passphrase', [passphrase], {}, true],
  ['a passkey of her former keys', [passphrase, { kind: 'passkey', isStale: true }], {}, true],
  ['a passkey', [passphrase, { kind: 'passkey' }], {}, false],
  ['a linked login', [passphrase], { provider, isLinked: true }, false],
])('asks a doctor with %s for a second factor', async (_, credentials, status, isAsked) => {
  openIdStatus.value = { provider: null, ...status };
  worker.answer('account.listCredentials', credentials);
  await signIn({ role: 'doctor' });
  await show(SecondFactorPrompt, { stage: 'announced' });
  expect(textOf().includes(t('account.second-factor.announced'))).toBe(isAsked);
});

it('offers the link only to an account that can have one, and stops asking once it has a passkey', async () => {
  openIdStatus.value = { provider, isLinkable: false };
  worker.answer('account.listCredentials', [passphrase]);
  await signIn({ role: 'doctor' });
  await show(SecondFactorPrompt, { stage: 'required' });
  expect(textOf()).not.toContain('North ID');
  await settle(() => (openIdStatus.value = { provider, isLinkable: true }));
  expect(textOf()).toContain('North ID');
  worker.answer('account.listCredentials', [passphrase, { kind: 'passkey' }]);
  await settle(credentialsChanged);
  expect(textOf()).toBe('');
});

it('takes the recovery code in the sign-in form, once the node has refused a passphrase alone', async () => {
  worker.fail('account.unlock', 'second-factor-required');
  await show(UnlockForm, { account: 'alice' });
  expect(screen.queryByLabelText(t('public.sign-in.code'))).toBeNull();
  await fill(t('public.sign-in.passphrase'), 'seven storks');
  await submit();
  await fill(t('public.sign-in.code'), 'ABCD');
  await submit();
  expect(worker.inputs('account.unlock').at(-1)).toEqual({ kind: 'recovery-code', code: 'ABCD' });
});
