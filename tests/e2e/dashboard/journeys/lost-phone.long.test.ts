import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fromHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { axeViolations } from '../support/page-checks.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { inspect } from '../support/desk-steps.ts';
import {
  applyAsPatient,
  JOURNEY_PASSPHRASE,
  navigateAndWait,
  press,
  replaceKeysInBrowser,
  signInToHome,
  waitForApproval,
} from '../support/journey-steps.ts';
import { activate, typeInto } from '../support/keyboard.ts';
import { uiText } from '../support/ui-text.ts';

/**
 * A patient loses her phone, and then her recovery code. The seven days in which a recovery can be stopped
 * are skipped.
 */

const DAY_MS = 24 * 3_600_000;
const NEW_PASSPHRASE = 'eleven barges under the weir';

let time: ClockFixture;
let [id, code, newCode] = ['', '', ''];
let alice: PhrClient;
let [first, second, owner]: Page[] = [];

const of = (page: Page | undefined): Page => {
  if (page === undefined) throw new Error('this window was never opened');
  return page;
};

beforeAll(async () => {
  time = await ClockFixture.open('journey phone', 24_900);
  alice = await time.admit('alice', { role: 'doctor', family: 'Brunner', given: 'Alice', at: 'north' });
});
afterAll(async () => time?.close());

/**
 * Creates new keys on a fresh device.
 *
 * @returns the request file, its fingerprint and the recovery code
 */
async function askForNewKeys(): Promise<{ file: string; letters: string; code: string }> {
  // The administrators find the patient by name, so nobody types her account number.
  await navigateAndWait(of(first), '/administrator/people');
  await activate(of(first).getByRole('link', { name: 'KELLER, Maria' }));
  await activate(of(first).getByText(uiText('administrator.lost.title')));
  const link = await of(first).getByText('/recover/clinic#').innerText();
  const page = await time.window('north');
  await page.goto(link);
  await press(page, uiText('public.recover.clinic.action'));
  const saving = page.waitForEvent('download');
  await press(page, uiText('public.recover.clinic.save'));
  const file = await (await saving).path();
  const letters = (await page.locator('.summary code, .summary .code').first().innerText()).trim();
  const written = (await page.locator('#recovery-code span').allTextContents()).join('-');
  // The context stays open: it holds the downloaded file.
  return { file, letters, code: written };
}

async function startAt(page: Page, request: { file: string; letters: string }): Promise<void> {
  await navigateAndWait(page, '/administrator/recovery');
  await page.getByLabel(uiText('administrator.recovery.file')).setInputFiles(request.file);
  // The administrator and the patient compare the same fingerprint.
  await page.locator('.summary').getByText(request.letters).waitFor();
  await press(page, uiText('administrator.recovery.submit'));
  await page.locator('main .notice[data-tone=good]').waitFor();
}

describe('a lost phone', () => {
  it('a patient tests her recovery code before she needs it', async () => {
    const page = await time.window('north');
    const applied = await applyAsPatient(page, { account: 'maria', family: 'Keller', given: 'Maria' });
    ({ id, code } = applied);
    await time.nodes.administrators('north')[0].people.approve(fromHex(id));
    await waitForApproval(page, 'patient');
    await navigateAndWait(page, '/patient/records?form=reading');
    await typeInto(page.getByLabel(uiText('patient.reading.systolic')), '128');
    await typeInto(page.getByLabel(uiText('patient.reading.diastolic')), '82');
    await press(page, uiText('patient.reading.add'));
    await page.getByText(uiText('patient.reading.added')).waitFor();
    // The doctor in charge also holds the patient's keys.
    await time.nodes.administrators('north')[0].care.assign(fromHex(id), alice.keys.id);
    await navigateAndWait(page, '/patient/sharing');
    await press(page, 'Accept: Alice Brunner');
    await press(page.getByRole('dialog'), 'Accept');
    await page.locator('main .notice[data-tone=good]').waitFor();
    await navigateAndWait(page, '/account/recovery');
    await typeInto(
      page.getByLabel(uiText('account.recovery.code')),
      code.replace(/.$/, (last) => (last === '0' ? '1' : '0')),
    );
    await press(page, uiText('account.recovery.practise.action'));
    await page
      .getByText(/doesn’t open your account|isn’t a valid recovery code/)
      .first()
      .waitFor();
    await typeInto(page.getByLabel(uiText('account.recovery.code')), code);
    await press(page, uiText('account.recovery.practise.action'));
    await page.getByText(uiText('account.recovery.good')).waitFor();
    // Simulate the loss of the phone.
    await page.context().close();
  });

  it('a new browser signs in with the recovery code alone, and the account gets new keys', async () => {
    const page = await time.window('north');
    await page.goto('/recover/code');
    await typeInto(page.getByLabel(uiText('public.sheet.title'), { exact: true }), code.toLowerCase());
    await press(page, uiText('public.recover.action'));
    code = await replaceKeysInBrowser(page, 'maria', NEW_PASSPHRASE);
    await press(page, uiText('design.continue'));
    await activate(page.locator('.menu').getByRole('link', { name: uiText('shell.menu.record') }));
    await page.getByRole('link', { name: /Blood pressure\s*128\/82/ }).waitFor();
    await page.context().close();
  });

  it("the patient cancels an impostor's recovery attempt from her signed-in browser", async () => {
    first = await time.window('north');
    await signInToHome(first, await time.administrator('north', 0), 'administrator');
    // The patient signs in before the recovery begins.
    const page = await time.window('north');
    await signInToHome(page, 'maria', 'patient', NEW_PASSPHRASE);
    await startAt(first, await askForNewKeys());
    await activate(page.getByRole('link', { name: uiText('shell.alerts.open') }));
    await page.getByText(uiText('alerts.recovery.own')).waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await activate(page.getByRole('button', { name: uiText('alerts.stop-recovery') }));
    await press(page.getByRole('dialog'), uiText('alerts.stop-recovery.action'));
    await page.getByText(uiText('alerts.none')).waitFor();
    await page.context().close();
    await navigateAndWait(of(first), '/administrator');
    await navigateAndWait(of(first), '/administrator/recovery');
    await of(first).getByText(uiText('administrator.recovery.none')).waitFor();
  });

  it('if all credentials are lost, two administrators can give the account new keys after a seven-day wait', async () => {
    const request = await askForNewKeys();
    newCode = request.code;
    await startAt(of(first), request);
    second = await time.window('north');
    await signInToHome(second, await time.administrator('north', 1), 'administrator');
    await navigateAndWait(second, '/administrator/recovery');
    await second.getByText(request.letters).waitFor();
    expect(await second.getByRole('button', { name: uiText('administrator.recovery.finish') }).count()).toBe(
      0,
    );
    await second.context().close();

    time.nodes.pass(7 * DAY_MS + 60_000);
    const name = 'north-admin-2';
    const later = await time.window('north');
    await signInToHome(later, name, 'administrator');
    await navigateAndWait(later, '/administrator/recovery');
    await press(later, uiText('administrator.recovery.finish'));
    await later.getByText(uiText('administrator.recovery.none')).waitFor();
  });

  it('the new recovery code opens the account, the old one does not, and the page explains what stays locked', async () => {
    const page = await time.window('north');
    await page.goto('/recover/code');
    await typeInto(page.getByLabel(uiText('public.sheet.title'), { exact: true }), code);
    await press(page, uiText('public.recover.action'));
    await page
      .getByText(
        /This code is valid, but it doesn’t open the account|passphrase is incorrect|passphrase didn’t work/,
      )
      .first()
      .waitFor();
    await typeInto(page.getByLabel(uiText('public.sheet.title'), { exact: true }), newCode);
    await press(page, uiText('public.recover.action'));
    await page.getByRole('heading', { level: 1, name: uiText('public.recover.inside') }).waitFor();
    await typeInto(page.getByLabel(uiText('public.sign-in.name')), 'maria-new');
    await typeInto(page.getByLabel(uiText('public.sign-in.passphrase'), { exact: true }), JOURNEY_PASSPHRASE);
    await typeInto(page.getByLabel(uiText('public.passphrase.again')), JOURNEY_PASSPHRASE);
    await press(page, uiText('account.passphrase.action'));
    await page.getByText(uiText('account.passphrase.changed')).waitFor();
    await press(page, uiText('design.continue'));
    await page.getByRole('heading', { level: 1, name: uiText('patient.home.hello.unnamed') }).waitFor();
    // The patient can sign again, but cannot open what was encrypted to the lost keys. The page says whom to
    // ask.
    const failure = page.locator('main .failure').first();
    await failure.getByText(uiText('error.record-invalid.keyring-shut.message')).waitFor();
    expect(await failure.innerText()).toContain('ask your doctor to restore');
    await expect.poll(() => page.locator('main .loading').count()).toBe(0);
    await inspect(page, 'locked-home');
    expect(await page.locator('main .failure').count()).toBe(1);
    expect(await page.locator('main h1').innerText()).toBe('Hello, Maria Keller');
    owner = page;
    await activate(page.getByRole('link', { name: uiText('patient.sealed.link') }));
    await page.getByText(uiText('sealed.what')).waitFor();
    // The page names who can unlock the record, and offers no option that would lock out her doctor.
    await page
      .getByRole('region', { name: uiText('sealed.helpers') })
      .getByText('Alice Brunner')
      .waitFor();
    expect(await page.getByRole('button', { name: uiText('sealed.anew') }).count()).toBe(0);
    expect(await axeViolations(page)).toEqual([]);
    // A valid recovery code that belongs to other keys does not unlock the record.
    await typeInto(page.getByLabel(uiText('sealed.code.label'), { exact: true }), newCode);
    await press(page, uiText('sealed.code.action'));
    await page
      .locator('main .failure')
      .getByText(uiText('error.record-invalid.former-keys.message'))
      .waitFor();
  });

  it("the patient's doctor re-encrypts the record to the new keys, and it opens again", async () => {
    const home = await time.window('north');
    await signInToHome(home, 'maria-new', 'patient');
    const retry = home.locator('main .failure').getByRole('button');
    await retry.waitFor();
    const page = await time.window('north');
    await signInToHome(page, 'alice', 'doctor');
    await activate(page.getByRole('link', { name: '1 patient has new keys and can’t open their record' }));
    await page.getByText(uiText('doctor.seal.title', { name: 'KELLER, Maria' })).waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await press(page, uiText('doctor.seal.action'));
    await press(page.getByRole('dialog'), uiText('doctor.seal.confirm'));
    await page.getByText('has new keys and can’t open').waitFor({ state: 'detached' });

    // The page may have recovered by itself. Either way, the alerts come back with the readings.
    await retry.evaluateAll((buttons: HTMLElement[]) => buttons[0]?.click());
    await home.getByText('128/82').first().waitFor();
    await home.getByText(uiText('urgent.emails.title')).first().waitFor();

    await of(owner).getByText(uiText('sealed.open')).waitFor();
    await activate(of(owner).getByRole('link', { name: uiText('sealed.home') }));
    await activate(
      of(owner)
        .locator('.menu')
        .getByRole('link', { name: uiText('shell.menu.record') }),
    );
    await of(owner)
      .getByRole('link', { name: /Blood pressure\s*128\/82/ })
      .waitFor();
    await navigateAndWait(of(owner), '/patient/records?form=reading');
    await typeInto(of(owner).getByLabel(uiText('patient.reading.systolic')), '131');
    await typeInto(of(owner).getByLabel(uiText('patient.reading.diastolic')), '84');
    await press(of(owner), uiText('patient.reading.add'));
    await of(owner).getByText(uiText('patient.reading.added')).waitFor();
    expect(time.complaints).toEqual([]);
  });
});
