import { expect, it, onTestFinished } from 'vitest';
import { statusSchema } from '#node/api';
import { FAILURE_KEPT_MS } from '../../../dashboard/failing-routes.ts';
import { FakeServices } from './fake-services.ts';
import { startTestDashboard, transactionOf } from './harness.ts';

it('reports a route as failing after three unexpected errors in a row, until it succeeds or a minute has passed', async () => {
  const services = new FakeServices();
  const served = await startTestDashboard({ services });
  onTestFinished(() => served.dashboard.stop());
  const genesis = services.genesis();
  const request = async (times: number, isBroken: boolean): Promise<string[] | undefined> => {
    services.genesis = () => {
      if (isBroken) throw new Error('a cause that nobody foresaw');
      return genesis;
    };
    for (let i = 0; i < times; i++) await served.ask({ path: '/api/v1/genesis' });
    return statusSchema.parse((await served.ask({ path: '/api/v1/status/details' })).json()).failingRoutes;
  };
  expect(await request(2, true)).toBeUndefined();
  expect(await request(1, true)).toEqual(['GET /genesis']);
  expect(await request(1, false)).toBeUndefined();
  expect(await request(3, true)).toEqual(['GET /genesis']);
  served.clock.advance(FAILURE_KEPT_MS);
  expect(await request(0, true)).toBeUndefined();
});

it.each([
  [100, false],
  [30_000, true],
])('a client leaves after %i ms; the node has failed: %s', async (ms, isFailure) => {
  const { promise, resolve } = Promise.withResolvers();
  const served = await startTestDashboard({ options: { answered: resolve } });
  onTestFinished(() => served.dashboard.stop());
  const client = new AbortController();
  served.services.submit = () => {
    served.clock.advance(ms);
    client.abort();
    return new Promise(() => undefined);
  };
  await fetch(`${served.origin}/api/v1/transactions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(transactionOf('person.register', 'pia')),
    signal: client.signal,
  }).catch(() => undefined);
  expect(await promise).toMatchObject({ code: 'unavailable', isFailure });
});
