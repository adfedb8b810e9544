import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { categoryOf, clinicalMonthOf, keywordsOf } from '#client/clinical';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { doctorCalls } from '../../../../dashboard/app/worker/doctor/calls.ts';
import type { RecordListView } from '../../../../dashboard/app/worker/record/record-list.ts';
import type { ProgressStep } from '../../../../dashboard/app/worker/rpc/protocol.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { openClinic, registerAndApprove, wearableReadings, type Clinic } from '../../sdk/support/clinic.ts';
import { fetchUrl } from '../../sdk/support/fake-responses.ts';
import { until } from '../../../until.ts';

const YEAR_MS = 365 * 24 * 3_600_000;
const UPLOADS = 20;
const COUNT = 60;

async function addAllergy({ maria, network }: Clinic, text: string): Promise<void> {
  const resource = { resourceType: 'AllergyIntolerance', code: { text } };
  const month = new Date(network.timeMs).toISOString().slice(0, 7);
  const keywords = keywordsOf(resource, { category: 'allergy', month });
  const bytes = new TextEncoder().encode(JSON.stringify(resource));
  const record = { resource: bytes, category: 'allergy', month, keywords };
  await maria.records.upload({ patient: maria.keys.id, records: [record] });
}

describe('the list of a long record on a new device', () => {
  let clinic: Clinic;

  beforeAll(async () => {
    clinic = await openClinic();
    const { network, maria } = clinic;
    const upload = async (count: number, seed: number): Promise<void> => {
      const records = wearableReadings(count, network.timeMs, seed);
      await maria.records.upload({ patient: maria.keys.id, records });
    };
    const who = { resourceType: 'Patient', id: toHex(maria.keys.id), name: [{ family: 'Keller' }] };
    const [category, month] = [categoryOf(who), clinicalMonthOf(who)];
    const keywords = keywordsOf(who, { category, month });
    const resource = new TextEncoder().encode(JSON.stringify(who));
    await maria.records.upload({
      patient: maria.keys.id,
      records: [{ resource, category, month, keywords }],
    });
    await addAllergy(clinic, 'Penicillin');
    for (let i = 0; i < UPLOADS; i += 1) await upload(2, i);
    network.timeMs += YEAR_MS;
    await upload(3, UPLOADS);
    vi.useFakeTimers({ toFake: ['Date'], now: network.timeMs });
  });

  afterAll(() => {
    vi.useRealTimers();
  });

  /** Creates a device whose requests for the oldest anchors are delayed until `seen` resolves. */
  const newDevice = (of: PhrClient, role = 'patient') => {
    const { network } = clinic;
    network.tampering = { logBytesMax: 1 };
    const seen = Promise.withResolvers<void>();
    const isLong = Promise.withResolvers<void>();
    const wire = network.fetchOf();
    let asked = 0;
    const parts: RecordListView[] = [];
    const client = network.clientOver(of.keys, async (input, init) => {
      if (fetchUrl(input).endsWith('/log') && ++asked > UPLOADS / 2) await seen.promise;
      return await wire(input, init);
    });
    const context = {
      signedIn: () => ({ client, person: { id: toHex(client.keys.id), role, name: '' } }),
      signal: new AbortController().signal,
      part: (chart: RecordListView) => parts.push(chart),
      progress: ({ what, done, total }: ProgressStep) => {
        if (what === 'read' && total - done > UPLOADS) isLong.resolve();
      },
    } as unknown as WorkerContext;
    return { context, seen, isLong, parts, answers: () => asked };
  };

  it('shows the patient the newest rows while the rest is loading, and then completes automatically', async () => {
    const { context, seen, isLong, parts } = newDevice(clinic.maria);
    const whole = recordCalls['record.buildRecordList'](context, { patient: '', count: COUNT });
    await isLong.promise;
    const newest = await recordCalls['record.newestRecordRows'](context, { patient: '', count: COUNT });
    expect(newest).toHaveLength(3);
    seen.resolve();
    const { rows, isComplete, reached } = await whole;
    expect(reached).toBe(rows.length);
    expect([rows.length, isComplete]).toEqual([2 * UPLOADS + 5, true]);
    const ids = rows.map(({ id }) => id);
    expect(newest.map(({ id }) => ids.indexOf(id)).toSorted()).toEqual([0, 1, 2]);
    // The first rows are shown while the others are being opened.
    expect(parts.map((part) => part.rows.length + part.coming)).toEqual([ids.length]);
    expect(ids).toEqual(expect.arrayContaining(parts[0]!.rows.map(({ id }) => id)));
    expect(parts[0]?.coming).toBeGreaterThan(0);
  });

  it('shows the newest rows first to the doctor in charge, audits the reads, and refuses strangers', async () => {
    const { maria, alice, bob } = clinic;
    const patient = toHex(maria.keys.id);
    const { context, seen, isLong } = newDevice(alice, 'doctor');
    const whole = recordCalls['record.getKeyInformation'](context, { patient });
    await isLong.promise;
    expect(await recordCalls['record.newestRecordRows'](context, { patient, count: COUNT })).toHaveLength(3);
    await until(async () => expect(await context.signedIn().client.records.pendingReports()).toBe(0));
    seen.resolve();
    expect((await whole).proof).not.toBeNull();
    const stranger = newDevice(bob, 'doctor').context;
    await expect(
      recordCalls['record.newestRecordRows'](stranger, { patient, count: COUNT }),
    ).rejects.toMatchObject({
      code: 'no-access',
    });
  });

  it('shows a delegate the newest search results first, and then completes automatically', async () => {
    const { network, maria, bob } = clinic;
    const { grant } = await maria.sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      months: [network.timeMs - YEAR_MS, network.timeMs].map((ms) => new Date(ms).toISOString().slice(0, 7)),
      expiresAtMs: network.timeMs + YEAR_MS,
      purpose: 'TREAT',
    });
    const { context, seen, isLong } = newDevice(bob, 'doctor');
    const input = { patient: '', grant: toHex(grant), count: COUNT };
    const whole = recordCalls['record.buildRecordList'](context, input);
    await isLong.promise;
    const first = await recordCalls['record.newestRecordRows'](context, input);
    seen.resolve();
    const all = await whole;
    expect([all.rows.length + all.left, all.isComplete]).toEqual([2 * UPLOADS + 3, true]);
    expect(first).toHaveLength(3);
    expect(all.rows).toEqual(expect.arrayContaining(first));
    // The pages would join this share with the next one.
    await maria.sharing.revoke(grant);
  });

  it('opens the shared allergies for a delegate before the other records, and opens no record twice', async () => {
    const { network, maria, bob } = clinic;
    await addAllergy(clinic, 'Latex');
    const { grant } = await maria.sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['allergy'],
      months: [network.timeMs - YEAR_MS, network.timeMs].map((ms) => new Date(ms).toISOString().slice(0, 7)),
      expiresAtMs: network.timeMs + YEAR_MS,
      purpose: 'TREAT',
    });
    const { context, seen } = newDevice(bob, 'doctor');
    const input = { patient: '', grant: toHex(grant), count: COUNT };
    const opening = vi.spyOn(context.signedIn().client.sharing, 'openShared');
    const opened = (): number[] => opening.mock.calls.map(([{ hits }]) => hits.length);
    expect(await recordCalls['record.newestRecordRows'](context, input)).toHaveLength(1);
    expect(opened()).toEqual([1]);
    seen.resolve();
    const holds = () => recordCalls['record.getKeyInformation'](context, input);
    const [{ banner }] = await Promise.all([holds(), holds()]);
    expect([banner.allergies.length, opened()]).toEqual([2, [1, 1]]);
  });

  it("listing patients does not load a whole record for its name once the patient's client has stored her identity", async () => {
    const { network, maria, alice, administrators } = clinic;
    const names = async () => {
      const { context, seen, answers } = newDevice(alice, 'doctor');
      seen.resolve();
      const [line] = await doctorCalls['doctor.listPatients'](context);
      return [line?.person.name, answers()];
    };
    const [name, read] = await names();
    expect([name, Number(read) > UPLOADS]).toEqual(['KELLER', true]);
    const cora = await registerAndApprove(network, 'cora', 'doctor');
    await administrators[0]!.care.assign(maria.keys.id, cora.keys.id);
    const { context, seen } = newDevice(maria);
    seen.resolve();
    await patientCalls['patient.acceptDoctor'](context, { doctor: toHex(cora.keys.id) });
    expect(await names()).toEqual(['KELLER', 0]);
  });
});
