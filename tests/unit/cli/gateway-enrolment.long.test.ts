import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { wrapRoot } from '#crypto';
import { deviceMonths } from '#client/sdk';
import { serveNode } from '../servers/fhir/serve-node.ts';
import { openClinic } from '../sdk/support/clinic.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';
import { phr } from './run-phr.ts';

it('enrols a gateway by hand', async () => {
  const { network, maria } = await openClinic();
  const [node, cwd] = [await serveNode(network), scratchDirectory()];
  onTestFinished(() => node.server.close().closeAllConnections());
  const pass = 'a gateway in the hall';
  const files = {
    genesis: network.genesisBytes,
    pass,
    keystore: await wrapRoot({ root: maria.keys.root, passphrase: pass }),
  };
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(cwd, name), content, { mode: 0o600 });
  const gateway = async (line: string) => {
    const result = await phr(['gateway', ...line.split(' ')], { cwd });
    expect(result).toMatchObject({ code: 0 });
    return result;
  };
  const person = `--node ${node.url} --genesis genesis --keystore keystore --passphrase-file pass`;
  const store = '--data data --passphrase-file pass';
  await gateway(`invite ${person} --code code`);
  await gateway(`enrol ${store} --code code --answer answer`);
  const { out } = await gateway(
    `admit ${person} --code code --answer answer --months 1 --categories vital-signs`,
  );
  expect(JSON.parse(out)).toMatchObject({ months: deviceMonths(Date.now(), 1).length });

  await gateway(`source ${store} --name watch-1`);
  expect((await gateway(`withdraw ${store} --name watch1`)).err).toContain('the device can still send');
  expect((await gateway(`withdraw ${store} --name watch-1`)).err).toBe('');
});
