/**
 * Measures a recall over small charts on the in-memory network: a first run on a new device, which has no list of patients,
 * and a second after ten charts have changed. The processor times include the work of the nodes.
 *
 * `node tests/bench/client/recall.ts [charts, ...]`
 */
import assert from 'node:assert';
import type { PhrClient } from '#client/sdk';
import { useNetworkDate } from '../../unit/sdk/scale/network-date.ts';
import { condition, DIABETIC_EVERY } from '../../unit/sdk/scale/recall-practice.ts';
import { openRecallPractice } from '../../unit/sdk/scale/saved-worlds.ts';

const QUERY = { condition: 'diabetes', test: 'HbA1c', above: 64, unit: 'mmol/mol', olderThanMonths: 6 };
const CHANGED = 10;
const WARM_UP_CHARTS = 20;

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

async function measurePractice(charts: number): Promise<void> {
  const { network, patients } = await openRecallPractice(charts);
  using _ = useNetworkDate(network);
  // A network that was just loaded builds its record logs for the first reader. Running nodes have them already.
  const gp = network.client(network.person('gp'));
  await gp.chart({ patient: patients[0] }).search({ type: 'Condition' });
  const doctor = network.client(network.person('partner'));
  await measure('first', doctor, charts);
  for (const patient of patients.slice(-CHANGED)) await gp.createResource(condition('J45'), { patient });
  await measure('again', doctor, CHANGED);
}

// The first practice also pays for loading the sources of the SDK and the nodes.
await measurePractice(WARM_UP_CHARTS);
for (const charts of process.argv.length > 2 ? process.argv.slice(2).map(Number) : [200, 2_000])
  await measurePractice(charts);
