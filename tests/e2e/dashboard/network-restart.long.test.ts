import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Disaster } from '../support/disaster.ts';
import { NODE_NAMES } from '../support/four-nodes.ts';
import { ClockFixture } from './support/clock-fixture.ts';
import { navigateAndWait, signInToHome } from './support/journey-steps.ts';
import { axeViolations, findOverflow, switchLanguage } from './support/page-checks.ts';
import { uiText } from './support/ui-text.ts';

let fixture: ClockFixture;
beforeAll(async () => {
  fixture = await ClockFixture.open('restart-pages', 25_900);
});
afterAll(async () => fixture?.close());

describe('the dashboard after the network was restored', () => {
  it('shows the rollback notice until it is dismissed, and turns emergency access off again', async () => {
    const disaster = new Disaster(fixture.nodes);
    const maria = await fixture.admit('maria', {
      role: 'patient',
      family: 'Keller',
      given: 'Maria',
      at: 'north',
    });
    const patient = maria.keys.id;
    const isEmergencyOn = async () => (await maria.emergencies.deposit(patient))?.endedHeight === null;
    await maria.emergencies.optIn({ patient });
    for (const name of NODE_NAMES) await disaster.backUp(name);

    const before = await fixture.window('north');
    await signInToHome(before, 'maria', 'patient');
    await navigateAndWait(before, '/patient/records?form=reading');
    await before.getByLabel(uiText('patient.reading.systolic')).fill('128');
    await before.getByLabel(uiText('patient.reading.diastolic')).fill('82');
    await before.getByRole('button', { name: uiText('patient.reading.add') }).click();
    await before.getByText(uiText('patient.reading.added')).waitFor();
    await navigateAndWait(before, '/patient/emergency');
    await before.getByRole('button', { name: uiText('patient.emergency.take') }).click();
    await expect.poll(isEmergencyOn).toBe(false);
    await before
      .getByRole('button', { name: uiText('patient.emergency.take') })
      .waitFor({ state: 'detached' });
    await before.close();

    await disaster.restart(await disaster.loseDisks(NODE_NAMES));
    expect(await isEmergencyOn()).toBe(true);

    const page = await before.context().newPage();
    await signInToHome(page, 'maria', 'patient');
    const notice = page.getByRole('region', { name: uiText('restart.title') });
    await notice
      .getByRole('table', { name: uiText('restart.records') })
      .getByText('Blood pressure')
      .waitFor();
    await notice
      .getByRole('table', { name: uiText('restart.repeated') })
      .getByText(uiText('administrator.kind.emergency.unshare'))
      .waitFor();
    expect(await isEmergencyOn()).toBe(false);
    expect(await axeViolations(page)).toEqual([]);
    await switchLanguage(page, 'ar');
    expect(await findOverflow(page, 360)).toEqual([]);
    await switchLanguage(page, 'en');
    await notice.getByRole('button', { name: uiText('restart.dismiss') }).press('Enter');
    await notice.waitFor({ state: 'detached' });

    const newDevice = await fixture.window('north');
    await signInToHome(newDevice, 'maria', 'patient');
    await newDevice.getByRole('button', { name: uiText('restart.scan') }).click();
    await newDevice.getByText(uiText('restart.scanned.none')).waitFor();
    expect(fixture.complaints).toEqual([]);
  });
});
