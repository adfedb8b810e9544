/** A held result reaches a nurse's Home from a real server, and the node remembers that server. `PHR_SCREENS=folder` keeps screenshots. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { recoveryCodeOf } from '#crypto';
import { DESK_SYSTEM, type PhrClient } from '#client/sdk';
import { NODE_ENTRY } from '../../../../scripts/devnet/entry-points.ts';
import { foundTeam } from '../../../support/jobless-staff.ts';
import { genesisFile } from '../../../../scripts/devnet/prepare.ts';
import { WAIT_MS } from '../../../tier.ts';
import { phr } from '../../../unit/cli/run-phr.ts';
import { hl7Time, pid, potassium } from '../../../unit/servers/hl7/messages.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, see } from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { axeViolations } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

/** An open page looks for held messages about every half minute. */
const POLLED = { timeout: WAIT_MS + 60_000 };
let fixture: ClockFixture, lead: PhrClient, nurse: PhrClient;
let server: ChildProcess | undefined;
const file = (name: string): string => join(fixture.nodes.dataDir, name);

function signInAs({ keys }: PhrClient): string[] {
  writeFileSync(file('code'), recoveryCodeOf(keys.root), { mode: 0o600 });
  return [
    `--node=${fixture.nodes.plan.nodes.find(({ name }) => name === 'east')?.apiUrl}`,
    `--genesis=${genesisFile(fixture.nodes.dataDir)}`,
    `--recovery-code-file=${file('code')}`,
  ];
}

/** @returns the listener's port */
async function startServer(program: PhrClient): Promise<number> {
  const options = `--port=0 --index=index --token-file=token --number-system=${DESK_SYSTEM} --hl7-port=0 --hl7-inbox=inbox --hl7-zone=UTC --hl7-authority=EAST=${DESK_SYSTEM}`;
  const child = spawn(process.execPath, [NODE_ENTRY, 'fhir', ...signInAs(program), ...options.split(' ')], {
    cwd: fixture.nodes.dataDir,
    env: { HOME: file('home') },
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  server = child;
  for await (const line of createInterface(child.stdout))
    if (line.includes('"started"')) return Number(JSON.parse(line).hl7.split(':')[1]);
  throw new Error('the server did not start');
}

async function inspect(page: Page, name: string): Promise<void> {
  expect.soft(await axeViolations(page), name).toEqual([]);
  const folder = process.env['PHR_SCREENS'];
  if (folder !== undefined) await page.screenshot({ path: `${folder}/held-${name}.png`, fullPage: true });
}

async function homeOf(name: string, role = 'doctor'): Promise<Page> {
  const page = await fixture.window('east');
  await signInToHome(page, name, role);
  return page;
}

beforeAll(async () => {
  fixture = await ClockFixture.open('held messages', 27_960);
  lead = await fixture.admit('lena', { role: 'doctor', given: 'Lena', family: 'Ek', at: 'east' });
  nurse = await fixture.admit('nils', { role: 'staff', given: 'Nils', family: 'Berg', at: 'east' });
});
afterAll(async () => {
  server?.kill('SIGKILL');
  await fixture?.close();
});

it(
  'shows a held urgent result on an open Home, and a stopped server after the node restarts',
  { timeout: 3 * POLLED.timeout },
  async () => {
    const { nodes } = fixture;
    const program = await nodes.admit('feed', 'staff', 'east');
    const team = await foundTeam('Ward 4', nodes.administrators('east'), [lead, nurse, program], {});
    const profile = { family: 'Lind', given: 'Ann', birthDate: '2020-02-02', number: 'Ann' };
    await lead.cards.enrol({ profile, team, emergency: false });
    const port = await startServer(program);
    await expect.poll(() => nurse.heldMessages.list(), POLLED).toMatchObject({ complete: true });
    const page = await homeOf('nils');
    await see(page, uiText('urgent.none'));

    const renamed = pid('Ann', { 3: '77^^^EAST^MR', 5: 'Holm^Ann' });
    const socket = connect(port, '127.0.0.1');
    for (const [i, value] of ['4.1', '7.1'].entries()) {
      socket.write(
        `\v${potassium(9 + i, 'F', value, { 3: `L${i}`, 7: hl7Time(Date.now()) }, renamed)}\u001C\r`,
      );
      await once(socket, 'data');
    }
    socket.destroy();
    const urgent = uiText('urgent.held.urgent', { number: 1 });
    await expect.poll(() => page.locator('main').innerText(), POLLED).toContain(urgent);
    await inspect(page, 'home');
    await navigateAndWait(page, '/doctor/patients');
    await page.getByText(urgent).waitFor();
    await page.close();

    server?.kill('SIGTERM');
    await once(server!, 'exit');
    await nodes.stop('east');
    await nodes.start('east');
    const worklist = () => phr(['worklist', ...signInAs(lead)]);
    await expect.poll(worklist, POLLED).toMatchObject({
      code: 3,
      out: expect.stringMatching(/^URGENT HELD[^]*\nNOT HEARD SINCE/),
    });
    const home = await homeOf('lena');
    await see(home, uiText('urgent.held.silent.text'));
    await inspect(home, 'silent');
    await click(home, uiText('team.forget-server'));
    await inspect(home, 'remove');
    await home
      .getByRole('dialog')
      .getByRole('button', { name: uiText('team.forget-server') })
      .click();
    await see(home, uiText('urgent.none'));
    await home.close();
  },
);

it('shows an administrator a patient without a clinician', async () => {
  await fixture.admit('olga', { role: 'patient', given: 'Olga', family: 'Sand', at: 'east' });
  const office = await homeOf(await fixture.administrator('east', 0), 'administrator');
  await office
    .locator('main')
    .getByRole('link', { name: uiText('administrator.unowned.title') })
    .click();
  await see(office, uiText('administrator.unowned.no-care', { number: 1 }));
  await office.getByRole('link', { name: /Olga/ }).waitFor();
  await inspect(office, 'unowned');
});
