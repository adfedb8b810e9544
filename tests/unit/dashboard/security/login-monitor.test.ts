import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { HOUR_MS } from '#base';
import { OpenIdError } from '#node/api/openid.ts';
import { monotonicTime } from '#node/services';
import { IDLE_RECHECK_MS, LoginMonitor, RECHECK_MS } from '../../../../dashboard/openid/login-monitor.ts';
import { ProviderHealth } from '../../../../dashboard/openid/provider-health.ts';
import { SESSION_IDLE_MS, Sessions } from '../../../../dashboard/security/sessions.ts';
import { backend, idOf } from '../fake-services.ts';
import { ManualClock, recordingLogger, setBack } from '../harness.ts';

it('checks every login in turn while the provider throttles, and leaves requests for sign-ins', async () => {
  const [clock, logger] = [new ManualClock(), recordingLogger()];
  const party = { probe: async () => undefined, probeClient: async () => undefined };
  const [open, checked] = [new Set(Array.from({ length: 60 }, (_, i) => `user ${i}`)), new Set<string>()];
  const monitor = new LoginMonitor({
    health: new ProviderHealth({ party, clock, logger }),
    store: { list: () => [], put: () => undefined },
    leavers: { find: () => undefined },
    sessions: { logins: () => open },
    clock,
    logger,
  });
  let allowance = 40;
  for (const id of open)
    monitor.signedIn(id, {
      async recheck() {
        if (--allowance < 0) throw new OpenIdError('unreachable', 'too_many_requests', 429);
        checked.add(id);
      },
    });
  monitor.start();
  await setImmediate();
  expect(checked.size).toBe(40);
  allowance = 40;
  clock.advance(RECHECK_MS);
  await setImmediate();
  expect([checked.size, allowance, monitor.status]).toEqual([60, 12, { unchecked: 0 }]);
});

describe('a refusal', () => {
  const REFUSAL = new OpenIdError('refused', 'invalid_grant', 400);

  /** @param openCount how many of the users have an open session */
  async function staff(count: number, openCount = count) {
    const [clock, logger] = [new ManualClock(), recordingLogger()];
    const party = { probe: async () => undefined, probeClient: async () => undefined };
    const ids = Array.from({ length: count }, (_, i) => String(i));
    const open = new Set(ids.slice(0, openCount));
    const health = new ProviderHealth({ party, clock, logger });
    const monitor = new LoginMonitor({
      health,
      store: { list: () => [], put: () => undefined },
      leavers: { find: () => undefined },
      sessions: {
        logins: () => new Set(open),
        endUnless: (keeps) => open.forEach((login) => keeps(0, 0, { login }) || open.delete(login)),
      },
      recentMs: 72 * HOUR_MS,
      retentionMs: 2000 * HOUR_MS,
      clock,
      logger,
    });
    const provider = { asked: 0, answer: (_id: string): OpenIdError | undefined => undefined };
    for (const id of ids)
      monitor.signedIn(id, {
        refreshToken: id,
        async recheck() {
          provider.asked += 1;
          const failure = provider.answer(id);
          if (failure) throw failure;
        },
      });
    const signedInAtMs = monotonicTime(clock);
    monitor.start();
    await setImmediate();
    const sweep = async (answer = provider.answer, afterMs = RECHECK_MS) => {
      Object.assign(provider, { answer, asked: 0 });
      clock.advance(afterMs);
      await setImmediate();
      return { refused: monitor.refusals().map(({ login }) => login), fault: health.fault };
    };
    const keepsBrowser = (id: string) => monitor.isAdmittedSince(id, signedInAtMs);
    return { monitor, provider, open, sweep, keepsBrowser };
  }
  const refuses = (isRefused: (id: number) => boolean) => (id: string) =>
    isRefused(Number(id)) ? REFUSAL : undefined;
  const [everybody, nobody] = [refuses(() => true), refuses(() => false)];
  const OUTAGE = { refused: [], fault: 'everybody_refused' };

  it.each([2, 3, 40])('of all %i users is an outage, which ends by itself', async (count) => {
    const { monitor, provider, open, sweep } = await staff(count);
    expect(await sweep(everybody)).toEqual(OUTAGE);
    expect(await sweep()).toEqual(OUTAGE);
    expect([provider.asked, open.size, await monitor.check('0')]).toEqual([count, count, 'unreachable']);
    expect(await sweep(nobody)).toEqual({ refused: [] });
  });

  it('of everybody ends at the next sweep although no session is open', async () => {
    const { sweep } = await staff(3, 0);
    expect(await sweep(everybody, IDLE_RECHECK_MS)).toEqual(OUTAGE);
    expect(await sweep(nobody)).toEqual({ refused: [] });
  });

  it('of a disabled user counts although her only colleague’s token has expired', async () => {
    const expired = await staff(2);
    await expired.sweep(refuses((id) => id === 1));
    expect(await expired.sweep(everybody)).toEqual({ refused: ['0', '1'] });
    const idle = await staff(2, 1);
    expect(await idle.sweep(everybody, 5 * RECHECK_MS)).toEqual({ refused: ['0'] });
    const twoIdle = await staff(3, 1);
    expect(await twoIdle.sweep(everybody, 5 * RECHECK_MS)).toEqual(OUTAGE);
  });

  it.each([1, 2, 12])('of %i users counts while one other is accepted', async (count) => {
    const { open, sweep } = await staff(count + 1);
    await sweep(refuses((id) => id < count));
    expect((await sweep()).fault).toBeUndefined();
    expect([...open]).toEqual([String(count)]);
  });

  it('of a user who was disabled during an outage counts after it', async () => {
    const { sweep } = await staff(3);
    await sweep(everybody);
    await sweep(refuses((id) => id === 0));
    expect(await sweep()).toEqual({ refused: ['0'] });
  });

  it.each([
    ['ends', (asked: number) => asked <= 1],
    ['begins', (asked: number) => asked !== 2],
  ])('does not count if the outage %s while a colleague is checked', async (_, isRefused) => {
    const { provider, sweep } = await staff(2, 1);
    expect((await sweep(refuses(() => isRefused(provider.asked)))).refused).toEqual([]);
  });

  it('counts while the checks of colleagues are throttled', async () => {
    const { sweep } = await staff(3, 1);
    const throttled = new OpenIdError('unreachable', 'too_many_requests', 429);
    expect(await sweep((id) => (id === '0' ? REFUSAL : throttled))).toEqual({ refused: ['0'] });
  });

  it('of users who fail one by one is reported as an outage, and is undone', async () => {
    const { monitor, sweep, keepsBrowser } = await staff(3);
    await sweep(refuses((id) => id < 1));
    await sweep(refuses((id) => id < 2));
    expect(await sweep(everybody)).toEqual({ ...OUTAGE, refused: ['0', '1'] });
    expect([await monitor.check('0'), keepsBrowser('0')]).toEqual(['refused', false]);
    expect([await sweep(nobody), keepsBrowser('0')]).toEqual([{ refused: [] }, true]);
  });

  it.each([
    [0.5, [], true],
    [5, [], false],
    [73, ['0'], false],
  ])('of an only user, who is accepted again after %d hours', async (hours, refused, isBrowserKept) => {
    const { monitor, sweep, keepsBrowser } = await staff(1);
    expect(await sweep(everybody)).toEqual({ refused: ['0'] });
    await sweep(everybody, hours * HOUR_MS);
    expect([await sweep(nobody, IDLE_RECHECK_MS), keepsBrowser('0')]).toEqual([{ refused }, isBrowserKept]);
    expect(await monitor.check('0')).toBe(refused.length > 0 ? 'refused' : 'confirmed');
  });
});

describe('after the clock is set back', () => {
  async function signedIn() {
    const [clock, logger] = [new ManualClock(), recordingLogger()];
    const party = { probe: async () => undefined, probeClient: async () => undefined };
    const sessions = new Sessions(backend, clock, { sessionsMax: 9, sessionsPerAccountMax: 9 });
    const health = new ProviderHealth({ party, clock, logger });
    const monitor = new LoginMonitor({
      health,
      store: { list: () => [], put: () => undefined },
      leavers: { find: () => undefined },
      sessions,
      clock,
      logger,
    });
    const user = { recheck: () => Promise.resolve() };
    const { token } = sessions.open(idOf('alice'), idOf('key'), false, undefined, { login: 'alice' })!;
    monitor.signedIn('alice', user);
    monitor.start();
    await setImmediate();
    const disable = async () => {
      user.recheck = () => Promise.reject(new OpenIdError('refused', 'invalid_grant', 400));
      clock.advance(RECHECK_MS);
      await setImmediate();
    };
    return { clock, monitor, disable, isLive: () => sessions.use(token) !== undefined };
  }

  it('a disabled user is locked out within a minute', async () => {
    const { clock, monitor, disable, isLive } = await signedIn();
    setBack(clock, HOUR_MS);
    expect(isLive()).toBe(true);
    await disable();
    expect([isLive(), await monitor.check('alice')]).toEqual([false, 'refused']);
  });

  it('a new sign-in ends an earlier refusal', async () => {
    const { clock, monitor, disable } = await signedIn();
    await disable();
    setBack(clock, HOUR_MS);
    monitor.signedIn('alice', { recheck: () => Promise.resolve() });
    expect(await monitor.check('alice')).toBe('confirmed');
  });

  it('an idle session ends on time', async () => {
    const { clock, isLive } = await signedIn();
    setBack(clock, HOUR_MS);
    clock.advance(SESSION_IDLE_MS);
    expect(isLive()).toBe(false);
  });
});
