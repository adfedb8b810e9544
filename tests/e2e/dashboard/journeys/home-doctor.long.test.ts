/** A practice looks after a patient who has only a card. `PHR_SCREENS=folder` keeps a screenshot of each page. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { Gateway, openGatewayEnrolment, SourceSecrets } from '#servers/gateway';
import type { PhrClient } from '#client/sdk';
import { foundTeam } from '../../../../scripts/devnet/found-team.ts';
import { phr } from '../../../unit/cli/run-phr.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, inspect, see } from '../support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

const DAY_MS = 86_400_000;
const folder = mkdtempSync(join(tmpdir(), 'phr-home-doctor-'));

let fixture: ClockFixture;
let gp: PhrClient, surgeon: PhrClient, son: PhrClient;
let patient: Uint8Array, chart: string, page: Page;

async function signIn(name: string, home: string): Promise<Page> {
  const window = await fixture.window('north');
  await signInToHome(window, name, home);
  return window;
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey home doctor', 26_700);
  let partner: PhrClient;
  [gp, partner, surgeon, son] = await Promise.all([
    fixture.admit('greta', { role: 'doctor', given: 'Greta', family: 'Lind', at: 'north' }),
    fixture.admit('sami', { role: 'doctor', given: 'Sami', family: 'Lind', at: 'north' }),
    fixture.admit('noor', { role: 'doctor', given: 'Noor', family: 'Haddad', at: 'east' }),
    fixture.admit('jon', { role: 'patient', given: 'Jon', family: 'Vogel', at: 'north' }),
  ]);
  const team = await foundTeam('Elm Street', fixture.nodes.administrators('north'), [gp, partner], {});
  const profile = { given: 'Erna', family: 'Vogel', birthDate: '1941-03-02' };
  ({ patient } = await gp.cards.enrol({ profile, team, emergency: false }));
  chart = `/doctor/patients/${toHex(patient)}`;
  page = await signIn('greta', 'doctor');
});
afterAll(async () => {
  await fixture?.close();
  rmSync(folder, { recursive: true });
});

it('pairs a gateway for the patient, and its urgent reading reaches the worklist', async () => {
  const file = (name: string): string => join(folder, name);
  writeFileSync(file('passphrase'), JOURNEY_PASSPHRASE);
  writeFileSync(file('genesis'), fixture.nodes.genesisBytes);
  const common = ['--passphrase-file', file('passphrase'), '--code', file('code')];
  const asDoctor = [
    '--account',
    'sami',
    '--node',
    fixture.nodes.plan.nodes[0]!.apiUrl,
    '--genesis',
    file('genesis'),
  ];
  for (const words of [
    ['invite', ...asDoctor, '--patient', toHex(patient)],
    ['enrol', '--answer', file('answer'), '--data', file('gateway')],
    ['admit', ...asDoctor, '--answer', file('answer')],
  ])
    expect(await phr(['gateway', ...words, ...common]), words[0]).toMatchObject({ code: 0 });
  const { backend } = gp;
  const open = () =>
    openGatewayEnrolment({ backend, directory: file('gateway'), passphrase: JOURNEY_PASSPHRASE });
  const enrolment = await open();
  const gateway = new Gateway({ enrolments: [enrolment], open, backend, port: 0 });
  try {
    const secret = new SourceSecrets(enrolment.keys.root).secretOf('watch');
    const response = await fetch(`http://127.0.0.1:${await gateway.start()}/v1/readings`, {
      method: 'POST',
      headers: { 'phr-source': 'watch', authorization: `Bearer ${secret}` },
      body: JSON.stringify({ readings: [{ n: 1, timeMs: Date.now(), code: '8867-4', value: 192 }] }),
    });
    expect(response.status).toBe(200);
    await see(await signIn('sami', 'doctor'), '192');
  } finally {
    await gateway.stop();
  }
  await navigateAndWait(page, chart);
  await click(page, uiText('record.more'));
  await inspect(page, 'chart-menu');
  await page.getByText(uiText('patient.devices.title'), { exact: true }).click();
  await see(page, uiText('patient.devices.status.active'));
  await inspect(page, 'chart-devices');
});

it('lets the doctor answer an access request that was sent to the patient, and lists the resulting share', async () => {
  await surgeon.sharing.requestAccess({ patient, to: patient, message: 'Before her hip operation' });
  await navigateAndWait(page, '/doctor/requests');
  await see(page, 'Before her hip operation');
  await page.getByRole('link', { name: uiText('sharing.request.approve') }).click();
  await see(page, 'VOGEL, Erna');
  await click(page, 'Share now');
  await see(page, uiText('doctor.delegate.done'));
  await navigateAndWait(page, `${chart}/shares`);
  await see(page, 'HADDAD');
  await inspect(page, 'chart-shares');
});

it("arranges cover for all of the doctor's patients in at most six clicks, and ends it in one", async () => {
  await fixture.nodes.administrators('north')[0].care.assign(son.keys.id, gp.keys.id);
  await son.createResource({ resourceType: 'Procedure', code: { text: 'Appendectomy' } });
  await son.care.acceptAssignment(gp.keys.id);
  await navigateAndWait(page, '/doctor');
  await page.evaluate(() =>
    document.addEventListener('click', () =>
      sessionStorage.setItem('clicks', `${sessionStorage.getItem('clicks') ?? ''}.`),
    ),
  );
  await page
    .locator('.menu')
    .getByRole('link', { name: uiText('shell.menu.sharing') })
    .click();
  await page.getByRole('link', { name: uiText('doctor.cover.title'), exact: true }).click();
  await page.locator('#cover').selectOption(toHex(surgeon.keys.id));
  await inspect(page, 'name-cover');
  await click(page, uiText('doctor.cover.start'));
  await see(page, uiText('doctor.cover.all'));
  const clicks = await page.evaluate(() => sessionStorage.getItem('clicks')?.length ?? Infinity);
  const DROP_DOWN_CLICKS = 2;
  expect(clicks + DROP_DOWN_CLICKS).toBeLessThanOrEqual(6);
  await inspect(page, 'cover');
  expect(await surgeon.guardians.covering()).toMatchObject([{ hasKeys: true }, { hasKeys: true }]);
  expect((await surgeon.searchResources({ patient, type: 'Patient' })).resources).toHaveLength(1);

  await navigateAndWait(page, chart);
  await page.getByRole('tab', { name: uiText('team.care.title') }).click();
  await page.getByRole('button', { name: uiText('team.end-cover') }).waitFor();
  await page.getByRole('link', { name: uiText('doctor.cover.new') }).click();
  await see(page, uiText('doctor.cover.all'));
  await click(page, uiText('team.end-cover'));
  await see(page, uiText('doctor.cover.ended'));
  expect(await surgeon.guardians.covering()).toEqual([]);
  await navigateAndWait(page, '/doctor/patients');
  await see(page, uiText('doctor.patients.in-charge'));
  await inspect(page, 'patients');
});

it("renews the patient's guardian, and explains the effect of a suspension", async () => {
  const [first, second] = fixture.nodes.administrators('north');
  const guardian = son.keys.id;
  await first.guardians.propose({ patient, guardian, untilMs: Date.now() + 20 * DAY_MS });
  await fixture.nodes.administrators('east')[0].cards.consent({ patient, subject: guardian });
  await second.guardians.confirm(patient, guardian);
  await gp.guardians.vouch(patient, guardian);
  const office = await signIn(await fixture.administrator('north', 0), 'administrator');
  await navigateAndWait(office, '/administrator/guardians');
  await see(office, uiText('ties.guardian.ending'));
  await click(office, uiText('ties.guardian.office.renew'));
  await inspect(office, 'renew');
  await click(office, uiText('ties.guardian.office.sign'));
  await see(office, /Renewal to .* proposed/);
  await inspect(office, 'renewal-proposed');
  await second.guardians.confirm(patient, guardian);
  await navigateAndWait(page, '/account/alerts');
  await click(page, uiText('alerts.vouch-renewal'));
  await inspect(page, 'renewal');
  await click(page, uiText('alerts.vouch-renewal.action'));
  await see(page, uiText('alerts.none'));
  expect((await gp.guardians.of(patient))[0]!.untilMs).toBeGreaterThan(Date.now() + 700 * DAY_MS);
  await navigateAndWait(office, `/administrator/people/${toHex(guardian)}`);
  await office.getByRole('button', { name: uiText('administrator.standing.suspend'), exact: true }).click();
  await office.getByText(uiText('administrator.standing.suspend.care-goes-on')).waitFor();
  await inspect(office, 'suspend');
  expect(fixture.complaints).toEqual([]);
});
