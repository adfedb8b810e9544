/** A doctor who arrives by a bookmark, and then loses her connection. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { emptyProfile, type PhrClient } from '#client/sdk';
import { DashboardFixture } from './support/dashboard-fixture.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, openWindow, press } from './support/journey-steps.ts';
import { uiText } from './support/ui-text.ts';

let fixture: DashboardFixture;
let page: Page;
let chart: string;

const selectedTab = (name: string) => page.getByRole('tab', { name, selected: true });

async function register(role: 'doctor' | 'patient', given: string): Promise<PhrClient> {
  const client = await fixture.client(given);
  await client.people.register({
    role,
    home: client.nodeId,
    profile: { ...emptyProfile, given, family: 'Holm' },
  });
  await fixture.approve(toHex(client.keys.id));
  return client;
}

beforeAll(async () => {
  fixture = await DashboardFixture.shared('lost connection');
  const [doctor, patient] = [await register('doctor', 'Lena'), await register('patient', 'Erna')];
  await doctor.account.addPassphrase({ name: 'lena-lost', passphrase: JOURNEY_PASSPHRASE });
  const administrator = await fixture.client(fixture.node().administrators[0]!);
  await administrator.care.assign(patient.keys.id, doctor.keys.id);
  await patient.care.acceptAssignment(doctor.keys.id);
  await patient.createResource({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } });
  chart = `/doctor/patients/${toHex(patient.keys.id)}`;
  page = await openWindow(fixture, 'north', { serviceWorkers: 'block' });
});
afterAll(() => fixture?.close());

it('a bookmark keeps its tab through signing in, and the address follows the tabs', async () => {
  await page.goto(`${chart}?tab=timeline`);
  await press(page.getByRole('main'), uiText('shell.sign-in'));
  await page.getByLabel(uiText('public.sign-in.name')).fill('lena-lost');
  await page.getByLabel(uiText('public.sign-in.passphrase')).fill(JOURNEY_PASSPHRASE);
  await page.keyboard.press('Enter');
  await selectedTab(uiText('record.timeline')).waitFor();
  await page.getByRole('tab', { name: uiText('team.care.title') }).click();
  expect(new URL(page.url()).search).toBe('?tab=teams');
  await page.getByRole('tab', { name: uiText('record.holds') }).click();
  expect(new URL(page.url()).search).toBe('');
});

it('a lost connection gives one message on each page, and an empty worklist does not say "none"', async () => {
  await navigateAndWait(page, '/doctor');
  await page.getByText(uiText('urgent.none')).waitFor();
  await page.context().route('**/api/v1/**', (route) => route.abort());
  // The stream of events stays open until it is asked for again.
  await page.evaluate(() => new BroadcastChannel('phr-live').postMessage('reopen'));
  const banner = page.locator('#connection');
  await banner.getByText(uiText('shell.away.title')).waitFor();
  expect(await banner.innerText()).toContain(uiText('shell.network.unchecked'));
  for (const path of [chart, '/doctor/patients', '/account', '/doctor']) {
    await navigateAndWait(page, path);
    const others = await page.locator('main :is(.failure, .notice[data-tone=halt])').allInnerTexts();
    expect(others, path).toEqual([]);
  }
  expect(await page.getByText(uiText('urgent.none')).count()).toBe(0);

  await page.context().unrouteAll();
  await page.getByText(uiText('urgent.none')).waitFor();
  await expect.poll(() => page.locator('#connection.is-shown, .not-loaded').count()).toBe(0);
});
