import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { PhrClient } from '#client/sdk';
import { startTraffic } from '../support/busy-network.ts';
import { axeViolations } from '../support/page-checks.ts';
import { clientIdHex, ClockFixture } from '../support/clock-fixture.ts';
import { fillIdentity, inspect } from '../support/desk-steps.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait, press, signInToHome } from '../support/journey-steps.ts';
import { activate, keyboardUser, tickCheckbox, typeInto } from '../support/keyboard.ts';
import { uiText } from '../support/ui-text.ts';

/** At night, a patient of north lies unconscious at east, and west's node is down. The network is busy. */

const HOUR_MS = 3_600_000;
const REASON = 'Found unconscious, nobody can be asked.';

let time: ClockFixture;
let traffic: ReturnType<typeof startTraffic>;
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
  time = await ClockFixture.openDistant('journey emergency', 24_700);
  for (const at of ['north', 'east', 'south', 'west'])
    await time.nodes.administrators(at)[0].identities.ensureKey();
  maria = await time.admit('maria', {
    role: 'patient',
    family: 'Keller',
    given: 'Maria',
    birthDate: '1958-06-14',
    at: 'north',
  });
  await time.admit('bob', { role: 'doctor', family: 'Whitfield', given: 'Bob', at: 'east' });
  const resource = new TextEncoder().encode(JSON.stringify(LATEX));
  const record = { resource, category: 'emergency', month: 'all', keywords: ['type:allergyintolerance'] };
  await maria.records.upload({ patient: maria.keys.id, records: [record] });
  await maria.emergencies.optIn({ patient: maria.keys.id });
  const stranger = await time.admit('sam', {
    role: 'patient',
    family: 'Stranger',
    given: 'Sam',
    at: 'south',
  });
  await time.nodes.stop('west');
  traffic = startTraffic(stranger);
});
beforeEach(() => traffic.nextBlock());
afterAll(async () => {
  await traffic?.stop();
  await time?.close();
});

describe('an emergency at night, with one node down', () => {
  it('warns that the patient may still have a record when a search finds nobody', async () => {
    const page = await time.window('east');
    await signInToHome(page, 'bob', 'doctor');
    await navigateAndWait(page, '/doctor/requests/new');
    await press(page, uiText('doctor.find.open'));
    await fillIdentity(page);
    await press(page.getByRole('main').getByRole('search'), uiText('doctor.find.action'));
    await page.getByText(uiText('doctor.find.incomplete.text')).waitFor();
    expect(await page.getByText(uiText('doctor.find.none')).count()).toBe(0);
    await inspect(page, 'incomplete-search');
    await page.close();
  });

  it('the page that denies access to a record links to emergency access', async () => {
    bob = await time.window('east');
    await signInToHome(bob, 'bob', 'doctor');
    await navigateAndWait(bob, `/doctor/patients/${clientIdHex(maria)}`);
    await bob.getByText(uiText('error.no-access.message')).waitFor();
    expect(await axeViolations(bob)).toEqual([]);
    await activate(bob.getByRole('main').getByRole('link', { name: uiText('patient.emergency.title') }));
    expect(await bob.getByLabel(uiText('doctor.request.patient')).inputValue()).toBe(clientIdHex(maria));
  });

  it('a request requires a reason, a description and reauthentication, and then waits for a countersignature', async () => {
    const page = of(bob);
    await press(page, uiText('design.continue'));
    await page.locator('.error-summary').getByText(uiText('doctor.emergency.reason.missing')).waitFor();
    await typeInto(page.getByLabel(uiText('doctor.emergency.name')), 'Maria Keller');
    await tickCheckbox(page.getByLabel(uiText('clinical.purpose.BTG')));
    await typeInto(page.getByLabel(uiText('doctor.emergency.text')), REASON);
    await press(page, uiText('design.continue'));
    await keyboardUser(page).hear('Maria Keller');
    await typeInto(page.getByLabel(uiText('account.confirm.passphrase')), `${JOURNEY_PASSPHRASE}!`);
    await press(page, uiText('account.mail.confirm'));
    await page
      .getByText(/passphrase is incorrect|passphrase didn’t work|does not open/)
      .first()
      .waitFor();
    expect(await maria.emergencies.of(maria.keys.id)).toEqual([]);
    await typeInto(page.getByLabel(uiText('account.confirm.passphrase')), JOURNEY_PASSPHRASE);
    await press(page, uiText('account.mail.confirm'));
    await page.getByText(uiText('doctor.request.done')).waitFor();
    await page.getByText(uiText('sharing.emergency.phase.waiting')).waitFor();
    await page.getByText(REASON).waitFor();
    expect(await page.getByRole('button', { name: uiText('doctor.emergency.open') }).count()).toBe(0);
  });

  it("an administrator of the same institution countersigns the request, and the doctor's page updates automatically", async () => {
    const name = await time.administrator('east', 0);
    vouching = await time.window('east');
    await signInToHome(vouching, name, 'administrator');
    await activate(vouching.getByRole('link', { name: uiText('administrator.home.countersign') }));
    await vouching.getByText('Bob Whitfield').first().waitFor();
    // The countersigner and the reviewer see the reason for the emergency access before they act.
    await vouching.getByText(REASON, { exact: true }).waitFor();
    await vouching.getByRole('heading', { name: /Bob Whitfield.*Maria Keller/ }).waitFor();
    await press(vouching, uiText('administrator.emergency.countersign'));
    await press(vouching.getByRole('dialog'), uiText('administrator.emergency.countersign'));
    await of(bob).getByText(uiText('doctor.emergency.running')).waitFor();
    await of(bob)
      .getByText(uiText('doctor.emergency.left.hours', { count: 4 }))
      .waitFor();
    await vouching.context().close();
  });

  it('the doctor opens the summary through three institutions, and sees which institution was unavailable', async () => {
    const page = of(bob);
    await press(page, uiText('doctor.emergency.open'));
    await page.getByText('Latex, severe').first().waitFor();
    expect(
      await page.getByText(uiText('doctor.opened.refusals')).first().locator('..').innerText(),
    ).toContain('west');
    expect(await page.getByText(uiText('doctor.opened.institutions')).innerText()).toMatch(
      /east.*north.*south/,
    );
    await activate(page.getByText(uiText('doctor.opened.details')));
    expect(await page.getByRole('button', { name: uiText('doctor.opened.receipt') }).count()).toBeGreaterThan(
      0,
    );
  });

  it("the patient's home page shows the emergency access first, with its reason, doctor and end time", async () => {
    const page = await time.window('north');
    await signInToHome(page, 'maria', 'patient');
    await page.getByText(uiText('patient.home.emergency', { count: 1 })).waitFor();
    await navigateAndWait(page, '/patient/emergency');
    const list = page.getByRole('region', { name: uiText('patient.emergency.list') });
    expect(await list.innerText()).toContain('Bob Whitfield');
    expect(await list.innerText()).toContain(uiText('sharing.emergency.phase.open'));
    expect(await list.innerText()).toContain(REASON);
    await navigateAndWait(page, '/patient/accesses');
    await page.getByText(uiText('patient.act.emergency.request', { name: 'Bob Whitfield' })).waitFor();
    await page
      .getByText(uiText('patient.act.emergency.countersign', { name: '', subject: 'Bob Whitfield' }))
      .waitFor();
    await navigateAndWait(page, '/patient/sharing');
    await page.getByText(uiText('patient.home.emergency', { count: 1 })).waitFor();
    await page.context().close();
  });

  it('the access expires automatically, and the doctor can open nothing after unlocking the idle window', async () => {
    time.nodes.pass(4 * HOUR_MS + 60_000);
    const page = of(bob);
    await page.clock.fastForward('04:01:00');
    const lock = page.getByRole('dialog', { name: uiText('shell.locked.title') });
    await lock.waitFor();
    await typeInto(lock.getByLabel(uiText('public.sign-in.passphrase')), JOURNEY_PASSPHRASE);
    await activate(lock.getByRole('button', { name: uiText('shell.locked.action') }));
    await lock.waitFor({ state: 'detached' });
    await page.getByText(uiText('doctor.emergency.running')).waitFor({ state: 'detached' });
    await page.getByText(uiText('sharing.emergency.phase.over'), { exact: true }).waitFor();
    expect(await page.getByRole('button', { name: uiText('doctor.emergency.open') }).count()).toBe(0);
    await page.context().close();
  });

  it('an uninvolved person reviews the emergency, and the patient sees the verdict', async () => {
    const name = await time.administrator('north', 0);
    const page = await time.window('north');
    await signInToHome(page, name, 'administrator');
    await activate(page.getByRole('link', { name: uiText('administrator.home.review') }));
    await page.getByText(REASON).waitFor();
    await press(page, uiText('administrator.emergency.justified'));
    await press(page.getByRole('dialog'), 'Justified');
    await page.getByText(/^Justified\. Reviewed by/).waitFor();
    await navigateAndWait(page, '/administrator');
    await page.getByText(uiText('administrator.home.quiet.text')).waitFor();
    await inspect(page, 'nothing-waiting');
    await page.context().close();
    const own = await time.window('north');
    await signInToHome(own, 'maria', 'patient');
    await navigateAndWait(own, '/patient/emergency');
    await own.getByText(uiText('sharing.emergency.verdict.justified')).waitFor();
    expect(time.complaints).toEqual([]);
  });
});
