/** Builds one patient's chart as it really arises: from a large import, a laboratory's messages or a wearable. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { monthAt, monthsBetween } from '#client/clinical';
import { enrolGateway, Gateway, openGatewayEnrolment, SourceSecrets } from '#servers/gateway';
import { encodeEnrolmentCode, inviteDevice, readDeviceAnswer, type PhrClient } from '#client/sdk';
import { hl7Time, message, msh, obr, obx, pid } from '../../servers/hl7/messages.ts';
import type { FakeNetwork } from '../support/fake-network.ts';
import { wait } from '../support/region.ts';
import { useNetworkDate } from './network-date.ts';
import { ALLERGEN, clientOf, FAMILY_NAME, openInstitutions, type RealisticWorld } from './realistic-world.ts';

/** No result has a range, so a first screen also opens each test's newest results to borrow one. */
const PANEL = [
  ['2951-2^Sodium', 139],
  ['2823-3^Potassium', 4.1],
  ['2075-0^Chloride', 101],
  ['22664-7^Urea', 5],
  ['2000-8^Calcium', 2.3],
  ['14749-6^Glucose', 5.2],
  ['1963-8^Bicarbonate', 24],
  ['14879-1^Phosphate', 1.1],
] as const;

/** Older days of a wearable get few readings, which saves building time. No measured job opens them. */
const DENSE_DAYS = 62;

/** Each kind of chart, with its full size and a word that its owner searches for. */
export const GROWN_CHARTS = {
  imported: { fill: importVisits, size: 800, unit: 'visits', word: 'transfusion' },
  hl7: { fill: sendPanels, size: 60, unit: 'panels', word: 'sodium' },
  wearable: { fill: wearWatch, size: 365, unit: 'days', word: ALLERGEN },
} as const;
export type GrownChart = keyof typeof GROWN_CHARTS;

export async function buildGrownChart(kind: GrownChart, size: number): Promise<RealisticWorld> {
  const { network, ward, register } = await openInstitutions({});
  using _ = useNetworkDate(network);
  const owner = await register(0);
  await owner.createResource({ resourceType: 'AllergyIntolerance', code: { text: ALLERGEN } });
  await owner.emergencies.allow(owner.keys.id);
  await GROWN_CHARTS[kind].fill(network, owner, size);
  return { network, ward, patients: [owner.keys.id] };
}

/** Weekly visits, each with a procedure, a note, and a prescription that the next visit stops. */
async function importVisits(network: FakeNetwork, owner: PhrClient, visits: number): Promise<void> {
  const name = [{ family: `${FAMILY_NAME}0`, given: ['Marta'] }];
  const resources = Array.from({ length: visits }, (_, i) => {
    const date = new Date(network.timeMs - i * 7 * DAY_MS).toISOString();
    const [drug, procedure] = ['Ramipril 5 mg', i % 35 === 34 ? 'Transfusion' : 'Dialysis'];
    const data = btoa(`Visit ${i}. ${'No complaints today. '.repeat(100)}`);
    return [
      {
        resourceType: 'MedicationRequest',
        status: i === 0 ? 'active' : 'stopped',
        intent: 'order',
        authoredOn: date,
        medicationCodeableConcept: { text: drug },
      },
      { resourceType: 'Procedure', status: 'completed', performedDateTime: date, code: { text: procedure } },
      {
        resourceType: 'DocumentReference',
        status: 'current',
        date,
        content: [{ attachment: { contentType: 'text/plain', data } }],
      },
    ].map((one) => ({ ...one, id: `v${i}`, subject: { reference: 'Patient/marta' } }));
  });
  const entry = [
    { resourceType: 'Patient', id: 'marta', name, birthDate: '1950-04-12' },
    ...resources.flat(),
  ].map((resource) => ({
    fullUrl: `https://clinic.example/${resource.resourceType}/${resource.id}`,
    resource,
  }));
  const bundle = JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry });
  await owner.chart().import(new File([bundle], 'clinic.json'), {});
}

/** Three HL7 panels a day. Each is imported on its own, with the converter and the auditing of the hospital's feed. */
async function sendPanels(network: FakeNetwork, owner: PhrClient, panels: number): Promise<void> {
  const chart = clientOf(network, 'gp').chart({ patient: owner.keys.id });
  for (let n = 0; n < panels; n += 1) {
    wait(network, 8 * HOUR_MS);
    const time = `${hl7Time(network.timeMs - HOUR_MS)}+0000`;
    const text = message(
      msh({ 7: time, 9: 'ORU^R01', 10: `M${n}` }),
      pid('Marta', { 5: `${FAMILY_NAME}0^Marta`, 7: '19500412' }),
      obr({ 3: `L${n}`, 7: time, 25: 'F' }),
      ...PANEL.map(([code, value], i) => obx({ 1: `${i + 1}`, 3: `${code}^LN`, 5: `${value}` })),
    );
    const report = await chart.import(new File([text], `${n}.hl7`), { reports: 'on-disclosure' });
    assert.ok(report.stored > PANEL.length, JSON.stringify(report));
  }
}

/** A heart rate and an oxygen saturation every minute, through the real gateway. */
async function wearWatch(network: FakeNetwork, owner: PhrClient, days: number): Promise<void> {
  wait(network, DAY_MS - (network.timeMs % DAY_MS) + 3 * HOUR_MS);
  using folder = mkdtempDisposableSync(join(tmpdir(), 'gateway-'));
  const [{ backend, timeMs: nowMs }, fetchNode] = [network, network.fetchOf()];
  const place = { backend, directory: folder.path, passphrase: 'a gateway in the hall' };
  const node = { nodeId: network.nodes[0]!.id, nodeUrl: 'https://node.test' };
  const code = inviteDevice(backend, { patient: owner.keys.id, chainId: owner.chainId, ...node, nowMs });
  const answer = await enrolGateway({ ...place, code: encodeEnrolmentCode(code), nowMs, fetch: fetchNode });
  await owner.care.enrolDevice({
    ...readDeviceAnswer(backend, { code, answer, nowMs }),
    categories: ['vital-signs'],
    months: monthsBetween(monthAt(nowMs), monthAt(nowMs + (days + 60) * DAY_MS)),
  });
  const enrolment = await openGatewayEnrolment(place);
  const gateway = new Gateway({
    enrolments: [enrolment],
    backend,
    port: 0,
    segmentMs: 2 * MINUTE_MS,
    quietMs: 6 * HOUR_MS,
    graceMs: MINUTE_MS,
    fetch: fetchNode,
    clock: { wall: () => network.timeMs, monotonic: () => network.timeMs - nowMs },
  });
  const url = `http://127.0.0.1:${await gateway.start()}/v1/readings`;
  const secret = new SourceSecrets(enrolment.keys.root).secretOf('watch');
  const headers = { 'phr-source': 'watch', authorization: `Bearer ${secret}` };
  try {
    for (let [day, n] = [0, 0]; day < days; day += 1) {
      const startMs = network.timeMs;
      wait(network, DAY_MS - 3000);
      const readings = Array.from({ length: days - day <= DENSE_DAYS ? 2880 : 8 }, (_, i) => ({
        n: (n += 1),
        timeMs: startMs + Math.floor(i / 2) * MINUTE_MS,
        ...(i % 2 === 0
          ? { code: '8867-4', value: 64 + (n % 17) }
          : { code: '59408-5', value: 96 + (n % 3) }),
      }));
      while (readings.length > 0) {
        const body = JSON.stringify({ readings: readings.splice(0, 960) });
        const response = await fetch(url, { method: 'POST', headers, body });
        assert.ok(response.ok, await response.text());
      }
      gateway.segmentDue();
      gateway.compact();
      while (gateway.status().waiting > 0) await setTimeout(4);
    }
  } finally {
    await gateway.stop();
  }
}
