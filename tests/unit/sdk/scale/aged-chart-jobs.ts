/** A doctor's daily jobs on a chart of aged-charts.ts. Each checks its result, because a page that shows too little would look cheap. */
import assert from 'node:assert/strict';
import { toHex } from '#crypto';
import { DAY_MS, wait } from '../support/region.ts';
import { pulseRecord } from './aged-charts.ts';
import { MeteredBrowser, type WorkerCall } from './metered-browser.ts';
import { useNetworkDate } from './network-date.ts';
import { countIn, giveShare, showChart, showHome } from './page-calls.ts';
import type { MeasuredJobs } from './page-jobs.ts';
import { clientOf, type RealisticWorld } from './realistic-world.ts';
import { surround } from './surroundings.ts';

/** @param isReviewed false leaves the results of the chart's first years on the doctor's worklist */
export async function* agedChartJobs(world: RealisticWorld, { isReviewed = true } = {}): MeasuredJobs {
  const { network, patients } = await surround(world);
  using _ = useNetworkDate(network);
  const id = patients[0]!;
  const patient = toHex(id);
  const owner = network.client(network.person('patient 0'));
  const showWholeHome = async (call: WorkerCall): Promise<void> =>
    assert.equal(countIn(await showHome(call), '"isWhole":true'), 1, 'the worklist is incomplete');
  const jobs: Record<string, (call: WorkerCall, round: number) => Promise<unknown>> = {
    Home: showWholeHome,
    'first screen': (call) => showChart(call, patient),
    note: (call, round) =>
      call('doctor.addNote', { patient, title: 'Round', text: `Walked ${round} miles.` }),
    share(call, round) {
      const delegate = toHex(network.person(round === 0 ? 'colleague' : 'rescuer').id);
      return giveShare(call, { patient, delegate, preset: 'opinion' });
    },
  };

  if (isReviewed) {
    const { alerts } = clientOf(network, 'gp');
    const { hits } = await alerts.toReview({ patient: id });
    await alerts.acknowledge(
      id,
      hits.map(({ recordId }) => recordId),
    );
  }
  // The doctor has used her desk's browser all along, so nothing below happens for the first time ever.
  const desk = new MeteredBrowser(network, 'gp');
  await desk.measure((call) => showChart(call, patient));
  await desk.measure(showWholeHome);
  for (const [job, run] of Object.entries(jobs))
    for (const [round, when] of ['after a lock', 'on a new device'].entries()) {
      if (job === 'Home') {
        wait(network, DAY_MS);
        await owner.records.upload({ patient: id, records: [pulseRecord(id, 1_000 + round)] });
      }
      desk.lock();
      const browser = round === 0 ? desk : new MeteredBrowser(network, 'gp');
      yield [`${job} ${when}`, await browser.measure((call) => run(call, round))];
    }
}
