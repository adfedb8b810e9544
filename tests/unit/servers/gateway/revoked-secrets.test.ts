import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SourceEpochs, SourceSecrets, type Gateway } from '#servers/gateway';
import { GatewayFixture, pulseReadings } from './gateway-fixture.ts';

describe('the secret of a lost wearable', () => {
  let fixture: GatewayFixture;
  let gateway: Gateway;
  let url: string;
  let epochs: SourceEpochs;
  let secrets: SourceSecrets;
  beforeAll(async () => {
    fixture = await GatewayFixture.open();
    ({ gateway, url } = await fixture.gateway());
    // Withdraw from a second process beside the running gateway, as "phr gateway withdraw" does.
    epochs = new SourceEpochs(fixture.directory, fixture.enrolment.keys.root);
    secrets = new SourceSecrets(fixture.enrolment.keys.root, (source) => epochs.epochOf(source));
  });
  afterAll(() => fixture.close());
  const withSecret = async (source: string, n: number, secret: string) =>
    (await fixture.post(url, source, pulseReadings(1, n), secret)).status;

  it('is refused immediately after revocation, while its replacement and all other secrets are accepted', async () => {
    const [old, others] = [secrets.secretOf('watch-1'), secrets.secretOf('watch-2')];
    expect(await withSecret('watch-1', 1, old)).toBe(200);
    epochs.withdraw('watch-1');
    expect(await withSecret('watch-1', 2, old)).toBe(401);
    const renewed = secrets.secretOf('watch-1');
    expect(renewed).not.toBe(old);
    expect(await withSecret('watch-1', 2, renewed)).toBe(200);
    expect(await withSecret('watch-2', 1, others)).toBe(200);
    epochs.withdraw('watch-1');
    for (const secret of [old, renewed]) expect(await withSecret('watch-1', 3, secret)).toBe(401);
    // A source named like another source's name followed by its epoch does not get that source's secret.
    expect(secrets.secretOf('watch-12')).not.toBe(secrets.secretOf('watch-1'));
    // A restarted gateway also knows about the revocation.
    await fixture.stop(gateway);
    ({ gateway, url } = await fixture.gateway());
    expect(await withSecret('watch-1', 3, old)).toBe(401);
  });

  it('stays revoked if the revocation file is rolled back, modified or deleted, and the gateway then refuses all secrets', async () => {
    const file = join(fixture.directory, 'sources.json');
    const sound = readFileSync(file, 'utf8');
    const none = new SourceSecrets(fixture.enrolment.keys.root).secretOf('watch-1');
    const changed = sound.replace('\\"watch-1\\",2', '\\"watch-1\\",1');
    expect(changed).not.toBe(sound);
    for (const text of [changed, '{}', 'nothing', sound.padEnd(2 ** 20 + 1)]) {
      writeFileSync(file, text);
      expect(await withSecret('watch-1', 9, none)).toBe(503);
      expect(await withSecret('watch-2', 9, fixture.secrets.secretOf('watch-2'))).toBe(503);
    }
    rmSync(file);
    expect(await withSecret('watch-1', 9, none)).toBe(503);
    await fixture.stop(gateway);
    ({ gateway, url } = await fixture.gateway());
    expect(await withSecret('watch-1', 9, none)).toBe(503);
    writeFileSync(file, sound);
    expect(await withSecret('watch-2', 9, fixture.secrets.secretOf('watch-2'))).toBe(200);
  });
});
