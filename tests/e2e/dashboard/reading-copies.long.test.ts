import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS, MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { streamUploadRecord } from '#servers/gateway';
import { deviceAnswer, type PhrClient } from '#client/sdk';
import { DashboardFixture, navigateInApp, signInWithForm } from './support/dashboard-fixture.ts';
import { click, inspect } from './support/desk-steps.ts';
import { openPatientFixture, PATIENT_PASSPHRASE, type PatientFixture } from './support/patient-fixture.ts';
import { openEntryChanges, openEntryPrivacy } from './support/record-steps.ts';
import { uiText } from './support/ui-text.ts';

const DAY = new Date(Date.now() - DAY_MS).toISOString().slice(0, 10);
let all: PatientFixture;
let watch: PhrClient;

beforeAll(async () => {
  all = await openPatientFixture(await DashboardFixture.shared('reading copies'));
  const { fixture, maria, alice } = all;
  await maria.care.acceptAssignment(alice.keys.id, { writeName: true });
  watch = await fixture.client('watch');
  await maria.care.enrolDevice({
    ...deviceAnswer(maria.backend, { chainId: maria.chainId, patient: maria.keys.id }, watch.keys),
    categories: ['vital-signs'],
    months: [DAY.slice(0, 7)],
  });
});
afterAll(() => all.fixture.close());

it("names a day's other readings before one segment is erased, withheld or retracted", async () => {
  const { page, maria } = all;
  const patient = maria.keys.id;
  const stream = { source: 'watch', code: '8867-4', day: DAY, flags: [] };
  const samples = [70, 71, 72, 73].map((value, i) => ({
    timeMs: Date.parse(DAY) + i * MINUTE_MS,
    values: [value],
    claimedMs: null,
  }));
  const records = [samples.slice(0, 1), samples].map((some) =>
    streamUploadRecord(
      { kind: 'segment', stream, samples: some, covers: [], amends: null },
      maria.backend.random(32),
      { patient, writer: watch.keys.id },
    ),
  );
  const [segment] = await watch.records.upload({ patient, records });
  await navigateInApp(page, `/patient/records/${toHex(segment!.recordId)}`);
  await openEntryChanges(page);
  await openEntryPrivacy(page);
  const dialog = page.getByRole('dialog');
  for (const action of ['sharing.withhold', 'entry.strike', 'ties.erase.patient'] as const) {
    await page.keyboard.press('Escape');
    await click(page, uiText(action));
    await dialog.getByText('3 other readings').waitFor();
    await inspect(page, action);
  }
  await click(page, uiText('alerts.complete-erasure.action'));
  await page.getByText(uiText('ties.erase.patient.done')).waitFor();
  expect((await maria.chart().search({ categories: ['vital-signs'] })).entries).toEqual([]);
});

it('offers to disconnect her devices when a death is recorded', async () => {
  const { fixture, maria, alice } = all;
  const name = 'alice-reading-copies';
  await alice.account.addPassphrase({ name, passphrase: PATIENT_PASSPHRASE });
  const { page } = await fixture.window();
  await signInWithForm(page, name, PATIENT_PASSPHRASE);
  await page.waitForURL((url) => url.pathname === '/doctor');
  await navigateInApp(page, `/doctor/patients/${toHex(maria.keys.id)}`);
  await page.getByRole('tab', { name: uiText('desk.registration') }).click();
  await click(page, uiText('desk.death'));
  await page.getByLabel(uiText('desk.disconnect')).check();
  await inspect(page, 'death');
  await page
    .getByRole('dialog')
    .getByRole('button', { name: uiText('desk.death') })
    .click();
  await page.getByText(uiText('desk.close.pending')).waitFor();
  expect(await maria.care.devices(maria.keys.id)).toMatchObject([{ status: 'revoked' }]);
});
