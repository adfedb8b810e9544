/** Tests a doctor's page without an event stream, and the rate limit on searches by name. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { IDENTITY_SEARCHES_PER_DAY } from '#node/services';
import { foundTeam } from '../../../../scripts/devnet/found-team.ts';
import type { NodeName } from '../../support/four-nodes.ts';
import { WAIT_MS } from '../../../tier.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, fillIdentity, inspect, see } from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { uiText } from '../support/ui-text.ts';

let fixture: ClockFixture;
let gp: PhrClient, rescuer: PhrClient;
let patient: Uint8Array;

async function signIn(name: string, home: string, at: NodeName): Promise<Page> {
  const page = await fixture.window(at);
  await page.route(/\/api\/v1\/events(\?quiet)?$/, (route) => route.fulfill({ status: 503 }));
  await signInToHome(page, name, home);
  return page;
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey limits', 28_700);
  const { nodes } = fixture;
  const hire = (given: string, role: 'doctor' | 'auditor', at: NodeName) =>
    fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at });
  let partner: PhrClient;
  [gp, partner, rescuer] = await Promise.all([
    hire('Greta', 'doctor', 'north'),
    hire('Sami', 'doctor', 'north'),
    hire('Noor', 'doctor', 'east'),
    hire('Ada', 'auditor', 'west'),
  ]);
  const team = await foundTeam('Elm Street', nodes.administrators('north'), [gp, partner], {});
  const profile = { family: 'Vogel', given: 'Erna', birthDate: '1941-03-02' };
  ({ patient } = await gp.cards.enrol({ profile, team, emergency: true }));
  // Her check could not run without these keys.
  for (const { name } of nodes.plan.nodes)
    await nodes.administrators(name as NodeName)[0].identities.ensureKey();
});
afterAll(() => fixture?.close());

it('finishes an identity check that could not run, while an administrator is signed in', async () => {
  const { identities } = fixture.nodes.administrators('north')[1];
  expect((await identities.untagged()).map(toHex)).toContain(toHex(patient));
  const office = await signIn(await fixture.administrator('north', 0), 'administrator', 'north');
  await expect
    .poll(async () => (await identities.untagged()).map(toHex), { timeout: WAIT_MS, interval: 1000 })
    .not.toContain(toHex(patient));
  await office.close();
});

it('reports that the search limit is reached, but allows an emergency search and shows it to auditors', async () => {
  for (let i = 0; i < IDENTITY_SEARCHES_PER_DAY; i++)
    await rescuer.identities.find({ familyName: 'Holm', givenNames: 'Nils', birthDate: '1950-01-02' });
  const page = await signIn('noor', 'doctor', 'east');
  const search = async (path: string): Promise<void> => {
    await navigateAndWait(page, path);
    await click(page, uiText('doctor.find.open'));
    await fillIdentity(page);
    await click(page, uiText('doctor.find.action'));
  };
  await search('/doctor/lost-card');
  await see(page, /limit of 20 network searches by name a day\. The limit ends on/);
  await inspect(page, 'limits-refused');
  await search('/doctor/emergency');
  await expect.poll(() => page.locator('#patient').inputValue()).toBe('Erna Vogel');
  await page.close();

  const auditor = await signIn('ada', 'auditor', 'west');
  await navigateAndWait(auditor, '/auditor/emergencies');
  await auditor.getByRole('table', { name: uiText('auditor.searches') }).waitFor();
  await inspect(auditor, 'limits-audit');
  await auditor.close();
});

it('shows an urgent value by polling, and warns when it cannot check for new values', async () => {
  const page = await signIn('sami', 'doctor', 'north');
  await navigateAndWait(page, '/account');
  await gp.createResource(
    {
      resourceType: 'Observation',
      status: 'final',
      effectiveDateTime: new Date(fixture.nodes.clock.now()).toISOString(),
      code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
      valueQuantity: { value: 192, unit: '/min', system: 'http://unitsofmeasure.org', code: '/min' },
    },
    { patient },
  );
  await page.getByRole('link', { name: uiText('urgent.banner.open') }).waitFor();
  const banner = page.locator('#connection');
  expect(await banner.innerText()).toBe('');

  await page.context().route('**/api/v1/state', (route) => route.fulfill({ status: 500 }));
  await gp.createResource(
    { resourceType: 'Procedure', status: 'completed', code: { text: 'ECG' } },
    { patient },
  );
  await banner.getByText(uiText('shell.network.unchecked')).waitFor();
  await inspect(page, 'limits-unchecked');
  await page.route('**/api/v1/events/latest', (route) => route.abort());
  await banner.getByText(uiText('shell.away.title')).waitFor();
  expect(fixture.complaints).toEqual([]);
});
