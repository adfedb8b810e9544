import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { HOUR_MS } from '#base';
import { OpenIdError } from '#node/api/openid.ts';
import { LoginMonitor, RECHECK_MS } from '../../../../dashboard/openid/login-monitor.ts';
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
    const { token } = sessions.open(idOf('alice'), idOf('key'), false, undefined, false, { login: 'alice' })!;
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
