/** "Connect an app" in Chromium, with the sample clinic's gateway as a process of its own. */
import { readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { HOUR_MS, MINUTE_MS } from '#base';
import { deviceMonths, type AppKind, type PhrClient } from '#client/sdk';
import { configureAppGateway, startAppGateway } from '../../../../scripts/devnet/hospital/services.ts';
import { stopNodes } from '../../../../scripts/devnet/processes/lifecycle.ts';
import { signalProcess, waitForExit } from '../../../../scripts/devnet/processes/process-table.ts';
import { nodeFiles } from '../../../../scripts/devnet/processes/spawn.ts';
import { requireDevnetState } from '../../../../scripts/devnet/state-file.ts';
import {
  appleMetric,
  autoExportBody,
  healthConnectBody,
  sendAsApp,
  xdripEntry,
} from '../../../support/phone-apps.ts';
import { WAIT_MS } from '../../../tier.ts';
import { readBack } from '../../../unit/servers/gateway/gateway-fixture.ts';
import { clientIdHex, ClockFixture } from '../support/clock-fixture.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { axeViolations, findOverflow, PHONE } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

const WAIT = { timeout: WAIT_MS, interval: 1_000 };
const LATE_MS = Date.now() - 5 * HOUR_MS;
const addresses = new Map<AppKind, string>();
let time: ClockFixture;
let maria: PhrClient;
const pages = {} as Record<'patient' | 'doctor', Page>;

const startGateway = ({ dataDir, plan } = time.nodes) =>
  startAppGateway({ dataDir, plan, io: { out: () => undefined, signal: new AbortController().signal } });

beforeAll(async () => {
  time = await ClockFixture.open('journey apps', 26_300);
  const { nodes } = time;
  configureAppGateway(nodes);
  await nodes.stop('north');
  await nodes.start('north');
  await vi.waitFor(() => expect(nodes.status('north')?.reachable).toBe(4), WAIT);
  maria = await time.admit('maria', { role: 'patient', family: 'Keller', given: 'Maria', at: 'north' });
  const alice = await time.admit('alice', { role: 'doctor', family: 'Berg', given: 'Alice', at: 'north' });
  await nodes.administrators('north')[0].care.assign(maria.keys.id, alice.keys.id);
  await maria.care.acceptAssignment(alice.keys.id, { writeName: true });
  await startGateway();
  for (const [role, name] of [
    ['patient', 'maria'],
    ['doctor', 'alice'],
  ] as const) {
    pages[role] = await time.window('north');
    await signInToHome(pages[role], name, role);
  }
});
afterAll(async () => {
  if (time === undefined) return;
  await stopNodes(time.nodes.dataDir);
  await time.close();
});

it.each([
  ['patient', 'nightscout', [xdripEntry(LATE_MS, 45.04)], /2\.5/],
  [
    'patient',
    'health-auto-export',
    autoExportBody(appleMetric('blood_pressure', 'mmHg', [[LATE_MS, { systolic: 212, diastolic: 124 }]])),
    /212/,
  ],
  [
    'doctor',
    'health-connect',
    healthConnectBody(LATE_MS, { heart_rate: { bpm: 172 }, vo2_max: { ml_per_kg_per_min: 30 } }),
    /172/,
  ],
] as const)(
  "the %s connects %s with two taps, and its urgent value reaches the doctor's worklist",
  async (role, app, body, shown) => {
    const page = pages[role];
    await navigateAndWait(
      page,
      role === 'patient' ? '/patient/devices' : `/doctor/patients/${clientIdHex(maria)}/devices`,
    );
    await page.getByText(uiText(role === 'patient' ? 'apps.sees' : 'ward.apps.sees')).waitFor();
    await page.getByRole('radio', { name: uiText(`apps.name.${app}`) }).check();
    await page.getByRole('button', { name: uiText('apps.agree') }).click();
    const address = await page.locator('.copy-code code').innerText();
    addresses.set(app, address);
    expect((await sendAsApp(address, body)).status).toBe(200);
    await page.getByRole('status').filter({ hasText: 'Last reading' }).waitFor();
    if (app === 'nightscout') expect(await axeViolations(page)).toEqual([]);
    await page.getByRole('button', { name: uiText('apps.done') }).click();
    await navigateAndWait(pages.doctor, '/doctor');
    await pages.doctor
      .getByRole('region', { name: uiText('urgent.title'), exact: true })
      .getByText(shown)
      .first()
      .waitFor();
  },
);

it('killing the gateway loses no acknowledged reading, and repeats none that is sent again', async () => {
  const gateway = requireDevnetState(time.nodes.dataDir).processes.get('apps')!;
  const weights = Array.from({ length: 12 }, (_, i) => 70 + i);
  const send = async (kilograms: number) =>
    (
      await sendAsApp(
        addresses.get('health-connect')!,
        healthConnectBody(LATE_MS + kilograms * MINUTE_MS, { weight: { kilograms } }),
      )
    ).status;
  const acknowledged: number[] = [];
  await Promise.allSettled(
    weights.map(async (weight) => {
      if ((await send(weight)) === 200 && acknowledged.push(weight) === 6) signalProcess(gateway, 'SIGKILL');
    }),
  );
  expect(await waitForExit(gateway, WAIT_MS)).toBe(true);
  await startGateway();
  for (const weight of weights.filter((one) => !acknowledged.slice(1).includes(one)))
    expect(await send(weight)).toBe(200);
  const apps = await maria.care.apps();
  await vi.waitFor(
    async () => expect((await apps.list(maria.keys.id))?.map(({ waiting }) => waiting)).toEqual([0, 0, 0]),
    WAIT,
  );
  const { readings } = await readBack(
    maria,
    maria.keys.id,
    'source:health-connect',
    deviceMonths(Date.now(), 0),
  );
  expect(
    readings.filter((line) => line.includes('29463-7')).map((line) => Number(line.split(' ')[3])),
  ).toEqual(weights);
});

it('Disconnect ends the address, and no secret is in the log', async () => {
  const page = pages.patient;
  const disconnect = { name: uiText('patient.devices.revoke') };
  await page
    .getByRole('listitem')
    .filter({ hasText: uiText('apps.name.nightscout') })
    .getByRole('button', disconnect)
    .click();
  await page.getByRole('dialog').getByRole('button', disconnect).click();
  await page.getByText(uiText('patient.devices.status.revoked'), { exact: true }).waitFor();
  expect((await sendAsApp(addresses.get('nightscout')!, [xdripEntry(Date.now(), 100)])).status).toBe(401);
  const log = readFileSync(nodeFiles(time.nodes.dataDir, 'apps').log, 'utf8');
  expect(log).toContain('started');
  for (const address of addresses.values()) expect(log).not.toContain(/[\w-]{43}/.exec(address)![0]);
  expect(await findOverflow(page, PHONE)).toEqual([]);
  expect(time.complaints).toEqual([]);
});
