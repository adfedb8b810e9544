import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DashboardFixture } from '../support/dashboard-fixture.ts';
import {
  applyAsDoctor,
  applyAsPatient,
  approveApplication,
  navigateAndWait,
  openAdministratorPage,
  openWindow,
  press,
  waitForApproval,
} from '../support/journey-steps.ts';
import { activate, tickCheckbox, typeInto } from '../support/keyboard.ts';
import { openReader } from '../support/record-steps.ts';
import { uiText } from '../support/ui-text.ts';

/** The paper's scenario, in five browser windows at two institutions. */

let fixture: DashboardFixture;
let [maria, alice, bob, first, second]: Page[] = [];
let [mariaId, bobId] = ['', ''];

const of = (page: Page | undefined): Page => {
  if (page === undefined) throw new Error('this window was never opened');
  return page;
};

beforeAll(async () => {
  fixture = await DashboardFixture.open('journey paper', 24_500);
});
afterAll(async () => fixture?.close());

describe('from registration to revocation', () => {
  it('a patient applies at north, and the administrator approves her and prints a slip that contains no secrets', async () => {
    maria = await openWindow(fixture, 'north');
    const applied = await applyAsPatient(maria, { account: 'maria', family: 'Keller', given: 'Maria' });
    mariaId = applied.id;
    first = await openAdministratorPage(fixture, 'north', 0);
    await activate(first.getByRole('link', { name: uiText('administrator.home.waiting') }));
    await activate(first.getByRole('link', { name: 'KELLER, Maria' }));
    await first.getByText('09-Mar-1971').first().waitFor();
    await approveApplication(first, mariaId);
    await activate(first.getByRole('link', { name: uiText('administrator.slip.make') }));
    const slip = first.getByRole('region', { name: uiText('administrator.slip.title') });
    await slip.waitFor();
    expect(await slip.innerText()).toContain(mariaId);
    expect(await slip.innerText()).not.toContain(applied.code);
    await waitForApproval(maria, 'patient');
  });

  it('two doctors apply at two institutions, and each needs two approvals', async () => {
    alice = await openWindow(fixture, 'north');
    bob = await openWindow(fixture, 'east');
    const aliceId = (await applyAsDoctor(alice, { account: 'alice', family: 'Berg', given: 'Alice' })).id;
    bobId = (await applyAsDoctor(bob, { account: 'bob', family: 'Whitfield', given: 'Bob' })).id;
    await approveApplication(of(first), aliceId);
    expect(await of(first).getByText(uiText('administrator.decided.approved.text')).count()).toBe(0);
    expect(await alice.getByRole('button', { name: uiText('account.application.go') }).count()).toBe(0);
    second = await openAdministratorPage(fixture, 'north', 1);
    await approveApplication(second, aliceId);
    await second.getByText(uiText('administrator.decided.approved.text')).waitFor();
    await waitForApproval(alice, 'doctor');
    for (const which of [0, 1] as const) {
      const page = await openAdministratorPage(fixture, 'east', which);
      await approveApplication(page, bobId);
      await page.context().close();
    }
    await waitForApproval(bob, 'doctor');
  });

  it('the assigned doctor cannot read the record until the patient has accepted her', async () => {
    const administrator = of(first);
    await navigateAndWait(administrator, `/administrator/people/${mariaId}/assign`);
    await tickCheckbox(administrator.getByLabel('Alice Berg'));
    await activate(administrator.getByRole('button', { name: /^Propose/ }));
    await administrator.locator('main .notice[data-tone=good]').waitFor();
    await navigateAndWait(of(alice), `/doctor/patients/${mariaId}`);
    await of(alice).locator('.failure').waitFor();
    expect(await of(alice).locator('main').innerText()).not.toContain('Keller');

    await navigateAndWait(of(maria), '/patient/sharing');
    await activate(of(maria).getByRole('button', { name: 'Accept: Alice Berg' }));
    await activate(
      of(maria)
        .getByRole('dialog')
        .getByRole('button', { name: uiText('patient.doctors.accept') }),
    );
    await of(maria).locator('main .notice[data-tone=good]').waitFor();
  });

  it('the patient adds readings, and her doctor finds them by a prefix search and sees the proof explained', async () => {
    await navigateAndWait(of(maria), '/patient/records?form=reading');
    await typeInto(of(maria).getByLabel(uiText('patient.reading.systolic')), '148');
    await typeInto(of(maria).getByLabel(uiText('patient.reading.diastolic')), '96');
    await press(of(maria), uiText('patient.reading.add'));
    await of(maria).getByText(uiText('patient.reading.added')).waitFor();

    // The doctor is still on the access-denied page. Navigating away and back reloads it.
    await navigateAndWait(of(alice), '/doctor/patients');
    await navigateAndWait(of(alice), `/doctor/patients/${mariaId}`);
    await activate(of(alice).getByRole('link', { name: uiText('record.search.action'), exact: true }));
    await typeInto(of(alice).getByLabel(uiText('record.search.words')), 'blood press');
    await press(of(alice), 'Search');
    await of(alice).getByRole('heading', { name: '1 entry with a word like “blood press”' }).waitFor();
    expect(await of(alice).locator('#panel-timeline .proof-line').textContent()).toMatch(
      /block \d+ proves it, signed by [34] of 4/,
    );
  });

  it('a doctor of another institution requests access, and the doctor in charge approves through the wizard', async () => {
    const asking = of(bob);
    await navigateAndWait(asking, '/doctor/requests/new');
    await typeInto(asking.getByLabel(uiText('doctor.request.patient')), mariaId);
    await typeInto(asking.getByLabel(uiText('doctor.emergency.name')), 'Maria Keller');
    await tickCheckbox(
      asking.getByLabel(uiText('doctor.request.to.doctor', { name: 'Alice Berg', home: 'north' })),
    );
    await typeInto(
      asking.getByLabel(uiText('doctor.request.message')),
      'Second opinion on the blood pressure.',
    );
    await press(asking, uiText('doctor.request.action'));
    await asking.getByText(uiText('doctor.request.done')).waitFor();

    // The request does not name the patient, but the requester's list does, even after a reload.
    await asking.goto('/doctor/requests');
    await asking.getByText('Maria Keller').waitFor();

    const asked = of(alice);
    await navigateAndWait(asked, '/doctor/requests');
    await asked.getByText('Second opinion on the blood pressure.').waitFor();
    await activate(asked.getByRole('link', { name: uiText('sharing.request.approve') }));
    // The request names the patient and the recipient, and a second opinion is preselected.
    await asked.locator('.share-form').waitFor();
    const form = await asked.locator('.share-form').innerText();
    await asked.locator('.patient-banner').getByText('KELLER, Maria').waitFor();
    expect(form).toContain('Bob Whitfield');
    await press(asked, uiText('sharing.new.submit'));
    await asked.getByText(uiText('doctor.delegate.done')).waitFor();
  });

  it('the requesting doctor opens the share in one step, by re-encryption, and gets a receipt', async () => {
    const reading = of(bob);
    await navigateAndWait(reading, '/doctor/requests');
    await activate(reading.getByRole('link', { name: uiText('doctor.requests.open') }));
    await reading.getByText('1 entry opened').waitFor();
    await reading
      .getByText(/148.*96/)
      .first()
      .waitFor();
    await activate(reading.getByText(uiText('doctor.opened.details')));
    expect(await reading.getByRole('button', { name: uiText('doctor.opened.receipt') }).count()).toBe(1);
  });

  it('the patient sees who has read her record, with block and signers', async () => {
    await navigateAndWait(of(maria), '/patient/accesses');
    const line = of(maria).getByRole('link', {
      name: uiText('patient.act.access.request', { name: 'Bob Whitfield’s app', count: 1 }),
    });
    await activate(
      of(maria).locator('summary', {
        hasText: uiText('patient.accesses.viewed.shared', { name: 'Bob Whitfield' }),
      }),
    );
    await activate(line);
    await of(maria)
      .getByRole('heading', { level: 1, name: uiText('patient.line.title') })
      .waitFor();
    await activate(of(maria).getByText(uiText('patient.line.proof')));
    expect(await of(maria).locator('details .summary').innerText()).toMatch(/Transaction\s+[0-9a-f]{64}/);
  });

  it('after the patient revokes the share, the recipient can open no record and the page explains why', async () => {
    await navigateAndWait(of(maria), '/patient/sharing');
    await openReader(of(maria), 'Bob Whitfield');
    await activate(of(maria).getByRole('button', { name: 'Stop sharing: Bob Whitfield' }));
    await activate(
      of(maria)
        .getByRole('dialog')
        .getByRole('button', { name: uiText('sharing.revoke') }),
    );
    await of(maria)
      .getByText(/^Stopped$/)
      .first()
      .waitFor();

    // Bob's open page updates automatically, and removes the records that he had opened.
    await of(bob).getByText(uiText('doctor.granted.over')).first().waitFor();
    await of(bob)
      .getByText(/148.*96/)
      .waitFor({ state: 'detached' });
    await navigateAndWait(of(bob), `${new URL(of(bob).url()).pathname}/series/8480-6`);
    await of(bob).getByText(uiText('doctor.granted.over')).waitFor();
    expect(await of(bob).locator('main').innerText()).not.toContain('148');
    await navigateAndWait(of(bob), '/doctor/patients?filter=shared');
    await of(bob)
      .getByText(/^Stopped$/)
      .waitFor();
  });

  it('no page logged an error or violated its content security policy', () => {
    expect(fixture.complaints).toEqual([]);
  });
});
