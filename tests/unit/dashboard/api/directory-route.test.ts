import { expect, it, onTestFinished, vi } from 'vitest';
import { RULES_MEDIA_TYPE } from '#node/api';
import { ServiceError } from '#node/services';
import { FakeServices, personOf } from '../fake-services.ts';
import { startTestDashboard } from '../harness.ts';

const RELEASE_0_3_0 = 'application/vnd.phr.rules-4';

it.each([
  ['unavailable', RULES_MEDIA_TYPE, 5],
  ['unavailable', RELEASE_0_3_0, 4],
  ['no-quorum', RELEASE_0_3_0, 5],
])('without a directory, responds with %s to %s under rules version %i', async (code, accept, inForce) => {
  const services = new FakeServices();
  const status = { ...services.status(), rules: { inForce, known: 5, next: null, coming: null } };
  vi.spyOn(services, 'status').mockReturnValue(status);
  vi.spyOn(services, 'directory').mockRejectedValue(new ServiceError('unavailable'));
  const served = await startTestDashboard({ services });
  onTestFinished(() => served.dashboard.stop());
  const maria = personOf('maria');
  services.addAccount(maria);
  const reply = await served.ask({
    method: 'POST',
    path: '/api/v1/directory',
    token: await served.signIn(maria),
    headers: { accept },
    json: { lists: [{ list: '00'.repeat(32) }], lines: 1 },
  });
  expect(reply.json()).toMatchObject({ error: { code } });
});
