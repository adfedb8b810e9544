import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { countOutboxEntries, resourceRecord } from '#client/sdk';
import { linkFormerKeys } from '../../../../client/sdk/lifecycle/key-rotation/former-roots.ts';
import { addChartEntry, listAllergens, saveEntry } from '../../../../dashboard/app/worker/entry/entries.ts';
import { addObservations } from '../../../../dashboard/app/worker/record/measurements/add-observations.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { failureCode, openClinic } from '../support/clinic.ts';
import { memoryReportStore } from '../support/memory-report-store.ts';
import { eraseRecords } from '../support/erasure.ts';

/** Sets up Alice to write for Maria. `start` restarts her program on the same disk. */
async function scene() {
  const { network, maria, alice, ...clinic } = await openClinic();
  const patient = maria.keys.id;
  const offlineStore = memoryReportStore();
  const start = (keys = alice.keys) => network.client(keys, { offlineStore }).outbox;
  const pulse = (value: number) => ({
    patient,
    records: [
      resourceRecord({
        resourceType: 'Observation',
        status: 'final',
        code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
        effectiveDateTime: new Date(network.timeMs).toISOString(),
        valueQuantity: { value, system: 'http://unitsofmeasure.org', code: '/min' },
      }),
    ],
  });
  const chart = () => maria.searchResources({ type: 'Observation' });
  const stored = async () =>
    (await chart()).resources
      .map((one) => (one['valueQuantity'] as { value: number }).value)
      .toSorted((a, b) => a - b);
  const queue = async (...values: number[]) => {
    network.tampering = { isStopped: true };
    for (const value of values) {
      network.timeMs += 1;
      expect((await start().save(pulse(value))).kind).toBe('pending');
    }
    network.tampering = {};
  };
  return { ...clinic, network, maria, alice, patient, offlineStore, start, pulse, chart, stored, queue };
}

describe('the outbox', () => {
  it('takes the new entries of a page that cannot reach its node, and stores only those of a carer', async () => {
    const { network, alice, bob, offlineStore, start, ...rest } = await scene();
    const patient = toHex(rest.patient);
    const effective = new Date(network.timeMs).toISOString();
    const blank = { detail: '', severity: '', since: '', isOver: false, note: '', isNone: false } as const;
    for (const { keys } of [alice, bob]) {
      const client = network.clientOver(keys, () => Promise.reject(new TypeError('offline')), 0, {
        offlineStore,
      });
      const page = fakeWorkerContext(client, 'doctor');
      await addObservations(page, { patient, effective, readings: [{ code: '2708-6', value: 82 }] });
      await saveEntry(page, { patient, record: '', entry: { ...blank, kind: 'allergy', name: 'Latex' } });
      await addChartEntry(page, {
        patient,
        entry: { kind: 'contact', name: 'Eva', relationship: 'Sister', phone: '1' },
      });
    }
    expect(await start().flush()).toHaveLength(3);
    expect(await start(bob.keys).flush()).toEqual([]);
    expect((await start(bob.keys).list()).map(({ refusal }) => refusal)).toEqual(Array(3).fill('no-access'));
  });

  it('keeps entries sealed, marks urgent ones, and stores each once when two processes send them', async () => {
    const { maria, alice, patient, offlineStore, start, stored, queue } = await scene();
    await alice.alerts.setLimits(patient, { limits: { '8867-4': { low: 50, high: 90 } } });
    await queue(70, 95);
    expect(await start().list()).toMatchObject([
      { isUrgent: false, isUnchecked: false, refusal: null },
      { isUrgent: true, refusal: null },
    ]);
    const disk = [...offlineStore.boxes].map(([name, box]) => name + toHex(box)).join();
    for (const secret of [patient, alice.keys.id, utf8('8867-4')]) expect(disk).not.toContain(toHex(secret));
    expect([await stored(), await start(maria.keys).list(), await countOutboxEntries(offlineStore)]).toEqual([
      [],
      [],
      2,
    ]);
    await Promise.all([start().flush(), start().flush()]);
    expect([await stored(), await start().list()]).toEqual([[70, 95], []]);
  });

  it('stores an entry exactly once, whichever response is lost', async () => {
    const { network, alice, offlineStore, start, pulse, stored } = await scene();
    const values: number[] = [];
    for (let kind = 'pending'; kind === 'pending';) {
      let answers = values.length;
      const wire: typeof fetch = async (input, init) => {
        const answer = answers >= 0 ? await network.fetchOf()(input, init) : undefined;
        if (answers-- <= 0 || answer === undefined) throw new TypeError('fetch failed');
        return answer;
      };
      values.push(60 + values.length);
      ({ kind } = await network
        .clientOver(alice.keys, wire, 0, { offlineStore })
        .outbox.save(pulse(values.at(-1)!)));
      await start().flush();
    }
    expect(values.length).toBeGreaterThan(8);
    expect([await stored(), await start().list()]).toEqual([values, []]);
  });

  it('accepts an idempotency key once, and does not recreate an erased entry', async () => {
    const { network, maria, start, pulse, chart, stored } = await scene();
    const save = () => start().save({ ...pulse(70), key: 'form 1' });
    await save();
    expect([(await save()).kind, await stored()]).toEqual(['stored', [70]]);
    await eraseRecords(network, maria, [(await chart()).hits[0]!.recordId]);
    await expect(save()).rejects.toThrow('erased');
    expect([await stored(), await start().list()]).toEqual([[], []]);
  });

  it('sends entries after the writer has replaced her keys, and lists those that no key opens', async () => {
    const { network, alice, start, stored, queue } = await scene();
    await queue(70);
    const { keys } = await alice.rotation.rotate(network.person('alice again'));
    expect([await start(keys).flush(), await start(keys).list()]).toMatchObject([
      [],
      [{ kind: 'unreadable' }],
    ]);
    await start(linkFormerKeys(keys, [alice.keys])).flush();
    expect(await stored()).toEqual([70]);
  });

  it('keeps a refused entry for its writer, and stores it under the newest keys after a new assignment', async () => {
    const { administrators, maria, alice, patient, start, pulse, chart, stored, queue } = await scene();
    await queue(70);
    await maria.care.endAssignment(patient, alice.keys.id);
    expect(await start().flush()).toEqual([]);
    await expect(start().save(pulse(71))).rejects.toThrow(/no-access|refused/);
    const entries = await start().list();
    expect(entries).toMatchObject([
      { refusal: expect.any(String), records: [{ resource: expect.any(Uint8Array) }] },
    ]);
    await maria.records.upload(pulse(72));
    await administrators[0]!.care.assign(patient, alice.keys.id);
    await maria.care.acceptAssignment(alice.keys.id);
    expect(await start().flush()).toEqual([]);
    await start().retry(entries[0]!.id);
    await start().flush();
    expect(await stored()).toEqual([70, 72]);
    for (const { compartment } of (await chart()).hits) expect(compartment.generation).toBeGreaterThan(0);
  });

  it('stores a new version of an entry that the patient has corrected', async () => {
    const { network, maria, alice, patient, start, pulse, chart, stored } = await scene();
    const correction = (value: number, amends) => ({
      patient,
      records: [{ ...pulse(value).records[0]!, amends }],
    });
    await maria.records.upload(correction(71, (await alice.records.upload(pulse(70)))[0]));
    const hit = (await chart()).hits.find(({ upheld }) => upheld);
    network.tampering = { isStopped: true };
    await start().save(correction(72, hit));
    network.tampering = {};
    await start().flush();
    expect(await stored()).toEqual([72]);
  });

  it("judges an entry by the patient's limits once the node is back", async () => {
    const { network, alice, patient, offlineStore, pulse } = await scene();
    await alice.alerts.setLimits(patient, { limits: { '8867-4': { low: 50, high: 90 } } });
    let wire: typeof fetch = () => Promise.reject(new TypeError('offline'));
    const { outbox } = network.clientOver(alice.keys, (...args) => wire(...args), 0, { offlineStore });
    expect(await outbox.save(pulse(95))).toMatchObject({ isUnchecked: true });
    network.tampering = { isStopped: true };
    wire = network.fetchOf();
    await outbox.flush();
    expect(await outbox.list()).toMatchObject([{ isUrgent: true }]);
  });

  it('forgets the refusal of an entry that is saved again', async () => {
    const { network, bob, offlineStore, start, pulse } = await scene();
    const { outbox } = network.clientOver(bob.keys, () => Promise.reject(new TypeError('offline')), 0, {
      offlineStore,
    });
    for (let round = 0; round < 2; round += 1) {
      await start(bob.keys).flush();
      await outbox.save({ ...pulse(70), key: 'form 1' });
    }
    expect(await outbox.list()).toMatchObject([{ refusal: null }]);
  });

  it('never reports an entry as pending unless it is saved on disk', async () => {
    const { network, alice, offlineStore, start, pulse } = await scene();
    network.tampering = { isStopped: true };
    const { patient, records } = pulse(70);
    const large = { patient, records: [{ ...records[0]!, resource: new Uint8Array(300_000) }] };
    expect(await failureCode(start().save(large))).toBe('no-quorum');
    expect(await failureCode(alice.outbox.save(pulse(70)))).toBe('no-quorum');
    offlineStore.put = () => Promise.reject(new Error('disk full'));
    expect(await failureCode(start().save(pulse(70)))).toBe('no-quorum');
    expect(await failureCode(start().discard('../other'))).toBe('input-invalid');
  });
});

it('a chart opens without the records that the node cannot fetch, and lists them', async () => {
  const { network, maria, pulse, chart, stored } = await scene();
  await maria.records.upload(pulse(70));
  const [lost] = await maria.records.upload(pulse(71));
  network.blocks.delete(String(lost!.header));
  const found = await chart();
  expect(found).toMatchObject({ complete: false, unavailable: [{ recordId: lost!.recordId }] });
  expect(await stored()).toEqual([70]);
  expect(await failureCode(maria.records.openAll(found.unavailable!))).toBe('block-unavailable');
});

it('the medicine form includes an allergy that is still in the outbox', async () => {
  const { network, alice, offlineStore, ...rest } = await scene();
  const [context, patient] = [
    benchWorkerContext(network.client(alice.keys, { offlineStore })),
    toHex(rest.patient),
  ];
  const entry = {
    kind: 'allergy',
    name: 'Penicillin',
    detail: '',
    severity: '',
    since: '',
    isOver: false,
    note: '',
    isNone: false,
  } as const;
  network.tampering = { isStopped: true };
  expect(await saveEntry(context, { patient, record: '', entry })).toHaveProperty('pending');
  expect(JSON.stringify(await listAllergens(context, { patient }))).toContain('Penicillin');
});
