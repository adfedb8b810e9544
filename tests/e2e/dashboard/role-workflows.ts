import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { safeHarborFindings } from '#client/clinical';
import { CLINIC_PEOPLE } from '../../../scripts/devnet/scenario/clinic-people.ts';
import { STUDIES } from '../../../scripts/devnet/scenario/clinic-plan.ts';
import type { ClinicFixture } from './support/clinic-fixture.ts';
import { navigateAndWait } from './support/journey-steps.ts';
import { keyboardUser, pressKeyOn, tickCheckbox } from './support/keyboard.ts';
import { openReader } from './support/record-steps.ts';
import { uiText } from './support/ui-text.ts';

let fixture: ClinicFixture;
const id = (name: string): string => fixture.account(name).id;

function administratorWorkflow(): void {
  describe('an administrator', () => {
    it('approves a patient and prints a slip with her number and no secrets', async () => {
      const page = await fixture.inEnglish('north-admin-1');
      const { press, follow, menu, choose, hear } = keyboardUser(page);
      await menu(uiText('administrator.people.menu'), uiText('administrator.approvals.title'));
      await follow('KELLER, Pia');
      await press(uiText('administrator.decide.submit'));
      await hear(uiText('administrator.decide.choice.missing'));
      await choose(uiText('administrator.decide.approve'));
      await press(uiText('administrator.decide.submit'));
      await hear(uiText('administrator.decided.approved.text'));
      await follow(uiText('administrator.slip.make'));
      const slip = page.getByRole('region', { name: uiText('administrator.slip.title') });
      await slip.waitFor();
      const text = await slip.innerText();
      expect(text).toContain('KELLER, Pia');
      expect(text).toContain(id('pia-keller'));
      expect(text).not.toContain(fixture.account('pia-keller').passphrase);
      // The page shows no "cannot be found" warning, even though nobody pressed "Look for other
      // registrations".
      await navigateAndWait(page, `/administrator/people/${id('pia-keller')}`);
      await page.getByRole('heading', { name: uiText('administrator.history.title') }).waitFor();
      expect(await page.getByText(uiText('administrator.person.unfindable')).count()).toBe(0);
    });

    it("requires a second administrator's vote to approve a doctor", async () => {
      const first = await fixture.inEnglish('north-admin-1');
      await navigateAndWait(first, `/administrator/approvals/${id('viktor-hahn')}`);
      expect(await first.getByText('1 of 2 approvals').count()).toBe(1);
      expect(
        await first.getByLabel(uiText('administrator.decide.approve'), { exact: true }).isDisabled(),
      ).toBe(true);
      const second = await fixture.inEnglish('north-admin-2');
      await navigateAndWait(second, `/administrator/approvals/${id('viktor-hahn')}`);
      await keyboardUser(second).choose(uiText('administrator.decide.approve'));
      await keyboardUser(second).press(uiText('administrator.decide.submit'));
      await second.getByText(uiText('administrator.decided.approved.text')).waitFor();
    });

    it('requires a reason to refuse an application', async () => {
      const page = await fixture.inEnglish('north-admin-2');
      await navigateAndWait(page, `/administrator/approvals/${id('samir-nasser')}`);
      await keyboardUser(page).choose(uiText('administrator.decide.refuse'));
      await keyboardUser(page).press(uiText('administrator.decide.submit'));
      await page.getByRole('link', { name: /Enter a reason/ }).waitFor();
      await keyboardUser(page).type(uiText('administrator.decide.reason'), 'No contract yet.');
      await keyboardUser(page).press(uiText('administrator.decide.submit'));
      await page.getByText(uiText('administrator.decided.refused.text')).waitFor();
    });
  });
}

function assignmentWorkflow(): void {
  it('an administrator finds a doctor by speciality, proposes the assignment, and ends it after confirming', async () => {
    const page = await fixture.inEnglish('north-admin-1');
    const { press, follow, choose, type, hear } = keyboardUser(page);
    await navigateAndWait(page, `/administrator/people/${id('pia-keller')}`);
    expect(await page.getByRole('cell', { name: /Dahl/i }).count()).toBe(1);
    await follow(uiText('administrator.assign.title'));
    const doctors = page.locator('.choice label');
    await doctors.first().waitFor();
    // Doctors of the same institution come first, sorted by family name.
    expect((await doctors.allInnerTexts()).slice(0, 4)).toEqual([
      'Alice Berg',
      'Viktor Hahn',
      'Farid Rahman',
      'Noor Jansen',
    ]);
    await type(uiText('administrator.assign.search'), 'internal west');
    await expect.poll(() => doctors.allInnerTexts()).toEqual(['Elena Petrova']);
    await choose('Elena Petrova');
    await press(uiText('administrator.assign.submit'));
    await hear(uiText('administrator.assign.done'));
    await press('End assignment: Elena Petrova');
    await hear(uiText('administrator.care.end.title', { name: 'Elena Petrova' }));
    await press(uiText('administrator.care.end'));
    await page.getByRole('cell', { name: uiText('administrator.state.ended') }).waitFor();
    await navigateAndWait(page, '/administrator/emergencies');
    await page
      .getByText(/Visser/i)
      .first()
      .waitFor();
  });
}

function invitationWorkflow(): void {
  it('a researcher chooses a study by name, asks many patients at once, and sees each outcome', async () => {
    const page = await fixture.inEnglish('henrik-solberg');
    const { press, menu, choose, type, enter, hear } = keyboardUser(page);
    const card = (name: string): string =>
      `${fixture.account(name).url}/doctor/requests/new?patient=${id(name)}`;
    const ask = async (list: string): Promise<string[]> => {
      await page.keyboard.insertText(list);
      await press(uiText('design.continue'));
      await press(uiText('researcher.ask.submit'));
      await hear(/\d of \d sent/);
      return await page.locator('tbody td').allInnerTexts();
    };
    const begin = async (): Promise<void> => {
      await menu(uiText('researcher.studies.title'));
      await menu(uiText('researcher.ask.title'));
      await choose(STUDIES.heart.title);
      await enter();
      await hear(uiText('researcher.ask.terms'));
      await press(uiText('design.continue'));
      await type(uiText('researcher.ask.cards'), '');
    };
    await begin();
    await page.keyboard.insertText(`${card('pia-keller')}\nPia Keller`);
    await press(uiText('design.continue'));
    await pressKeyOn(page.getByRole('link', { name: uiText('researcher.ask.cards.wrong', { lines: 2 }) }));
    await page.keyboard.press('Control+a');
    expect(
      await ask([card('pia-keller'), '7'.repeat(64), id('pia-keller'), card('johnnie-hermiston')].join('\n')),
    ).toEqual(['Sent', `Not sent ${uiText('researcher.ask.nobody')}`, 'Sent']);
    await begin();
    expect(await ask(card('pia-keller'))).toEqual([`Not sent ${uiText('refusal.request-open')}`]);
    // Nothing was sent, so the draft stays.
    await menu(uiText('researcher.studies.title'));
    await menu(uiText('researcher.ask.title'));
    await press(uiText('clinical.draft.discard'));
    await expect.poll(() => page.locator('#title').inputValue()).toBe('');
  });
}

function auditorWorkflow(): void {
  describe('an auditor', () => {
    it('replays the chain and filters the events to one person', async () => {
      const page = await fixture.inEnglish('ada-nilsen');
      const { press, menu, type, hear } = keyboardUser(page);
      await menu(uiText('auditor.chain.title'));
      await press(uiText('auditor.chain.start'));
      await hear(uiText('auditor.chain.holds'));
      await menu(uiText('shell.menu.activity'));
      await page.getByText(/of [\d,]+ events/).waitFor();
      const rows = page.locator('tbody tr');
      // A filter searches the newest blocks first, so choose the administrator who has just acted.
      const others = rows.filter({ hasNotText: 'Ingrid Dahl' });
      expect(await others.count()).toBeGreaterThan(0);
      // Type one character at a time: the field must keep the focus while the list changes.
      await type(uiText('auditor.filter.concerning'), 'ingrid');
      await expect.poll(async () => (await rows.count()) > 3 && (await others.count())).toBe(0);
      expect(await page.getByLabel(uiText('auditor.filter.concerning')).inputValue()).toBe('ingrid');
      expect(
        await page
          .getByLabel(uiText('auditor.filter.concerning'))
          .evaluate((field) => field === document.activeElement),
      ).toBe(true);
      await press(uiText('auditor.export.title'));
      await page.getByRole('heading', { name: uiText('auditor.export.proofs') }).waitFor();
      expect(await page.getByLabel(uiText('auditor.filter.concerning')).inputValue()).toBe('ingrid');
      await menu(uiText('shell.menu.activity'));
      await hear(uiText('auditor.events.title'));
    });

    it('exports FHIR audit events without patient names', async () => {
      const page = await fixture.inEnglish('ada-nilsen');
      await navigateAndWait(page, '/auditor/export');
      expect(await page.locator('main p[role=status]').innerText()).toMatch(/^([1-9]\d+) of \1 events$/);
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        keyboardUser(page).press(uiText('auditor.export.fhir')),
      ]);
      const lines = readFileSync(await download.path(), 'utf8')
        .trimEnd()
        .split('\n');
      const types = new Set(lines.map((line) => (JSON.parse(line) as { resourceType: string }).resourceType));
      expect([...types]).toEqual(['AuditEvent']);
      expect(lines.length).toBeGreaterThan(50);
      const names = CLINIC_PEOPLE.filter(({ role }) => role === 'patient').map(({ family }) => family);
      expect(names.filter((name) => lines.join('').includes(name))).toEqual([]);
    });
  });
}

function researcherWorkflow(): void {
  describe('a researcher', () => {
    it('exports shared records through the institutions without Safe Harbor identifiers, and sees their k-anonymity', async () => {
      const page = await fixture.inEnglish('henrik-solberg');
      const { press, follow, menu, hear } = keyboardUser(page);
      await menu(uiText('researcher.studies.title'));
      await follow(STUDIES.heart.title);
      await press(uiText('researcher.export.start', { count: 3 }));
      await hear('k = 1: someone in this export is unique');
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        press(uiText('researcher.export.download')),
      ]);
      const text = readFileSync(await download.path(), 'utf8');
      const resources = text
        .trimEnd()
        .split('\n')
        .map((line): unknown => JSON.parse(line));
      expect(resources.flatMap((one) => safeHarborFindings(one))).toEqual([]);
      expect(text).toContain('valueSampledData');
      const table = page.getByRole('table', { name: uiText('researcher.cohort.title') });
      const pulses = table.getByRole('row').filter({ hasText: uiText('clinical.sign.8867-4') });
      const pseudonyms = await pulses.getByRole('rowheader').allInnerTexts();
      expect(pseudonyms.filter((one) => text.includes(`Patient/${one}`))).toHaveLength(3);
      for (const { family, birthDate } of CLINIC_PEOPLE.filter(({ role }) => role === 'patient')) {
        expect(text).not.toContain(family);
        expect(text).not.toContain(birthDate);
      }
    });
  });
}

function studyWorkflow(): void {
  it('a researcher invites a patient, who takes part and withdraws, and whose doctor then cannot enrol him', async () => {
    const [researcher, patient, doctor] = [
      await fixture.inEnglish('henrik-solberg'),
      await fixture.inEnglish('ove-lindqvist'),
      await fixture.inEnglish('alice-berg'),
    ];
    const [henrik, ove, alice] = [researcher, patient, doctor].map(keyboardUser);
    const next = () => pressKeyOn(researcher.locator('main form button[type=submit]'));
    const send = async (to: RegExp): Promise<void> => {
      await researcher.locator('#cards').fill(id('ove-lindqvist'));
      await tickCheckbox(researcher.getByLabel(to));
      await next();
      await henrik.press(uiText('researcher.ask.submit'));
      await researcher.getByText(uiText('researcher.ask.done', { sent: 1, total: 1 })).waitFor();
    };
    await navigateAndWait(researcher, '/researcher/ask');
    await researcher.locator('#protocol').fill('BP-2027-1');
    await researcher.locator('#title').fill('Blood pressure at home');
    await researcher.locator('#summary').fill('We compare readings at home with those at the clinic.');
    await next();
    await henrik.choose(uiText('clinical.category.vital-signs'));
    await researcher.locator('#second').selectOption(id('sana-iqbal'));
    await next();
    await send(/^The patient$/);

    await navigateAndWait(patient, '/patient/requests');
    await ove.follow(/Solberg/i);
    await ove.press(uiText('study.accept'));
    await patient.getByText(uiText('study.accepted')).waitFor();
    await navigateAndWait(patient, '/patient/sharing');
    await openReader(patient, /Iqbal/i);
    await ove.press(/^Withdraw: .*Iqbal/i);
    await ove.press(uiText('study.withdraw'));
    await patient.locator('main .notice[data-tone=good]').waitFor();

    await navigateAndWait(researcher, '/researcher/studies/BP-2027-1');
    expect(await researcher.getByRole('table').innerText()).toContain(uiText('researcher.status.withdrawn'));
    await henrik.follow(uiText('researcher.study.more'));
    await next();
    await researcher.locator('#until').waitFor();
    await next();
    await send(/Berg/i);
    await navigateAndWait(doctor, '/doctor/requests');
    await alice.press(uiText('study.read'));
    await alice.choose(uiText('study.basis.waiver'));
    await alice.press(uiText('study.enrol'));
    await doctor.getByText(uiText('error.refused.study-declined.message')).waitFor();
  });
}

function scenarioAsThePagesLeaveIt(): void {
  it('the dashboard displays the study of a share and the patient name of a request that the demo scenario created', async () => {
    const [patient, doctor] = [
      await fixture.inEnglish('ove-lindqvist'),
      await fixture.inEnglish('alice-berg'),
    ];
    await Promise.all([
      navigateAndWait(patient, '/patient/sharing'),
      navigateAndWait(doctor, '/doctor/requests'),
    ]);
    await openReader(patient, /Solberg/i);
    expect(await patient.locator('main').innerText()).toContain(STUDIES.heart.title);
    expect(await doctor.locator('main').innerText()).toContain('MCCULLOUGH, Luna');
    await Promise.all([navigateAndWait(patient, '/recover'), navigateAndWait(doctor, '/recover')]);
  });
}

/** Workflows that change the clinic's data, and therefore run after the tests that visit every page. */
export function describeRoleWorkflows(clinic: () => ClinicFixture): void {
  beforeAll(() => {
    fixture = clinic();
  });
  scenarioAsThePagesLeaveIt();
  administratorWorkflow();
  assignmentWorkflow();
  invitationWorkflow();
  auditorWorkflow();
  researcherWorkflow();
  studyWorkflow();
}
