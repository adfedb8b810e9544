import { DAY_MS } from '#base';
import { signalNode, startDevnetNode } from '../processes/lifecycle.ts';
import { playEmergencyAccess, prepareEmergencyCard } from './emergency-access.ts';
import { fetchStatuses, waitForAgreement, waitForStatus } from './network-state.ts';
import {
  assertEqual,
  assertSameItems,
  assertThat,
  DemoAssertionError,
  digestsOf,
  idsOf,
  type DemoStep,
} from './step.ts';
import { restingReadings, VITAL_SIGNS } from './records.ts';
import { assertRefused, type DemoContext } from './context.ts';

/** Enough for three transactions. */
const BURST_RECORDS = 140;
const CATCH_UP_TIMEOUT_MS = 45_000;

/** With one node down, work continues. With two down, nothing commits and nothing is lost. */
export const faultsStep: DemoStep = {
  number: 12,
  title: 'One node crashes and work continues. With two down, writes stop but nothing is lost.',
  needs: [1, 3],
  async run(demo) {
    const one = await oneDown(demo);
    const two = await twoDown(demo);
    return { evidence: [...one, ...two] };
  },
};

async function oneDown(demo: DemoContext): Promise<string[]> {
  const ove = demo.actor('ove');
  await prepareEmergencyCard(demo);
  const before = await waitForAgreement(demo);
  let killed: Promise<unknown> | undefined;
  const uploaded = await ove.call(
    'uploadResources',
    {
      patient: ove.person,
      resources: restingReadings(ove.person, BURST_RECORDS, demo.begunMs - 60 * DAY_MS),
    },
    {
      onProgress({ what, done, total }) {
        // Kill the node midway, when only some of the records are anchored.
        if (what === 'anchored' && done < total) killed ??= signalNode(demo.dataDir, 'south', 'SIGKILL');
      },
    },
  );
  if (killed === undefined)
    throw new DemoAssertionError('a kill in the middle of an upload', 'the upload had already finished');
  await killed;
  assertEqual(uploaded.records.length, BURST_RECORDS, 'records uploaded while a node crashed');
  demo.results.oves.push(...uploaded.records);
  const rest = demo.nodeNames.filter((name) => name !== 'south');
  const without = await waitForAgreement(demo, rest);
  assertThat(
    without.height > before.height,
    `blocks after ${before.height} with three nodes`,
    without.height,
  );
  const night = await playEmergencyAccess(demo, rest);
  const begun = performance.now();
  startDevnetNode(demo.dataDir, 'south');
  const together = await waitForAgreement(demo, demo.nodeNames, {
    timeoutMs: CATCH_UP_TIMEOUT_MS,
    heightMin: without.height,
  });
  const seconds = ((performance.now() - begun) / 1000).toFixed(1);
  return [
    `South was killed during an upload of ${BURST_RECORDS} records. The others went from block ${before.height} to ${without.height}.`,
    ...night,
    `South restarted and reached block ${together.height} (state root ${together.stateRoot.slice(0, 8)}) in ${seconds} s.`,
  ];
}

async function twoDown(demo: DemoContext): Promise<string[]> {
  const ove = demo.actor('ove');
  const patient = ove.person;
  for (const name of ['south', 'west']) await signalNode(demo.dataDir, name, 'SIGKILL');
  const stopped = await waitForStatus(
    demo,
    'north',
    ({ condition }) => condition === 'stopped',
    'says that it is stopped',
  );
  const note = {
    patient,
    category: 'document',
    month: 'all',
    text: 'written while two nodes are down',
    keywords: ['away'],
  };
  const refused = await assertRefused(
    ove.call('uploadNote', note),
    ['no-quorum'],
    'an upload with two nodes down',
  );
  const still = await fetchStatuses(demo, ['north', 'east']);
  for (const { name, height } of still)
    assertEqual(height, stopped.height, `height of ${name} while two nodes are down`);
  // Ove can still read his own records, because each has a holder among the running nodes.
  const select = { patient, categories: [VITAL_SIGNS], months: [demo.month], keywords: '*' };
  const found = await ove.call('search', select);
  const opened = await ove.call('open', { records: idsOf(found.hits) });
  assertSameItems(
    digestsOf(opened),
    digestsOf(vitalSigns(demo).filter(({ month }) => month === demo.month)),
    'records that Ove reads while two nodes are down',
  );

  for (const name of ['south', 'west']) startDevnetNode(demo.dataDir, name);
  await waitForAgreement(demo, demo.nodeNames, {
    timeoutMs: CATCH_UP_TIMEOUT_MS,
    heightMin: stopped.height,
  });
  const again = await ove.call('uploadNote', note);
  demo.results.oves.push(...again.records);
  const months = [...new Set(vitalSigns(demo).map(({ month }) => month))];
  const all = await ove.call('search', { ...select, months });
  assertThat(all.complete, 'a complete answer', 'an open lane');
  const everything = await ove.call('open', { records: idsOf(all.hits) });
  assertSameItems(digestsOf(everything), digestsOf(vitalSigns(demo)), 'vital signs after all faults');
  return [
    `With south and west down, a write was refused (${refused.code}) and the ledger stayed at block ${stopped.height}.`,
    'Ove could still read his records.',
    `After both restarted, all ${everything.length} vital signs matched the uploaded bytes.`,
  ];
}

function vitalSigns(demo: DemoContext) {
  return demo.results.oves.filter(({ category }) => category === VITAL_SIGNS);
}
