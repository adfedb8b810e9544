/** `PHR_SCREENS=folder` keeps screenshots. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { FhirRouter, TeamAccount } from '#servers/fhir';
import { foundTeam } from '../../../support/jobless-staff.ts';
import { createRouterCaller } from '../../../unit/servers/fhir/router-fixture.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { navigateInApp } from '../support/dashboard-fixture.ts';
import { signInToHome } from '../support/journey-steps.ts';

let fixture: ClockFixture;
beforeAll(async () => {
  fixture = await ClockFixture.open('disclosure', 27_700);
});
afterAll(() => fixture?.close());

it("shows a patient who accessed her record through a hospital's server, which program they used, and why", async () => {
  const server = await fixture.admit('records', {
    role: 'staff',
    given: 'North',
    family: 'Interface',
    at: 'north',
  });
  const lead = await fixture.admit('noor', { role: 'doctor', given: 'Noor', family: 'Lind', at: 'north' });
  const erna = await fixture.admit('erna', { role: 'patient', given: 'Erna', family: 'Vogel', at: 'north' });
  const team = await foundTeam('Ward 4', fixture.nodes.administrators('north'), [lead, server], {});
  await erna.createResource({ resourceType: 'Condition', code: { text: 'Asthma' } });
  await erna.carePeriods.open({ patient: erna.keys.id, team });

  const failures: unknown[] = [];
  const onFailure = (error: unknown): void => void failures.push(error);
  const router = new FhirRouter({
    account: new TeamAccount(server, { file: ':memory:', onFailure }),
    version: '1',
    onFailure,
  });
  const user = { id: 'g', issuer: 'https://idp.test', subject: 'greta', name: 'Greta Lind' };
  for (const principal of [
    { user, client: 'ward-chart', purpose: 'TREAT' },
    { client: 'invoices', purpose: 'HPAYMT' },
  ])
    expect((await createRouterCaller(router)('GET', 'Condition', { principal })).body.total).toBe(1);
  await router.close();
  expect(failures).toEqual([]);

  const page = await fixture.window('north');
  await signInToHome(page, 'erna', 'patient');
  await navigateInApp(page, '/patient/accesses');
  const line = (program: string) => page.getByRole('listitem').filter({ hasText: program }).textContent();
  expect(await line('ward-chart')).toMatch(/Greta Lind.*Treatment/);
  expect(await line('invoices')).toMatch(/Not stated.*Billing/);
  const folder = process.env['PHR_SCREENS'];
  if (folder === undefined) return;
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 900 });
    await page.screenshot({
      path: join(folder, `disclosure-${width}.png`),
      caret: 'initial',
      fullPage: true,
    });
  }
});
