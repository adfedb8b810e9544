import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { attach } from '#client/clinical';
import { ClientError, resourceRecord, type PhrClient } from '#client/sdk';
import { createRouterCaller, createTestRouter } from '../../servers/fhir/router-fixture.ts';
import { failureCode, openClinic, registerAndApprove } from '../support/clinic.ts';
import { NETWORK_START_MS } from '../support/fake-network.ts';
import { memoryFileSource } from '../support/file-bytes.ts';
import { everyRecord, plantedWords } from '../support/planted-words.ts';
import {
  administratorsAt,
  approvePending,
  DAY_MS,
  ERNA,
  openRegion,
  recover,
  wait,
} from '../support/region.ts';
import { eraseEntry } from '../support/erasure.ts';

const DATE = '2026-11-20T08:00:00Z';
const condition = (word) => ({ resourceType: 'Condition', code: { text: `zq${word}` } });
const documentOf = (url, id = 'a') => ({
  resourceType: 'DocumentReference',
  id,
  date: DATE,
  content: [{ attachment: { url } }],
});
const kindsOf = (copies) => copies.map(({ kind }) => kind);
let network, maria, alice, bob, administrators, patient, chart;

const words = async () => plantedWords(await everyRecord(network.client(alice.keys).chart({ patient })));
const summaryWords = async () =>
  plantedWords((await chart.search({ type: 'Bundle' })).entries.map(({ resource }) => resource));
const uploadFile = (more = {}) =>
  maria.files.upload({
    patient,
    source: memoryFileSource(utf8('zqfile')),
    mediaType: 'text/plain',
    describe: ({ url }) => resourceRecord(documentOf(url)),
    ...more,
  });
const importFrom = (server, ...resources) =>
  maria.records.upload({
    patient,
    records: resources.map((one) => ({ ...resourceRecord(one), origin: { server } })),
  });

async function appointGuardian() {
  const gwen = await registerAndApprove(network, 'gwen', 'patient');
  await administrators[0].guardians.propose({
    patient,
    guardian: gwen.keys.id,
    untilMs: network.timeMs + 90 * DAY_MS,
  });
  await administrators[1].guardians.confirm(patient, gwen.keys.id);
  await maria.guardians.accept(gwen.keys.id);
  return gwen;
}

beforeEach(async () => {
  vi.setSystemTime(NETWORK_START_MS);
  ({ network, maria, alice, bob, administrators } = await openClinic());
  [patient, chart] = [maria.keys.id, maria.chart()];
  await chart.create(condition('kept'));
  await maria.emergencies.optIn({ patient });
});
afterEach(() => vi.useRealTimers());

describe('chart.erase', () => {
  it('erases all versions, across a key change and versions that are already erased', async () => {
    const versions = [await chart.create(condition('first'))];
    await maria.care.startGeneration(patient);
    for (const word of ['second', 'third', 'fourth'])
      versions.push(await chart.update(versions.at(-1), condition(word)));
    await maria.submit('record.erase', { patient, records: [versions[1].recordId, versions[2].recordId] });
    expect(await chart.erase(versions[0])).toMatchObject({ waiting: [], kept: [] });
    expect([await words(), await summaryWords()]).toEqual([['kept'], ['kept']]);
    expect(await maria.emergencies.summaryStatus(patient)).toBe('current');
  });

  it('replaces the emergency summary even if emergency access was turned off or the entry is already erased', async () => {
    const { recordId } = await chart.create(condition('private'));
    await maria.emergencies.unshare(patient);
    await maria.submit('record.erase', { patient, records: [recordId] });
    expect(await words()).toEqual(['kept', 'private']);
    await chart.erase(recordId);
    expect([await words(), await summaryWords()]).toEqual([['kept'], ['kept']]);
    expect(await maria.emergencies.summaryStatus(patient)).toBe('off');
  });

  it('changes nothing in a dry run, for a doctor or for an unknown id', async () => {
    const entry = await chart.create(condition('private'));
    const { height } = network;
    expect(kindsOf((await chart.erase(entry, { dryRun: true })).erased)).toEqual(['summary', 'version']);
    expect(await failureCode(alice.chart({ patient }).erase(entry))).toBe('no-access');
    await expect(alice.erasure.erase(patient, [entry.recordId])).rejects.toMatchObject({ code: 'refused' });
    expect(await failureCode(chart.erase(new Uint8Array(32)))).toBe('not-found');
    expect(network.height).toBe(height);
  });

  it.each([1, 2])(
    'keeps the entry and a summary when transaction %i fails, and can be repeated',
    async (failing) => {
      const binaries = Array.from({ length: 64 }, (_, i) => ({
        resourceType: 'Binary',
        id: `b${i}`,
        data: btoa('zqpage'),
      }));
      const content = binaries.map(({ id }) => ({ attachment: { url: `Binary/${id}` } }));
      const [entry] = await importFrom('https://east.example', { ...documentOf(''), content }, ...binaries);
      await chart.create(condition('later'));
      const { submit } = maria;
      let count = 0;
      vi.spyOn(maria, 'submit').mockImplementation((...args) =>
        ++count === failing ? Promise.reject(new ClientError('unreachable')) : submit(...args),
      );
      expect(await failureCode(chart.erase(entry))).toBe('unreachable');
      expect(await summaryWords()).toEqual(['kept', 'later']);
      const again = network.client(maria.keys).chart();
      await again.erase((await again.search({ type: 'DocumentReference' })).entries[0]);
      expect(await words()).toEqual(['kept', 'later']);
    },
  );

  it('is finished by another client after it left the summaries for later', async () => {
    const { recordId } = await chart.create(condition('private'));
    await chart.create(condition('later'));
    await maria.erasure.erase(patient, [recordId], { summary: 'later' });
    await alice.emergencies.refresh(patient);
    expect(await words()).toContain('private');
    await network.client(maria.keys).emergencies.refresh(patient);
    expect([await words(), await summaryWords()]).toEqual([
      ['kept', 'later'],
      ['kept', 'later'],
    ]);
  });

  it('also erases a summary that a doctor writes during the erasure', async () => {
    const entry = await chart.create(condition('private'));
    const { submit } = maria;
    vi.spyOn(maria as PhrClient, 'submit').mockImplementationOnce(async (...args) => {
      await alice.chart({ patient }).create(condition('later'));
      return await submit(...args);
    });
    await eraseEntry(network, chart, entry);
    expect([await words(), await summaryWords()]).toEqual([
      ['kept', 'later'],
      ['kept', 'later'],
    ]);
  });

  it('keeps a summary if it is the only one that an ongoing emergency can open', async () => {
    const entry = await chart.create(condition('private'));
    const { emergency } = await bob.emergencies.request({
      patient,
      reason: 'ETREAT',
      text: 'unconscious',
      lifetimeMs: DAY_MS,
    });
    await administratorsAt(network, 1)[0].emergencies.countersign(emergency);
    await alice.care.startGeneration(patient);
    const ids = (await chart.erase(entry, { dryRun: true })).erased.map(({ id }) => id);
    await expect(maria.erasure.erase(patient, ids)).rejects.toMatchObject({ reason: 'summary-remains' });
    expect(kindsOf((await chart.erase(entry)).kept)).toEqual(['summary']);
    expect(plantedWords([await bob.chart({ emergency }).search()])).toContain('kept');
    wait(network, 2 * DAY_MS);
    expect((await chart.erase(entry)).kept).toEqual([]);
    expect(await words()).toEqual(['kept']);
  });

  it.each([DATE, '2020-03-01T08:00:00Z'])(
    'keeps a file until its last document, of %s, is erased',
    async (date) => {
      const first = await uploadFile();
      const second = await chart.create({ ...documentOf(`urn:phr-mesh:file:${first.file}`, 'b'), date });
      await chart.openFile({ file: first.file, category: 'document', month: date.slice(0, 7) });
      expect(kindsOf((await chart.erase(first)).kept)).toEqual(['file', 'file']);
      expect(await words()).toEqual(['file', 'kept']);
      await chart.erase(second);
      expect(await words()).toEqual(['kept']);
    },
  );

  it('keeps a Binary with the same id from another hospital', async () => {
    const store = (name) =>
      importFrom(`https://${name}.example`, documentOf('Binary/1'), {
        resourceType: 'Binary',
        id: '1',
        data: btoa(`zq${name}`),
      });
    await store('east');
    await chart.erase((await store('west'))[0]);
    expect(await words()).toEqual(['east', 'kept']);
  });

  it('fails instead of orphaning a file that the node cannot fetch, unless ignoreUnavailable is set', async () => {
    const init = { id: 'a', subject: 'Patient/a', contentType: 'text/plain', title: 'Scan', date: DATE };
    const { reference, binary } = attach({ ...init, bytes: utf8('zqfile') });
    const entry = await chart.create(reference);
    network.blocks.delete(String((await chart.create(binary)).header));
    const other = network.client(maria.keys).chart();
    expect(await failureCode(other.erase(entry))).toBe('block-unavailable');
    expect((await other.erase(entry, { ignoreUnavailable: true })).missing).toMatchObject([
      { reason: 'unavailable' },
    ]);
  });

  it('applies the waiting period to a guardian, and again to a summary that was written meanwhile', async () => {
    const entry = await chart.create(condition('private'));
    const gwen = await appointGuardian();
    const erase = async () => {
      const { erased, waiting } = await gwen.chart({ patient }).erase(entry);
      return [kindsOf(erased), kindsOf(waiting)];
    };
    expect(await failureCode(gwen.erasure.erase(patient, [entry.recordId]))).toBe('erasure-not-requested');
    await erase();
    expect(await erase()).toEqual([[], ['summary', 'version']]);
    expect(await maria.erasure.requests(patient)).toHaveLength(1);
    expect(await summaryWords()).toEqual(['kept', 'private']);
    await chart.create(condition('later'));
    wait(network, 7 * DAY_MS);
    expect(await erase()).toEqual([['summary', 'version'], ['summary']]);
    expect(await summaryWords()).toEqual(['kept', 'later']);
    wait(network, 7 * DAY_MS);
    expect(await erase()).toEqual([['summary'], []]);
    expect(await words()).toEqual(['kept', 'later']);
  });

  it('takes only the correction of an entry that was exported, or is unavailable', async () => {
    const entry = await alice.chart({ patient }).create(condition('theirs'));
    const [correction] = await chart.resolve(entry);
    const versionsOf = async (reader, one) =>
      (await reader.erase(one, { dryRun: true })).erased.filter(({ kind }) => kind === 'version');
    const moved = (await registerAndApprove(network, 'moved', 'patient')).chart();
    const exported = await (await chart.export({ categories: ['condition'] })).bundle();
    await moved.import({
      ...exported,
      entry: exported.entry.filter(({ resource }) => resource.resourceType !== 'Patient'),
    });
    const imported = (await moved.search()).entries.find(({ corrects }) => corrects);
    expect.soft(await versionsOf(moved, imported)).toMatchObject([{ id: imported.id }]);
    network.blocks.delete(String(entry.header));
    expect(await versionsOf(network.client(maria.keys).chart(), correction)).toMatchObject([
      { id: correction.recordId },
    ]);
  });

  it('holds a document until the wait for its file ends, so that a repetition finds the file', async () => {
    const first = await uploadFile();
    const second = await chart.create(documentOf(`urn:phr-mesh:file:${first.file}`, 'b'));
    const his = (await appointGuardian()).chart({ patient });
    await his.erase(first);
    expect(await words()).toContain('file');
    await maria.submit('record.erase', { patient, records: [second.recordId] });
    for (let week = 0; week < 2; week += 1) {
      wait(network, 7 * DAY_MS);
      await his.erase(first);
    }
    expect(await words()).toEqual(['kept']);
  });

  it('lets a guardian immediately erase what he has just written, and complete a pending erasure request by its record ids', async () => {
    const gwen = await appointGuardian();
    const his = gwen.chart({ patient });
    expect((await his.erase(await his.create(condition('typo')))).waiting).toEqual([]);
    await his.erase(await chart.create(condition('private')));
    wait(network, 7 * DAY_MS);
    await gwen.erasure.erase(patient, (await gwen.erasure.requests(patient))[0].records);
    expect([await words(), await summaryWords()]).toEqual([['kept'], ['kept']]);
    expect(await gwen.erasure.requests(patient)).toEqual([]);
  });

  it('applies the waiting period to a recovered account without keys, and reports the result as incomplete', async () => {
    const entry = await chart.create(condition('private'));
    const recovered = await recover(network, patient, 'new maria');
    expect(await recovered.chart().erase(entry)).toMatchObject({
      erased: [],
      waiting: [{ kind: 'version' }],
      complete: false,
    });
    wait(network, 7 * DAY_MS);
    await recovered.erasure.erase(patient, [entry.recordId]);
    expect((await alice.records.anchored([entry.recordId]))[0].erasedHeight).not.toBeNull();
  });

  it('reports that an erased entry remains in the duplicate record from which it was copied', async () => {
    const { gp, desk, practice, join, write, network: region } = await openRegion();
    const erna = await join('erna', 'patient', 0);
    await erna.carePeriods.open({ patient: erna.keys.id, team: practice });
    const { patient: id } = await desk.cards.enrol({
      profile: { ...ERNA, family: 'Burg' },
      team: practice,
      emergency: false,
    });
    for (const name of ['biopsy', 'suture']) await write(gp, name, 'Procedure', id);
    await gp.cards.close(id, { reason: 'duplicate', survivor: erna.keys.id });
    await approvePending(administratorsAt(region, 0)[0]);
    await gp.cards.copyDuplicate(id);
    const { entries } = await erna.chart().search({ type: 'Procedure' });
    expect((await erna.chart().erase(entries[0])).kept).toEqual([{ id, kind: 'duplicate' }]);
    await erna.erasure.request(id, 'person');
    wait(region, 31 * DAY_MS);
    await erna.erasure.erasePerson(id);
    expect((await erna.chart().erase(entries[1])).kept).toEqual([]);
  });
});

it('does not report an import as undone while an emergency summary quotes it', async () => {
  await chart.import({
    resourceType: 'Bundle',
    type: 'collection',
    entry: [{ resource: condition('private') }],
  });
  const { emergency } = await bob.emergencies.request({
    patient,
    reason: 'ETREAT',
    text: 'unconscious',
    lifetimeMs: DAY_MS,
  });
  await administratorsAt(network, 1)[0].emergencies.countersign(emergency);
  await alice.care.startGeneration(patient);
  await expect(chart.undoImport()).rejects.toMatchObject({ reason: 'summary-remains' });
  wait(network, 2 * DAY_MS);
  await chart.undoImport();
  expect(await words()).toEqual(['kept']);
});

describe('DELETE over FHIR', () => {
  function serverOf(client) {
    const router = createTestRouter(client);
    onTestFinished(() => router.close());
    return createRouterCaller(router);
  }

  it('reports a shared file that remains, for a single request and for a Bundle', async () => {
    const { file } = await uploadFile();
    for (const id of ['b', 'c']) await chart.create(documentOf(`urn:phr-mesh:file:${file}`, id));
    const call = serverOf(maria);
    const { entry } = (await call('GET', 'DocumentReference')).body;
    const [first, second, last] = entry.map(({ resource }) => `DocumentReference/${resource.id}`);
    const warning = { severity: 'warning', diagnostics: expect.stringContaining('an attached file') };
    const outcome = { resourceType: 'OperationOutcome', issue: [warning, warning] };
    expect(await call('DELETE', first)).toMatchObject({ status: 200, body: outcome });
    const body = {
      resourceType: 'Bundle',
      type: 'batch',
      entry: [{ request: { method: 'DELETE', url: second } }],
    };
    expect((await call('POST', '', { body })).body.entry).toMatchObject([{ response: { outcome } }]);
    expect((await call('DELETE', last)).status).toBe(204);
    expect(await words()).toEqual(['kept']);
  });

  it('returns 409 during the waiting period', async () => {
    const { recordId } = await chart.create(condition('private'));
    const waiting = [{ id: recordId, kind: 'version', fromMs: Date.parse(DATE) }];
    const erase = vi.spyOn(Object.getPrototypeOf(chart), 'erase').mockResolvedValue({ waiting });
    onTestFinished(() => erase.mockRestore());
    await expect(serverOf(maria)('DELETE', `Condition/${toHex(recordId)}`)).rejects.toMatchObject({
      status: 409,
      message: expect.stringContaining('2026-11-20T08:00'),
    });
  });
});

describe('erasure.erase', () => {
  it('keeps the current version and its file when an older version is erased', async () => {
    const first = await uploadFile();
    await chart.update(first, { ...documentOf(`urn:phr-mesh:file:${first.file}`), description: 'zqtitle' });
    await maria.erasure.erase(patient, [first.recordId]);
    expect(await words()).toEqual(['file', 'kept', 'title']);
  });

  it.each(['now', 'later'])('restores the version that an import replaced (summary: %s)', async (summary) => {
    const version = (word, versionId) =>
      importFrom('https://east.example', { ...condition(word), id: '1', meta: { versionId } });
    await version('old', '1');
    const [{ recordId }] = await version('new', '2');
    await maria.erasure.erase(patient, [recordId], { summary });
    await maria.emergencies.refresh(patient);
    expect([await words(), await summaryWords()]).toEqual([
      ['kept', 'old'],
      ['kept', 'old'],
    ]);
  });

  it('succeeds for file parts that were already erased with their document', async () => {
    const parts = [];
    const { recordId } = await uploadFile({ onPart: (id) => parts.push(id) });
    expect(await words()).toEqual(['file', 'kept']);
    const submitted = await maria.erasure.erase(patient, [recordId]);
    expect(await words()).toEqual(['kept']);
    expect(await maria.erasure.erase(patient, parts)).toEqual(submitted);
    expect(await failureCode(maria.erasure.erase(patient, [recordId]))).toBe('record-erased');
  });
});
