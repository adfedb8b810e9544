import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fromHex } from '#crypto';
import { objections } from '../support/dashboard-fixture.ts';
import { idOf, MovedTime } from '../support/clock-fixture.ts';
import { arrive, enter, press } from '../support/journey-steps.ts';
import { activate, pick, type } from '../support/keyboard.ts';
import { say } from '../support/ui-text.ts';

/** Two administrators name a guardian; she opens the record in her care, and lays the office down. */

const AGREED = /Agreed by the institutions/;

let time: MovedTime;
let ward = '';

beforeAll(async () => {
  time = await MovedTime.open('journey guardian', 25_700);
  ward = idOf(await time.admit('pia', { role: 'patient', family: 'Keller', given: 'Pia', at: 'north' }));
  await time.admit('gwen', { role: 'patient', family: 'Roth', given: 'Gwen', at: 'north' });
});
afterAll(async () => time?.close());

/** Her keys begin with the first record: sealed to nobody else as long as nobody acts for her. */
async function addReading(): Promise<void> {
  const page = await time.window('north');
  await enter(page, 'pia', 'patient');
  await arrive(page, '/patient/add');
  await type(page.getByLabel(say('patient.reading.systolic')), '128');
  await type(page.getByLabel(say('patient.reading.diastolic')), '82');
  await press(page, say('patient.reading.add'));
  await page.getByText(say('patient.reading.added')).waitFor();
  await page.context().close();
}

async function officeOf(which: 0 | 1): Promise<Page> {
  const page = await time.window('north');
  await enter(page, await time.administrator('north', which), 'administrator');
  await arrive(page, '/administrator/guardians');
  return page;
}

describe('a guardian', () => {
  it('is proposed by one administrator and confirmed by another', async () => {
    await addReading();
    const first = await officeOf(0);
    await press(first, say('ties.guardian.office.submit'));
    await first.getByRole('link', { name: say('ties.guardian.office.patient.missing') }).waitFor();
    await pick(first.getByLabel(say('shell.role.patient'), { exact: true }), 'KELLER, Pia');
    await pick(first.getByLabel(say('ties.guardian.office.guardian'), { exact: true }), 'KELLER, Pia');
    await press(first, say('ties.guardian.office.submit'));
    await first.getByRole('link', { name: say('ties.guardian.office.same') }).waitFor();
    await pick(first.getByLabel(say('ties.guardian.office.guardian'), { exact: true }), 'ROTH, Gwen');
    await press(first, say('ties.guardian.office.submit'));
    await first.getByText(AGREED).waitFor();
    await first.getByRole('cell', { name: say('ties.guardian.state.proposed') }).waitFor();
    expect(await first.getByRole('button', { name: 'Confirm: KELLER, Pia' }).count()).toBe(0);
    expect(await objections(first)).toEqual([]);
    await first.context().close();

    const second = await officeOf(1);
    await press(second, 'Confirm: KELLER, Pia');
    await press(second.getByRole('dialog'), 'Sign');
    await second.getByText(AGREED).waitFor();
    await second.getByRole('cell', { name: /^waiting until/ }).waitFor();
    await second.context().close();
  });

  it('opens nothing before the patient has accepted her', async () => {
    const page = await time.window('north');
    await enter(page, 'pia', 'patient');
    await activate(page.getByRole('link', { name: say('shell.alerts.open') }));
    await page.getByText(say('alerts.guardianship.from')).waitFor();
    expect(await objections(page)).toEqual([]);
    await arrive(page, '/patient/guardians');
    const mine = page.getByRole('region', { name: say('ties.guardian.mine') });
    await mine.getByText('ROTH, Gwen').waitFor();
    await mine.getByText(say('ties.guardian.keys.none')).waitFor();
    expect(await objections(page)).toEqual([]);

    const hers = await time.window('north');
    await enter(hers, 'gwen', 'patient');
    await arrive(hers, '/patient/guardians');
    const wards = hers.getByRole('region', { name: say('ties.guardian.wards') });
    await wards.getByText(say('ties.guardian.ward.keys')).waitFor();
    expect(await wards.getByRole('link', { name: say('patient.home.records') }).count()).toBe(0);

    await press(page, `${say('alerts.accept-guardian')}: ROTH, Gwen`);
    await press(page.getByRole('dialog'), say('alerts.accept-guardian.action'));
    await page.getByText(AGREED).waitFor();
    await arrive(hers, '/patient');
    await arrive(hers, '/patient/guardians');
    await activate(wards.getByRole('link', { name: say('patient.home.records') }));
    await hers
      .getByRole('link', { name: /blood pressure/i })
      .first()
      .waitFor();
    // Who it is was put into the record with the keys.
    await hers.getByText('KELLER, Pia').first().waitFor();
    expect(await objections(hers)).toEqual([]);

    await arrive(page, '/patient/accesses');
    // Who it is, and the reading: one visit, however many steps it took.
    await page
      .locator('.line-title', {
        hasText: say('patient.act.access.report.open', { name: 'ROTH, Gwen', count: 2 }),
      })
      .waitFor();
    await page.context().close();

    await arrive(hers, '/patient/guardians');
    await press(hers, 'Act no more: KELLER, Pia');
    await press(hers.getByRole('dialog'), 'Sign the end');
    await hers.getByText(AGREED).waitFor();
    await arrive(hers, `/patient/wards/${ward}`);
    await hers.getByText(say('ties.guardian.ward.not')).waitFor();
    expect(time.complaints).toEqual([]);
  });

  it('is rejected by a patient who was suspended to silence her', async () => {
    const [first, second] = time.nodes.administrators('north');
    const [patient, guardian] = [fromHex(ward), time.nodes.person('gwen').id];
    await first.guardians.propose({ patient, guardian, untilMs: time.nodes.clock.now() + 30 * 86_400_000 });
    await second.guardians.confirm(patient, guardian);
    await first.people.suspend(patient);
    const page = await time.window('north');
    await enter(page, 'pia', 'patient');
    await page.getByText(say('alerts.suspended'), { exact: true }).waitFor();
    await page.reload();
    await page.getByText(say('alerts.guardianship.from')).waitFor();
    expect(await objections(page)).toEqual([]);
    expect(await page.getByRole('button', { name: say('alerts.accept-guardian') }).count()).toBe(0);
    await activate(page.getByRole('button', { name: say('alerts.end-guardian') }));
    await press(page.getByRole('dialog'), say('alerts.end-guardian.action'));
    await page.getByText(say('alerts.none')).waitFor();
    await expect.poll(() => first.guardians.of(patient)).toMatchObject([{ status: 'ended' }]);
    expect(time.complaints).toEqual([]);
  });
});
