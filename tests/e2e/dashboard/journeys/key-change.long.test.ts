/**
 * Tests what the dashboard tells people after a recovery, and what it tells those who shared records with
 * them.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { recoveryCodeOf, toHex } from '#crypto';
import { RECOVERY_WINDOW_MS, signKeyChange } from '#consensus/ledger';
import { foundTeam } from '../../../support/jobless-staff.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { inspect } from '../support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, press, signInToHome } from '../support/journey-steps.ts';
import { switchLanguage } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

let fixture;
const admit = (given, role) =>
  fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at: 'north' });

beforeAll(async () => {
  fixture = await ClockFixture.open('journey key change', 29_300);
});
afterAll(async () => fixture?.close());

/** Recovers an account, which then opens under `name`. */
async function recover({ backend, chainId, keys: { id: person } }, name) {
  const { nodes } = fixture;
  const [first, second] = nodes.administrators('north');
  const keys = nodes.person(name);
  const signature = signKeyChange(backend, chainId, person, keys.publicKeys, keys.sign.secretKey);
  await first.recoveries.start({ person, keys: keys.publicKeys, signature });
  nodes.pass(RECOVERY_WINDOW_MS + 60_000);
  await second.recoveries.finish(person);
  const client = nodes.client({ ...keys, id: person }, 'north');
  await client.account.addPassphrase({ name, passphrase: JOURNEY_PASSPHRASE });
  return client;
}

it('prompts a doctor for her old recovery code after account recovery, and tells a patient to share again', async () => {
  const [administrator] = fixture.nodes.administrators('north');
  const [greta, tom, ute] = [
    await admit('Greta', 'doctor'),
    await admit('Tom', 'patient'),
    await admit('Ute', 'patient'),
  ];
  await administrator.care.assign(tom.keys.id, greta.keys.id);
  await tom.care.acceptAssignment(greta.keys.id, { writeName: true });
  const expiresAtMs = (await ute.head()).time + 4 * RECOVERY_WINDOW_MS;
  await ute.sharing.grant({
    patient: ute.keys.id,
    delegate: greta.keys.id,
    categories: ['allergy'],
    expiresAtMs,
  });
  await recover(greta, 'greta-new');

  const page = await fixture.window('north');
  await signInToHome(page, 'greta-new', 'doctor');
  await navigateAndWait(page, '/doctor/patients');
  await page.getByRole('link', { name: uiText('keys.tasks.link') }).click();
  await page.getByLabel(uiText('sealed.code.label'), { exact: true }).fill(recoveryCodeOf(greta.keys.root));
  await inspect(page, 'key-change-tasks');
  await press(page, uiText('sealed.code.action'));
  await page.getByText(uiText('keys.tasks.record', { total: 1 })).waitFor({ state: 'detached' });
  await page.getByText(uiText('keys.tasks.share', { total: 1 })).waitFor();
  await navigateAndWait(page, '/doctor/patients');
  await page.getByText('LIND, Tom').waitFor();
  await page.close();

  const other = await fixture.window('north');
  await signInToHome(other, 'ute', 'patient');
  await navigateAndWait(other, '/patient/sharing');
  await other
    .locator('.notice', { hasText: uiText('sharing.again') })
    .getByText('Greta Lind')
    .waitFor();
  await inspect(other, 'share-again');
  await switchLanguage(other, 'ar');
  await inspect(other, 'share-again-arabic');
  await other.close();
  expect(fixture.complaints).toEqual([]);
});

it("directs an inpatient whose account was recovered to the ward's doctor, who unlocks the record", async () => {
  const [sami, nils, vera] = [
    await admit('Sami', 'doctor'),
    await admit('Nils', 'staff'),
    await admit('Vera', 'patient'),
  ];
  const team = await foundTeam('Ward 4', fixture.nodes.administrators('north'), [sami, nils], {});
  const patient = vera.keys.id;
  await vera.createResource({ resourceType: 'Procedure', code: { text: 'Biopsy' } });
  await vera.carePeriods.open({ patient, team, scope: 'full' });
  await recover(vera, 'vera-new');

  const page = await fixture.window('north');
  await signInToHome(page, 'vera-new', 'patient');
  await page.getByRole('link', { name: uiText('patient.sealed.link') }).click();
  await page.getByText('Sami Lind').waitFor();
  expect(await page.getByRole('button', { name: uiText('sealed.anew.action') }).count()).toBe(0);
  await inspect(page, 'recovered-on-ward');

  const ward = await fixture.window('north');
  await signInToHome(ward, 'sami', 'doctor');
  await navigateAndWait(ward, `/doctor/patients/${toHex(patient)}`);
  await ward.getByRole('tab', { name: uiText('desk.registration') }).click();
  await press(ward, uiText('desk.give'));
  await press(ward.getByRole('dialog'), uiText('desk.give'));
  await ward.getByText(uiText('desk.account.locked')).waitFor({ state: 'detached' });
  await page.getByText(uiText('sealed.open'), { exact: true }).waitFor();
  expect(fixture.complaints).toEqual([]);
});
