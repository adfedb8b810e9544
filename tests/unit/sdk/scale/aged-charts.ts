/**
 * Ages the ordinary chart along one axis at a time. Each axis has the events of a busy patient's year: one who is in
 * hospital twice, and whom her practice monitors in between.
 */
import assert from 'node:assert/strict';
import { toHex } from '#crypto';
import { CATEGORIES, messageResource, monthsBetween } from '#client/clinical';
import { resourceRecord, type PhrClient, type UploadRecord } from '#client/sdk';
import { registerAndApprove } from '../support/clinic.ts';
import { DAY_MS, wait } from '../support/region.ts';
import { addAuditLines } from './audit-lines.ts';
import { DirectWriter } from './direct-writer.ts';
import { useNetworkDate } from './network-date.ts';
import { clientOf, type RealisticWorld } from './realistic-world.ts';
import { stayRecord } from './stay-records.ts';
import { addWithoutJobs } from '../../../support/jobless-staff.ts';

const YEAR_MS = 365 * DAY_MS;
/** The openings whose audit lines share a block, which saves building time. */
const OPENINGS_A_BLOCK = 20;
const LINES_AN_OPENING = 5;
/** Enough for eight results of each test, so that no first screen searches the history for a range to borrow. */
const LAST_VISIT_RECORDS = 40;

/** Every twentieth record of a stay is a pulse. */
export const pulseRecord = (patient: Uint8Array, n: number): UploadRecord =>
  stayRecord(patient, 20 * n, Date.now());

interface Ageing extends Omit<RealisticWorld, 'patients'> {
  readonly patient: Uint8Array;
  readonly owner: PhrClient;
  readonly gp: PhrClient;
  /** Runs `event` this many times, spread evenly over the years. */
  readonly spread: (count: number, event: (i: number) => Promise<unknown>) => Promise<void>;
}

export const AXES = {
  'idle years': { aYear: 1, add: ({ spread }, count) => spread(count, async () => {}) },
  openings: { aYear: 300, add: addOpenings },
  'ended shares': { aYear: 6, add: addEndedShares },
  messages: { aYear: 100, add: addMessages },
  'acknowledged alerts': { aYear: 50, add: addAlerts },
  corrections: { aYear: 30, add: addCorrections },
  erasures: { aYear: 10, add: addErasures },
  'changes of keys': {
    aYear: 12,
    add: ({ spread, gp, patient }, count) => spread(count, () => gp.care.startGeneration(patient)),
  },
  'former writers': { aYear: 20, add: addWriters },
} satisfies Record<string, { aYear: number; add(chart: Ageing, count: number): Promise<void> }>;

export type Axis = keyof typeof AXES;

/** Ages the first chart of a world, and ends with a visit, so that every first screen has the same recent values. */
export async function ageChart(world: RealisticWorld, axis: Axis, years: number): Promise<RealisticWorld> {
  const { network, ward } = world;
  using _ = useNetworkDate(network);
  const patient = world.patients[0]!;
  const startMs = network.timeMs;
  const owner = network.client(network.person('patient 0'));
  const gp = clientOf(network, 'gp');
  const timeAt = (part: number): number =>
    Math.max(network.timeMs, Math.round(startMs + part * years * YEAR_MS));
  const spread: Ageing['spread'] = async (count, event) => {
    for (let i = 0; i < count; i += 1) {
      network.timeMs = timeAt((i + 0.5) / count);
      await event(i);
      network.requests.length = 0;
    }
  };
  await gp.care.renewKeys(patient);
  await AXES[axis].add({ network, ward, patient, owner, gp, spread }, AXES[axis].aYear * years);
  wait(network, timeAt(1) - network.timeMs);
  const records = Array.from({ length: LAST_VISIT_RECORDS }, (_one, i) =>
    stayRecord(patient, 1_000 + i, Date.now()),
  );
  await gp.records.upload({ patient, records });
  return world;
}

/** Commits the audit lines of openings, without reading anything. */
async function addOpenings({ network, patient, gp, spread }: Ageing, count: number): Promise<void> {
  const { hits } = await gp.chart({ patient }).records.find({}, {});
  const records = hits.map(({ recordId }) => recordId);
  await spread(count / OPENINGS_A_BLOCK, async () => {
    addAuditLines(network, network.person('gp'), { patient, records }, LINES_AN_OPENING * OPENINGS_A_BLOCK);
    // As after a real opening. It renews the keys once their lines are too many to check.
    await gp.care.renewKeys(patient);
  });
}

/** Each has as many keys as a default share's grant. Every second one is revoked, and the others expire. */
async function addEndedShares({ network, patient, gp, spread }: Ageing, count: number): Promise<void> {
  const scope = { patient, categories: CATEGORIES.slice(0, 10), months: monthsBetween('2027-01', '2027-06') };
  const delegate = network.person('colleague').id;
  await spread(count, async (i) => {
    const { grant } = await gp.sharing.grant({ ...scope, delegate, expiresAtMs: Date.now() + 14 * DAY_MS });
    if (i % 2) await gp.submit('grant.revoke', { grant });
  });
}

/** The patient asks, and her doctor answers. */
async function addMessages({ network, patient, owner, gp, spread }: Ageing, count: number): Promise<void> {
  const [her, doctor] = [owner, gp].map(({ keys }) => ({
    party: { id: toHex(keys.id), type: keys === owner.keys ? 'Patient' : 'Practitioner', name: '' } as const,
    writer: new DirectWriter(network, keys, gp),
  }));
  await spread(count, async (i) => {
    const [from, to] = i % 2 ? [doctor!, her!] : [her!, doctor!];
    const message = messageResource({
      id: `m${i}`,
      subject: `Patient/${toHex(patient)}`,
      from: from.party,
      to: to.party,
      sent: new Date().toISOString(),
      ...(i % 2 ? { text: 'Take it with food.', answers: `m${i - 1}` } : { text: 'May I take it at night?' }),
    });
    await from.writer.write([{ patient, records: [resourceRecord(message)] }]);
  });
}

async function addAlerts({ patient, owner, gp, spread }: Ageing, count: number): Promise<void> {
  await spread(count, async (i) => {
    const pulse = JSON.parse(new TextDecoder().decode(pulseRecord(patient, 100 + i).resource));
    const records = [resourceRecord({ ...pulse, valueQuantity: { ...pulse.valueQuantity, value: 190 } })];
    const [record] = await owner.records.upload({ patient, records }, { summary: 'later' });
    assert.ok(record?.screening?.isUrgent, 'the value raised no alert');
    await gp.alerts.acknowledge(patient, [record.recordId]);
  });
}

/** Corrects the doctor's entries of every type in turn. */
async function addCorrections({ patient, gp, spread }: Ageing, count: number): Promise<void> {
  const chart = gp.chart({ patient });
  const { entries } = await chart.search();
  const own = entries.filter(({ resource }) => /^r\d+$/.test(String(resource.id)));
  const queue = own.map(({ id, resource }) => ({ id, resource }));
  await spread(count, async (i) => {
    const { id, resource } = queue[i]!;
    const language = i < own.length ? 'en' : 'en-GB';
    const { recordId } = await chart.update(id, { ...resource, language }, { summary: 'later' });
    queue.push({ id: recordId, resource });
  });
}

/** The patient adds an entry and erases it, so the chart shows what it showed before. */
async function addErasures({ patient, owner, spread }: Ageing, count: number): Promise<void> {
  const chart = owner.chart();
  await spread(count, async (i) => {
    const records = [stayRecord(patient, 2_000 + i, Date.now())];
    const [record] = await owner.records.upload({ patient, records }, { summary: 'later' });
    await chart.erase(record!);
  });
}

/** Each writes one pulse, all in one stay, so that the keys change no more often for more writers. */
async function addWriters({ network, ward, patient, owner }: Ageing, count: number): Promise<void> {
  const lead = clientOf(network, 'consultant');
  const staff = [];
  for (let i = 0; i < count; i += 1)
    staff.push((await registerAndApprove(network, `staff ${i}`, 'staff', 1)).keys);
  await addWithoutJobs(
    lead,
    ward,
    staff.map(({ id }) => id),
  );
  await lead.carePeriods.admit({ card: (await owner.cards.issue(patient)).card, team: ward });
  for (const [i, keys] of staff.entries()) {
    const records = [pulseRecord(patient, 100 + i)];
    await new DirectWriter(network, keys, lead).write([{ patient, records }]);
  }
  await lead.carePeriods.end(patient, ward);
}
