/** What the pages tell a lead without the team's key, and a patient with an older recovery code. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { recoveryCodeOf } from '#crypto';
import { RECOVERY_WINDOW_MS, signKeyChange } from '#consensus/ledger';
import { foundTeam } from '../../../../scripts/devnet/found-team.ts';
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

it('lets a reinstated lead remove a member, and tells her who can renew the key', async () => {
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

it('starts a new record from an older code only after a warning', async () => {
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
  await page.getByText(uiText('sealed.done')).waitFor();
  expect((await again.searchResources({ patient: person, type: 'Procedure' })).resources).toHaveLength(1);
  expect(fixture.complaints).toEqual([]);
});
