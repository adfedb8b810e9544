import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fromHex } from '#crypto';
import { axeViolations } from '../support/page-checks.ts';
import { clientIdHex, ClockFixture } from '../support/clock-fixture.ts';
import { signInWithForm } from '../support/dashboard-fixture.ts';
import { inspect } from '../support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, press, signInToHome } from '../support/journey-steps.ts';
import { activate, pickOption, typeInto } from '../support/keyboard.ts';
import { uiText } from '../support/ui-text.ts';

/** Two administrators appoint a guardian, who opens her ward's record and then resigns. */

let time: ClockFixture;
let ward = '';

beforeAll(async () => {
  time = await ClockFixture.open('journey guardian', 25_700);
  ward = clientIdHex(
    await time.admit('pia', { role: 'patient', family: 'Keller', given: 'Pia', at: 'north' }),
  );
  await time.admit('gwen', { role: 'patient', family: 'Roth', given: 'Gwen', at: 'north' });
});
afterAll(async () => time?.close());

/**
 * Adds the patient's first record, which creates her keys. Nobody else receives the keys until she has a
 * guardian.
 */
async function addReading(): Promise<void> {
  const page = await time.window('north');
  await signInToHome(page, 'pia', 'patient');
  await navigateAndWait(page, '/patient/records?form=reading');
  await typeInto(page.getByLabel(uiText('patient.reading.systolic')), '128');
  await typeInto(page.getByLabel(uiText('patient.reading.diastolic')), '82');
  await press(page, uiText('patient.reading.add'));
  await page.getByText(uiText('patient.reading.added')).waitFor();
  await page.context().close();
}

const systolic = (page: Page) => page.getByLabel(uiText('patient.reading.systolic'));

/**
 * Checks that Gwen's input stays in Pia's profile across the menu, a page outside any profile, a reload, a
 * second tab and Back.
 */
async function staysInProfile(page: Page): Promise<void> {
  const banner = page.getByText(uiText('ties.guardian.acting', { name: 'KELLER, Pia' }));
  await navigateAndWait(page, '/account/alerts');
  await page.reload();
  await banner.waitFor();
  const menu = page.getByRole('navigation', { name: uiText('shell.menu') });
  await activate(menu.getByRole('link', { name: uiText('shell.menu.home') }));
  await activate(page.getByRole('link', { name: uiText('entry.reading.title') }));
  await typeInto(systolic(page), '141');
  await typeInto(page.getByLabel(uiText('patient.reading.diastolic')), '91');
  await inspect(page, 'acting-for');

  const tab = await page.context().newPage();
  await tab.goto('/patient/records?form=reading');
  expect(await systolic(tab).inputValue()).toBe('');
  expect(await tab.getByRole('region', { name: uiText('profile.current') }).count()).toBe(0);
  await tab.close();

  await activate(page.getByRole('link', { name: uiText('profile.back') }));
  await banner.waitFor({ state: 'hidden' });
  await page.goBack();
  await banner.waitFor();
  await expect.poll(() => systolic(page).inputValue()).toBe('141');
  await press(page, uiText('patient.reading.add'));
  await page.getByText(uiText('patient.reading.added')).waitFor();
  const readings = async (name: string) =>
    (await time.nodes.client(time.nodes.person(name), 'north').chart().search({ type: 'Observation' }))
      .entries;
  expect([(await readings('pia')).length, (await readings('gwen')).length]).toEqual([2, 0]);

  await navigateAndWait(page, `/patient/wards/${ward}/sharing`);
  await inspect(page, 'ward-access');
  await page.getByRole('link', { name: uiText('access.elsewhere') }).click();
  await page.getByRole('button', { name: uiText('ward.access.erase') }).waitFor();
  await inspect(page, 'ward-account');
}

async function officeOf(which: 0 | 1): Promise<Page> {
  const page = await time.window('north');
  await signInToHome(page, await time.administrator('north', which), 'administrator');
  await navigateAndWait(page, '/administrator/guardians');
  return page;
}

describe('a guardian', () => {
  it('appoints a guardian once one administrator proposes her and another confirms', async () => {
    await addReading();
    const first = await officeOf(0);
    await press(first, uiText('ties.guardian.office.submit'));
    await first.getByRole('link', { name: uiText('ties.guardian.office.patient.missing') }).waitFor();
    await pickOption(first.getByLabel(uiText('shell.role.patient'), { exact: true }), 'KELLER, Pia');
    await pickOption(
      first.getByLabel(uiText('ties.guardian.office.guardian'), { exact: true }),
      'KELLER, Pia',
    );
    await press(first, uiText('ties.guardian.office.submit'));
    await first.getByRole('link', { name: uiText('ties.guardian.office.same') }).waitFor();
    await pickOption(
      first.getByLabel(uiText('ties.guardian.office.guardian'), { exact: true }),
      'ROTH, Gwen',
    );
    await press(first, uiText('ties.guardian.office.submit'));
    await first.locator('main .notice[data-tone=good]').waitFor();
    await first.getByRole('cell', { name: uiText('ties.guardian.state.proposed') }).waitFor();
    expect(await first.getByRole('button', { name: 'Confirm: KELLER, Pia' }).count()).toBe(0);
    expect(await axeViolations(first)).toEqual([]);
    await first.context().close();

    const second = await officeOf(1);
    await press(second, 'Confirm: KELLER, Pia');
    await press(second.getByRole('dialog'), uiText('ties.guardian.office.sign'));
    await second.locator('main .notice[data-tone=good]').waitFor();
    await second.getByRole('cell', { name: /^Waiting until/ }).waitFor();
    await second.context().close();
  });

  it('cannot open the record until the patient has accepted the guardianship', async () => {
    const page = await time.window('north');
    await signInToHome(page, 'pia', 'patient');
    await activate(page.getByRole('link', { name: uiText('shell.alerts.open') }));
    await page.getByText(uiText('alerts.guardianship.from')).waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await navigateAndWait(page, '/patient/sharing');
    const mine = page.getByRole('region', { name: uiText('ties.guardian.title') });
    await mine.getByText('ROTH, Gwen').waitFor();
    await mine.getByText(uiText('ties.guardian.keys.none')).waitFor();
    expect(await axeViolations(page)).toEqual([]);

    const hers = await time.window('north');
    await signInToHome(hers, 'gwen', 'patient');
    await navigateAndWait(hers, '/patient/profiles');
    const wards = hers.getByRole('region', { name: uiText('ties.guardian.wards') });
    await wards.getByText(uiText('ties.guardian.ward.keys')).waitFor();
    expect(await wards.getByRole('link', { name: uiText('profile.open') }).count()).toBe(0);

    await press(page, `${uiText('alerts.accept-guardian')}: ROTH, Gwen`);
    await press(page.getByRole('dialog'), uiText('alerts.accept-guardian.action'));
    await page.locator('main .notice[data-tone=good]').waitFor();
    await navigateAndWait(hers, '/patient');
    await navigateAndWait(hers, '/patient/profiles');
    await activate(wards.getByRole('link', { name: uiText('profile.open') }));
    await hers.waitForURL(/\/wards\//);
    await activate(hers.locator('.menu').getByRole('link', { name: uiText('shell.menu.record') }));
    await hers.getByRole('heading', { level: 1, name: uiText('ward.patient.records.title') }).waitFor();
    await hers
      .getByRole('link', { name: /blood pressure/i })
      .first()
      .waitFor();
    // The patient's identity was added to the record when the keys were handed over.
    await hers.getByText('KELLER, Pia').first().waitFor();
    expect(await axeViolations(hers)).toEqual([]);

    await navigateAndWait(page, '/patient/accesses');
    // Opening the identity and the reading counts as one visit, however many steps it took.
    await page
      .locator('.line-title', {
        hasText: /^ROTH, Gwen .*looked at your record/,
      })
      .waitFor();
    await page.context().close();

    await staysInProfile(hers);
    await navigateAndWait(hers, '/patient/profiles');
    await press(hers, 'Stop being guardian: KELLER, Pia');
    await press(hers.getByRole('dialog'), uiText('ties.guardian.lay-down.action'));
    await hers.locator('main .notice[data-tone=good]').waitFor();
    await navigateAndWait(hers, `/patient/wards/${ward}`);
    await hers.getByText(uiText('ties.guardian.ward.not')).waitFor();
    await navigateAndWait(hers, `/patient/wards/${ward}/records?form=reading`);
    await hers.getByText(uiText('ties.guardian.ward.not')).waitFor();
    expect(await systolic(hers).count()).toBe(0);
    expect(time.complaints).toEqual([]);
  });

  it("a patient can reject a guardian even if an administrator has suspended the patient's account", async () => {
    const [first, second] = time.nodes.administrators('north');
    const [patient, guardian] = [fromHex(ward), time.nodes.person('gwen').id];
    await first.guardians.propose({ patient, guardian, untilMs: time.nodes.clock.now() + 30 * 86_400_000 });
    await second.guardians.confirm(patient, guardian);
    await first.people.suspend(patient);
    const page = await time.window('north');
    // A suspended account has no home page.
    await signInWithForm(page, 'pia', JOURNEY_PASSPHRASE);
    await page.getByText(uiText('alerts.suspended'), { exact: true }).waitFor();
    await page.reload();
    await page.getByText(uiText('alerts.guardianship.from')).waitFor();
    expect(await axeViolations(page)).toEqual([]);
    expect(await page.getByRole('button', { name: uiText('alerts.accept-guardian') }).count()).toBe(0);
    await activate(page.getByRole('button', { name: uiText('alerts.end-guardian') }));
    await press(page.getByRole('dialog'), uiText('alerts.end-guardian.action'));
    await page.getByText(uiText('alerts.none')).waitFor();
    await expect.poll(() => first.guardians.of(patient)).toMatchObject([{ status: 'ended' }]);
    expect(time.complaints).toEqual([]);
  });
});
