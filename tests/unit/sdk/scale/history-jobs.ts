/** Jobs that look into the whole history of the chart from `openHistory`, with its long letters and old results. */
import assert from 'node:assert/strict';
import { toHex } from '#crypto';
import type { Chart } from '#client/sdk';
import { MeteredBrowser, type WorkerCall } from './metered-browser.ts';
import { useNetworkDate } from './network-date.ts';
import { giveShare } from './page-calls.ts';
import type { MeasuredJobs } from './page-jobs.ts';
import type { RealisticWorld } from './realistic-world.ts';
import type { JobCost } from './sequence-meter.ts';
import { RARE_WORDS } from './stay-records.ts';

export const HISTORY_JOBS = { text: textJobs, latest: latestJobs };

const [FIRST_WORD = '', SECOND_WORD = ''] = RARE_WORDS.values();

/** A doctor searches for a word at the end of an old letter, and then for another one. */
async function* textJobs({ network, patients }: RealisticWorld): MeasuredJobs {
  using _ = useNetworkDate(network);
  const patient = toHex(patients[0]!);
  const search = (call: WorkerCall, word: string, isWhole = false) =>
    call('record.buildRecordList', { patient, keywords: [word], count: 60, isWhole });
  const searchAll = async (call: WorkerCall, word: string, isWhole?: boolean): Promise<void> => {
    const { rows, unsearched, isComplete } = await search(call, word, isWhole);
    assert.deepEqual([rows.length, unsearched, isComplete], [1, 0, true]);
  };
  yield [
    'search that opens at most 64 records',
    await new MeteredBrowser(network, 'gp').measure((call) => search(call, FIRST_WORD)),
  ];
  const gp = new MeteredBrowser(network, 'gp');
  yield [
    'search of all text',
    await gp.measure(async (call) => {
      // The button appears after the first search.
      await search(call, FIRST_WORD);
      await searchAll(call, FIRST_WORD, true);
    }),
  ];
  yield ['a second word', await withoutFetching(gp, (call) => searchAll(call, SECOND_WORD))];

  const program = new MeteredBrowser(network, 'gp');
  let chart: Chart | undefined;
  const searchSdk =
    (text: string): Job =>
    async (_call, client) => {
      chart ??= client.chart({ patient: patients[0]! });
      const { entries, complete } = await chart.search({ text, fullText: 'all' });
      assert.deepEqual([entries.length, complete], [1, true]);
    };
  yield ['search of all text with the SDK', await program.measure(searchSdk(FIRST_WORD))];
  yield ['a second word with the SDK', await withoutFetching(program, searchSdk(SECOND_WORD))];
}

type Job = Parameters<MeteredBrowser['measure']>[0];

async function withoutFetching(browser: MeteredBrowser, job: Job): Promise<JobCost> {
  const cost = await browser.measure(job);
  assert.equal(cost.blockReads, 0, 'records were fetched again');
  return cost;
}

/** The newest value of each measure, of which three are as old as the chart. Each reader is on a new device. */
async function* latestJobs({ network, patients }: RealisticWorld): MeasuredJobs {
  using _ = useNetworkDate(network);
  const patient = toHex(patients[0]!);
  const showLatest = (reader: 'gp' | 'colleague', share?: { grant: string }): Promise<JobCost> =>
    new MeteredBrowser(network, reader).measure(async (call) => {
      const { vitals, results } = await call('record.getLatestMeasurements', { patient, ...share });
      assert.deepEqual([vitals.length, results.length], [2, 3]);
    });
  yield ['latest values of any age, first ever', await showLatest('gp')];
  yield ['latest values of any age', await showLatest('gp')];
  const [delegate, share] = [toHex(network.person('colleague').id), { grant: '' }];
  await new MeteredBrowser(network, 'gp').measure(async (call) => {
    share.grant = await giveShare(call, { patient, delegate, preset: 'cover' });
  });
  yield ['latest values of any age under a cover share', await showLatest('colleague', share)];
}
