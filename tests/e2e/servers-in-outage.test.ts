/** A team's FHIR server and gateway, as `phr setup` configures them, restart while their node is cut off. */
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { toHex } from '#crypto';
import { KNOWN_DEVICE_BYTES } from '#client/sdk';
import { addStaff, foundTeam } from '../../scripts/devnet/found-team.ts';
import { nodeFiles } from '../../scripts/devnet/processes/spawn.ts';
import { healthConnectBody, sendAsApp } from '../support/phone-apps.ts';
import {
  HL7_SERVER_OPTIONS,
  sendCriticalResult,
  startServer,
  unitArguments,
  writeServerFolder,
} from '../support/servers.ts';
import { WAIT_MS } from '../tier.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { scratchDirectory } from '../unit/storage/scratch-directory.ts';
import { FourNodes, LONG_RETRY } from './support/four-nodes.ts';

const PASSPHRASE = 'seven quiet lanterns above the weir';
const OTHERS = ['east', 'south', 'west'] as const;
const WAIT = { timeout: 2 * WAIT_MS, interval: 500 };

let nodes: FourNodes;
beforeAll(async () => {
  nodes = await FourNodes.open('servers-in-outage', 29_700);
});
afterAll(() => nodes?.close(false));

async function hire(name, role) {
  const person = nodes.client(nodes.person(name), 'north');
  await person.people.register({ role, home: person.nodeId }, LONG_RETRY);
  for (const administrator of nodes.administrators('north'))
    await administrator.people.approve(person.keys.id, LONG_RETRY);
  return person;
}

/** Sets a server up with a passphrase, and returns how its unit starts it. */
async function install(kind, account, options) {
  await account.account.addPassphrase({ name: kind, passphrase: PASSPHRASE });
  const [folder, disk] = [join(scratchDirectory(), kind), scratchDirectory()];
  const file = writeServerFolder(folder, nodes.genesisBytes, account.keys.root, {
    ...options,
    'recovery-code-file': undefined,
    node: nodes.plan.nodes[0].apiUrl,
    account: kind,
    'passphrase-file': 'passphrase',
  });
  writeFileSync(join(folder, 'passphrase'), PASSPHRASE, { mode: 0o600 });
  mkdirSync(join(disk, kind));
  expect(await phr(['setup', `--${kind}`, file, '--backup', disk])).toMatchObject({ code: 0 });
  const words = [...unitArguments(join(folder, `phr-${kind}.service`)), '--metrics-port', '0'];
  return { folder, disk, start: () => startServer(words) };
}

const contentsOf = (directory) =>
  readdirSync(directory, { recursive: true, withFileTypes: true }).flatMap((one) =>
    one.isFile() ? toHex(readFileSync(join(one.parentPath, one.name))) : [],
  );

it(
  'both servers start in an outage, acknowledge, page, and store everything afterwards',
  async () => {
    const [doctor, feed, apps] = [
      await hire('gp', 'doctor'),
      await hire('feed', 'staff'),
      await hire('apps', 'staff'),
    ];
    const team = await foundTeam('Elm Street Practice', nodes.administrators('north'), [doctor], {});
    await addStaff(doctor, team, feed, 'program', {});
    const profile = { given: 'Ove', family: 'Lindqvist', birthDate: '1951-03-14', sex: 'male', number: '1' };
    const { patient } = await doctor.cards.enrol({ profile, team, emergency: false });
    const { config } = nodeFiles(nodes.dataDir, 'north');
    const settings = { ...JSON.parse(readFileSync(config, 'utf8')), gatewayAccount: toHex(apps.keys.id) };
    writeFileSync(config, JSON.stringify(settings));
    await nodes.stop('north');
    await nodes.start('north');
    await expect.poll(() => nodes.status('north').reachable, WAIT).toBe(4);

    const calls = [];
    const pager = createServer((request, response) => {
      void text(request).then((body) => response.end(void calls.push(body)));
    });
    await once(pager.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => pager.close().closeAllConnections());
    const alertUrl = `http://127.0.0.1:${pager.address().port}/`;
    const fhir = await install('fhir', feed, { ...HL7_SERVER_OPTIONS, 'hl7-alert-url': alertUrl });
    const gateway = await install('gateway', apps, { port: 0, 'public-url': 'http://127.0.0.1' });
    let servers = [await fhir.start(), await gateway.start()];
    const { address } = await (await doctor.care.apps()).connect(patient, 'health-connect');
    const search = (type) =>
      fetch(`${servers[0].url}/${type}?patient=${toHex(patient)}`, {
        headers: { authorization: `Bearer ${readFileSync(join(fhir.folder, 'token'), 'utf8').trim()}` },
      });
    await doctor.createResource({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } }, { patient });
    await expect.poll(async () => await (await search('AllergyIntolerance')).text(), WAIT).toContain('Latex');

    // A power cut restarts the machine, and leaves the line down.
    for (const server of servers) await server.stop();
    for (const name of [...OTHERS, 'north']) await nodes.stop(name);
    await nodes.start('north');
    await expect.poll(() => nodes.status('north').condition, WAIT).toBe('stopped');
    servers = [await fhir.start(), await gateway.start()];
    expect(await sendCriticalResult(servers[0].hl7, 1)).toBe('AA');
    const pulse = healthConnectBody(Date.now() - 60_000, { heart_rate: { bpm: 175 } });
    expect(
      await sendAsApp(address.replace('127.0.0.1', `127.0.0.1:${servers[1].port}`), pulse),
    ).toMatchObject({
      status: 200,
    });
    await expect.poll(() => calls.join(), WAIT).toContain('urgent result');
    const refusal = await search('AllergyIntolerance');
    expect([refusal.status, await refusal.text()]).toEqual([
      503,
      expect.stringContaining("the patient's keys"),
    ]);

    for (const name of OTHERS) await nodes.start(name);
    const observations = async () =>
      JSON.stringify((await doctor.searchResources({ patient, type: 'Observation' })).resources);
    await expect.poll(observations, WAIT).toMatch(/^(?=.*2823-3)(?=.*8867-4)/);

    for (const server of servers) await server.stop();
    for (const { folder, disk } of [fhir, gateway]) {
      const stored = contentsOf(join(folder, 'options.state', 'offline'));
      const entries = stored.filter((hex) => hex.length === 2 * KNOWN_DEVICE_BYTES);
      expect(entries).toHaveLength(1);
      expect(contentsOf(disk)).not.toContain(entries[0]);
    }
  },
  8 * WAIT_MS,
);
