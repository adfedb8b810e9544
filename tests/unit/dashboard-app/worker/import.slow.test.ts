import { expect, it, vi } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { AnswerMemory, type PhrClient, type Profile } from '#client/sdk';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { EXAMPLE_CSV } from '../../../../dashboard/app/pages/patient/import/example-csv.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { benchWorkerContext as doctorContextOf } from '../../../bench/dashboard/worker-context.ts';
import { openBrowserJournal } from '../../../../dashboard/app/worker/patient/import-journal.ts';
import { afterBlocks, pulseTable, storedIds } from '../../sdk/support/imports.ts';
import { FOLDER } from '../../clinical/import/document-inputs.ts';
import { openClinic } from '../../sdk/support/clinic.ts';

const contextOf = (client: PhrClient) =>
  ({
    signedIn: () => ({ client, person: { id: toHex(client.keys.id), role: 'patient', name: '' } }),
    signal: new AbortController().signal,
    progress: () => undefined,
  }) as unknown as WorkerContext;

it('the page stores the records of a truncated file, reports where it ends, and imports the rest from the complete file', async () => {
  const { maria: client } = await openClinic();
  const context = contextOf(client);
  const condition = (id: number) => ({
    resourceType: 'Condition',
    id: `c${id}`,
    code: { text: `Illness ${id}` },
  });
  const entry = Array.from({ length: 40 }, (_, i) => ({ resource: condition(i) }));
  const whole = JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }, null, 1);
  const cut = whole.slice(0, whole.indexOf('"c35"'));

  const broken = await patientCalls['patient.importFile'](context, { file: new File([cut], 'record.json') });
  expect(broken).toMatchObject({
    stored: 35,
    isDone: true,
    checkpoint: null,
    failure: { code: 'breaks-off', line: cut.split('\n').length },
  });
  const rest = await patientCalls['patient.importFile'](context, { file: new File([whole], 'whole.json') });
  expect(rest).toMatchObject({ stored: 5, alreadyPresent: 35, isDone: true });
  expect(rest.failure).toBeUndefined();

  // The records of an undone import appear in no list, but the other records still do.
  const rows = async () =>
    (await recordCalls['record.buildRecordList'](context, { patient: '', count: 60 })).rows.length;
  expect(await rows()).toBe(40);
  await patientCalls['patient.undoBrowserImport'](context, broken);
  expect(await rows()).toBe(5);

  // A record that its source deleted is withdrawn and counted, and undoing the import restores it.
  const deletion = { request: { method: 'DELETE', url: 'Condition/c39' } };
  const gone = JSON.stringify({ resourceType: 'Bundle', type: 'transaction', entry: [deletion] });
  const report = await patientCalls['patient.importFile'](context, { file: new File([gone], 'later.json') });
  const struck = async () => {
    const view = await recordCalls['record.buildRecordList'](context, { patient: '', count: 60 });
    return view.rows.filter((line) => JSON.stringify(line).includes('entered-in-error')).length;
  };
  expect([report.withdrawn, report.stored, await struck()]).toEqual([1, 0, 1]);
  await patientCalls['patient.undoBrowserImport'](context, report);
  expect(await struck()).toBe(0);

  // The page must ask before it takes another account's entries.
  const foreign = { ...condition(1), subject: { reference: `Patient/${'ab'.repeat(32)}` } };
  const file = new File([JSON.stringify(foreign)], 'other.json');
  const { people } = await patientCalls['patient.previewImport'](context, { file });
  expect(people).toMatchObject([{ isTaken: false }]);
});

it('a document that was imported together with its attachment displays the attachment', async () => {
  const { maria: client } = await openClinic();
  const context = contextOf(client);
  const binary = { resourceType: 'Binary', id: 'b1', contentType: 'text/plain', data: btoa('Discharged.') };
  const content = [{ attachment: { contentType: 'text/plain', url: 'Binary/b1', title: 'Letter' } }];
  const reference = {
    resourceType: 'DocumentReference',
    id: 'd1',
    status: 'current',
    date: '2026-03-01',
    content,
  };
  const entry = [{ resource: reference }, { resource: binary }];
  const file = new File([JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })], 'r.json');
  await patientCalls['patient.importFile'](context, { file });
  const { entries } = await client.chart().search({ type: 'DocumentReference' });
  const { attachments } = await recordCalls['record.recordView'](context, {
    patient: '',
    record: toHex(entries[0].id),
  });
  expect(attachments.map(({ bytes }) => new TextDecoder().decode(bytes))).toEqual(['Discharged.']);
});

it('the page reports which records are about someone else before storing anything', async () => {
  const { maria: client } = await openClinic();
  const context = contextOf(client);
  const profile = { family: 'Keller', given: 'Maria', number: '', birthDate: '1971-03-14', sex: 'female' };
  vi.spyOn(client.profiles, 'of').mockResolvedValue(profile as Profile);
  const people = [
    { id: 'me', name: [{ given: ['Maria'] }], birthDate: '1971-03-14' },
    { id: 'son', name: [{ given: ['Nils'] }], birthDate: '2020-01-01' },
  ];
  const entry = people.map((one) => ({ resource: { resourceType: 'Patient', ...one } }));
  const file = new File([JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })], 'r.json');
  const overview = await patientCalls['patient.previewImport'](context, { file });
  expect(overview.people.map(({ id, isOther, isTaken }) => [id, isOther, isTaken])).toEqual([
    ['me', false, true],
    ['son', true, false],
  ]);
});

it("the page's example table is imported completely", async () => {
  const context = contextOf((await openClinic()).maria);
  const file = new File([EXAMPLE_CSV], 'mine.csv');
  const overview = await patientCalls['patient.previewImport'](context, {
    file,
    answers: { zone: 'new york' },
  });
  expect(overview).toMatchObject({ records: 5, leftOut: [] });
  expect(overview.kinds[0]?.first).toBe('2026-03-14T07:30:00-04:00');
});

it('an unparsed column is reported, and not counted as lost readings', async () => {
  const context = contextOf((await openClinic()).maria);
  const file = new File(['Date,Pulse,Mood\n2026-03-14 07:30,68,dizzy\n2026-03-15 07:30,x,\n'], 'mine.csv');
  const report = await patientCalls['patient.importFile'](context, {
    file,
    answers: { zone: 'UTC', columns: { Mood: 'ignore' } },
  });
  expect(report).toMatchObject({ stored: 1, rejected: 1 });
  expect(report.skipped.map(({ code }) => code).toSorted()).toEqual(['bad-value', 'column-unknown']);
});

it("importing another person's file does not change the name and allergy that the doctor sees, and can be undone later", async () => {
  const { maria: client, alice } = await openClinic();
  const context = contextOf(client);
  const profile = { family: 'Keller', given: 'Maria', number: '', birthDate: '1971-03-14', sex: 'female' };
  vi.spyOn(client.profiles, 'of').mockResolvedValue(profile as Profile);
  const entry = {
    kind: 'allergy',
    name: 'Penicillin',
    detail: '',
    severity: 'severe',
    since: '',
    note: '',
  } as const;
  await entryCalls['entry.saveEntry'](context, {
    patient: '',
    record: '',
    entry: { ...entry, isOver: false, isNone: false },
  });
  const resources = [
    {
      resourceType: 'Patient',
      id: 'son',
      name: [{ family: 'Berg', given: ['Nils'] }],
      birthDate: '2020-01-01',
    },
    { resourceType: 'Condition', id: 'a', subject: { reference: 'Patient/son' }, code: { text: 'Croup' } },
  ];
  const bundle = {
    resourceType: 'Bundle',
    type: 'collection',
    entry: resources.map((resource) => ({ resource })),
  };
  const input = { file: new File([JSON.stringify(bundle)], 'nils.json'), answers: { people: ['son'] } };
  const { stored } = await patientCalls['patient.importFile'](context, input);
  const doctor = doctorContextOf(alice, 'doctor');
  const { banner } = await recordCalls['record.getKeyInformation'](doctor, {
    patient: toHex(client.keys.id),
  });
  expect([stored, banner.name]).toEqual([2, 'KELLER, Maria']);
  expect(JSON.stringify(banner.allergies)).toContain('Penicillin');

  const last = await patientCalls['patient.lastImport'](context);
  expect(last).toMatchObject({ name: 'nils.json', count: 2 });
  await patientCalls['patient.undoBrowserImport'](context, last!);
  expect(await patientCalls['patient.lastImport'](context)).toBeNull();
  expect((await patientCalls['patient.importFile'](context, input)).stored).toBe(2);
});

it('the page imports a folder despite a pause, indexes the text of its PDFs, and undoes the import', async () => {
  const { maria: client } = await openClinic();
  const context = contextOf(client);
  const files = Object.entries(FOLDER).map(([path, bytes]) => ({
    path,
    file: new File([bytes.slice()], path),
  }));
  const file = { name: 'health', size: 1, files };
  expect(await patientCalls['patient.previewImport'](context, { file })).toMatchObject({
    records: 5,
    documentCount: 4,
  });

  const pause = new AbortController();
  const upload = client.files.upload.bind(client.files);
  vi.spyOn(client.files, 'upload').mockImplementationOnce((...args) =>
    upload(...args).finally(() => pause.abort()),
  );
  const resume = await patientCalls['patient.importFile']({ ...context, signal: pause.signal }, { file });
  expect(resume).toMatchObject({ isDone: false, stored: 2 });
  const report = await patientCalls['patient.importFile'](context, { file, resume });
  expect(report).toMatchObject({ isDone: true, stored: 5, alreadyPresent: 0, rejected: 0 });

  const found = async (...keywords: string[]) =>
    (await recordCalls['record.buildRecordList'](context, { patient: '', keywords, count: 60 })).rows.length;
  expect([await found('gout'), await found('gou'), await found('apixaban'), await found('asthma')]).toEqual([
    1, 1, 1, 0,
  ]);
  await patientCalls['patient.undoBrowserImport'](context, report);
  expect(await found()).toBe(0);

  const letter = new File([FOLDER['letter.pdf']!.slice()], 'a.pdf', { type: 'application/pdf' });
  const input = { upload: '1', file: letter, title: 'Letter', date: '2025-02-11T12:00:00Z' };
  expect(await patientCalls['patient.uploadDocument'](context, input)).toMatchObject({ text: 'all' });
  expect(await found('gout')).toBe(1);
});

it('the import fills each anchor transaction, and counts each record once if it is paused between two transactions', async () => {
  const { maria: client, network } = await openClinic();
  const entry = Array.from({ length: 300 }, (_, i) => ({
    resource: { resourceType: 'Condition', id: `c${i}`, code: { text: `Illness ${i}` } },
  }));
  const file = new File(
    [JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })],
    'record.json',
  );
  const pause = new AbortController();
  const pausing = {
    ...contextOf(client),
    signal: pause.signal,
    progress: ({ what }) => what === 'imported' && pause.abort(),
  };
  const resume = await patientCalls['patient.importFile'](pausing, { file });
  expect(resume).toMatchObject({ isDone: false, checkpoint: null, alreadyPresent: 0 });
  expect(resume.stored).toBeGreaterThanOrEqual(64);

  network.requests.length = 0;
  const report = await patientCalls['patient.importFile'](contextOf(client), { file, resume });
  expect(report).toMatchObject({ stored: 300, alreadyPresent: 0 });
  // Five requests: one read of the journal, and one write for each of the two batches, for the "last import"
  // entry, and at the end.
  const forJournal = network.requests.filter(({ path }) => path.startsWith('/views')).length;
  expect(forJournal).toBe(5);
  expect(network.requests.length - forJournal).toBeLessThanOrEqual(34);
});

/**
 * Returns a function that signs in on a new device. The in-memory network stores no views, so the devices
 * share a map instead.
 */
function devicesOf({ network, maria }, views = new Map()) {
  return () => {
    const client: PhrClient = network.client(maria.keys);
    vi.spyOn(client.account, 'lastingView').mockImplementation(async (name) => views.get(name));
    vi.spyOn(client.account, 'keepView').mockImplementation(
      async (name, bytes) => void views.set(name, bytes),
    );
    return client;
  };
}

it('an import can be undone from another device if the tab was closed while a block was being committed', async () => {
  const clinic = await openClinic();
  const device = devicesOf(clinic);
  const before = await storedIds(clinic.maria);
  const file = new File([pulseTable(150)], 'pulse.csv');
  await patientCalls['patient.importFile'](
    { ...contextOf(device()), signal: afterBlocks(clinic.network, 2) },
    { file },
  );
  const phone = contextOf(device());
  const last = await patientCalls['patient.lastImport'](phone);
  expect(last).toMatchObject({ name: 'pulse.csv', count: 128 });
  await patientCalls['patient.undoBrowserImport'](phone, last);
  expect(await storedIds(clinic.maria)).toEqual(before);
});

it('repeating an undo whose last step failed keeps the earlier import of the same name', async () => {
  const [clinic, views] = [await openClinic(), new Map()];
  const client = devicesOf(clinic, views)();
  const context = contextOf(client);
  const importRows = (count: number) =>
    patientCalls['patient.importFile'](context, { file: new File([pulseTable(count)], 'pulse.csv') });
  const earlier = await importRows(2);
  const before = await storedIds(clinic.maria);
  const report = await importRows(3);
  // Another tab still offers to undo the earlier import.
  const undoEarlier = () => patientCalls['patient.undoBrowserImport'](context, earlier);
  await expect(undoEarlier()).rejects.toMatchObject({ reason: 'nothing-to-undo' });
  const undo = () => patientCalls['patient.undoBrowserImport'](context, report);
  let isLost = true;
  vi.mocked(client.account).keepView.mockImplementation(async (name, bytes) => {
    if (isLost && name === 'last-import') throw new Error('connection lost');
    views.set(name, bytes);
  });
  await expect(undo()).rejects.toThrow('connection lost');
  isLost = false;
  const offered = await patientCalls['patient.lastImport'](context);
  await undo();
  expect(await storedIds(clinic.maria)).toEqual(before);
  expect(offered).toBeNull();
  await expect(undoEarlier()).rejects.toMatchObject({ reason: 'nothing-to-undo' });
});

it('the last import made by release 0.3.0 can be undone, and the file can then be imported again', async () => {
  const clinic = await openClinic();
  const file = new File([pulseTable(3)], 'pulse.csv');
  await clinic.maria.chart().import(file);
  const view = { name: file.name, atMs: 1, ids: await storedIds(clinic.maria), withdrawn: [], parts: [] };
  const context = contextOf(
    devicesOf(clinic, new Map([['last-import', utf8(JSON.stringify({ view, keptAtMs: 1 }))]]))(),
  );
  const last = await patientCalls['patient.lastImport'](context);
  expect(await patientCalls['patient.undoBrowserImport'](context, last)).toMatchObject({ erased: 3 });
  expect(await patientCalls['patient.importFile'](context, { file })).toMatchObject({ stored: 3 });
});

it('offers no undo on a device that has only part of a long journal', async () => {
  const device = devicesOf(await openClinic());
  const [laptop, lines] = [device(), Array.from({ length: 7000 }, (_, i) => String(i).padStart(64, '0'))];
  await (await openBrowserJournal(laptop, 'export.zip', true)).append(lines);
  expect(await Array.fromAsync((await openBrowserJournal(laptop, 'export.zip')).read())).toEqual(lines);
  expect(await patientCalls['patient.lastImport'](contextOf(device()))).toBeNull();
});

it('remembers answers on another device, but not for the chart of another patient', async () => {
  const clinic = await openClinic();
  const device = devicesOf(clinic);
  const fileOf = (month: string) => new File([`Date,Weight\n2026-${month}-01,70\n`], `${month}.csv`);
  const answers = { units: [{ measure: 'Weight', unit: 'kg' }] };
  await patientCalls['patient.importFile'](contextOf(device()), { file: fileOf('03'), answers });
  const overview = await patientCalls['patient.previewImport'](contextOf(device()), { file: fileOf('04') });
  expect(overview).toMatchObject({ records: 1, remembered: answers });
  const others = new AnswerMemory(device(), clinic.bob.keys.id, undefined, {});
  expect(await others.recall('04.csv', () => clinic.maria.chart().previewImport(fileOf('04')))).toEqual({});
});
