/** Follows "Run the servers at another member" in docs/RECOVERY.md, on four real nodes of which north stops. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { recoveryCodeOf, toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { foundTeam } from '../../scripts/devnet/found-team.ts';
import { genesisFile } from '../../scripts/devnet/prepare.ts';
import { nodeFiles } from '../../scripts/devnet/processes/spawn.ts';
import { healthConnectBody, sendAsApp } from '../support/phone-apps.ts';
import {
  HL7_SERVER_OPTIONS,
  sendCriticalResult,
  startServer,
  writeServerFolder,
} from '../support/servers.ts';
import { WAIT_MS } from '../tier.ts';
import { phr } from '../unit/cli/run-phr.ts';
import { until } from '../until.ts';
import { FourNodes, LONG_RETRY, type NodeName } from './support/four-nodes.ts';

const WAIT = { timeout: WAIT_MS, interval: 1_000 };

let nodes: FourNodes;
let gp: PhrClient, program: PhrClient, gateway: PhrClient;
let patient: Uint8Array;

const urlOf = (at: NodeName): string => nodes.plan.nodes.find(({ name }) => name === at)!.apiUrl;
const file = (name: string): string => join(nodes.dataDir, name);
const amend = (path: string, more: object): void =>
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), ...more }));
const folderOf = (name: string, { keys }: PhrClient, options: object): string =>
  writeServerFolder(file(name), nodes.genesisBytes, keys.root, { ...options, node: urlOf('north') });

async function urgentValues(at: NodeName): Promise<number[]> {
  const { items } = await nodes.client(gp.keys, at).worklist.list({ kinds: ['urgent-value'] });
  return items.map(({ resource }) => resource.valueQuantity.value).toSorted((a, b) => a - b);
}

beforeAll(async () => {
  nodes = await FourNodes.open('servers-elsewhere', 31_850);
  gp = await nodes.admit('gp', 'doctor', 'north');
  const partner = await nodes.admit('partner', 'doctor', 'north');
  program = await nodes.admit('fhir', 'staff', 'north');
  gateway = await nodes.admit('gateway', 'staff', 'north');
  const team = await foundTeam('Elm Street Practice', nodes.administrators('north'), [gp, partner], {});
  await gp.teams.addMembers(team, [program.keys.id], { job: 'program' }, LONG_RETRY);
  const profile = { family: 'Lindqvist', given: 'Ove', birthDate: '1951-03-14', sex: 'male', number: '7' };
  ({ patient } = await gp.cards.enrol({ profile, team, emergency: false }, LONG_RETRY));
  await nodes.stop('north');
  amend(nodeFiles(nodes.dataDir, 'north').config, { gatewayAccount: toHex(gateway.keys.id) });
  await nodes.start('north');
  await until(() => expect(nodes.status('north')?.condition).toBe('working'), 500);
}, 8 * WAIT_MS);
afterAll(() => nodes?.close(false));

it(
  'the FHIR server and both gateways store what they hold through another member, once, and then return',
  async () => {
    const fhirOptions = folderOf('fhir', program, HL7_SERVER_OPTIONS);
    const appOptions = folderOf('apps', gateway, { data: 'data', port: 0, 'public-url': 'http://127.0.0.1' });
    writeFileSync(file('gp.code'), recoveryCodeOf(gp.keys.root));
    writeFileSync(file('passphrase'), 'nine lanterns by the river');
    const store = ['--data', file('devices'), '--passphrase-file', file('passphrase')];
    const asGp = ['--recovery-code-file', file('gp.code'), '--node', urlOf('north'), '--code', file('code')];
    asGp.push('--genesis', genesisFile(nodes.dataDir));
    for (const words of [
      ['invite', ...asGp, '--patient', toHex(patient)],
      ['enrol', ...store, '--code', file('code'), '--answer', file('answer')],
      ['admit', ...asGp, '--answer', file('answer')],
    ])
      expect(await phr(['gateway', ...words])).toMatchObject({ code: 0 });
    const { secret } = JSON.parse((await phr(['gateway', 'source', ...store, '--name', 'cuff'])).out);
    const startAll = async (...more: string[]) => {
      const servers = [
        await startServer(['fhir', '--options', fhirOptions]),
        await startServer(['gateway', 'serve', '--options', appOptions]),
        await startServer(['gateway', 'run', ...store, '--port', '0', ...more]),
      ];
      return { servers, stop: () => Promise.all(servers.map(({ stop }) => stop())) };
    };

    const atHome = await startAll();
    const [fhir, apps, devices] = atHome.servers;
    const { address } = await (await gp.care.apps()).connect(patient, 'health-connect');
    await nodes.stop('north');
    expect(await sendCriticalResult(fhir.hl7, 7)).toBe('AA');
    const pulse = healthConnectBody(Date.now(), { heart_rate: { bpm: 175 } });
    const sent = await sendAsApp(address.replace('127.0.0.1', `127.0.0.1:${apps.port}`), pulse);
    const posted = await fetch(`http://127.0.0.1:${devices.port}/v1/readings`, {
      method: 'POST',
      headers: { 'phr-source': 'cuff', authorization: `Bearer ${secret}` },
      body: JSON.stringify({ readings: [{ n: 1, timeMs: Date.now(), code: '2708-6', value: 78 }] }),
    });
    expect([sent.status, posted.status, await urgentValues('east')]).toEqual([200, 200, []]);
    await atHome.stop();

    amend(fhirOptions, { node: urlOf('east') });
    amend(appOptions, { 'other-node': urlOf('east') });
    const away = await startAll('--other-node', urlOf('east'));
    await expect.poll(() => urgentValues('east'), WAIT).toEqual([7.8, 78, 175]);
    await away.stop();

    await nodes.start('north');
    amend(fhirOptions, { node: urlOf('north') });
    amend(appOptions, { 'other-node': undefined });
    await startAll();
    await expect.poll(() => urgentValues('north'), WAIT).toEqual([7.8, 78, 175]);
    expect(await (await gp.care.apps()).list(patient)).toMatchObject([{ waiting: 0 }]);
  },
  8 * WAIT_MS,
);
