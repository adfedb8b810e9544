/**
 * The built `phr fhir`, a real OpenID provider and an app on SMART's own client library, in Chromium.
 * `PHR_SCREENS=folder` keeps a screenshot of each page.
 */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { ROOT } from '../../../scripts/devnet/entry-points.ts';
import { foundTeam } from '../../support/jobless-staff.ts';
import { LocalOpenIdProvider } from '../../../scripts/devnet/openid-provider.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { genesisFile } from '../../../scripts/devnet/prepare.ts';
import { signalProcess, type ProcessId } from '../../../scripts/devnet/processes/process-table.ts';
import { lastLogLines, spawnPhr } from '../../../scripts/devnet/processes/spawn.ts';
import { SECRET, systemClient } from '../../unit/servers/fhir/auth/smart-fixture.ts';
import { until } from '../../until.ts';
import { ClockFixture } from './support/clock-fixture.ts';
import { JOURNEY_PASSPHRASE } from './support/journey-steps.ts';
import { axeViolations } from './support/page-checks.ts';

const APP_PAGE = `<!doctype html><meta charset="utf-8"><main></main><script src="/client.js"></script><script>
const show = (text) => (document.querySelector('main').textContent = text);
if (location.pathname === '/launch')
  FHIR.oauth2.authorize({ clientId: 'chart', scope: 'launch openid fhirUser patient/*.rs offline_access', redirectUri: '/app' });
else
  FHIR.oauth2.ready().then(async (client) => {
    window.client = client;
    const [user, patient] = [await client.user.read(), await client.patient.read()];
    show(user.name[0].text + ' is viewing ' + patient.name[0].given[0]);
  }).catch((error) => show(error.message));
</script>`;
const app = createServer(({ url }, response) =>
  response.end(
    url === '/client.js'
      ? readFileSync(join(ROOT, 'node_modules/fhirclient/build/fhir-client.pure.min.js'))
      : APP_PAGE,
  ),
);

let fixture: ClockFixture;
let provider: LocalOpenIdProvider;
let server: ProcessId | undefined;
let page: Page;
let base: string, erna: string, otto: string;

const see = (text: string) => page.getByText(text).first().waitFor();
const click = (name: string) => page.getByRole('button', { name }).click();

async function signIn(username: string): Promise<void> {
  await page.getByLabel('User name').fill(username);
  await page.getByLabel('Password').fill('password');
  await click('Sign in');
}

async function launchFromEhr(patient: string): Promise<void> {
  const body = new URLSearchParams({ client_id: 'ehr', client_secret: SECRET, app: 'chart', patient });
  const response = await fetch(`${base}/auth/launch`, { method: 'POST', body });
  await page.goto(((await response.json()) as { launch_url: string }).launch_url, { waitUntil: 'commit' });
}

async function inspect(name: string, text: string): Promise<void> {
  await see(text);
  expect.soft(await axeViolations(page), name).toEqual([]);
  const folder = process.env['PHR_SCREENS'];
  if (folder === undefined) return;
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 700 });
    await page.screenshot({ path: join(folder, `${name}-${width}.png`), caret: 'initial' });
  }
}

beforeAll(async () => {
  fixture = await ClockFixture.open('smart launch', 27_700);
  const { dataDir, plan } = fixture.nodes;
  const account = await fixture.admit('records', {
    role: 'staff',
    given: 'Records',
    family: 'Server',
    at: 'north',
  });
  const lead = await fixture.admit('noor', { role: 'doctor', given: 'Noor', family: 'Lind', at: 'north' });
  const wardWith = async (given: string): Promise<[team: string, patient: string]> => {
    const team = await foundTeam(
      `Ward ${given[0]}`,
      fixture.nodes.administrators('north'),
      [lead, account],
      {},
    );
    const profile = { family: 'Vogel', given, birthDate: given === 'Erna' ? '1941-03-02' : '1975-06-07' };
    const { patient } = await lead.cards.enrol({ profile, team, emergency: false });
    return [toHex(team), toHex(patient)];
  };
  const wards = [await wardWith('Erna'), await wardWith('Otto')] as const;
  [erna, otto] = [wards[0][1], wards[1][1]];

  const port = await findFreeBasePort(1, 27_780);
  base = `http://127.0.0.1:${port}/fhir`;
  provider = await LocalOpenIdProvider.start({
    users: [
      { username: 'greta', password: 'password', name: 'Greta Lind', claims: { groups: ['ward-e'] } },
      { username: 'cook', password: 'password', name: 'Carl Koch' },
    ],
    clients: [{ clientId: 'fhir', clientSecret: SECRET, redirectUris: [`${base}/auth/callback`] }],
  });
  await once(app.listen(0, '127.0.0.1'), 'listening');
  // The app is on a different site from the server, as in a hospital.
  const origin = `http://localhost:${(app.address() as AddressInfo).port}`;
  const file = (name: string, content: string | object): string => {
    writeFileSync(join(dataDir, name), typeof content === 'string' ? content : JSON.stringify(content), {
      mode: 0o600,
    });
    return join(dataDir, name);
  };
  file('secret', SECRET);
  const options = {
    '--node': plan.nodes[0]!.apiUrl,
    '--genesis': genesisFile(dataDir),
    '--account': 'records',
    '--passphrase-file': file('passphrase', JOURNEY_PASSPHRASE),
    '--port': `${port}`,
    '--index': join(dataDir, 'index'),
    '--clients': file('clients.json', [
      systemClient('ehr', { permissions: ['launch'] }),
      {
        client_id: 'chart',
        client_name: 'Growth chart',
        scope: 'patient/*.rs',
        launch_uri: `${origin}/launch`,
        redirect_uris: [`${origin}/app`],
      },
    ]),
    '--openid': file('openid.json', {
      issuer: provider.issuer,
      client_id: 'fhir',
      client_secret_file: 'secret',
      recheck_seconds: 1,
      access: [{ group: 'ward-e', teams: [wards[0][0]], purpose: 'TREAT' }],
    }),
  };
  server = spawnPhr(
    dataDir,
    'fhir',
    ['fhir', ...Object.entries(options).flat()],
    join(ROOT, 'lib/node/main.js'),
  );
  await until(() => expect(lastLogLines(dataDir, 'fhir').join('\n')).toContain('started'));
  page = await fixture.window('north');
});
afterAll(async () => {
  if (server !== undefined) signalProcess(server, 'SIGKILL');
  app.close().closeAllConnections();
  await Promise.all([provider?.stop(), fixture?.close()]);
});

it('refuses a user who matches no access rule', async () => {
  await page.goto(`${base}/staff`);
  await inspect('provider', 'Hospital sign-in');
  await signIn('cook');
  await inspect('refused', 'does not have access');
});

it('signs a doctor in during an EHR launch, and opens the app on her patient', async () => {
  await launchFromEhr(erna);
  await signIn('greta');
  await inspect('approve', 'VOGEL, Erna');
  await click('Let it in');
  await see('Greta Lind is viewing Erna');
});

it("does not launch an app for, or find, another team's patient", async () => {
  await launchFromEhr(otto);
  await see('not in your care');
  await page.goto(`${base}/staff`);
  await inspect('home', 'Remove access');
  await page.getByRole('link', { name: 'Growth chart' }).click();
  await page.getByLabel('number or name').fill('Vogel');
  await click('Search');
  await inspect('search', 'VOGEL, Erna');
  expect(await page.content()).not.toContain('Otto');
  await click('Let it in');
  await see('Greta Lind is viewing Erna');
});

it('locks out the doctor and her running app when the provider disables her', async () => {
  provider.disable('greta');
  const refreshToken = await page.evaluate<string>('client.state.tokenResponse.refresh_token');
  await until(async () =>
    expect(await page.evaluate('client.patient.read().catch((error) => error.status)')).toBe(401),
  );
  const body = new URLSearchParams({ grant_type: 'refresh_token', refresh_token: refreshToken });
  expect((await fetch(`${base}/auth/token`, { method: 'POST', body })).status).toBe(400);
  await page.goto(`${base}/staff`);
  await signIn('greta');
  await see('This account is disabled');
  expect(fixture.complaints).toEqual([]);
});
