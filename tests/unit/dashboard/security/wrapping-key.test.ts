import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { Sessions } from '../../../../dashboard/security/sessions.ts';
import { UNWATCHED_MS } from '../../../../dashboard/security/wrapping-key.ts';
import { backend, idOf } from '../fake-services.ts';
import { ManualClock } from '../harness.ts';

it('keeps a wrapping key while a page is open and for 30 seconds afterwards, and then issues a new key', () => {
  const clock = new ManualClock();
  const sessions = new Sessions(backend, clock, { sessionsPerAccountMax: 3, sessionsMax: 6 });
  const { id, token } = sessions.open(idOf('maria'), idOf('key of maria'), false)!;
  const key = (): string => toHex(sessions.wrappingKeyOf(token)!);
  sessions.watch(id, true);
  const first = key();
  clock.advance(2 * UNWATCHED_MS);
  sessions.watch(id, false);
  // During a reload, the new page asks for the key before its event stream has connected.
  clock.advance(UNWATCHED_MS - 1);
  expect(key()).toBe(first);
  sessions.watch(id, true);
  clock.advance(2 * UNWATCHED_MS);
  expect(key()).toBe(first);
  const held = sessions.wrappingKeyOf(token)!;
  sessions.watch(id, false);
  clock.advance(UNWATCHED_MS);
  // The key is overwritten whether or not it is requested again.
  expect(toHex(held)).toBe('00'.repeat(32));
  expect(key()).not.toBe(first);
  const last = sessions.wrappingKeyOf(token)!;
  sessions.end(token);
  expect([toHex(last), sessions.wrappingKeyOf(token), clock.timers]).toEqual(['00'.repeat(32), undefined, 0]);
});
