import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DashboardWorld } from '../support/dashboard-fixture.ts';
import {
  administratorAt,
  applyAsDoctor,
  applyAsPatient,
  approve,
  arrive,
  enterOnceApproved,
  openWindow,
  press,
} from '../support/journey-steps.ts';
import { activate, tick, type } from '../support/keyboard.ts';
import { say } from '../support/ui-text.ts';

/** The paper, in five windows at two institutions: nobody uses anything but a browser. */

let world: DashboardWorld;
let [maria, alice, bob, first, second]: Page[] = [];
let [mariaId, bobId] = ['', ''];

const of = (page: Page | undefined): Page => {
  if (page === undefined) throw new Error('this window was never opened');
  return page;
};

beforeAll(async () => {
  world = await DashboardWorld.open('journey paper', 24_500);
});
afterAll(async () => world?.close());

describe('from registration to the end of a delegation', () => {
  it('a patient applies at north, the administrator approves and prints a slip without a secret', async () => {
    maria = await openWindow(world, 'north');
    const applied = await applyAsPatient(maria, { account: 'maria', family: 'Keller', given: 'Maria' });
    mariaId = applied.id;
    first = await administratorAt(world, 'north', 0);
    await activate(first.getByRole('link', { name: say('administrator.home.waiting') }));
    await activate(first.getByRole('link', { name: 'KELLER, Maria' }));
    await first.getByText('09-Mar-1971').first().waitFor();
    await approve(first, mariaId);
    await activate(first.getByRole('link', { name: say('administrator.slip.make') }));
    const slip = first.getByRole('region', { name: say('administrator.slip.make') });
    await slip.waitFor();
    expect(await slip.innerText()).toContain(mariaId);
    expect(await slip.innerText()).not.toContain(applied.code);
    await enterOnceApproved(maria, 'patient');
  });

  it('two doctors apply at two institutions; one voice is not enough, two are', async () => {
    alice = await openWindow(world, 'north');
    bob = await openWindow(world, 'east');
    const aliceId = (await applyAsDoctor(alice, { account: 'alice', family: 'Berg', given: 'Alice' })).id;
    bobId = (await applyAsDoctor(bob, { account: 'bob', family: 'Whitfield', given: 'Bob' })).id;
    await approve(of(first), aliceId);
    expect(await of(first).getByText(say('administrator.decided.approved.text')).count()).toBe(0);
    expect(await alice.getByRole('button', { name: say('public.start.go') }).count()).toBe(0);
    second = await administratorAt(world, 'north', 1);
    await approve(second, aliceId);
    await second.getByText(say('administrator.decided.approved.text')).waitFor();
    await enterOnceApproved(alice, 'doctor');
    for (const which of [0, 1] as const) {
      const page = await administratorAt(world, 'east', which);
      await approve(page, bobId);
      await page.context().close();
    }
    await enterOnceApproved(bob, 'doctor');
  });

  it('the doctor who is assigned reads nothing before the patient has accepted her', async () => {
    const administrator = of(first);
    await arrive(administrator, `/administrator/people/${mariaId}/assign`);
    await tick(administrator.getByLabel('Alice Berg'));
    await activate(administrator.getByRole('button', { name: /^Propose/ }));
    await administrator.getByText(say('design.commit.agreed')).waitFor();
    await arrive(of(alice), `/doctor/patients/${mariaId}`);
    await of(alice).locator('.failure').waitFor();
    expect(await of(alice).locator('main').innerText()).not.toContain('Keller');

    await arrive(of(maria), '/patient/doctors');
    await activate(of(maria).getByRole('button', { name: 'Accept: Alice Berg' }));
    await activate(
      of(maria)
        .getByRole('dialog')
        .getByRole('button', { name: say('patient.doctors.accept') }),
    );
    await of(maria).getByText(say('design.commit.agreed')).waitFor();
  });

  it('the patient adds readings, and her doctor finds them by a word begun, with the proof in plain words', async () => {
    await arrive(of(maria), '/patient/add');
    await type(of(maria).getByLabel(say('patient.reading.systolic')), '148');
    await type(of(maria).getByLabel(say('patient.reading.diastolic')), '96');
    await press(of(maria), 'Add the reading');
    await of(maria).getByText(say('patient.reading.added')).waitFor();

    // She stands on the page that was refused before: it is asked for anew when she comes to it again.
    await arrive(of(alice), '/doctor/patients');
    await arrive(of(alice), `/doctor/patients/${mariaId}`);
    await activate(of(alice).getByRole('link', { name: say('record.search.action'), exact: true }));
    await type(of(alice).getByLabel(say('record.search.words')), 'blood press');
    await press(of(alice), 'Search');
    await of(alice).getByRole('heading', { name: '1 record with a word like “blood press”' }).waitFor();
    expect(await of(alice).locator('.proof-line').textContent()).toMatch(
      /Proven against block \d+, signed by [34] of 4/,
    );
  });

  it('a doctor of another institution asks, and the one in charge approves through the wizard', async () => {
    const asking = of(bob);
    await arrive(asking, '/doctor/requests/new');
    await type(asking.getByLabel(say('doctor.request.patient')), mariaId);
    await type(asking.getByLabel(say('doctor.emergency.name')), 'Maria Keller');
    await tick(asking.getByLabel(say('doctor.request.to.doctor', { name: 'Alice Berg', home: 'north' })));
    await type(asking.getByLabel(say('doctor.request.message')), 'Second opinion on the blood pressure.');
    await press(asking, say('doctor.request.action'));
    await asking.getByText(say('doctor.request.done')).waitFor();

    // The request does not say whom he means: his list does, also when the window has forgotten it.
    await asking.goto('/doctor/requests');
    await asking.getByText('Maria Keller').waitFor();

    const asked = of(alice);
    await arrive(asked, '/doctor/requests');
    await asked.getByText('Second opinion on the blood pressure.').waitFor();
    await activate(asked.getByRole('link', { name: say('sharing.request.approve') }));
    // Of whom and to whom stand there already; what is shared does not.
    await press(asked, say('design.continue'));
    await press(asked, say('design.continue'));
    await press(asked, say('design.continue'));
    await asked.locator('.error-summary').waitFor();
    await tick(asked.getByLabel(say('clinical.category.vital-signs')));
    await press(asked, say('design.continue'));
    await press(asked, say('design.continue'));
    const answers = await asked.locator('dl.summary').innerText();
    expect(answers).toContain('KELLER, Maria');
    expect(answers).toContain('Bob Whitfield');
    await press(asked, say('sharing.new.sign'));
    await asked.getByText(say('doctor.delegate.done')).waitFor();
  });

  it('the other institution opens it in one step, by re-encryption, and holds a receipt', async () => {
    const reading = of(bob);
    await arrive(reading, '/doctor/requests');
    await activate(reading.getByRole('link', { name: say('doctor.requests.open') }));
    await reading.getByText('1 record was opened').waitFor();
    await reading
      .getByText(/148.*96/)
      .first()
      .waitFor();
    await activate(reading.getByText(say('doctor.opened.details')));
    expect(await reading.getByRole('button', { name: say('doctor.opened.receipt') }).count()).toBe(1);
  });

  it('the patient sees who has seen it, with block and signers', async () => {
    await arrive(of(maria), '/patient/accesses');
    await tick(of(maria).getByLabel(say('patient.accesses.seen')));
    const line = of(maria).getByRole('link', {
      name: say('patient.act.access.request', { name: 'Bob Whitfield', count: 1 }),
    });
    await line.waitFor();
    await activate(line);
    await of(maria)
      .getByRole('heading', { level: 1, name: say('patient.line.title') })
      .waitFor();
    await activate(of(maria).getByText(say('patient.line.proof')));
    expect(await of(maria).locator('details .summary').innerText()).toMatch(/Transaction\s+[0-9a-f]{64}/);
  });

  it('after the patient has taken it back, nothing opens any more, in words that say why', async () => {
    await arrive(of(maria), '/patient/sharing');
    await activate(of(maria).getByRole('button', { name: 'Take back: Bob Whitfield' }));
    await activate(
      of(maria)
        .getByRole('dialog')
        .getByRole('button', { name: say('sharing.revoke') }),
    );
    await of(maria)
      .getByText(/^Taken back$/)
      .first()
      .waitFor();

    // His page, which stood open, says so by itself, and what he had opened is gone from it.
    await of(bob).getByText(say('doctor.granted.over')).first().waitFor();
    await of(bob)
      .getByText(/148.*96/)
      .waitFor({ state: 'detached' });
    await arrive(of(bob), `${new URL(of(bob).url()).pathname}/series/8480-6`);
    await of(bob).getByText(say('doctor.granted.over')).waitFor();
    expect(await of(bob).locator('main').innerText()).not.toContain('148');
    await arrive(of(bob), '/doctor/shared');
    await of(bob)
      .getByText(/^taken back$/)
      .waitFor();
  });

  it('and no page complained, or was refused anything by its own policy', () => {
    expect(world.complaints).toEqual([]);
  });
});
