import type { Page } from 'playwright-core';
import { extractText } from 'unpdf';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { derivePersonKeys, nobleBackend, toHex } from '#crypto';
import { encodeGenesis } from '#consensus/ledger';
import { encodeDeviceAnswer, readEnrolmentCode, verifyAudit } from '#client/sdk';
import { DashboardFixture, navigateInApp } from './support/dashboard-fixture.ts';
import { openPatientFixture, type PatientFixture } from './support/patient-fixture.ts';
import { keyboardUser, press } from './support/keyboard.ts';
import { openReader } from './support/record-steps.ts';
import { uiText } from './support/ui-text.ts';

/** An image of one red dot. */
const PNG = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg==',
  'base64',
);
const CSV_ROWS = 120;
/** Hourly times that end an hour ago, so that they are within the share form's default period on any day. */
const CSV_TIMES = Array.from({ length: CSV_ROWS }, (_, i) =>
  new Date(Date.now() - (CSV_ROWS - i) * 3_600_000).toISOString(),
);

let all: PatientFixture;
let page: Page;

beforeAll(async () => {
  all = await openPatientFixture(await DashboardFixture.shared('patient pages'));
  page = all.page;
});
afterAll(async () => all.fixture.close());

const heading = (name: string | RegExp) => page.getByRole('heading', { level: 1, name });
const button = (name: string | RegExp) => page.getByRole('button', { name });

async function open(path: string, title: string | RegExp): Promise<void> {
  await navigateInApp(page, path);
  await heading(title).waitFor();
}

describe('the patient’s home', () => {
  it("shows pending tasks, the patient's name, and that the list of records is complete", async () => {
    await open('/patient', uiText('patient.home.hello', { name: 'Maria Keller' }));
    await page.getByText('1 doctor proposed by your institution').waitFor();
    await page.getByRole('link', { name: uiText('patient.home.start.emergency') }).waitFor();
    await page
      .getByRole('region', { name: 'Allergies' })
      .getByText(/no information/i)
      .waitFor();
    await page.locator('nav a[href="/patient/sharing"] .count').waitFor();
    expect(await page.locator('.proof-line').textContent()).toMatch(
      /block \d+ proves it, signed by [34] of 4/,
    );
  });

  it("focuses the next page's heading as soon as it appears, and adds one history entry", async () => {
    const before = await page.evaluate(() => history.length);
    const noted = page.evaluate(
      () =>
        new Promise<boolean>((resolve) => {
          new MutationObserver((_, observer) => {
            const shown = document.querySelector('main h1');
            if (shown?.textContent !== 'My record') return;
            observer.disconnect();
            resolve(shown === document.activeElement);
          }).observe(document.body, { subtree: true, childList: true });
        }),
    );
    await page
      .locator('.menu')
      .getByRole('link', { name: uiText('shell.menu.record') })
      .click();
    expect(await noted).toBe(true);
    const menu = page.getByRole('navigation');
    await menu.getByRole('link', { name: uiText('shell.menu.record'), exact: true }).click();
    expect(await page.evaluate(() => history.length)).toBe(before + 1);
  });

  it('does not put a doctor in charge until the patient has accepted the doctor', async () => {
    await open('/patient/doctors', 'Who can read my record');
    expect((await all.alice.care.patients(all.alice.keys.id))[0]?.hasKeys).toBe(false);
    await button('Accept: Alice Berg').click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText(uiText('patient.doctors.accept.does')).waitFor();
    await dialog.getByRole('button', { name: uiText('patient.doctors.accept') }).click();
    await page.locator('main .notice[data-tone=good]').waitFor();
    expect((await all.alice.care.patients(all.alice.keys.id))[0]).toMatchObject({
      status: 'active',
      hasKeys: true,
    });
  });
});

describe('adding records', () => {
  it('lists each error in a reading, links to its field, and sends nothing', async () => {
    await open('/patient/records?form=reading', 'My record');
    await page.getByLabel(uiText('patient.reading.systolic')).fill('1200');
    await button(uiText('patient.reading.add')).click();
    const summary = page.locator('.error-summary');
    await summary.waitFor();
    expect(await summary.locator('a').allInnerTexts()).toEqual([
      'Systolic pressure must be between 40 and 300 mmHg',
      'Diastolic pressure: Enter a number',
    ]);
    await summary.locator('a').last().click();
    expect(await page.evaluate(() => document.activeElement?.id)).toBe('diastolic');
  });

  it('stores a reading, which then appears in the record as a plot and a table', async () => {
    await page.getByLabel(uiText('patient.reading.systolic')).fill('128');
    await page.getByLabel(uiText('patient.reading.diastolic')).fill('82,5');
    await button(uiText('patient.reading.add')).click();
    await page.getByText(uiText('patient.reading.added')).waitFor();
    await page.getByRole('link', { name: uiText('patient.reading.see') }).click();
    await heading('Blood pressure').waitFor();
    await page.locator('.plot-canvas canvas').first().waitFor();
    await button(uiText('record.plot.table')).first().click();
    expect(await page.getByRole('table').first().innerText()).toContain('128');
    await open('/patient/records', 'My record');
    await page.getByRole('link', { name: /Blood pressure\s*128\/83/ }).waitFor();
  });

  it('shows a decrypted image from memory with its MIME type, and lets the user view the encrypted record', async () => {
    await open('/patient/records?form=document', 'My record');
    await page.locator('#file').setInputFiles({ name: 'dot.png', mimeType: 'image/png', buffer: PNG });
    await page.getByLabel(uiText('patient.document.name')).fill('Photo of a mole');
    await button(uiText('patient.document.add')).click();
    await page.getByRole('link', { name: uiText('patient.document.open') }).click();
    await heading('Photo of a mole').waitFor();
    const picture = page.getByRole('img', { name: 'Photo of a mole' });
    expect(await picture.getAttribute('src')).toMatch(/^blob:/);
    expect(
      await picture.evaluate((image: HTMLImageElement) => image.decode().then(() => image.naturalWidth)),
    ).toBe(1);
    const saved = await all.downloadsOf(() => button(uiText('record.save')).click());
    expect(Buffer.from(saved.bytes).equals(PNG)).toBe(true);
    await page.getByRole('link', { name: uiText('record.node') }).click();
    await heading(uiText('record.node.title')).waitFor();
    await page.getByText(uiText('record.node.hidden')).waitFor();
    const readable = page.getByRole('region', { name: uiText('record.node.readable') });
    await readable.getByText('Photo of a mole').waitFor();
    const stored = page.locator('main .panel').filter({ hasNotText: uiText('record.node.readable') });
    const seen = (await stored.allInnerTexts()).join('\n');
    expect(seen).toContain(toHex(all.maria.keys.id));
    expect(seen).not.toMatch(/mole|Keller|image\/png/i);
  });

  it('imports a table in batches, reports skipped rows, and resumes after a pause', async () => {
    const rows = CSV_TIMES.map((at, i) => `${at},${60 + (i % 40)}`);
    const text = [
      'time,heart rate',
      ...rows,
      rows[0],
      '2026-10-09 08:00,70',
      '2026-10-09T08:00:00Z,seventy',
    ].join('\n');
    await open('/patient/records?form=import', uiText('entry.import.title'));
    // A file that is replaced while it is being checked leaves no preview behind.
    const buffer = Buffer.from(`time,weight (kg)\n${'2026-10-01T08:00:00Z,71\n'.repeat(5_000)}`);
    await page.locator('#import').setInputFiles({ name: 'scales.csv', mimeType: 'text/csv', buffer });
    await page
      .locator('#import')
      .setInputFiles({ name: 'pulse.csv', mimeType: 'text/csv', buffer: Buffer.from(text) });
    // The preview comes first, and stores nothing.
    await page.getByText(`We found ${CSV_ROWS} entries in this file. Nothing has been saved yet.`).waitFor();
    // Delay the second anchor, so that the pause happens mid-import however fast the import is.
    const paused = Promise.withResolvers<void>();
    await page.context().route('**/receipts', async (route) => {
      const { headers } = route.request().postDataJSON() as { headers: string[] };
      if (headers.length === CSV_ROWS - 64) await paused.promise;
      await route.continue().catch(() => undefined);
    });
    await button(uiText('patient.import.start')).click();
    const read = page.getByText(/bytes imported$/);
    await read.first().waitFor();
    await button(uiText('patient.import.pause')).click();
    await page.getByText(uiText('patient.import.paused')).waitFor();
    paused.resolve();
    await page.context().unroute('**/receipts');
    expect(Number(await page.locator('.summary dd').first().innerText())).toBeLessThan(CSV_ROWS);
    await button(uiText('patient.import.resume')).click();
    await page.getByText(uiText('patient.import.done.partly')).waitFor();
    // A batch whose response was abandoned on pausing has already been stored, so it counts as known.
    const labels = await page.locator('.summary dt').allInnerTexts();
    const counts = (await page.locator('.summary dd').allInnerTexts()).map(Number);
    const of = (label: string) => counts[labels.indexOf(label)] ?? 0;
    expect(of(uiText('patient.import.taken')) + of(uiText('patient.import.known'))).toBe(CSV_ROWS);
    expect(counts.slice(-2)).toEqual([1, 2]);
    expect(await page.getByRole('table').innerText()).toContain('has times without a time zone');
    // Nothing was stored twice.
    const { hits } = await all.maria.records.search({
      patient: all.maria.keys.id,
      categories: ['vital-signs'],
      months: [...new Set(CSV_TIMES.map((at) => at.slice(0, 7)))],
      keywords: 'loinc:8867-4',
    });
    expect(hits).toHaveLength(CSV_ROWS);
  });
});

describe('sharing', () => {
  it('answers a request through the wizard with the keyboard alone', async () => {
    await all.bob.sharing.requestAccess({
      patient: all.maria.keys.id,
      to: all.maria.keys.id,
      message: 'For your visit on Monday',
    });
    await open('/patient/requests', 'Requests');
    await page.getByRole('link', { name: 'Bob Whitfield' }).click();
    await page.getByText('For your visit on Monday').waitFor();
    await keyboardUser(page).follow(uiText('sharing.request.approve'));
    await page.locator('.share-summary').waitFor();
    await page.getByText('For your visit on Monday').waitFor();
    // The requester is preselected as the recipient.
    expect(await page.getByLabel(uiText('sharing.new.who.label')).count()).toBe(0);
    expect(await page.locator('.share-form').innerText()).toMatch(/Bob Whitfield.*north/);
    await page.getByText(uiText('sharing.new.details')).press('Enter');
    for (const box of await page.locator('[name=categories]').all()) await box.uncheck();
    await press(page, uiText('sharing.new.submit'));
    await page.locator('.error-summary:focus').getByText(uiText('sharing.new.what.wrong')).waitFor();
    await page.locator('[name=categories][value=vital-signs]').press('Space');
    const summary = await page.locator('.share-summary').innerText();
    const [shared, withheld] = summary.split(uiText('sharing.new.withheld'));
    expect(shared).toContain(uiText('clinical.category.vital-signs'));
    expect(shared).not.toContain(uiText('clinical.category.allergy'));
    expect(withheld).toContain(uiText('clinical.category.allergy'));
    await press(page, uiText('sharing.new.submit'));
    await page.getByText(uiText('patient.share.done'), { exact: true }).waitFor();
  });

  it('shares only the selected records, for thirty days', async () => {
    const [grant] = await all.bob.sharing.received();
    const { terms } = await all.bob.sharing.open(grant!.id);
    expect([...new Set(terms.compartments.map(({ compartment }) => compartment.name.category))]).toEqual([
      'vital-signs',
    ]);
    expect(terms.purpose).toBe('TREAT');
    const days = (terms.expiresAtMs - Date.now()) / 86_400_000;
    expect(days).toBeGreaterThan(29);
    expect(days).toBeLessThan(31.5);
    const { hits } = await all.bob.sharing.search({ grant: grant!.id, keywords: '*', limit: 3 });
    const { records } = await all.bob.sharing.openShared({ grant: grant!.id, hits: hits.slice(0, 1) });
    expect(records).toHaveLength(1);
  });

  it('revokes the share, and says what revoking cannot undo', async () => {
    await open('/patient/sharing', 'Who can read my record');
    await openReader(page, 'Bob Whitfield');
    await page.getByText(uiText('clinical.category.vital-signs')).first().waitFor();
    await button('Stop sharing: Bob Whitfield').click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText(uiText('sharing.revoke.not')).waitFor();
    // Holding the key that opened the dialog must not press a button.
    await page.keyboard.press('Enter');
    expect(await page.evaluate(() => document.activeElement?.matches('dialog h2'))).toBe(true);
    await dialog.getByRole('button', { name: uiText('sharing.revoke') }).click();
    await page.locator('main .notice[data-tone=good]').waitFor();
    await page.getByText(uiText('access.shares.none')).waitFor();
    await page
      .getByText(/^Stopped$/)
      .first()
      .waitFor();
    const [grant] = await all.bob.sharing.received();
    const search = all.bob.sharing.search({ grant: grant!.id, keywords: 'loinc:8867-4' });
    const opening = search.then(({ hits }) =>
      all.bob.sharing.openShared({ grant: grant!.id, hits: hits.slice(0, 1) }),
    );
    await expect(opening).rejects.toMatchObject({ code: 'refused' });
  });

  it('requires a reason to refuse a request, and shows it to the requester', async () => {
    const { request } = await all.bob.sharing.requestAccess({
      patient: all.maria.keys.id,
      to: all.maria.keys.id,
    });
    await open(`/patient/requests/${toHex(request)}`, uiText('patient.request.title'));
    await page.getByText(uiText('patient.request.message.none')).waitFor();
    await button(uiText('sharing.request.refuse')).click();
    await page.locator('.error-summary').getByText(uiText('sharing.request.reason.wrong')).waitFor();
    await page.getByLabel(uiText('sharing.request.reason')).fill('We do not know each other');
    await button(uiText('sharing.request.refuse')).click();
    await page.getByText(uiText('sharing.request.status.refused'), { exact: true }).waitFor();
    await page.getByText(uiText('patient.request.refused')).waitFor();
    const [refused] = (await all.bob.sharing.sent()).filter(({ status }) => status === 'refused');
    expect(await all.bob.sharing.refusal(refused!)).toBe('We do not know each other');
  });
});

describe('who has seen my data', () => {
  it('lists the records that the doctor opened, with the block, its signers and the assurance level', async () => {
    await open('/patient/accesses', 'Who has seen my data');
    const line = page.getByRole('link', {
      name: uiText('patient.act.access.request', { name: 'Bob Whitfield’s app', count: 1 }),
    });
    await page.getByText(uiText('patient.accesses.visit', { name: 'Bob Whitfield’s app', count: 1 })).click();
    await page
      .getByRole('link', { name: uiText('patient.act.access.search', { name: 'Bob Whitfield’s app' }) })
      .waitFor();
    await line.click();
    await heading(uiText('patient.line.title')).waitFor();
    await page.getByText(uiText('patient.accesses.certainty.construction'), { exact: true }).waitFor();
    await page.getByText(uiText('patient.line.unknown')).waitFor();
    await page.getByText(uiText('patient.line.proof')).click();
    expect(await page.locator('details .summary').innerText()).toMatch(/Transaction\s+[0-9a-f]{64}/);
  });

  it('downloads the audit log as a self-verifying file and as a table', async () => {
    await open('/patient/accesses', 'Who has seen my data');
    const { name, bytes } = await all.downloadsOf(() =>
      button(uiText('patient.accesses.save.proof')).click(),
    );
    expect(name).toBe('who-has-seen-my-data.phr-proof');
    const verified = verifyAudit(nobleBackend, encodeGenesis(all.maria.genesis), bytes);
    expect(verified.lines.some(({ kind }) => kind === 'access.request')).toBe(true);
    const table = await all.downloadsOf(() => button(uiText('patient.accesses.save.csv')).click());
    const rows = Buffer.from(table.bytes).toString().trim().split('\r\n');
    expect(rows.length).toBeGreaterThanOrEqual(verified.lines.length);
  });
});

describe('patient account settings', () => {
  it('the patient can turn emergency access on and off, and it is off by default', async () => {
    await open('/patient/emergency', 'Emergency access');
    await page.getByText(uiText('patient.emergency.off')).waitFor();
    await button(uiText('patient.emergency.prepare')).click();
    await page.getByText(/It takes 3 of 4 institutions to open your summary/).waitFor();
    expect(await all.maria.emergencies.deposit(all.maria.keys.id)).toBeUndefined();
    const selection = { patient: all.maria.keys.id, categories: ['emergency'], months: ['all'] };
    const { hits } = await all.maria.records.search({ ...selection, keywords: 'summary:emergency' });
    const summary = Buffer.from((await all.maria.records.open(hits[0]!)).resource).toString();
    expect(JSON.parse(summary)).toMatchObject({ resourceType: 'Bundle', type: 'document' });
    expect(summary).toContain('Keller');
    await button(uiText('patient.emergency.take')).click();
    await page.getByText(uiText('patient.emergency.off')).waitFor();
    expect(await all.maria.emergencies.summaryStatus(all.maria.keys.id)).toBe('off');
  });

  it('the patient can enrol a device by exchanging two codes, and revoke it', async () => {
    await open('/patient/devices', 'Devices');
    await button(uiText('patient.devices.invite')).click();
    const code = readEnrolmentCode(await page.locator('.copy-code code').innerText());
    await page.locator('svg.qr').waitFor();
    const keys = derivePersonKeys(nobleBackend, new Uint8Array(32).fill(7));
    await page
      .getByLabel(uiText('patient.devices.answer'))
      .fill(encodeDeviceAnswer(nobleBackend, code, keys));
    await button(uiText('patient.devices.add')).click();
    await page.getByText(uiText('patient.devices.added')).waitFor();
    await button(`Disconnect: Device ${toHex(keys.id).slice(0, 4)} ${toHex(keys.id).slice(4, 8)}`).click();
    await page
      .getByRole('dialog')
      .getByRole('button', { name: uiText('patient.devices.revoke') })
      .click();
    await page.getByText(uiText('patient.devices.status.revoked'), { exact: true }).waitFor();
  });

  it('the patient can print her summary, with her name on every page', async () => {
    await open('/patient/download', uiText('patient.download.title'));
    await button(uiText('patient.summary.show')).click();
    await button(uiText('design.print')).click({ trial: true });
    const name = await page.locator('.patient-name').innerText();
    const { text } = await extractText(new Uint8Array(await page.pdf({ width: '210mm', height: '90mm' })));
    await button(uiText('design.cancel')).click();
    expect(text.length).toBeGreaterThan(1);
    for (const sheet of text) expect(sheet).toContain(name);
  });

  it('the patient can download the whole record as one file, with its content unchanged', async () => {
    await open('/patient/download', uiText('patient.download.title'));
    await button(uiText('patient.download.start')).click();
    await button(uiText('patient.download.save')).waitFor();
    const { name, bytes } = await all.downloadsOf(() => button(uiText('patient.download.save')).click());
    expect(name).toMatch(/^health-record-\d{4}-\d{2}-\d{2}\.json$/);
    const bundle = JSON.parse(Buffer.from(bytes).toString()) as {
      entry: { fullUrl: string; resource: { resourceType: string } }[];
    };
    expect(new Set(bundle.entry.map(({ fullUrl }) => fullUrl)).size).toBe(bundle.entry.length);
    const types = bundle.entry.map(({ resource }) => resource.resourceType);
    expect(types.filter((type) => type === 'Observation')).toHaveLength(CSV_ROWS + 1);
    expect(types).toContain('DocumentReference');
    expect(types).toContain('Consent');
  });
});

describe('every patient page', () => {
  it('no page violated its content security policy or threw an error', () => {
    expect(all.fixture.complaints).toEqual([]);
  });
});
