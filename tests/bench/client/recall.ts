/**
 * Measures a recall over small charts on the in-memory network: the list of patients on a new device, a first run, and a
 * second after ten charts have changed. The processor times include the work of the nodes.
 *
 * `node tests/bench/client/recall.ts [charts, ascending]`
 */
import assert from 'node:assert';
import { DAY_MS } from '#base';
import { resourceRecord, type PhrClient } from '#client/sdk';
import { World } from '../../sim/lifetimes/world.ts';
import { coded, observation, part } from '../../unit/clinical/results.ts';

const QUERY = { condition: 'diabetes', test: 'HbA1c', above: 64, unit: 'mmol/mol', olderThanMonths: 6 };
/** One patient in ten has diabetes, and half of those are due. */
const DIABETIC_EVERY = 10;
const CHANGED = 10;

const world = await World.open();
const gp = await world.as('gp');
const team = await world.team('practice');
const patients: Uint8Array[] = [];

const condition = (code: string) => ({
  resourceType: 'Condition',
  code: coded('http://hl7.org/fhir/sid/icd-10', code),
});
const a1c = (value: number, days: number) =>
  observation(part('59261-8', [value, 'mmol/mol']), {
    effectiveDateTime: new Date(world.now - days * DAY_MS).toISOString(),
  });

async function addChart(i: number): Promise<void> {
  const profile = { given: 'Pat', family: `Family${i}`, birthDate: '1961-04-12', contact: '555 0100' };
  const { patient } = await gp.cards.enrol({ profile, team, emergency: false, identifiers: [] });
  const diagnosis = condition(i % DIABETIC_EVERY === 0 ? 'E11.9' : 'I10');
  const resources = [diagnosis, a1c(50, 300), a1c(i % (2 * DIABETIC_EVERY) === 0 ? 70 : 50, 100)];
  await gp.records.upload({ patient, records: resources.map((one) => resourceRecord(one)) });
  patients.push(patient);
}

const processorSeconds = (since: NodeJS.CpuUsage): number => {
  const { user, system } = process.cpuUsage(since);
  return Math.round((user + system) / 1e4) / 100;
};

async function measure(run: string, doctor: PhrClient, changed: number): Promise<void> {
  const start = process.cpuUsage();
  let firstRow: number | undefined;
  const { rows, opened, total, complete } = await doctor.recall(QUERY, {
    onPartial: (list) => (firstRow ??= list.rows.length > 0 ? processorSeconds(start) : undefined),
  });
  assert(complete && rows.length === Math.ceil(total / DIABETIC_EVERY / 2));
  console.log({ run, charts: total, opened, rows: rows.length, firstRow, seconds: processorSeconds(start) });
  assert.equal(opened, changed);
}

for (const charts of process.argv.length > 2 ? process.argv.slice(2).map(Number) : [200, 2_000]) {
  const start = process.cpuUsage();
  while (patients.length < charts) await addChart(patients.length);
  console.log({ charts, setUpSeconds: processorSeconds(start) });
  const doctor = await world.fresh('partner');
  const listing = process.cpuUsage();
  await doctor.patients();
  console.log({ run: 'list of patients', seconds: processorSeconds(listing) });
  await measure('first', doctor, charts);
  for (const patient of patients.slice(-CHANGED)) await gp.createResource(condition('J45'), { patient });
  await measure('again', doctor, CHANGED);
}
