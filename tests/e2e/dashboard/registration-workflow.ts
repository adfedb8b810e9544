import { expect, it } from 'vitest';
import type { ClinicFixture } from './support/clinic-fixture.ts';
import { JOURNEY_PASSPHRASE, navigateAndWait } from './support/journey-steps.ts';
import { keyboardUser, pressKeyOn, typeInto } from './support/keyboard.ts';
import { uiText } from './support/ui-text.ts';

/**
 * A keyboard-only workflow: a user applies, forgets her passphrase, and then loses all her credentials. Each
 * test continues from the previous one.
 */
export function describeRegistrationWorkflow(clinic: () => ClinicFixture): void {
  const account = `jule-${Date.now()}`;
  let code = '';

  it('supports applying, signing in and searching with the keyboard alone', async () => {
    code = await apply(clinic(), account);
    const doctor = await clinic().inEnglish('alice-berg');
    const { press, follow, type, enter } = keyboardUser(doctor);
    await press(uiText('shell.sign-out'));
    await type(uiText('public.sign-in.name'), 'alice-berg');
    await type(uiText('public.sign-in.passphrase'), clinic().account('alice-berg').passphrase);
    const typed = doctor.getByLabel(uiText('public.sign-in.passphrase'));
    expect(await typed.getAttribute('type')).toBe('password');
    await press(`${uiText('design.show')} ${uiText('public.sign-in.passphrase')}`);
    expect(await typed.getAttribute('type')).toBe('text');
    await pressKeyOn(typed);
    await follow('LINDQVIST, Ove');
    await doctor.locator('.patient-banner').waitFor();
    await pressKeyOn(doctor.locator('main a[href$="?tab=timeline"]'));
    await type(uiText('record.search.words'), 'hypertension');
    await enter();
    await doctor.getByRole('heading', { name: /entr(y|ies) with “hypertension”/ }).waitFor();
    await typeInto(doctor.getByLabel(uiText('record.search.words')), 'warfarin');
    await enter();
    await doctor.getByRole('heading', { name: '0 entries with “warfarin”' }).waitFor();
  });

  it('supports signing in with the recovery code with the keyboard alone', async () => {
    const page = await clinic().inEnglish(null);
    const { press, follow, type, enter, hear } = keyboardUser(page);
    await press(uiText('shell.sign-out'));
    await follow(uiText('public.start.recover'));
    await follow(uiText('public.recover.code'));
    await type(uiText('public.recover.code.label'), code);
    await enter();
    // A pending applicant keeps her keys after using the recovery code, and is not asked to set a new
    // passphrase.
    await hear(uiText('account.application.title'));
    await navigateAndWait(page, '/account/recovery');
    // The account name loads after the form.
    await page.getByLabel(uiText('account.confirm.name')).waitFor({ state: 'detached' });
    await type(uiText('account.confirm.passphrase'), JOURNEY_PASSPHRASE);
    await enter();
    await hear(uiText('account.recovery.hide'));
    await press(uiText('shell.sign-out'));
  });

  it('approving a patient with the same name as another needs a second confirmation, and leaves her findable until somebody decides', async () => {
    const fixture = clinic();
    await apply(fixture, `${account}-too`);
    await keyboardUser(await fixture.inEnglish(null)).press(uiText('shell.sign-out'));
    const desk = await fixture.inEnglish('north-admin-1');
    const { press, choose, hear } = keyboardUser(desk);
    await navigateAndWait(desk, '/administrator/approvals');
    const links = desk.getByRole('link', { name: 'SOMMER, Jule' });
    await links.nth(1).waitFor();
    const [first = '', second = ''] = await links.evaluateAll((all) =>
      all.map((a) => a.getAttribute('href') ?? ''),
    );
    for (const path of [first, second]) {
      await navigateAndWait(desk, path);
      await choose(uiText('administrator.decide.approve'));
      await press(uiText('administrator.decide.submit'));
      if (path === second) {
        await hear(uiText('administrator.decide.twice'));
        await press(uiText('administrator.decide.submit'));
      }
      await hear(uiText('administrator.decided.approved.text'));
    }
    await navigateAndWait(desk, '/administrator/people/duplicate-checks');
    await desk.getByText(uiText('administrator.untagged.checked')).first().waitFor();
  });

  it('supports recovery through the administrators with the keyboard alone', () => recover(clinic()));
}

/** @returns the recovery code */
async function apply(fixture: ClinicFixture, account: string): Promise<string> {
  const page = await fixture.inEnglish(null);
  const { press, follow, choose, type, enter, hear } = keyboardUser(page);
  await navigateAndWait(page, '/');
  await follow(uiText('public.start.patient'));
  await type(uiText('public.register.family'), 'Sommer');
  await type(uiText('public.register.given'), 'Jule');
  await enter();
  await type(uiText('public.register.birth-date'), '03091058');
  await choose(uiText('public.register.sex.female'));
  await enter();
  await hear(uiText('public.register.birth-date.wrong'));
  await type(uiText('public.register.birth-date'), '03091971');
  await enter();
  await hear(uiText('public.register.contact'));
  await press(uiText('design.continue'));
  await choose(uiText('public.emails.yes'));
  await press(uiText('design.continue'));
  await type(uiText('public.sign-in.name'), account);
  await type(uiText('public.sign-in.passphrase'), JOURNEY_PASSPHRASE);
  await type(uiText('public.passphrase.again'), JOURNEY_PASSPHRASE);
  await enter();
  await hear(uiText('design.check-answers'));
  await press(uiText('public.register.action'));
  await hear(uiText('public.registered.title'));
  const code = (await page.locator('#recovery-code span').allTextContents()).join(' ');
  await choose(uiText('public.sheet.kept'));
  await press(uiText('design.continue'));
  await hear(uiText('account.application.title'));
  return code;
}

async function recover(fixture: ClinicFixture): Promise<void> {
  const [desk, phone] = [await fixture.inEnglish('north-admin-1'), await fixture.inEnglish(null)];
  const [office, visitor] = [keyboardUser(desk), keyboardUser(phone)];
  await office.menu(uiText('administrator.people.menu'));
  await desk.getByRole('rowheader', { name: 'BERG, Alice' }).waitFor();
  await office.type(uiText('administrator.people.search'), 'luna mccullough');
  await expect.poll(() => desk.getByRole('rowheader').allInnerTexts()).toEqual(['MCCULLOUGH, Luna']);
  await office.follow('MCCULLOUGH, Luna');
  await pressKeyOn(desk.getByText(uiText('administrator.lost.title')));
  const link = new URL(await desk.locator('details .copy-code code').innerText());
  await navigateAndWait(phone, `${link.pathname}${link.hash}`);
  await visitor.press(uiText('public.recover.clinic.action'));
  await visitor.hear(uiText('public.recover.clinic.file'));
  const [file] = await Promise.all([
    phone.waitForEvent('download'),
    visitor.press(uiText('public.recover.clinic.save')),
  ]);
  await visitor.choose(uiText('public.sheet.kept'));
  await visitor.press(uiText('public.recover.clinic.done'));
  await visitor.hear(uiText('public.recover.clinic.next'));
  await office.menu(uiText('administrator.people.menu'), uiText('administrator.recovery.menu'));
  await office.attach(uiText('administrator.recovery.file'), await file.path());
  await office.press(uiText('administrator.recovery.submit'));
  await office.hear(uiText('design.commit.agreed'));
  await desk.getByRole('rowheader', { name: 'MCCULLOUGH, Luna' }).waitFor();
}
