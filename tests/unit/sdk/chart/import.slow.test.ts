import { describe, expect, it, vi } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { openRecords } from '#client/clinical';
import { emptyProfile } from '#client/sdk';
import { releasedClientOf } from '../../../support/released-programs.ts';
import { byTier } from '../../../tier.ts';
import { failureCode, openClinic, registerAndApprove, resourceTexts } from '../support/clinic.ts';
import { fetchUrl } from '../support/fake-responses.ts';
import { afterBlocks, pulseTable, storedIds, watchAnchors } from '../support/imports.ts';
import { DAY_MS, openRegion, wait } from '../support/region.ts';

const allergy = (id, more = {}) => ({
  resourceType: 'AllergyIntolerance',
  id,
  code: { text: id },
  patient: { reference: 'Patient/p1' },
  ...more,
});
const person = (given, birthDate) => ({
  resourceType: 'Patient',
  id: 'p1',
  name: [{ family: 'Berg', given: [given] }],
  birthDate,
});
const bundle = (...resources) => ({
  resourceType: 'Bundle',
  type: 'collection',
  entry: resources.map((resource) => ({ resource })),
});
const deletion = (id) => ({
  resourceType: 'Bundle',
  type: 'transaction',
  entry: [{ request: { method: 'DELETE', url: `AllergyIntolerance/${id}` } }],
});
const folder = (files) => ({
  files: Object.entries(files).map(([path, content]) => ({ path, file: new File([content], path) })),
});

function newJournal() {
  const lines = [];
  return { read: () => lines, append: (more) => void lines.push(...more) };
}

async function allergies(chart) {
  const { entries } = await chart.search({ type: 'AllergyIntolerance' });
  return entries
    .flatMap(({ resource }) => (resource.verificationStatus ? [] : resource.code.text))
    .toSorted();
}

describe('chart.import', () => {
  it('accepts a bundle in every input form, and stores it once', async () => {
    const chart = (await openClinic()).maria.chart();
    const input = bundle(allergy('Latex'), allergy('Latex'), allergy('Peanut'), { id: 'no type' });
    expect(await chart.import(input)).toMatchObject({
      isDone: true,
      stored: 2,
      alreadyPresent: 0,
      duplicates: 1,
      rejected: 1,
    });
    const blob = new Blob([JSON.stringify(input)]);
    for (const same of [
      await blob.bytes(),
      blob,
      new File([blob], 'a.json'),
      blob.stream(),
      () => blob.stream(),
    ])
      expect(await chart.import(same)).toMatchObject({ stored: 0, alreadyPresent: 2, canUndo: false });
    expect(await chart.undoImport()).toMatchObject({ erased: 2 });
    await expect(chart.undoImport()).rejects.toMatchObject({ reason: 'nothing-to-undo' });
    expect(await chart.import(input)).toMatchObject({ stored: 2 });
    for (const wrong of [undefined, null, 'file.json', {}, [allergy('Egg')]])
      expect(await failureCode(chart.import(wrong))).toBe('input-invalid');
  });

  it('recognises rows that an earlier release stored without their other cells', async () => {
    const chart = (await openClinic()).maria.chart();
    const imported = (name, ...rows) => chart.import(new File([rows.join('\n')], name));
    const [result, pulse] = ['2026-03-13,Potassium,4.2,mmol/L', '2026-03-13T08:00:00Z,61'];
    await imported('lab.csv', 'Date,Test,Result,Unit', result);
    await imported('pulse.csv', 'Time,Pulse', pulse);
    const again = [
      await imported('lab.csv', 'Date,Test,Result,Unit,Method', `${result},ISE`),
      await imported('pulse.csv', 'Time,Pulse,Mood', `${pulse},calm`, '2026-03-14T08:00:00Z,62,calm'),
    ];
    expect(again).toMatchObject([
      { stored: 0, alreadyPresent: 1 },
      { stored: 1, alreadyPresent: 1 },
    ]);
  });

  it('files an undated result under the month of its report, and does not store it again on a second import', async () => {
    const chart = (await openClinic()).maria.chart();
    const result = {
      resourceType: 'Observation',
      id: 'k',
      code: { text: 'Potassium' },
      valueQuantity: { value: 6.9 },
    };
    const report = {
      resourceType: 'DiagnosticReport',
      effectiveDateTime: '2014-05-06',
      result: [{ reference: 'Observation/k' }],
    };
    await chart.import(bundle(result, report));
    expect((await chart.search({ type: 'Observation', months: ['2014-05'] })).entries).toHaveLength(1);
    expect(await chart.import(bundle(result))).toMatchObject({ stored: 0, alreadyPresent: 1 });
  });

  it('keeps identical Medications with different full URLs, so that each prescription has a drug name', async () => {
    const chart = (await openClinic()).maria.chart();
    const entry = [1, 2].flatMap((i) => {
      const fullUrl = `urn:uuid:00000000-0000-4000-8000-00000000000${i}`;
      const use = {
        status: 'active',
        medicationReference: { reference: fullUrl },
        dosage: [{ text: `dose ${i}` }],
      };
      return [
        { fullUrl, resource: { resourceType: 'Medication', code: { text: 'Aspirin' } } },
        { resource: { resourceType: 'MedicationStatement', ...use } },
      ];
    });
    const input = { resourceType: 'Bundle', type: 'collection', entry };
    expect(await chart.import(input)).toMatchObject({ stored: 4 });
    expect(await chart.import(input)).toMatchObject({ stored: 0 });
    const { lines } = (await chart.keyInformation()).sections.find(({ id }) => id === 'drugs');
    for (const i of [1, 2]) expect(lines.join()).toContain(`Aspirin: dose ${i}`);
  });

  it('stores another person’s records only if that person is explicitly named', async () => {
    const { maria, bob } = await openClinic();
    vi.spyOn(maria.profiles, 'of').mockResolvedValue({
      ...emptyProfile,
      family: 'Berg',
      given: 'Maria',
      birthDate: '1971-03-14',
    });
    const son = bundle(allergy('Latex'), person('Nils', '2020-01-01'));
    const otherAccount = bundle(allergy('Egg', { patient: { reference: `Patient/${toHex(bob.keys.id)}` } }));
    for (const input of [son, new Blob([JSON.stringify(son)]).stream(), otherAccount])
      await expect(maria.chart().import(input)).rejects.toMatchObject({ code: 'somebody-else' });
    expect(await storedIds(maria)).toEqual([]);
    expect(await maria.chart().import(son, { people: ['Nils Berg'] })).toMatchObject({
      stored: 2,
      people: [{ isOther: true }],
    });
  });

  it('stores the entries that precede the end of a truncated input, and then fails', async () => {
    const chart = (await openClinic()).maria.chart();
    const cut = utf8(JSON.stringify(bundle(allergy('Latex'), allergy('Peanut'))).slice(0, -30));
    await expect(chart.import(cut)).rejects.toMatchObject({ code: 'breaks-off' });
    expect(await allergies(chart)).toEqual(['Latex']);
  });

  it('restores the file of an exported document, unless that document was erased', async () => {
    const { maria, network } = await openClinic();
    const chart = maria.chart();
    const original = await chart.addDocument(new File(['Dear Dr Ek'], 'letter.txt'), { isFile: true });
    const exported = await chart.export();
    const { found: files } = await exported.openFiles();
    const input = await exported.bundle({ files });
    await chart.erase(original);
    expect(await chart.import(input)).toMatchObject({ stored: 0, rejected: 0 });
    expect(await failureCode(chart.openFile(files[0]))).toBe('not-found');
    await chart.import(await exported.bundle(), { isRestoring: true });
    await chart.import(input, { isRestoring: true });
    await chart.openFile(files[0]);
    await chart.erase((await chart.search({ type: 'DocumentReference' })).entries[0]);
    const left = watchAnchors(network);
    expect(await chart.import(input)).toMatchObject({ stored: 0, rejected: 0 });
    expect(await failureCode(chart.openFile(files[0]))).toBe('not-found');
    expect(left()).toEqual([]);
    await chart.import(input, { isRestoring: true });
    await chart.openFile(files[0]);
  });

  it('recognises a small uploaded letter in a folder, so that no copy escapes its withholding', async () => {
    const chart = (await openClinic()).maria.chart();
    await chart.withhold(await chart.addDocument(new File(['Dear Dr Ek'], 'letter.txt')));
    expect(await chart.import(folder({ 'a.txt': 'Dear Dr Ek', 'b.txt': 'Dear Dr Wu' }))).toMatchObject({
      stored: 1,
      alreadyPresent: 1,
    });
  });

  it('skips a stored document although its journal cannot be read', async () => {
    const [chart, letter] = [(await openClinic()).maria.chart(), folder({ 'a.txt': 'Dear Dr Ek' })];
    await chart.import(letter);
    const journalOf = vi.fn().mockRejectedValue(new Error('EACCES'));
    expect(await chart.import(letter, { journalOf })).toMatchObject({ isDone: true, alreadyPresent: 1 });
  });

  it('leaves an erased small upload erased when a folder has it', async () => {
    const chart = (await openClinic()).maria.chart();
    await chart.erase(await chart.addDocument(new File(['Dear Dr Ek'], 'letter.txt')));
    const input = folder({ 'a.txt': 'Dear Dr Ek', 'b.txt': 'Dear Dr Wu' });
    expect(await chart.import(input)).toMatchObject({ stored: 1 });
    expect(await chart.import(input, { isRestoring: true })).toMatchObject({ stored: 1 });
  });

  it('reports no failure when it resumes with the whole of a truncated file', async () => {
    const chart = (await openClinic()).maria.chart();
    const whole = utf8(JSON.stringify(bundle(allergy('Latex'), allergy('Peanut'))));
    let resume;
    const onProgress = ({ report }) => void (resume = report);
    await expect(chart.import(whole.slice(0, -30), { onProgress })).rejects.toMatchObject({
      code: 'breaks-off',
    });
    const { stored, alreadyPresent, failure } = await chart.import(whole, { resume });
    expect([stored, alreadyPresent, failure]).toEqual([1, 1, undefined]);
  });

  it('fails with the SDK’s error when a preview is aborted', async () => {
    const chart = (await openClinic()).maria.chart();
    const stop = new AbortController();
    const options = { signal: stop.signal, onProgress: () => stop.abort() };
    await expect(chart.previewImport(pulseTable(9), options)).rejects.toMatchObject({ code: 'aborted' });
  });

  it.each(['its own', 'no'])('resumes an HL7 file with last night’s name and %s journal', async (kind) => {
    const [chart, journal] = [(await openClinic()).maria.chart(), newJournal()];
    const night = (day, status, ...results) => {
      const segments = [
        `MSH|^~\\&|LAB|EAST|||2026031${day}0900+0000||ORU^R01|m${day}|P|2.5`,
        'PID|1||7^^^EAST^MR||Berg^Maria||19710314|F',
        `OBR|1||F1|2823-3^Potassium^LN|||202603110800+0000${'|'.repeat(18)}${status}`,
      ];
      return new File([[...segments, ...results, ''].join('\r')], 'results.hl7');
    };
    await chart.import(night(1, 'F', 'OBX|1|NM|2823-3^Potassium^LN||4.1|mmol/L|||||F'));
    if (kind === 'its own') journal.append([`import ${'0'.repeat(16)}`]);
    const { items } = await openRecords(() => night(2, 'X').stream(), {
      name: 'results.hl7',
      subject: 'Patient/p1',
    });
    const [{ checkpoint }] = await Array.fromAsync(items);
    await chart.import(night(2, 'X'), { journal, resume: { checkpoint } });
    const { entries } = await chart.search({ type: 'Observation' });
    expect(entries.map(({ resource }) => resource.status)).toEqual(['cancelled']);
  });

  it('sends no entry that it could not first write to the journal', async () => {
    const { maria, network } = await openClinic();
    const left = watchAnchors(network);
    const journal = { read: () => [], append: () => Promise.reject(new Error('disk full')) };
    for (const input of [pulseTable(3), folder({ 'scan.bin': new Uint8Array(99) })])
      await expect(maria.chart().import(input, { journal })).rejects.toThrow('disk full');
    expect(left()).toEqual([]);
  });

  it('lets a care team import for a card-only patient, but refuses an undo and a file about another person', async () => {
    const { gp, partner, consultant, patient } = await openRegion();
    const [chart, input] = [gp.chart({ patient }), bundle(person('Erna', '1941-03-02'), allergy('Latex'))];
    await expect(chart.import(bundle(person('Nils', '2020-01-01')))).rejects.toMatchObject({
      code: 'somebody-else',
    });
    expect(await chart.import(input)).toMatchObject({ stored: 2 });
    await expect(chart.undoImport()).rejects.toMatchObject({ code: 'no-access' });
    expect(await partner.chart({ patient }).import(input)).toMatchObject({ stored: 0, alreadyPresent: 2 });
    expect(await failureCode(consultant.chart({ patient }).import(input))).toBe('no-access');
  });

  it('refuses a delegate, and can resume and undo an import across a key generation change', async () => {
    const { network, maria, bob } = await openClinic();
    const chart = maria.chart();
    const { grant } = await maria.sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      expiresAtMs: network.timeMs + DAY_MS,
    });
    expect(await failureCode(bob.chart({ grant }).import(pulseTable(1)))).toBe('no-access');
    expect(await failureCode(chart.import(pulseTable(70), { signal: afterBlocks(network, 1) }))).toBe(
      'aborted',
    );
    await maria.sharing.revoke(grant);
    await chart.import(pulseTable(70));
    expect(await chart.undoImport()).toMatchObject({ erased: 70 });
  });
});

describe('chart.undoImport', () => {
  /**
   * The import takes five blocks: two anchors of readings, a withdrawal, a file part, and the file's manifest
   * with its DocumentReference.
   */
  const BLOCKS = [1, 2, 3, 4, 5];
  const mixed = folder({
    'pulse.csv': pulseTable(68),
    'gone.json': JSON.stringify(deletion('Latex')),
    'scan.bin': new Uint8Array(99),
  });

  async function setUp() {
    const { network, maria } = await openClinic();
    await maria.chart().import(bundle(allergy('Latex')));
    await maria.chart().import(pulseTable(2));
    const [before, left] = [await storedIds(maria), watchAnchors(network)];
    // Each step uses a new client, as it would after a crash.
    const chart = () => network.client(maria.keys).chart();
    const expectUndone = async () => {
      expect(await allergies(chart())).toEqual(['Latex']);
      expect(await storedIds(network.client(maria.keys))).toEqual(expect.arrayContaining(before));
      // Only the version that restores the allergy may be new.
      expect(left().filter(({ previous }) => previous === null)).toEqual([]);
      expect(left().length).toBeLessThanOrEqual(1);
    };
    return { network, maria, chart, journal: newJournal(), expectUndone };
  }

  it.each(byTier([3], BLOCKS))('removes an import that stopped in block %i', async (count) => {
    const { network, chart, journal, expectUndone } = await setUp();
    expect(await failureCode(chart().import(mixed, { journal, signal: afterBlocks(network, count) }))).toBe(
      'aborted',
    );
    await chart().undoImport({ journal });
    await expectUndone();
  });

  it.each(byTier([2], BLOCKS))(
    'removes a resumed import when both it and the undo stop in block %i',
    async (count) => {
      const { network, chart, journal, expectUndone } = await setUp();
      const start = network.height;
      let resume;
      const onProgress = ({ report }) => void (resume = report);
      await failureCode(chart().import(mixed, { journal, onProgress, signal: afterBlocks(network, count) }));
      expect(await chart().import(mixed, { journal, resume })).toMatchObject({
        stored: 67,
        alreadyPresent: 2,
      });
      expect(network.height - start).toBe(BLOCKS.length);
      expect(await failureCode(chart().undoImport({ journal, signal: afterBlocks(network, count) }))).toBe(
        'aborted',
      );
      await chart().undoImport({ journal });
      await expectUndone();
    },
  );

  it('prevents an in-flight transaction from being committed after the undo', async () => {
    const { network, maria, chart, journal, expectUndone } = await setUp();
    const wire = network.fetchOf();
    let deliver;
    const slow = network.clientOver(maria.keys, (url, init) => {
      if (!fetchUrl(url).endsWith('/transactions')) return wire(url, init);
      deliver = () => wire(url, init);
      return Promise.reject(new TypeError('fetch failed'));
    });
    expect(await failureCode(slow.chart().import(pulseTable(9), { journal }))).toBe('unreachable');
    await chart().undoImport({ journal });
    await deliver();
    expect(network.refusals).toEqual(['nonce-used']);
    await expectUndone();
  });

  it.each(byTier([2], [1, 2, 3]))(
    'erases the summaries that quote an import that stopped in block %i',
    async (count) => {
      const { network, maria, chart, journal } = await setUp();
      const patient = maria.keys.id;
      await maria.emergencies.optIn({ patient });
      const summaries = async () => {
        const { records } = network.client(maria.keys);
        const { hits } = await records.search({ patient, categories: ['emergency'], keywords: '*' });
        return resourceTexts(await records.openAll(hits)).join();
      };
      await chart().import(bundle(allergy('Peanut')), { journal });
      expect(await summaries()).toContain('Peanut');
      expect(await failureCode(chart().undoImport({ journal, signal: afterBlocks(network, count) }))).toBe(
        'aborted',
      );
      await chart().undoImport({ journal });
      expect(await summaries()).toContain('Latex');
      expect(await summaries()).not.toContain('Peanut');
    },
  );

  async function withGuardian() {
    const { network, maria, administrators } = await openClinic();
    const gwen = await registerAndApprove(network, 'gwen', 'patient');
    const pair = { patient: maria.keys.id, guardian: gwen.keys.id };
    await administrators[0].guardians.propose({ ...pair, untilMs: network.timeMs + 90 * DAY_MS });
    await administrators[1].guardians.confirm(pair.patient, pair.guardian);
    await maria.guardians.accept(gwen.keys.id);
    return { network, maria, chart: gwen.chart({ patient: pair.patient }) };
  }

  it('is available to a guardian for seven days', async () => {
    const { network, chart } = await withGuardian();
    expect(await failureCode(chart.import(pulseTable(70), { signal: afterBlocks(network, 1) }))).toBe(
      'aborted',
    );
    expect(await chart.undoImport()).toMatchObject({ erased: 64 });
    expect(await chart.import(pulseTable(2), { isRestoring: true })).toMatchObject({ stored: 2 });
    wait(network, 8 * DAY_MS);
    expect(await failureCode(chart.undoImport())).toBe('erasure-not-requested');
  });

  it('does not let the next import restore an erased entry if it was refused', async () => {
    const { network, maria, chart } = await withGuardian();
    const [file, journal] = [bundle(allergy('Latex'), allergy('Peanut')), newJournal()];
    await chart.import(file, { journal });
    const { entries } = await maria.chart().search({ type: 'AllergyIntolerance' });
    await maria.chart().erase(entries[0]);
    wait(network, 8 * DAY_MS);
    expect(await failureCode(chart.undoImport({ journal }))).toBe('erasure-not-requested');
    expect(await chart.import(file, { journal })).toMatchObject({ stored: 0 });
    await chart.erase(entries[1]);
    expect(await failureCode(chart.undoImport({ journal }))).toBe('window-open');
    expect(await chart.import(file, { journal })).toMatchObject({ stored: 0 });
    expect(await maria.chart().undoImport({ journal })).toMatchObject({ erased: 1 });
    expect(await chart.import(file, { journal })).toMatchObject({ stored: 1 });
  });

  it('lets the next import restore what it erased before a refusal', async () => {
    const { network, chart } = await withGuardian();
    await chart.import(pulseTable(70));
    expect(await failureCode(chart.undoImport({ signal: afterBlocks(network, 1) }))).toBe('aborted');
    wait(network, 8 * DAY_MS);
    expect(await failureCode(chart.undoImport())).toBe('erasure-not-requested');
    expect(await chart.import(pulseTable(70))).toMatchObject({ stored: 64 });
  });

  it('lets a truncated file restore each entry only once', async () => {
    const [chart, journal] = [(await openClinic()).maria.chart(), newJournal()];
    const whole = utf8(JSON.stringify(bundle(allergy('Latex'), allergy('Peanut'))));
    await chart.import(whole, { journal });
    await chart.undoImport({ journal });
    await expect(chart.import(whole.slice(0, -30), { journal })).rejects.toMatchObject({
      code: 'breaks-off',
    });
    await chart.erase((await chart.search({ type: 'AllergyIntolerance' })).entries[0]);
    await chart.import(whole, { journal });
    expect(await allergies(chart)).toEqual(['Peanut']);
  });

  it('lets an interrupted import restore each document only once', async () => {
    const [chart, journal] = [(await openClinic()).maria.chart(), newJournal()];
    const letters = folder({ 'a.txt': 'Dear Dr Ek', 'b.txt': 'Dear Dr Wu' });
    await chart.import(letters, { journal });
    await chart.undoImport({ journal });
    const stop = new AbortController();
    const onProgress = ({ report }) => void (report.stored === 1 && stop.abort());
    expect(await failureCode(chart.import(letters, { journal, onProgress, signal: stop.signal }))).toBe(
      'aborted',
    );
    await chart.erase((await chart.search({ type: 'DocumentReference' })).entries[0]);
    const { documents } = await chart.import(letters, { journal });
    expect(documents.map(({ name }) => name)).toEqual(['b.txt']);
  });

  it('is called off by importing a document that it has not erased', async () => {
    const [chart, journal] = [(await openClinic()).maria.chart(), newJournal()];
    const importLetter = () =>
      chart.import(folder({ 'a.txt': 'Dear Dr Ek' }), { journalOf: async () => journal });
    await importLetter();
    journal.append(['undoing']);
    await importLetter();
    await chart.erase((await chart.search({ type: 'DocumentReference' })).entries[0]);
    expect(await importLetter()).toMatchObject({ stored: 0 });
  });

  it('ignores a checkpoint from before the undo', async () => {
    const { network, chart, journal } = await setUp();
    let resume;
    const onProgress = ({ report }) => void (resume = report);
    await failureCode(chart().import(mixed, { journal, onProgress, signal: afterBlocks(network, 4) }));
    await chart().undoImport({ journal });
    await chart().import(mixed, { journal, resume });
    expect((await chart().search({ type: 'Observation' })).entries).toHaveLength(68);
  });

  it('brings back the versions that the import replaced or retracted, and reports a later correction', async () => {
    const chart = (await openClinic()).maria.chart();
    const version = (n) =>
      allergy('a1', {
        code: { text: 'Latex' },
        meta: { versionId: `${n}`, lastUpdated: `2026-11-0${n}T10:00:00Z` },
      });
    await chart.import(bundle(version(1), allergy('Peanut')));
    const retracted = {
      resourceType: 'AllergyIntolerance',
      id: 'Peanut',
      verificationStatus: { coding: [{ code: 'entered-in-error' }] },
    };
    expect(await chart.import(bundle(version(2), retracted, allergy('Egg')))).toMatchObject({
      stored: 3,
      withdrawn: 1,
    });
    expect(await allergies(chart)).toEqual(['Egg', 'Latex']);
    const [egg] = (await chart.search({ text: 'egg' })).entries;
    await chart.update(egg, { ...egg.resource, criticality: 'high' });
    expect(await chart.undoImport()).toMatchObject({ erased: 3, restored: 1, changedSince: 1 });
    expect(await allergies(chart)).toEqual(['Egg', 'Latex', 'Peanut']);
    expect((await chart.search({ text: 'latex' })).entries).toMatchObject([
      { resource: { meta: { versionId: '1' } } },
    ]);
  });

  it('leaves a file with the corrected title that outlives the undo', async () => {
    const chart = (await openClinic()).maria.chart();
    const input = folder({ 'scan.bin': new Uint8Array(99) });
    await chart.import(input);
    const [entry] = (await chart.search({ type: 'DocumentReference' })).entries;
    await chart.update(entry, { ...entry.resource, description: 'Knee' });
    await chart.undoImport();
    expect(await (await chart.export()).openFiles()).toMatchObject({ bytes: 99, missing: 0 });
    expect(await chart.import(input)).toMatchObject({ stored: 0, skipped: [] });
  });

  it('lets a file be imported again whose contents an undo of 0.10.0 took from a corrected title', async () => {
    const { network, maria } = await openClinic();
    const [chart, journal] = [maria.chart(), newJournal()];
    const input = folder({ 'scan.bin': new Uint8Array(99) });
    await chart.import(input, { journal });
    const [entry] = (await chart.search({ type: 'DocumentReference' })).entries;
    await chart.update(entry, { ...entry.resource, description: 'Knee' });
    await (await releasedClientOf('0.10.0', network, maria.keys)).chart().undoImport({ journal });
    expect(await chart.import(input, { journal })).toMatchObject({ stored: 1 });
    expect(await chart.import(input, { journal })).toMatchObject({ stored: 0, skipped: [] });
    expect(await (await chart.export()).openFiles()).toMatchObject({ bytes: 99, missing: 0 });
  });

  it('erases a record that a later undo has restored, and reports no change that was erased', async () => {
    const { maria } = await openClinic();
    const [chart, journal] = [maria.chart(), newJournal()];
    await chart.import(bundle(allergy('Latex'), allergy('Egg')), { journal });
    const [egg] = (await chart.search({ text: 'egg' })).entries;
    await chart.erase(await chart.update(egg, { ...egg.resource, criticality: 'high' }));
    await chart.import(deletion('Latex'));
    expect(await chart.undoImport()).toMatchObject({ restored: 1 });
    expect(await chart.undoImport({ journal })).toMatchObject({ erased: 1, changedSince: 0 });
    expect(await storedIds(maria)).toEqual([]);
  });

  it('tells two folders apart whose files have the same sizes', async () => {
    const chart = (await openClinic()).maria.chart();
    for (const name of ['Egg', 'Soy', 'Egg'])
      await chart.import(folder({ 'a.json': JSON.stringify(bundle(allergy(name))) }));
    await chart.undoImport();
    expect(await allergies(chart)).toEqual(['Soy']);
  });

  it('does not restore a record that the import both stored and withdrew', async () => {
    const { maria } = await openClinic();
    const chart = maria.chart();
    const input = folder({
      '1.json': JSON.stringify(bundle(allergy('Egg'))),
      '2.json': JSON.stringify(deletion('Egg')),
    });
    expect(await chart.import(input)).toMatchObject({ stored: 1, withdrawn: 1 });
    await chart.undoImport();
    expect(await storedIds(maria)).toEqual([]);
  });
});

describe('chart.addDocument', () => {
  it.each(['letter.txt', 'scan.bin'])(
    'files %s and its contents only once when a response is lost',
    async (name) => {
      const { network, maria, alice } = await openClinic();
      const [patient, left] = [maria.keys.id, watchAnchors(network)];
      const add = (more = {}) =>
        alice
          .chart({ patient })
          .addDocument(new File(['Discharged.'], name), { date: '2024-02-29', ...more });
      expect(await failureCode(add({ signal: afterBlocks(network, 1) }))).toBe('aborted');
      const { upload } = await add();
      // The repetition offers the same id again, which the ledger refuses.
      expect(new Set(left().map(({ sequence }) => sequence)).size).toBe(name === 'scan.bin' ? 3 : 2);
      const { hits } = await maria.records.search({
        patient,
        categories: ['document'],
        months: ['2024-02'],
        keywords: '*',
      });
      expect(hits).toHaveLength(upload ? 1 : 2);
      for (const wrong of [{ date: '2023-02-29' }, { date: 'today' }, { title: ' ' }])
        expect(await failureCode(add(wrong))).toBe('input-invalid');
    },
  );
});
