import { expect, it } from 'vitest';
import type { ClinicWorld } from './support/clinic-fixture.ts';
import { arrive, PASSPHRASE } from './support/journey-steps.ts';
import { hit, keyboardOf } from './support/keyboard.ts';
import { say } from './support/ui-text.ts';

/** Somebody applies, forgets her passphrase and loses everything, without a mouse. Each test goes on from the one before. */
export function visitorAtWork(clinic: () => ClinicWorld): void {
  const account = `jule-${Date.now()}`;
  let code = '';

  it('can be used with the keyboard alone: an application, a sign-in, a search', async () => {
    code = await apply(clinic(), account);
    const doctor = await clinic().inEnglish('alice-berg');
    const { press, follow, type, enter } = keyboardOf(doctor);
    await press(say('shell.sign-out'));
    await type(say('public.sign-in.name'), 'alice-berg');
    await type(say('public.sign-in.passphrase'), clinic().account('alice-berg').passphrase);
    const typed = doctor.getByLabel(say('public.sign-in.passphrase'));
    expect(await typed.getAttribute('type')).toBe('password');
    await press(`${say('design.show')} ${say('public.sign-in.passphrase')}`);
    expect(await typed.getAttribute('type')).toBe('text');
    await hit(typed);
    await follow('LINDQVIST, Ove');
    await doctor.locator('.patient-banner').waitFor();
    await hit(doctor.locator('main a[href$="/search"]'));
    await type(say('record.search.words'), 'hypertension');
    await enter();
    await doctor.getByRole('heading', { name: /records? with “hypertension”/ }).waitFor();
    await type(say('record.search.words'), 'warfarin');
    await enter();
    await doctor.getByText(say('record.list.no-words.text')).waitFor();
  });

  it('and so can the way back in with the recovery code', async () => {
    const page = await clinic().inEnglish(null);
    const { press, follow, type, enter, hear } = keyboardOf(page);
    await press(say('shell.sign-out'));
    await follow(say('public.start.recover'));
    await follow(say('public.recover.code'));
    await type(say('public.recover.code.label'), code);
    await enter();
    // An applicant keeps her keys, and gets no passphrase that would outlast the approval.
    await hear(say('account.application.title'));
    await arrive(page, '/account/recovery');
    // The name of the account comes after the form.
    await page.getByLabel(say('account.confirm.name')).waitFor({ state: 'detached' });
    await type(say('account.confirm.passphrase'), PASSPHRASE);
    await enter();
    await hear(say('account.recovery.hide'));
    await press(say('shell.sign-out'));
  });

  it('an approval of a namesake is signed twice, and the office is told that no name finds her', async () => {
    const world = clinic();
    await apply(world, `${account}-too`);
    await keyboardOf(await world.inEnglish(null)).press(say('shell.sign-out'));
    const desk = await world.inEnglish('north-admin-1');
    const { press, choose, hear } = keyboardOf(desk);
    await arrive(desk, '/administrator/approvals');
    const links = desk.getByRole('link', { name: 'SOMMER, Jule' });
    await links.nth(1).waitFor();
    const [first = '', second = ''] = await links.evaluateAll((all) =>
      all.map((a) => a.getAttribute('href') ?? ''),
    );
    for (const path of [first, second]) {
      await arrive(desk, path);
      await choose(say('administrator.decide.approve'));
      await press(say('administrator.decide.submit'));
      if (path === second) {
        await hear(say('administrator.decide.namesake'));
        await press(say('administrator.decide.submit'));
      }
      await hear(say('design.commit.agreed'));
    }
    await arrive(desk, second.replace('approvals', 'people'));
    await desk.getByText(say('administrator.person.unfindable')).waitFor();
  });

  it('and the way of who lost everything, from the office and back to it', () => recover(clinic()));
}

/** @returns the recovery code */
async function apply(world: ClinicWorld, account: string): Promise<string> {
  const page = await world.inEnglish(null);
  const { press, follow, choose, type, enter, hear } = keyboardOf(page);
  await arrive(page, '/');
  await follow(say('public.start.patient'));
  await type(say('public.register.family'), 'Sommer');
  await type(say('public.register.given'), 'Jule');
  await enter();
  await type(say('public.register.birth-date'), '03091058');
  await choose(say('public.register.sex.female'));
  await enter();
  await hear(say('public.register.birth-date.wrong'));
  await type(say('public.register.birth-date'), '03091971');
  await enter();
  await hear(say('public.register.contact'));
  await press(say('design.continue'));
  await type(say('public.sign-in.name'), account);
  await type(say('public.sign-in.passphrase'), PASSPHRASE);
  await type(say('public.passphrase.again'), PASSPHRASE);
  await enter();
  await hear(say('design.check-answers'));
  await press(say('public.register.action'));
  await hear(say('public.registered.title'));
  const code = (await page.locator('#recovery-code span').allTextContents()).join(' ');
  await choose(say('public.sheet.kept'));
  await press(say('design.continue'));
  await hear(say('account.application.title'));
  return code;
}

async function recover(world: ClinicWorld): Promise<void> {
  const [desk, phone] = [await world.inEnglish('north-admin-1'), await world.inEnglish(null)];
  const [office, visitor] = [keyboardOf(desk), keyboardOf(phone)];
  await office.menu(say('administrator.people.menu'));
  await desk.getByRole('rowheader', { name: 'BERG, Alice' }).waitFor();
  await office.type(say('administrator.people.search'), 'luna mccullough');
  await expect.poll(() => desk.getByRole('rowheader').allInnerTexts()).toEqual(['MCCULLOUGH, Luna']);
  await office.follow('MCCULLOUGH, Luna');
  await hit(desk.getByText(say('administrator.lost.title')));
  const link = new URL(await desk.locator('details .copy-code code').innerText());
  await arrive(phone, `${link.pathname}${link.hash}`);
  await visitor.press(say('public.recover.clinic.action'));
  await visitor.hear(say('public.recover.clinic.file'));
  const [file] = await Promise.all([
    phone.waitForEvent('download'),
    visitor.press(say('public.recover.clinic.save')),
  ]);
  await visitor.choose(say('public.sheet.kept'));
  await visitor.press(say('public.recover.clinic.done'));
  await visitor.hear(say('public.recover.clinic.next'));
  await office.menu(say('administrator.recovery.menu'));
  await office.attach(say('administrator.recovery.file'), await file.path());
  await office.press(say('administrator.recovery.submit'));
  await office.hear(say('design.commit.agreed'));
  await desk.getByRole('rowheader', { name: 'MCCULLOUGH, Luna' }).waitFor();
}
