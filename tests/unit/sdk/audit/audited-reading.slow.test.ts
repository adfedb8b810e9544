import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { RULES_KNOWN } from '#consensus/ledger';
import type { PhrClient } from '#client/sdk';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { failureCode, openClinic, selectAllRecords, wearableReadings } from '../support/clinic.ts';
import { memoryReportStore } from '../support/memory-report-store.ts';
import { eraseAccount } from '../support/erasure.ts';

const HOUR_MS = 3_600_000;

/** Sets up Maria with three records that Alice has found. `start` restarts the program on the same disk. */
async function scene(rules = RULES_KNOWN) {
  const clinic = await openClinic(rules);
  const { network, maria, alice } = clinic;
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: wearableReadings(3) });
  const reportStore = memoryReportStore();
  const start = (who: PhrClient = alice): PhrClient => network.client(who.keys, { reportStore });
  const search = { ...selectAllRecords(patient), keywords: '*' };
  const doctor = start();
  const { hits } = await doctor.records.search(search);
  await alice.care.fetchKeys(patient);
  const lines = async (action: string) =>
    (await maria.audit.whoHasSeen(patient)).lines.filter((line) => line.action === action);
  const opened = async (): Promise<string[]> =>
    (await lines('open')).flatMap(({ records }) => records.map(toHex)).toSorted();
  const ids = hits.map(({ recordId }) => toHex(recordId)).toSorted();
  return { ...clinic, patient, reportStore, start, search, doctor, hits, ids, lines, opened };
}

describe('reading somebody else’s record', () => {
  it.each(['now', 'later', 'openings'] as const)(
    'returns the record only after its audit line is committed (%s)',
    async (reports) => {
      const { doctor, hits, ids, opened } = await scene();
      expect(await opened()).toEqual([]);
      await doctor.records.openAll(hits, { reports });
      expect(await opened()).toEqual(ids);
    },
  );

  it('commits the audit line before the first of several records is yielded', async () => {
    const { doctor, hits, ids, opened } = await scene();
    expect((await doctor.records.openEach(hits).next()).done).toBe(false);
    expect(await opened()).toEqual(ids);
  });

  it('a read is audited even while the patient is suspended', async () => {
    const { administrators, patient, doctor, hits, ids, opened } = await scene();
    await administrators[0]!.people.suspend(patient);
    expect(await doctor.records.openAll(hits)).toHaveLength(3);
    await administrators[0]!.people.reinstate(patient);
    expect(await opened()).toEqual(ids);
  });

  it('under earlier rules, reads and searches of a suspended patient’s record are refused', async () => {
    const { administrators, patient, doctor, start, search, hits } = await scene(3);
    await administrators[0]!.people.suspend(patient);
    expect(await failureCode(doctor.records.openAll(hits, { reports: 'later' }))).toBe('person-not-active');
    expect(await failureCode(doctor.records.openEach(hits).next())).toBe('person-not-active');
    const { records } = start();
    for (const _ of [1, 2]) expect(await failureCode(records.search(search))).toBe('person-not-active');
    await administrators[0]!.people.reinstate(patient);
    expect(await doctor.records.openAll(hits)).toHaveLength(3);
  });

  it('a page that shows a cached record more than an hour later adds another audit line', async () => {
    const { network, patient, doctor, ids, opened } = await scene();
    const show = () =>
      recordCalls['record.recordView'](benchWorkerContext(doctor), {
        patient: toHex(patient),
        record: ids[0]!,
      });
    await show();
    await show();
    expect(await opened()).toEqual([ids[0]]);
    network.timeMs += HOUR_MS;
    await show();
    expect(await opened()).toEqual([ids[0], ids[0]]);
  });
});

describe('reading without a quorum', () => {
  it('still tells the patient that a person looked', async () => {
    const { network, patient, doctor, lines } = await scene();
    network.tampering = { isStopped: true };
    await recordCalls['record.reportViewed'](benchWorkerContext(doctor), { patient: toHex(patient) });
    network.tampering = {};
    await doctor.records.flushReports();
    expect(await lines('open')).toMatchObject([{ actor: doctor.keys.id, records: [] }]);
  });

  it('stores the audit line encrypted on the device, and sends it once on the next run, even after the assignment has ended', async () => {
    const { network, maria, alice, patient, reportStore, doctor, start, hits, ids, opened } = await scene();
    network.tampering = { isStopped: true };
    expect(await doctor.records.openAll(hits)).toHaveLength(3);
    expect(await failureCode(doctor.records.flushReports())).toBe('no-quorum');
    const disk = [...reportStore.boxes].map(([name, box]) => name + toHex(box)).join();
    for (const id of [...ids, toHex(patient), toHex(alice.keys.id)]) expect(disk).not.toContain(id);

    network.tampering = {};
    await maria.care.endAssignment(patient, alice.keys.id);
    expect([await opened(), await start(maria).records.pendingReports()]).toEqual([[], 0]);
    const { records } = start();
    expect(await records.pendingReports()).toBe(3);
    await Promise.all([records.flushReports(), records.flushReports()]);
    expect([await opened(), await records.pendingReports()]).toEqual([ids, 0]);
    expect(await failureCode(doctor.records.openAll(hits))).toBe('not-permitted');
  });

  it('sends an audit line that was stored before the doctor replaced her keys', async () => {
    const { network, alice, reportStore, doctor, hits, ids, opened } = await scene();
    network.tampering = { isStopped: true };
    await doctor.records.openAll(hits);
    network.tampering = {};
    const { keys } = await alice.rotation.rotate(network.person('alice again'));
    expect(await failureCode(network.client(keys, { reportStore }).records.flushReports())).toBe(
      'record-invalid',
    );
    await network.client({ ...keys, former: [alice.keys] }, { reportStore }).records.flushReports();
    expect(await opened()).toEqual(ids);
  });

  it('reports a covering doctor’s reads after the cover has expired, and opens no further records for him', async () => {
    const { network, maria, bob, patient, start, search, ids, opened } = await scene();
    await maria.guardians.cover({ patient, doctors: [bob.keys.id], untilMs: network.timeMs + HOUR_MS });
    const { records } = start(bob);
    network.tampering = { isStopped: true };
    const { hits } = await records.search(search);
    await records.openAll(hits);
    network.timeMs += 2 * HOUR_MS;
    expect(await failureCode(records.openAll(hits))).toBe('no-quorum');
    network.tampering = {};
    await start(bob).records.flushReports();
    expect(await opened()).toEqual(ids);
  });

  it('a read is refused if the device has no working store for audit lines, or if the reader is a former doctor', async () => {
    const { network, maria, alice, patient, reportStore, doctor, search, hits } = await scene();
    network.tampering = { isStopped: true };
    expect(await failureCode(alice.records.openAll(hits))).toBe('no-quorum');
    expect(await failureCode(alice.records.search(search))).toBe('no-quorum');
    const full = { ...reportStore, put: () => Promise.reject(new Error('disk full')) };
    const { records } = network.client(alice.keys, { reportStore: full, vault: alice.vault });
    expect(await failureCode(records.openAll(hits))).toBe('no-quorum');
    network.tampering = {};
    await maria.care.endAssignment(patient, alice.keys.id);
    network.tampering = { isStopped: true };
    expect(await failureCode(doctor.records.openAll(hits))).toBe('no-quorum');
    expect(reportStore.boxes.size).toBe(0);
    expect(await maria.records.openAll(hits)).toHaveLength(3);
  });

  it('a read is refused under earlier rules, which might never accept the delayed audit line', async () => {
    const { network, patient, doctor, hits } = await scene(3);
    const late = { patient, records: [], action: 'open' as const, accessedAtMs: network.timeMs };
    expect(await failureCode(doctor.submit('access.report', late))).toBe('rules-not-in-force');
    network.tampering = { isStopped: true };
    expect(await failureCode(doctor.records.openAll(hits))).toBe('no-quorum');
  });

  it('keeps an audit line that is refused or cannot be decrypted, and sends the others', async () => {
    const { network, administrators, patient, reportStore, doctor, lines } = await scene(3);
    await administrators[0]!.people.suspend(patient);
    expect(await failureCode(doctor.records.printed(patient, []))).toBe('person-not-active');
    expect(await doctor.records.pendingReports()).toBe(1);
    network.tampering = { isStopped: true };
    await doctor.records.printed(patient, []);
    const [damaged] = reportStore.boxes.values();
    damaged?.fill(0);
    network.tampering = {};
    await administrators[0]!.people.reinstate(patient);
    expect(await failureCode(doctor.records.flushReports())).toBe('record-invalid');
    expect([(await lines('print')).length, await doctor.records.pendingReports()]).toEqual([1, 1]);
    await doctor.records.printed(patient, []);
    expect(await lines('print')).toHaveLength(2);
  });

  it('logs a former doctor’s print, and keeps none of somebody who never had the keys', async () => {
    const { maria, alice, bob, patient, start, doctor, lines } = await scene();
    await maria.care.endAssignment(patient, alice.keys.id);
    await doctor.records.printed(patient, []);
    await start(bob).records.printed(patient, []);
    expect((await lines('print')).map(({ actor }) => actor)).toEqual([alice.keys.id]);
    expect(await start(bob).records.pendingReports()).toBe(0);
  });

  it('keeps a former doctor’s print that earlier rules refuse', async () => {
    const { maria, alice, patient, doctor } = await scene(3);
    await maria.care.endAssignment(patient, alice.keys.id);
    expect(await failureCode(doctor.records.printed(patient, []))).toBe('not-permitted');
    expect(await doctor.records.pendingReports()).toBe(1);
  });

  it('drops an audit line only when its patient is erased', async () => {
    const { network, maria, doctor, hits } = await scene();
    network.tampering = { isStopped: true };
    await doctor.records.openAll(hits);
    network.tampering = {};
    await eraseAccount(network, maria);
    await doctor.records.flushReports();
    expect(await doctor.records.pendingReports()).toBe(0);
  });
});
