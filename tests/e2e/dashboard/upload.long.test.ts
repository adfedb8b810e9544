import { createHash, randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CATEGORIES } from '#client/clinical';
import { letterPdf } from '../../../scripts/devnet/scenario/clinic-documents.ts';
import { poll } from '../../../scripts/devnet/poll.ts';
import { WAIT_MS } from '../../tier.ts';
import { countRows } from './support/browser-store.ts';
import { DashboardFixture, navigateInApp, signInWithForm } from './support/dashboard-fixture.ts';
import { openPatientFixture, PATIENT_PASSPHRASE, type PatientFixture } from './support/patient-fixture.ts';
import { keyboardUser, pressKeyOn } from './support/keyboard.ts';
import { chooseFromAddMenu } from './support/record-steps.ts';
import { uiText } from './support/ui-text.ts';

/** A file of this size has three parts of 16 blocks. */
const SIZE = 40_000_000;
/** The upload pauses in the second part. */
const BLOCKS_BEFORE_PAUSE = 24;
/** A file of this size has two parts, the first with 16 blocks. */
const SMALL = 18_000_000;
const BLOCKS_OF_A_PART = 19;

const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-upload-'));
const file = join(scratch, 'scan.dcm');
const bytes = randomBytes(SIZE);
const digestOf = (content: Uint8Array): string => createHash('sha256').update(content).digest('hex');
let all: PatientFixture;
let page: Page;

beforeAll(async () => {
  writeFileSync(file, bytes);
  all = await openPatientFixture(await DashboardFixture.open('uploads', 28_300));
  ({ page } = all);
});

afterAll(async () => {
  await all.fixture.close();
  rmSync(scratch, { recursive: true, force: true });
});

const button = (name: string | RegExp) => page.getByRole('button', { name });
const lineOf = (title: string) => page.getByRole('region', { name: title, exact: true });
const goOn = () => button('Resume: Scan of the knee');

describe('a document of 40 MB in the browser', () => {
  it('the upload can be paused, survives a node crash, and resumes without resending stored parts', async () => {
    const { fixture } = all;
    // Hold back all blocks after the first one and a half parts until the button is pressed, so that the test
    // does not depend on speed.
    const pressed = Promise.withResolvers<void>();
    let sent = 0;
    await page.context().route('**/api/v1/store', async (route) => {
      sent += 1;
      if (sent > BLOCKS_BEFORE_PAUSE) await pressed.promise;
      await route.continue();
    });
    await navigateInApp(page, '/patient/records?form=document');
    await page.locator('#file').setInputFiles(file);
    await page.getByLabel(uiText('patient.document.name')).fill('Scan of the knee');
    await button(uiText('patient.document.add')).click();
    await page.getByText(/Stored at [234] of 4 institutions/).waitFor();
    await button('Pause: Scan of the knee').click();
    await page.getByText(uiText('patient.upload.paused')).waitFor();
    pressed.resolve();
    const bar = page.getByRole('progressbar', { name: 'Scan of the knee' });
    const before = Number(await bar.getAttribute('value'));
    expect(before).toBeGreaterThan(15_000_000);
    expect(before).toBeLessThan(SIZE);
    const blocks = fixture.blocksAt();
    await fixture.kill('north');
    await fixture.restart('north');
    // Act as a user would: unlock when asked, since the session ended with the node, and resume.
    const arrived = page.getByText(uiText('patient.document.added'));
    const done = await poll(
      async () => {
        if (await arrived.isVisible()) return true;
        if (await page.locator('#locked-title').isVisible()) await unlock();
        // The lock screen may cover the button at this moment; the next poll handles that.
        else if (await goOn().isVisible())
          await goOn()
            .click({ timeout: 1_000 })
            .catch(() => undefined);
        return undefined;
      },
      { timeoutMs: WAIT_MS },
    );
    expect(done).toBe(true);
    // 43 file blocks plus headers, lists and a manifest: the 16 blocks of the committed part were not sent
    // again.
    expect(fixture.blocksAt() - blocks).toBeLessThan(43);
    await page.context().unroute('**/api/v1/store');
    await page.getByRole('link', { name: uiText('patient.document.open') }).click();
  });

  it('lists the document in the record, and downloads it unchanged', async () => {
    await page.getByRole('heading', { level: 1, name: 'Scan of the knee' }).waitFor();
    // A test cannot operate the system's save dialog, so use the path for browsers that have none.
    await page.evaluate(() => Reflect.deleteProperty(globalThis, 'showSaveFilePicker'));
    const saved = await all.downloadsOf(() => button(uiText('record.file.save')).click());
    // The extension varies, because browsers recognise different MIME types.
    expect(saved.name).toMatch(/^Scan of the knee\.(dcm|bin)$/);
    expect(digestOf(saved.bytes)).toBe(digestOf(bytes));
    expect(all.fixture.complaints).toEqual([]);
  });

  it('choosing the same file under another title uploads only the corrected entry', async () => {
    const blocks = all.fixture.blocksAt();
    await navigateInApp(page, '/patient/records?form=document');
    await page.locator('#file').setInputFiles(file);
    await page.getByLabel(uiText('patient.document.name')).fill('The same');
    await button(uiText('patient.document.add')).click();
    await expect.poll(async () => await page.getByText(uiText('patient.document.added')).count()).toBe(2);
    // The entry's header and body.
    expect(all.fixture.blocksAt() - blocks).toBe(2);
  });

  it('an interrupted upload is listed after a reload and a new sign-in, and can be resumed or discarded', async () => {
    const film = join(scratch, 'film.dcm');
    const other = join(scratch, 'other', 'film.dcm');
    mkdirSync(join(scratch, 'other'));
    writeFileSync(other, randomBytes(SMALL - 1));
    const left = page.getByText(uiText('patient.upload.left'));
    for (const title of ['Film of the heart', 'Film of the lung']) {
      // Use new content each time, or the upload would be deduplicated against the earlier one.
      writeFileSync(film, randomBytes(SMALL));
      await begin(title, film);
      await expect.poll(keptDrafts).toBe(1);
      await comeBack();
      await left.waitFor();
      expect(await page.locator('.progress').last().innerText()).toMatch(/^[\d.]+ (B|MB) of 18 MB$/);
      if (title.endsWith('lung')) break;
      const again = page.getByLabel(uiText('patient.upload.again'), { exact: true });
      await again.setInputFiles(other);
      await page.getByText(/This is a different file/).waitFor();
      await again.setInputFiles(film);
      await page.getByText(uiText('patient.document.added')).waitFor();
    }
    await button('Discard: Film of the lung').click();
    await page
      .getByRole('dialog')
      .getByRole('button', { name: uiText('patient.upload.discard'), exact: true })
      .click();
    // Wait until the upload's row disappears, which happens once it is erased and removed from the saved
    // list. An earlier reload would restore it.
    await lineOf('Film of the lung').waitFor({ state: 'detached' });
    const erased = page.locator('.notice', { hasText: uiText('patient.upload.discarded') });
    expect(await erased.innerText()).toContain('Film of the lung');
    await comeBack();
    await page.locator('#file').waitFor();
    expect(await left.count()).toBe(0);
    expect(all.fixture.complaints).toEqual([]);
  });
});

describe('several documents', () => {
  it('each uploaded document gets its own title', async () => {
    await openDocuments();
    const files = ['one.txt', 'two.txt'].map((name) => ({
      name,
      mimeType: 'text/plain',
      buffer: Buffer.from(name),
    }));
    await page.locator('#file').setInputFiles(files);
    const nameOf = (one: string) => page.getByLabel(`${uiText('patient.document.name')}: ${one}`);
    expect(await nameOf('two.txt').inputValue()).toBe('two.txt');
    await nameOf('one.txt').fill('Left foot');
    await button(uiText('patient.document.add')).click();
    await page.getByText('Left foot', { exact: true }).first().waitFor();
  });
});

describe('an imported file', () => {
  it("describes the file's contents in plain words instead of FHIR types", async () => {
    const allergy = { resourceType: 'AllergyIntolerance', id: 'a', patient: { reference: 'Patient/p' } };
    const buffer = Buffer.from(JSON.stringify({ ...allergy, code: { text: 'Peanuts' } }));
    await navigateInApp(page, '/patient/records?form=import');
    await page.locator('#import').setInputFiles({ name: 'a.json', mimeType: 'application/json', buffer });
    await expect.poll(() => page.getByRole('rowheader').allInnerTexts()).toEqual(['Allergies']);
  });
});

describe('with the keyboard alone', () => {
  const add = async (way: string): Promise<void> => {
    await keyboardUser(page).menu(uiText('shell.menu.record'));
    await chooseFromAddMenu(page, way);
  };

  it('a file about someone else is stored only after confirmation, and the import can be undone', async () => {
    const { attach, press, choose, enter, hear } = keyboardUser(page);
    const person = { name: [{ family: 'Roth', given: ['Gwen'] }], birthDate: '1990-02-03' };
    const resources = [
      { resourceType: 'Patient', id: 'g', ...person },
      {
        resourceType: 'AllergyIntolerance',
        id: 'l',
        patient: { reference: 'Patient/g' },
        code: { text: 'Latex' },
      },
    ];
    const buffer = Buffer.from(resources.map((one) => JSON.stringify(one)).join('\n'));
    const stored = async (): Promise<number> => {
      const init = { patient: all.maria.keys.id, categories: CATEGORIES, keywords: 'latex' };
      return (await all.maria.records.search(init)).hits.length;
    };
    await add(uiText('entry.menu.import'));
    await attach(uiText('patient.import.file'), { name: 'gwen.ndjson', mimeType: 'text/plain', buffer });
    await hear(uiText('patient.import.others'));
    expect(await button(uiText('patient.import.start')).count()).toBe(0);
    await choose(`Gwen Roth, 1990-02-03, ${uiText('patient.import.not-you')}`);
    await enter();
    await hear(uiText('patient.import.others'));
    expect(await stored()).toBe(0);
    await press(uiText('patient.import.start'));
    await hear(uiText('patient.import.done'));
    expect(await stored()).toBe(1);
    // The import can still be undone after leaving the page.
    await add(uiText('entry.menu.import'));
    await press(uiText('patient.import.undo'));
    await press(uiText('patient.import.last.erase'));
    await page.getByText(uiText('patient.import.undone')).waitFor();
    expect(await stored()).toBe(0);
  });

  it("a PDF is added, found among the patient's documents, opened and saved", async () => {
    const { attach, type, press, follow, menu, hear } = keyboardUser(page);
    const buffer = Buffer.from(letterPdf('Letter', ['All is well.']));
    await add(uiText('entry.menu.document'));
    await attach(uiText('patient.document.file'), {
      name: 'letter.pdf',
      mimeType: 'application/pdf',
      buffer,
    });
    await type(uiText('patient.document.name'), 'Letter of the clinic');
    await press(uiText('patient.document.add'));
    await page
      .getByRole('status')
      .filter({ hasText: uiText('patient.document.added') })
      .getByText('Letter of the clinic')
      .waitFor();
    await menu(uiText('shell.menu.record'));
    await pressKeyOn(page.getByRole('tab', { name: uiText('clinical.category.document') }));
    await follow('Letter of the clinic');
    await hear('Letter of the clinic');
    await page.locator('iframe[title="Letter of the clinic"]').waitFor();
    // The button follows the PDF viewer, which must not trap the focus.
    const saved = await all.downloadsOf(() => press(uiText('record.save')));
    expect([saved.name, digestOf(saved.bytes)]).toEqual(['Letter of the clinic.pdf', digestOf(buffer)]);
    expect(all.fixture.complaints).toEqual([]);
  });
});

/** Starts an upload whose last blocks are held back, and waits until one part is stored. */
async function begin(title: string, chosen: string): Promise<void> {
  let sent = 0;
  await page.context().route('**/api/v1/store', async (route) => {
    sent += 1;
    if (sent <= BLOCKS_OF_A_PART) await route.continue();
  });
  await openDocuments();
  await page.locator('#file').setInputFiles(chosen);
  await page.getByLabel(uiText('patient.document.name')).fill(title);
  await button(uiText('patient.document.add')).click();
  // Check this upload's row, since earlier ones show the same text.
  await lineOf(title)
    .getByText(/Stored at [234] of 4 institutions/)
    .waitFor();
}

/** Counts the person's encrypted drafts in this browser, one of which is the list of uploads. */
const keptDrafts = (): Promise<number> => countRows(page, 'drafts');

async function openDocuments(): Promise<void> {
  await navigateInApp(page, '/patient/records?form=document');
}

/** Reloads the window, which clears its state, and signs in again. */
async function comeBack(): Promise<void> {
  page.once('dialog', (dialog) => void dialog.accept());
  await page.reload();
  await page.context().unroute('**/api/v1/store');
  await signInWithForm(page, 'maria', PATIENT_PASSPHRASE);
  await page.waitForURL((url) => url.pathname.startsWith('/patient'));
  await openDocuments();
}

async function unlock(): Promise<void> {
  await page.getByLabel(uiText('public.sign-in.passphrase')).fill(PATIENT_PASSPHRASE);
  await button(uiText('shell.locked.action')).click();
  // Wait until the page is unlocked, or reports that the node is not back yet.
  await poll(
    async () => {
      const isOpen = !(await page.locator('#locked-title').isVisible());
      return isOpen || (await page.locator('.dialog .failure').isVisible()) ? true : undefined;
    },
    { timeoutMs: WAIT_MS },
  );
}
