import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { decodeBlock } from '#consensus';
import { decodeTransaction, readLimits, readNotices, NOTICES_MAX, STATE } from '#consensus/ledger';
import { at, HEART_RATE, LOINC, measure, measureBloodPressure } from '#client/clinical';
import { deviceAnswer, resourceRecord, type PhrClient } from '#client/sdk';
import { readOpenAlert, signMailReport } from '../../../node/services/open-alerts.ts';
import { failureCode, NOVEMBER, openClinic, registerAndApprove, type Clinic } from './support/clinic.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

async function ward(rules?: number) {
  const clinic = await openClinic(rules);
  const { network, maria } = clinic;
  const patient = maria.keys.id;
  const context = (agoMs: number) => ({
    subject: 'Patient/1',
    effective: new Date(network.timeMs - agoMs).toISOString(),
  });
  return {
    ...clinic,
    patient,
    context,
    get: (key: Uint8Array) => network.state.get(key),
    pulse: (value: number, agoMs = 0) => measure(HEART_RATE, { value }, context(agoMs)),
    share: async (delegate: PhrClient, more: object = {}) => {
      const terms = { patient, categories: ['vital-signs'], expiresAtMs: network.timeMs + 9 * DAY_MS };
      return (await maria.sharing.grant({ ...terms, delegate: delegate.keys.id, includeNew: true, ...more }))
        .grant;
    },
  };
}

async function enrol({ network, maria }: Clinic, name: string, category = 'vital-signs'): Promise<PhrClient> {
  const keys = network.person(name);
  const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient: maria.keys.id }, keys);
  await maria.care.enrolDevice({ ...answer, categories: [category], months: [NOVEMBER] });
  return network.client(keys);
}

const valuesOf = async (client: PhrClient, query: Parameters<PhrClient['alerts']['list']>[0]) =>
  (await client.alerts.list(query)).alerts.map(({ resource }) => at(resource, 'valueQuantity', 'value'));

const labResult = (more: object) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ code: 'laboratory' }] }],
  effectiveDateTime: '2026-11-22T07:00:00Z',
  ...more,
});

describe('an urgent value', () => {
  it('is not said to reach a delegate whose institution has left', async () => {
    const { network, maria, alice, bob, patient, get, share } = await ward();
    await share(bob);
    expect((await maria.alerts.notices(patient)).responders).toEqual([alice.keys.id, bob.keys.id]);
    const { id } = network.nodes[1]!;
    const left = STATE.institution.encode({
      ...STATE.institution.read(get, id)!,
      untilHeight: network.height,
    });
    network.state = network.state.with([[STATE.institution.key(id), left]]);
    network.commit([]);
    await maria.alerts.setNotices(patient, true);
    expect((await maria.alerts.notices(patient)).responders).toEqual([alice.keys.id]);
  });

  it('consecutive urgent readings raise one alert, which shows the worst value and stays until a doctor acknowledges it', async () => {
    const { network, maria, alice, patient, pulse } = await ward();
    const records = [72, 140, 192, 150].map((value) => resourceRecord(pulse(value)));
    await maria.records.upload({ patient, records });
    network.timeMs += 400 * DAY_MS;
    const { alerts, complete } = await alice.alerts.list({ patient });
    expect(complete).toBe(true);
    expect(alerts).toMatchObject([{ resource: { valueQuantity: { value: 192 } }, acknowledgement: null }]);
    expect(alerts[0]?.hits).toHaveLength(3);
    await alice.alerts.acknowledge(
      patient,
      alerts[0]!.hits.map(({ recordId }) => recordId),
    );
    expect(await valuesOf(alice, { patient })).toEqual([]);
    const seen = await maria.alerts.list({ patient, acknowledgedSinceMs: 0 });
    expect(seen.alerts).toMatchObject([
      { acknowledgement: { doctor: alice.keys.id, timeMs: network.timeMs } },
    ]);
    expect((await maria.audit.whoHasSeen(patient)).lines.at(-1)).toMatchObject({ kind: 'alert.acknowledge' });
  });

  it('text results that a laboratory flagged as critical raise an alert, but historical values and other people’s values do not', async () => {
    const { maria, alice, patient, pulse, context } = await ward();
    const culture = labResult({
      code: { text: 'Blood culture' },
      valueCodeableConcept: { text: 'MRSA' },
      interpretation: [{ coding: [{ code: 'AA' }] }],
    });
    const potassium = labResult({
      code: { coding: [{ system: LOINC, code: '2823-3' }] },
      valueQuantity: { value: 7.2, unit: 'mmol/L' },
    });
    const report = {
      ...labResult({ code: { text: 'Panel' } }),
      resourceType: 'DiagnosticReport',
      contained: [potassium],
    };
    const pressure = measureBloodPressure({ value: 215 }, { value: 125 }, context(0));
    const silent = [
      pulse(192, 8 * DAY_MS),
      { ...pulse(192), status: 'entered-in-error' },
      { ...pulse(150), focus: [{ display: 'Fetus' }] },
    ];
    const records = [culture, report, pressure, ...silent].map((resource) => resourceRecord(resource));
    await maria.records.uploadOnce({ patient, records });
    const { alerts } = await alice.alerts.list({ patient });
    expect(alerts.map(({ resource }) => resource)).toEqual([pressure, expect.anything(), expect.anything()]);
    expect(alerts.map(({ resource }) => resource)).toEqual(expect.arrayContaining([culture, potassium]));
  });

  it('every writer checks values against the doctor’s limits, including a device that is enrolled later', async () => {
    const clinic = await ward();
    const { maria, alice, patient, pulse } = clinic;
    const early = await enrol(clinic, 'early watch');
    await early.createResource(pulse(115), { patient });
    await alice.alerts.setLimits(patient, { limits: { '8867-4': { low: 30, high: 110 } } });
    const late = await enrol(clinic, 'late watch');
    for (const writer of [maria, alice, early, late]) {
      await writer.createResource(pulse(115), { patient });
      await writer.createResource(pulse(35), { patient });
    }
    const { alerts } = await alice.alerts.list({ patient });
    expect(alerts.map(({ hits }) => hits.map(({ writer }) => toHex(writer)))).toEqual([
      [maria, alice, early, late].map(({ keys }) => toHex(keys.id)),
    ]);
    expect((await maria.alerts.limits(patient)).unreached).toEqual([]);
  });

  it('a child’s values are checked against the limits for her age, and the size of a device’s box reveals neither age nor limits', async () => {
    const clinic = await ward();
    const { network, maria, alice, patient, pulse, get } = clinic;
    const boxBytes = (): number =>
      network.blocks.get(readLimits(get, patient)!.boxes[0]!.box.toString())!.length;
    const watch = await enrol(clinic, 'watch');
    const plain = boxBytes();
    await maria.createResource({ resourceType: 'Patient', birthDate: '2026-05-01' });
    await alice.alerts.setLimits(patient, { limits: { '2708-6': { low: 85, high: null } } });
    expect(boxBytes()).toBe(plain);
    for (const value of [150, 55]) await watch.createResource(pulse(value), { patient });
    expect(await valuesOf(alice, { patient })).toEqual([55]);
  });

  it('urgent values are listed even under rules versions without alerts, and no new transaction kind is sent', async () => {
    const clinic = await ward(3);
    const { alice, patient, pulse } = clinic;
    await (await enrol(clinic, 'watch')).createResource(pulse(192), { patient });
    expect(await valuesOf(alice, { patient })).toEqual([192]);
    expect(await failureCode(alice.alerts.setLimits(patient, { limits: {} }))).toBe('no-access');
    expect(clinic.network.refusals).toEqual([]);
  });
});

describe('an alert notice', () => {
  it('reaches the ledger only with the patient’s consent, and only a limited number of times', async () => {
    const { network, maria, alice, patient, pulse, get } = await ward();
    const marked = (): number =>
      network.chain
        .flatMap(({ block }) => decodeBlock(block).transactions)
        .filter((wire) => 'urgent' in decodeTransaction(wire).transaction.body).length;
    await maria.createResource(pulse(192));
    expect(marked()).toBe(0);
    expect(await failureCode(alice.alerts.setNotices(patient, true))).toBe('not-permitted');
    await maria.alerts.setNotices(patient, true);
    await maria.createResource(pulse(72));
    expect(marked()).toBe(0);
    const records = Array.from({ length: 40 }, (_, i) => resourceRecord(pulse(140 + i)));
    await maria.records.upload({ patient, records });
    expect(readNotices(get, patient).open).toHaveLength(NOTICES_MAX);
    await maria.alerts.setNotices(patient, false);
    expect(readNotices(get, patient).open).toEqual([]);
  });

  it('each doctor’s own node emails the alert until it is acknowledged or erased, and the patient sees the node’s report', async () => {
    const { network, maria, alice, bob, patient, pulse, get, share } = await ward();
    await share(bob);
    await share(await registerAndApprove(network, 'rita', 'researcher', 1));
    await maria.alerts.setNotices(patient, true);
    const { recordId } = await maria.createResource(pulse(192));
    const alertAt = (node: number) =>
      readOpenAlert(
        { get, nodeId: network.nodes[node]!.id, nowMs: network.timeMs, height: network.height },
        patient,
      );
    expect([0, 1, 2].map((node) => alertAt(node)?.doctors)).toEqual([[alice.keys.id], [bob.keys.id], []]);
    const report = (node: number, doctor: PhrClient) => {
      const signer = { backend: network.backend, chainId: network.chainId, keys: network.nodes[node]! };
      return network.commit([
        signMailReport(signer, { get, height: network.height }, { patient, doctors: [doctor.keys.id] }),
      ]);
    };
    expect(report(0, bob)?.code).toBe('other-institution');
    expect(report(1, bob)).toBeUndefined();
    expect(await maria.alerts.notices(patient)).toMatchObject({
      responders: [alice.keys.id, bob.keys.id],
      mailed: [{ doctor: bob.keys.id }],
    });
    await expect(bob.alerts.acknowledge(patient, [recordId])).rejects.toMatchObject({
      reason: 'not-permitted',
    });
    expect(alertAt(0)).toBeDefined();
    await alice.alerts.acknowledge(patient, [recordId]);
    expect(alertAt(0)).toBeUndefined();
    const typo = await maria.createResource(pulse(182));
    expect((await maria.alerts.notices(patient)).mailed).toEqual([]);
    await maria.submit('record.erase', { patient, records: [typo.recordId] });
    expect(alertAt(0)).toBeUndefined();
  });
});

describe('an alert', () => {
  it('can also be seen and acknowledged by a covering doctor, but not by anyone else', async () => {
    const clinic = await ward();
    const { network, maria, bob, administrators, patient, pulse, share } = clinic;
    const watch = await enrol(clinic, 'watch');
    const [stranger, former, adviser] = [
      await registerAndApprove(network, 'stranger', 'doctor'),
      await registerAndApprove(network, 'former', 'doctor'),
      await registerAndApprove(network, 'adviser', 'doctor'),
    ] as const;
    const researcher = await registerAndApprove(network, 'rita', 'researcher');
    const tom = await registerAndApprove(network, 'tom', 'patient');
    const [grant, revoked] = [await share(bob), await share(former)];
    await maria.sharing.revoke(revoked);
    await share(adviser, { includeNew: false });
    await share(researcher);
    const { recordId } = await watch.createResource(pulse(192), { patient });
    const refusals: string[] = [];
    for (const who of [stranger, former, adviser, researcher, maria, watch, administrators[0]!, tom])
      refusals.push(await failureCode(who.alerts.acknowledge(patient, [recordId])));
    expect(refusals).toEqual([
      ...Array(3).fill('not-permitted'),
      ...Array(4).fill('role-not-allowed'),
      'forbidden',
    ]);
    for (const who of [stranger, watch])
      expect(await failureCode(who.alerts.list({ patient }))).toBe('no-access');
    expect(await failureCode(tom.alerts.list({ patient }))).toBe('forbidden');
    expect(await failureCode(former.alerts.list({ grant: revoked }))).toBe('grant-revoked');
    expect(await failureCode(stranger.createResource(pulse(192), { patient }))).toBe('no-access');
    await maria.submit('grant.treat', { grant });
    const others = await tom.createResource(pulse(192));
    expect(await failureCode(bob.alerts.acknowledge(patient, [others.recordId]))).toBe('other-patient');
    expect(await valuesOf(bob, { grant })).toEqual([192]);
    await bob.alerts.acknowledge(patient, [recordId]);
    await clinic.alice.alerts.acknowledge(patient, [recordId]);
    expect(await maria.alerts.acknowledgements([recordId])).toMatchObject([{ doctor: bob.keys.id }]);
  });

  it('only a doctor with the keys can change the alert limits, and the limits cannot be rolled back', async () => {
    const { maria, alice, bob, patient, get } = await ward();
    const limits = { '8867-4': { low: 50, high: 100 } };
    for (const who of [maria, bob])
      expect(await failureCode(who.alerts.setLimits(patient, { limits }))).toBe('no-access');
    const crossed = { limits: { '8867-4': { low: 100, high: 50 } } };
    expect(await failureCode(alice.alerts.setLimits(patient, crossed))).toBe('input-invalid');
    await alice.alerts.setLimits(patient, { limits });
    const { record } = readLimits(get, patient)!;
    await alice.alerts.setLimits(patient, { limits: {} });
    for (const [who, named] of [
      [alice, record],
      [maria, record],
      [maria, null],
    ] as const) {
      const body = { patient, record: named, silenceHours: null, boxes: [] };
      expect(await failureCode(who.submit('alert.limits', body))).toBe('not-permitted');
    }
    expect((await maria.alerts.limits(patient)).limits).toEqual({});
  });
});

describe('a silent device', () => {
  it('a device that stops writing is listed until the warning is acknowledged or it writes again, but a laboratory is not', async () => {
    const clinic = await ward();
    const { network, alice, bob, patient, pulse, share } = clinic;
    const [watch, laboratory] = [
      await enrol(clinic, 'watch'),
      await enrol(clinic, 'laboratory', 'laboratory'),
    ];
    const grant = await share(bob);
    const { recordId } = await watch.createResource(pulse(192), { patient });
    await laboratory.createResource(labResult({ code: { text: 'CRP' } }), { patient });
    await alice.alerts.acknowledge(patient, [recordId]);
    const silent = async () =>
      [await alice.alerts.silentDevices({ patient }), await bob.alerts.silentDevices({ grant })].map(
        (found) => found.silent.map(({ device }) => device),
      );
    expect(await silent()).toEqual([[], []]);
    network.timeMs += 13 * HOUR_MS;
    expect(await silent()).toEqual([[watch.keys.id], [watch.keys.id]]);
    await alice.alerts.acknowledge(patient, [recordId]);
    expect(await silent()).toEqual([[], []]);
    await watch.createResource(pulse(70), { patient });
    await alice.alerts.setLimits(patient, { limits: {}, silenceHours: 24 });
    network.timeMs += 13 * HOUR_MS;
    expect(await silent()).toEqual([[], []]);
    network.timeMs += 12 * HOUR_MS;
    expect(await silent()).toEqual([[watch.keys.id], [watch.keys.id]]);
  });
});
