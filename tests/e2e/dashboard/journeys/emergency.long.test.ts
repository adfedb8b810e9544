import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { PhrClient } from '#client/sdk';
import { objections } from '../support/dashboard-fixture.ts';
import { idOf, MovedTime } from '../support/clock-fixture.ts';
import { arrive, enter, PASSPHRASE, press } from '../support/journey-steps.ts';
import { activate, keyboardOf, tick, type } from '../support/keyboard.ts';
import { say } from '../support/ui-text.ts';

/** Night: a patient of north lies unconscious at east, and the node of west is dead. */

const HOUR_MS = 3_600_000;
const REASON = 'Found unconscious, nobody can be asked.';

let time: MovedTime;
let maria: PhrClient;
let [bob, vouching]: Page[] = [];

const of = (page: Page | undefined): Page => {
  if (page === undefined) throw new Error('this window was never opened');
  return page;
};

const LATEX = {
  resourceType: 'AllergyIntolerance',
  id: 'latex',
  code: { text: 'Latex, severe' },
  patient: { reference: 'Patient/maria' },
};

beforeAll(async () => {
  time = await MovedTime.open('journey emergency', 24_700);
  maria = await time.admit('maria', { role: 'patient', family: 'Keller', given: 'Maria', at: 'north' });
  await time.admit('bob', { role: 'doctor', family: 'Whitfield', given: 'Bob', at: 'east' });
  const resource = new TextEncoder().encode(JSON.stringify(LATEX));
  const record = { resource, category: 'emergency', month: 'all', keywords: ['type:allergyintolerance'] };
  await maria.records.upload({ patient: maria.keys.id, records: [record] });
  await maria.emergencies.optIn({ patient: maria.keys.id });
  await time.nodes.stop('west');
});
afterAll(async () => time?.close());

describe('an emergency at night, with one node dead', () => {
  it('begins at a record that is refused, which names the way', async () => {
    bob = await time.window('east');
    await enter(bob, 'bob', 'doctor');
    await arrive(bob, `/doctor/patients/${idOf(maria)}`);
    await bob.getByText(say('error.no-access.message')).waitFor();
    expect(await objections(bob)).toEqual([]);
    await activate(bob.getByRole('main').getByRole('link', { name: say('patient.emergency.title') }));
    expect(await bob.getByLabel(say('doctor.request.patient')).inputValue()).toBe(idOf(maria));
  });

  it('takes a reason, words, and the doctor once more; and then waits for a second person', async () => {
    const page = of(bob);
    await press(page, say('design.continue'));
    await page.locator('.error-summary').getByText(say('doctor.emergency.reason.missing')).waitFor();
    await type(page.getByLabel(say('doctor.emergency.name')), 'Maria Keller');
    await tick(page.getByLabel(say('clinical.purpose.BTG')));
    await type(page.getByLabel(say('doctor.emergency.text')), REASON);
    await press(page, say('design.continue'));
    await keyboardOf(page).hear('Maria Keller');
    await type(page.getByLabel(say('account.confirm.passphrase')), `${PASSPHRASE}!`);
    await press(page, say('account.mail.confirm'));
    await page
      .getByText(/No account opens with this here|does not open/)
      .first()
      .waitFor();
    expect(await maria.emergencies.of(maria.keys.id)).toEqual([]);
    await type(page.getByLabel(say('account.confirm.passphrase')), PASSPHRASE);
    await press(page, say('account.mail.confirm'));
    await page.getByText(say('doctor.request.done')).waitFor();
    await page.getByText(say('sharing.emergency.phase.waiting')).waitFor();
    await page.getByText(REASON).waitFor();
    expect(await page.getByRole('button', { name: say('doctor.emergency.open') }).count()).toBe(0);
  });

  it('is vouched for by an administrator of the same house; the doctor’s page hears of it by itself', async () => {
    const name = await time.administrator('east', 0);
    vouching = await time.window('east');
    await enter(vouching, name, 'administrator');
    await activate(vouching.getByRole('link', { name: say('administrator.home.countersign') }));
    await vouching.getByText('Bob Whitfield').first().waitFor();
    // Who vouches and who judges read why, before they do.
    await vouching.getByText(REASON, { exact: true }).waitFor();
    await vouching.getByRole('heading', { name: /Bob Whitfield.*Maria Keller/ }).waitFor();
    await press(vouching, say('administrator.emergency.countersign'));
    await press(vouching.getByRole('dialog'), 'Vouch for it');
    await of(bob).getByText(say('doctor.emergency.running')).waitFor();
    await of(bob)
      .getByText(say('doctor.emergency.left.hours', { count: 4 }))
      .waitFor();
  });

  it('opens the summary through three institutions, and says which one was missing', async () => {
    const page = of(bob);
    await press(page, say('doctor.emergency.open'));
    await page.getByText('Latex, severe').first().waitFor();
    expect(await page.getByText(say('doctor.opened.refusals')).first().locator('..').innerText()).toContain(
      'west',
    );
    await activate(page.getByText(say('doctor.opened.details')));
    expect(await page.getByRole('button', { name: say('doctor.opened.receipt') }).count()).toBeGreaterThan(0);
  });

  it('is the first thing that the patient is told, with reason, doctor and end', async () => {
    const page = await time.window('north');
    await enter(page, 'maria', 'patient');
    await page.getByText('An emergency access to your record waits or is open').waitFor();
    await arrive(page, '/patient/emergency');
    const list = page.getByRole('region', { name: say('patient.emergency.list') });
    expect(await list.innerText()).toContain('Bob Whitfield');
    expect(await list.innerText()).toContain('open');
    expect(await list.innerText()).toContain(REASON);
    await arrive(page, '/patient/accesses');
    await page.getByText(say('patient.act.emergency.request', { name: 'Bob Whitfield' })).waitFor();
    await tick(page.getByLabel(say('patient.accesses.seen')));
    await page
      .getByText(say('patient.act.emergency.countersign', { name: '', subject: 'Bob Whitfield' }))
      .waitFor();
    await arrive(page, '/patient/sharing');
    await page.getByText('An emergency access to your record waits or is open').waitFor();
    await page.context().close();
  });

  it('ends by itself: the window locked itself, and after unlocking nothing opens any more', async () => {
    time.nodes.pass(4 * HOUR_MS + 60_000);
    const page = of(bob);
    await page.clock.fastForward('04:01:00');
    const lock = page.getByRole('dialog', { name: say('shell.locked.title') });
    await lock.waitFor();
    await type(lock.getByLabel(say('public.sign-in.name')), 'bob');
    await type(lock.getByLabel(say('public.sign-in.passphrase')), PASSPHRASE);
    await activate(lock.getByRole('button', { name: say('shell.locked.action') }));
    await lock.waitFor({ state: 'detached' });
    await page.getByText(say('doctor.emergency.running')).waitFor({ state: 'detached' });
    await page.getByText(say('sharing.emergency.phase.over'), { exact: true }).waitFor();
    expect(await page.getByRole('button', { name: say('doctor.emergency.open') }).count()).toBe(0);
  });

  it('is judged by somebody who had no part in it, and the patient reads the verdict', async () => {
    const name = await time.administrator('north', 0);
    const page = await time.window('north');
    await enter(page, name, 'administrator');
    await activate(page.getByRole('link', { name: say('administrator.home.review') }));
    await page.getByText(REASON).waitFor();
    await press(page, say('administrator.emergency.justified'));
    await press(page.getByRole('dialog'), 'Justified');
    await page.getByText(/^Justified\. Reviewed by/).waitFor();
    const own = await time.window('north');
    await enter(own, 'maria', 'patient');
    await arrive(own, '/patient/emergency');
    await own.getByText(say('sharing.emergency.verdict.justified')).waitFor();
    expect(time.complaints).toEqual([]);
  });
});
