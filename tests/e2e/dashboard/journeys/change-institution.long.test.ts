import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { axeViolations } from '../support/page-checks.ts';
import { NODE_NAMES } from '../../support/four-nodes.ts';
import { clientIdHex, ClockFixture } from '../support/clock-fixture.ts';
import { navigateAndWait, press, signInToHome } from '../support/journey-steps.ts';
import { activate, tickCheckbox, typeInto } from '../support/keyboard.ts';
import { uiText } from '../support/ui-text.ts';

/**
 * A patient moves to another institution. The test skips the three days in which her old institution can stop
 * the move.
 */

const DAY_MS = 24 * 3_600_000;

let time: ClockFixture;
let number = '';
let official = '';

beforeAll(async () => {
  time = await ClockFixture.open('journey move', 25_300);
  for (const name of NODE_NAMES) await time.nodes.administrators(name)[0].identities.publishKey();
  number = clientIdHex(
    await time.admit('pia', { role: 'patient', family: 'Keller', given: 'Pia', at: 'north' }),
  );
  official = await time.administrator('south', 0);
});
afterAll(async () => time?.close());

async function ask(page: Page): Promise<void> {
  await press(page, uiText('ties.moving.begin'));
  await press(page, uiText('design.continue'));
  await page.getByRole('link', { name: uiText('ties.moving.choose.missing') }).waitFor();
  await tickCheckbox(page.getByLabel('south', { exact: true }));
  await press(page, uiText('design.continue'));
  // The form is prefilled with the details held by her current institution.
  await expect.poll(() => page.getByLabel(uiText('public.register.family')).inputValue()).toBe('Keller');
  await press(page, uiText('design.continue'));
  await typeInto(page.getByLabel(uiText('public.register.birth-date'), { exact: true }), '1971-03-09');
  await tickCheckbox(page.getByLabel(uiText('public.register.sex.female')));
  await press(page, uiText('design.continue'));
  await press(page, uiText('design.continue'));
  await page.getByText('Only you and the administrators at').waitFor();
  await press(page, uiText('ties.moving.submit'));
  await page.locator('main .notice[data-tone=good]').waitFor();
  await page.getByRole('heading', { name: uiText('ties.moving.waiting', { name: 'south' }) }).waitFor();
}

describe("a patient's move to another institution", () => {
  it('the patient can request a move, cancel it and request it again', async () => {
    const page = await time.window('north');
    await signInToHome(page, 'pia', 'patient');
    await navigateAndWait(page, '/account');
    await activate(page.getByRole('link', { name: uiText('account.institution.title') }));
    await page.locator('.summary').getByText('north').waitFor();
    await ask(page);
    expect(await axeViolations(page)).toEqual([]);
    await press(page, uiText('ties.moving.stay'));
    await press(page.getByRole('dialog'), uiText('ties.moving.stay.action'));
    await page.getByRole('button', { name: uiText('ties.moving.begin') }).waitFor();
    await page.locator('main .notice[data-tone=good]').waitFor();
    await ask(page);
    await page.context().close();
  });

  it('both institutions list the move, and it cannot be accepted during the three-day waiting period', async () => {
    const page = await time.window('south');
    await signInToHome(page, official, 'administrator');
    await navigateAndWait(page, '/administrator/moves');
    const coming = page.getByRole('region', { name: uiText('administrator.moves.coming') });
    await coming.getByRole('cell', { name: 'north' }).waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await activate(coming.getByRole('link', { name: 'KELLER, Pia' }));
    await page.getByText(uiText('administrator.move.early')).waitFor();
    expect(await page.getByRole('button', { name: uiText('administrator.move.submit') }).count()).toBe(0);
    expect(await axeViolations(page)).toEqual([]);
    await page.context().close();

    const former = await time.window('north');
    await signInToHome(former, await time.administrator('north', 0), 'administrator');
    await navigateAndWait(former, '/administrator/moves');
    const leaving = former.getByRole('region', { name: uiText('administrator.moves.leaving') });
    await leaving.getByRole('link', { name: 'KELLER, Pia' }).waitFor();
    await leaving.getByRole('cell', { name: 'south' }).waitFor();
    await former.context().close();
  });

  it("the new institution accepts the move after a duplicate check, and becomes the patient's home immediately", async () => {
    time.nodes.pass(3 * DAY_MS + 60_000);
    const page = await time.window('south');
    await signInToHome(page, official, 'administrator');
    await navigateAndWait(page, `/administrator/moves/${number}`);
    const receive = page.getByRole('button', { name: uiText('administrator.move.submit') });
    expect(await receive.isDisabled()).toBe(true);
    await press(page, uiText('administrator.move.look'));
    await page.getByText(uiText('administrator.move.clear')).waitFor();
    await activate(receive);
    await page.locator('main .notice[data-tone=good]').waitFor();
    await activate(page.getByRole('link', { name: uiText('administrator.move.done.person') }));
    await page.getByRole('link', { name: uiText('administrator.assign.title') }).waitFor();
    await page.context().close();

    const hers = await time.window('north');
    await signInToHome(hers, 'pia', 'patient');
    await navigateAndWait(hers, '/account/institution');
    await hers.locator('.summary').getByText('south').waitFor();
    expect(time.complaints).toEqual([]);
  });
});
