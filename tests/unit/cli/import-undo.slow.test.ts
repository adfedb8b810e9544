import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  buildPatientBanner,
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES,
  importBundle,
  importCsv,
  monthsBetween,
  parseResource,
  renderPhraseInline,
} from '#client/clinical';
import { toHex } from '#crypto';
import { ImportJournal, undoImport } from '../../../cli/commands/import/undo-journal.ts';
import { emptyImportReport, runImport } from '../../../cli/commands/import/run.ts';
import { openClinic, registerAndApprove, type Clinic } from '../sdk/support/clinic.ts';

const folder = mkdtempSync(join(tmpdir(), 'phr-undo-'));
afterAll(() => rmSync(folder, { recursive: true }));
const months = monthsBetween('2026-02', '2026-02');
let clinic: Clinic;
beforeAll(async () => {
  clinic = await openClinic();
});

describe('an import', () => {
  it('takes back what one import stored and nothing else, and stores it anew when it is asked to', async () => {
    const anna = await registerAndApprove(clinic.network, 'anna', 'patient');
    const patient = anna.keys.id;
    const pulse = (...rows: string[]) => Buffer.from(['time,pulse', ...rows].join('\n'));
    const [kept, wrong] = ['2026-02-03T07:00:00Z,62', '2026-02-03T08:00:00Z,99'];
    const file = { path: join(folder, 'pulse.csv'), name: 'pulse.csv', size: 1 };
    const store = async (bytes: Uint8Array, journal?: ImportJournal) => {
      const report = emptyImportReport();
      await runImport(
        {
          client: anna,
          patient,
          patientId: toHex(patient),
          items: importCsv([bytes], { subject: `Patient/${toHex(patient)}` }),
          checkpointFile: join(folder, 'pulse-place'),
          signal: new AbortController().signal,
          isAgain: journal?.wasUndone === true,
          onStored: (ids) => journal?.add(ids),
        },
        report,
      );
      return report;
    };
    const count = async () =>
      (await anna.records.search({ patient, categories: ['vital-signs'], months, keywords: 'loinc:8867-4' }))
        .hits.length;
    await store(pulse(kept));
    expect(await store(pulse(kept, wrong), new ImportJournal(file, toHex(patient)))).toMatchObject({
      uploaded: 1,
      anchoredBefore: 1,
    });
    expect(await undoImport(anna, toHex(patient), file, new AbortController().signal)).toEqual({
      erased: 1,
      restored: 0,
    });
    // Whoever imports the erased reading by habit does not bring it back; who took the import back may.
    expect(await store(pulse(kept, wrong))).toMatchObject({ uploaded: 0, anchoredBefore: 2 });
    expect(await store(pulse(kept, wrong), new ImportJournal(file, toHex(patient)))).toMatchObject({
      uploaded: 1,
      anchoredBefore: 1,
    });
    expect(await count()).toBeGreaterThanOrEqual(2);
  });

  it('takes back what an earlier one stored and its source deleted or called an error', async () => {
    const ida = await registerAndApprove(clinic.network, 'ida', 'patient');
    const patient = ida.keys.id;
    const subject = { reference: 'Patient/p1' };
    const allergy = (id: string, text: string) => ({
      resourceType: 'AllergyIntolerance',
      id,
      patient: subject,
      code: { text },
      recordedDate: '2026-02-03',
    });
    const file = { path: join(folder, 'back.json'), name: 'back.json', size: 1 };
    const store = async (type: string, entry: object[], journal?: ImportJournal) => {
      const report = emptyImportReport();
      const bytes = Buffer.from(JSON.stringify({ resourceType: 'Bundle', type, entry }));
      const run = { client: ida, patient, patientId: toHex(patient), items: importBundle([bytes]) };
      const signal = new AbortController().signal;
      const note = {
        onStored: (ids: readonly Uint8Array[]) => journal?.add(ids),
        onWithdrawn: (versions: readonly Uint8Array[]) => journal?.add(versions, 'withdrawn'),
      };
      await runImport({ ...run, ...note, signal, checkpointFile: join(folder, 'back-place') }, report);
      return report;
    };
    const shown = async () => {
      const { hits } = await ida.records.search({ patient, categories: ['allergy'], keywords: '*' });
      const opened = await ida.records.openAll(hits.filter(({ amendedBy }) => amendedBy === null));
      const resources = opened.map(({ resource }) => parseResource(resource));
      const context = createRecordContext(resources, { nowMs: Date.parse('2026-03-01T00:00:00Z') });
      return buildPatientBanner(context)
        .allergies.map((one) => renderPhraseInline(one, ENGLISH_DISPLAY_MESSAGES))
        .toSorted();
    };
    const names = ['Latex', 'Peanut', 'Penicillin'];
    await store(
      'collection',
      names.map((name) => ({ resource: allergy(name, name) })),
    );
    expect(await shown()).toEqual(names);

    const deletion = { request: { method: 'DELETE', url: 'AllergyIntolerance/Latex' } };
    expect(await store('transaction', [deletion])).toMatchObject({ uploaded: 0, withdrawn: 1 });
    expect(await shown()).toEqual(['Peanut', 'Penicillin']);
    // By a history, and by a version that says nothing but that it is an error: not even whose it was.
    const isError = { verificationStatus: { coding: [{ code: 'entered-in-error' }] } };
    const struck = { resource: { resourceType: 'AllergyIntolerance', id: 'Peanut', ...isError } };
    const journal = new ImportJournal(file, toHex(patient));
    expect(await store('history', [struck], journal)).toMatchObject({ uploaded: 1, withdrawn: 1 });
    expect(await shown()).toEqual(['Penicillin']);
    expect(await store('history', [struck, deletion])).toMatchObject({ uploaded: 0, withdrawn: 0 });

    // Whoever takes the import back has the allergy again, and only the one that this import withdrew.
    const undo = () => undoImport(ida, toHex(patient), file, new AbortController().signal);
    expect(await undo()).toEqual({ erased: 1, restored: 1 });
    expect(await shown()).toEqual(['Peanut', 'Penicillin']);
    await expect(undo()).rejects.toThrow('nothing to undo');
  });

  it('stores what came before a break', async () => {
    const eve = await registerAndApprove(clinic.network, 'eve', 'patient');
    const report = emptyImportReport();
    const cut = Buffer.from(
      '{"resourceType":"Bundle","entry":[{"resource":{"resourceType":"Condition","id":"c1"}},{"res',
    );
    const run = runImport(
      {
        client: eve,
        patient: eve.keys.id,
        patientId: toHex(eve.keys.id),
        items: importBundle([cut]),
        checkpointFile: join(folder, 'cut-place'),
        signal: new AbortController().signal,
      },
      report,
    );
    await expect(run).rejects.toMatchObject({ code: 'breaks-off' });
    expect(report.uploaded).toBe(1);
  });
});
