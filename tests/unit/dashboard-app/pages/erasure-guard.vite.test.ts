import { afterEach, expect, it, vi } from 'vitest';
import { MINUTE_MS } from '#base';
import { ErasureGuard } from '../../../../dashboard/app/pages/common/erasure-guard.tsx';
import { session } from '../../../../dashboard/app/state/session.ts';
import { mount } from './elements.ts';

vi.mock('../../../../dashboard/app/pages/account/reauthenticate.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/account/use-credentials.ts', () => ({}));
afterEach(() => vi.useRealTimers());

/** Opens a confirmation, gives the passphrase if it is asked for, and returns whether it was. */
async function asks(): Promise<boolean> {
  const guard = await mount(ErasureGuard, { children: 'Erase' });
  const isAsked = guard.text() === '';
  if (isAsked) await guard.fire('onConfirmed');
  expect(guard.text()).toBe('Erase');
  return isAsked;
}

it('asks for the passphrase once in a sitting, which a pause or a lock ends', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  const after = (minutes: number) => {
    vi.setSystemTime(Date.now() + minutes * MINUTE_MS);
    return asks();
  };
  await mount(ErasureGuard, { children: 'Cancelled without the passphrase' });
  expect([await asks(), await after(9), await after(9), await after(10)]).toEqual([true, false, false, true]);
  session.value = { kind: 'locked', name: '', reason: 'idle' };
  expect(await asks()).toBe(true);
});
