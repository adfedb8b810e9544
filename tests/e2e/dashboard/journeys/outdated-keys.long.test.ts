/**
 * Tests what the dashboard tells a lead or a doctor who lacks keys, and a patient with an older recovery
 * code.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { recoveryCodeOf } from '#crypto';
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
  fixture = await ClockFixture.open('journey outdated keys', 28_900);
});
afterAll(async () => fixture?.close());

it('lets a reinstated team lead remove a member, and shows who can renew the team key', async () => {
  const administrators = fixture.nodes.administrators('north');
  const doctors = [];
  for (const name of ['Greta', 'Sami', 'Nils', 'Ida']) doctors.push(await admit(name, 'doctor'));
  const [greta, sami] = doctors;
  const team = await foundTeam('Elm Street', administrators, doctors, {});
  await greta.teams.addMembers(team, [sami.keys.id], { isLead: true });
  await administrators[0].people.suspend(greta.keys.id);
  await sami.teams.renewKey(team);
  for (const one of administrators) await one.people.reinstate(greta.keys.id);

  const page = await fixture.window('north');
  await signInToHome(page, 'greta', 'doctor');
  await navigateAndWait(page, '/doctor/team');
  await page.getByText(uiText('error.no-access.team-key.message')).waitFor();
  const notice = page.locator('.notice', { hasText: uiText('team.renewal') });
  await notice.getByText('Sami Lind').waitFor();
  await page.getByRole('button', { name: 'Remove: Sami Lind' }).click();
  await press(page.getByRole('dialog'), uiText('team.remove'));
  await notice.getByText('Ida Lind').waitFor();
  expect(await sami.teams.mine()).toEqual([]);
  await inspect(page, 'team-renewal');
  await switchLanguage(page, 'ar');
  await inspect(page, 'team-renewal-arabic');
  await page.close();
});

it('shows who holds the keys that a doctor lacks', async () => {
  const administrators = fixture.nodes.administrators('north');
  const [vera, olaf, nora] = [
    await admit('Vera', 'doctor'),
    await admit('Olaf', 'doctor'),
    await admit('Nora', 'patient'),
  ];
  const patient = nora.keys.id;
  await administrators[0].care.assign(patient, vera.keys.id);
  await nora.care.acceptAssignment(vera.keys.id, { writeName: true });
  await vera.guardians.cover({
    patient,
    doctors: [olaf.keys.id],
    untilMs: (await vera.head()).time + 30 * 86_400_000,
  });
  // Cover is paused while the doctor who arranged it is suspended, so the covering doctor does not receive
  // these keys.
  await administrators[0].people.suspend(vera.keys.id);
  await nora.createResource({ resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } });
  for (const one of administrators) await one.people.reinstate(vera.keys.id);

  const page = await fixture.window('north');
  await signInToHome(page, 'olaf', 'doctor');
  const help = page.locator('.notice', { hasText: uiText('design.gap.helpers') });
  await help.getByText('Vera Lind').waitFor();
  await inspect(page, 'keys-missing-task');
  await page.getByRole('link', { name: uiText('doctor.home.keys-missing.open') }).click();
  await page.getByText(uiText('design.gap.keys-missing')).waitFor();
  await help.getByText('Vera Lind').waitFor();
  await inspect(page, 'keys-missing-chart');
  await switchLanguage(page, 'ar');
  await inspect(page, 'keys-missing-chart-arabic');
  await page.close();
});

it('warns a lead before she removes the only member who has an earlier key', async () => {
  const administrators = fixture.nodes.administrators('north');
  const doctors = [];
  for (const name of ['Rut', 'Jon', 'Eva', 'Kai']) doctors.push(await admit(name, 'doctor'));
  const [rut, jon, eva, kai] = doctors;
  const team = await foundTeam('Oak Lane', administrators, [rut, jon, eva], {});
  await rut.teams.addMembers(team, [jon.keys.id], { isLead: true });
  await administrators[0].people.suspend(rut.keys.id);
  await jon.teams.renewKey(team);
  await jon.cards.enrol({
    profile: { given: 'Erna', family: 'Berg', birthDate: '1941-03-02' },
    team,
    emergency: false,
  });
  for (const one of administrators) await one.people.reinstate(rut.keys.id);
  await rut.teams.addMembers(team, [kai.keys.id]);
  await rut.teams.removeMember(team, jon.keys.id);

  const page = await fixture.window('north');
  await signInToHome(page, 'rut', 'doctor');
  await navigateAndWait(page, '/doctor/team');
  await page
    .locator('.notice', { hasText: uiText('team.earlier-key') })
    .getByText('Eva Lind')
    .waitFor();
  await inspect(page, 'earlier-key');
  await page.getByRole('button', { name: 'Remove: Eva Lind' }).click();
  await press(page.getByRole('dialog'), uiText('team.remove'));
  await page.getByText(uiText('error.contended.last-key-holder.message')).waitFor();
  expect(await eva.teams.mine()).toHaveLength(1);
  await inspect(page, 'last-key-holder');
  await press(page.getByRole('dialog'), uiText('design.anyway'));
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
  expect(await eva.teams.mine()).toEqual([]);
  await page.close();
});

it('warns before creating a new record from an outdated recovery code', async () => {
  const { nodes } = fixture;
  const [first, second] = nodes.administrators('north');
  const tom = await admit('Tom', 'patient');
  const [person, code] = [tom.keys.id, recoveryCodeOf(tom.keys.root)];
  await tom.createResource({ resourceType: 'Procedure', code: { text: 'Biopsy' } });
  await tom.rotation.rotate(nodes.person('tom 2'));
  const keys = nodes.person('tom 3');
  const signature = signKeyChange(tom.backend, tom.chainId, person, keys.publicKeys, keys.sign.secretKey);
  await first.recoveries.start({ person, keys: keys.publicKeys, signature });
  nodes.pass(RECOVERY_WINDOW_MS + 60_000);
  await second.recoveries.finish(person);
  const again = nodes.client({ ...keys, id: person }, 'north');
  await again.account.addPassphrase({ name: 'tom-new', passphrase: JOURNEY_PASSPHRASE });

  const page = await fixture.window('north');
  await signInToHome(page, 'tom-new', 'patient');
  await page.getByRole('link', { name: uiText('patient.sealed.link') }).click();
  await page.getByLabel(uiText('sealed.code.label'), { exact: true }).fill(code);
  await press(page, uiText('sealed.code.action'));
  await page.getByText(uiText('error.record-invalid.keys-outdated.message')).waitFor();
  await inspect(page, 'older-code');
  await press(page, uiText('sealed.partial.action'));
  await page.getByText(uiText('sealed.partial.final')).waitFor();
  await press(page.getByRole('dialog'), uiText('sealed.anew.action'));
  await page.getByText(uiText('sealed.partial.done')).waitFor();
  expect((await again.searchResources({ patient: person, type: 'Procedure' })).resources).toHaveLength(1);
  expect(fixture.complaints).toEqual([]);
});
