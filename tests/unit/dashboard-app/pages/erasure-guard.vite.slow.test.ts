// @vitest-environment happy-dom
import { afterEach, expect, it, vi } from 'vitest';
import { MINUTE_MS } from '#base';
import { ErasureGuard } from '../../../../dashboard/app/pages/common/erasure-guard.tsx';
import { fill, lock, screen, show, signIn, submit, worker } from './dom.ts';

afterEach(() => vi.useRealTimers());

/** Opens a confirmation, gives the passphrase if it is asked for, and returns whether it was. */
async function asks(): Promise<boolean> {
  const guard = await show(ErasureGuard, { children: 'Erase' });
  const passphrase = screen.queryByLabelText(/passphrase$/i, { selector: 'input' });
  if (passphrase) {
    await fill(passphrase, 'seven storks');
    await submit();
  }
  expect(guard.text()).toBe('Erase');
  await guard.unmount();
  return passphrase !== null;
}

it('asks for the passphrase once in a sitting, which a pause or a lock ends', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  worker.answer('account.reauthenticate', true);
  worker.answer('account.listCredentials', [{ kind: 'passphrase', label: 'erna' }]);
  await signIn();
  const after = (minutes: number) => {
    vi.setSystemTime(Date.now() + minutes * MINUTE_MS);
    return asks();
  };
  await (await show(ErasureGuard, { children: 'Cancelled without the passphrase' })).unmount();
  expect([await asks(), await after(9), await after(9), await after(10)]).toEqual([true, false, false, true]);
  await lock();
  await signIn();
  expect(await asks()).toBe(true);
});
