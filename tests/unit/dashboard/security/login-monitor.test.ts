import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { OpenIdError } from '#node/api/openid.ts';
import { LoginMonitor, RECHECK_MS } from '../../../../dashboard/openid/login-monitor.ts';
import { ProviderHealth } from '../../../../dashboard/openid/provider-health.ts';
import { ManualClock, recordingLogger } from '../harness.ts';

it('checks every login in turn while the provider throttles, and leaves requests for sign-ins', async () => {
  const [clock, logger] = [new ManualClock(), recordingLogger()];
  const party = { probe: async () => undefined, probeClient: async () => undefined };
  const [open, checked] = [new Set(Array.from({ length: 60 }, (_, i) => `user ${i}`)), new Set<string>()];
  const monitor = new LoginMonitor({
    health: new ProviderHealth({ party, clock, logger }),
    store: { list: () => [], put: () => undefined },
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
