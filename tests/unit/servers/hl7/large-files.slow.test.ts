/** A message that is too large with its files is filed, and the files are stored in parts. */
import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { listAttachedFiles, type Chart } from '#client/sdk';
import { Hl7Feed, Inbox } from '#servers/hl7';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { byTier } from '../../../tier.ts';
import { eraseEntry } from '../../sdk/support/erasure.ts';
import { openHospital, type Hospital } from '../fhir/hospital.ts';
import { hour, message, msh, obr, obx, pid, segment, type Fields } from './messages.ts';

const scratch = mkdtempSync(join(tmpdir(), 'phr-large-files-'));
let hospital: Hospital, server: Awaited<ReturnType<Hospital['start']>>, inbox: Inbox, feed: Hl7Feed;

beforeAll(async () => {
  hospital = await openHospital();
  server = await hospital.start();
  inbox = new Inbox(scratch, server.client.keys);
  feed = new Hl7Feed({
    router: server.router,
    repository: server.repository,
    inbox,
    settings: { zone: 0, authorities: new Map([['EAST', hospital.practiceSystem]]) },
    parkDays: 14,
    networkTerm: () => undefined,
    onEvent: () => undefined,
  });
}, 180_000);
afterAll(async () => {
  inbox.close();
  await server.router.close();
  rmSync(scratch, { recursive: true });
});

const pdf = (size: number): Buffer =>
  Buffer.concat([Buffer.from('%PDF-1.4\n'), randomBytes(size), Buffer.from('\n%%EOF\n')]);
const SCAN = pdf(3_200_000);
const digestOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
const attached = (data: string, fields: Fields = {}): string =>
  obx({ 2: 'ED', 3: 'PDF^Scan', 5: `^application^pdf^Base64^${data}`, 6: '', ...fields });
const about = (given: string): string => pid(given, { 7: '19700202' });
const report = (given: string, at: number, ...results: string[]): string =>
  message(msh({ 7: hour(at), 10: `${given}${at}` }), about(given), obr({ 22: hour(at) }), ...results);

/** @returns the acknowledgement's code, and the reasons of the held messages, which are then discarded */
async function deliver(text: string, beforeFiling = (): void => undefined): Promise<unknown[]> {
  const answer = String(feed.intake.receive(Buffer.from(text)));
  beforeFiling();
  while ((await feed.fileDue()) > 0);
  const held = inbox.held(0, 50);
  inbox.discard(held.map(({ id }) => id));
  return [/MSA\|(\w+)/.exec(answer)?.[1], ...held.map(({ reason }) => reason)];
}

/** The digests of the files that the current entries of one type refer to. */
async function filesOf(chart: Chart, type: string): Promise<string[]> {
  const digests: string[] = [];
  for (const file of listAttachedFiles((await chart.search({ type })).entries)) {
    const hash = createHash('sha256');
    for await (const piece of (await chart.openFile(file)).pieces()) hash.update(piece);
    digests.push(hash.digest('hex'));
  }
  return digests;
}

it('files a report with a large scan, and offers the scan on its page', async () => {
  const { id: patient } = await hospital.admit('Ann');
  const scan = pdf(byTier(3_200_000, 20_000_000));
  const text = report('Ann', 9, obx({ 5: '7.8' }), attached(scan.toString('base64')));
  expect([await deliver(text), await deliver(text)]).toEqual([['AA'], ['AA']]);
  const chart = hospital.consultant.chart({ patient });
  expect(await filesOf(chart, 'DiagnosticReport')).toEqual([digestOf(scan)]);
  expect((await chart.search({ type: 'Observation', text: 'potassium' })).entries).toHaveLength(1);
  const [entry] = (await chart.search({ type: 'DiagnosticReport' })).entries;
  const page = await recordCalls['record.recordView'](benchWorkerContext(hospital.consultant), {
    patient: toHex(patient),
    record: toHex(entry!.id),
  });
  expect(page.files).toMatchObject([{ title: 'Scan', mediaType: 'application/pdf', bytes: scan.length }]);
  expect(inbox.file.get('SELECT count(*) n FROM files')).toEqual({ n: 0 });
});

it("joins a document's scan from its segments", async () => {
  const { id: patient } = await hospital.admit('Bea');
  const parts = SCAN.toString('base64').match(/.{1,65000}/g)!;
  const header = [msh({ 9: 'MDM^T02' }), about('Bea'), segment('TXA', { 2: 'DS', 12: 'D1', 17: 'AU' })];
  expect(await deliver(message(...header, ...parts.map((part) => attached(part))))).toEqual(['AA']);
  expect(await filesOf(hospital.consultant.chart({ patient }), 'DocumentReference')).toEqual([
    digestOf(SCAN),
  ]);
});

it('keeps the scan of an outdated result with its original', async () => {
  const { id: patient } = await hospital.admit('Cleo');
  await deliver(report('Cleo', 10, attached(pdf(100).toString('base64'))));
  expect(await deliver(report('Cleo', 9, attached(SCAN.toString('base64'), { 11: 'P' })))).toEqual(['AA']);
  const { records } = hospital.consultant.chart({ patient });
  const originals = await records.open((await records.find({ keywords: ['hl7'] }, {})).hits, {});
  expect(listAttachedFiles(originals)).toMatchObject([{ size: SCAN.length }]);
});

it('holds a message whose scan is damaged in the inbox, and takes it again', async () => {
  const { id: patient } = await hospital.admit('Eva');
  const text = report('Eva', 9, attached(SCAN.toString('base64')));
  const damage = (): void => void inbox.file.run('UPDATE files SET box = zeroblob(length(box))');
  expect([await deliver(text, damage), await deliver(text)]).toEqual([['AA', 'unreadable'], ['AA']]);
  expect(await filesOf(hospital.consultant.chart({ patient }), 'DiagnosticReport')).toEqual([digestOf(SCAN)]);
});

it('refuses a large message with a cut file, or about two patients', async () => {
  const data = SCAN.toString('base64');
  for (const results of [[attached(data.slice(0, -400))], [attached(data), about('Bea'), obr(), obx()]])
    expect(await deliver(report('Ann', 12, ...results))).toEqual(['AE', 'too-large']);
});

it('withholds a scan with its report, and does not bring it back after an erasure', async () => {
  const { consultant, network, practiceSystem: system, ward: team } = hospital;
  const own = await hospital.join('dora', 'patient', 0);
  const patient = own.keys.id;
  await own.carePeriods.open({ patient, team });
  await server.put({
    resourceType: 'Patient',
    id: toHex(patient),
    identifier: [{ system, value: 'Dora' }],
    name: [{ family: 'Lind', given: ['Dora'] }],
    birthDate: '1970-02-02',
  });
  const chart = own.chart({ patient });
  const scanned = attached(SCAN.toString('base64'));
  await deliver(report('Dora', 9, obx({ 11: 'P' })));
  await chart.withhold((await chart.search({ type: 'DiagnosticReport' })).entries[0]!);
  await deliver(report('Dora', 10, obx(), scanned));
  const [file] = listAttachedFiles((await chart.search({ type: 'DiagnosticReport' })).entries);
  const parts: Uint8Array[] = [];
  for (const keywords of [`file:${file!.file}`, `file-manifest:${file!.file}`]) {
    const { hits } = await consultant.records.search({ patient, categories: [file!.category], keywords });
    parts.push(...hits.map(({ recordId }) => recordId));
  }
  const { all } = await own.records.marks({ patient });
  expect(parts.map((id) => all.has(toHex(id)))).toEqual([true, true]);
  await eraseEntry(network, chart, (await chart.search({ type: 'DiagnosticReport' })).entries[0]!);
  const erased = await own.records.anchored(parts);
  expect(erased.map((part) => part?.erasedHeight)).toEqual([expect.any(Number), expect.any(Number)]);
  expect(await deliver(report('Dora', 11, obx(), scanned.replace('PDF^', 'AGAIN^')))).toEqual([
    'AA',
    'erased',
  ]);
});
