/** Tests messages that are in a record already: importing them again, and who sees their other fields. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { at, parseLocalCodes } from '#client/clinical';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import {
  isAtLeast,
  INSTALLED_RELEASES,
  releasedClient,
  releasedSdk,
} from '../../../support/released-programs.ts';
import { IS_LONG } from '../../../tier.ts';
import { everyWord, message, openScene, wordsIn } from '../../sdk/withholding/scene.ts';
import { messagesOf } from './filed-chart.ts';
import { obr, obx, segment } from './messages.ts';
import { eraseRecords } from '../../sdk/support/erasure.ts';

const FILE = new File(messagesOf('stored-earlier'), 'day.hl7');
const CONFIRMED = parseLocalCodes(
  JSON.stringify({
    version: 1,
    sources: [
      {
        facility: 'NORTH',
        confirmed: true,
        codes: [
          { code: 'K+', loinc: '2823-3' },
          { code: 'T', loinc: '8310-5' },
        ],
      },
    ],
    senders: [
      { facility: 'NORTH', obx14: 'reported', zone: 'Asia/Tokyo', flags: [{ flag: 'C', means: 'critical' }] },
    ],
  }),
);

async function storeWith(release, { world, patient }): Promise<void> {
  const client = await releasedClient(release, world, 'alice');
  if (release !== '0.3.0') return void (await client.chart({ patient }).import(FILE));
  // The SDK of 0.3.0 has no importer. The fixture is the output of that release's file parser.
  const { sdk } = await releasedSdk(release);
  const records = readFileSync(
    new URL('../../../fixtures/hl7/stored-earlier-0.3.0.jsonl', import.meta.url),
    'utf8',
  )
    .trim()
    .split('\n')
    .map((line) => ({
      ...sdk.resourceRecord(JSON.parse(line), { bytes: utf8(line) }),
      origin: { file: FILE.name },
    }));
  await client.records.uploadOnce({ patient, records });
}

const alsoSentOn = async (client, chart: object, id: Uint8Array) =>
  (await recordCalls['record.recordView'](benchWorkerContext(client), { ...chart, record: toHex(id) }))
    .alsoSent;

it.each(INSTALLED_RELEASES.filter((release) => IS_LONG || release !== '0.8.0'))(
  'stores nothing again of what %s imported, even after a confirmation or an erasure',
  async (release) => {
    using scene = await openScene();
    const { world, patient, alice, doctors, own } = scene;
    await storeWith(release, scene);
    const confirmed = world.network.client((await world.fresh('alice')).keys, { localCodes: CONFIRMED });
    for (const chart of [doctors, own, confirmed.chart({ patient })])
      expect((await chart.import(FILE)).stored).toBe(0);

    const { entries } = await own.search({ type: 'Observation' });
    const biopsy = entries.find(({ resource }) => at(resource, 'valueString') === 'Invasive carcinoma.')!;
    const fields = await alsoSentOn(alice, { patient: toHex(patient) }, biopsy.id);
    // From release 0.5.0, the site is converted, so it is in the entry itself.
    const isConverted = isAtLeast(release, '0.5.0');
    expect(fields.map(({ text }) => text)).toEqual(isConverted ? [] : ['Breast', 'Left']);
    expect(JSON.stringify(biopsy.resource).includes('Breast')).toBe(isConverted);

    await own.erase(biopsy);
    expect((await (await world.fresh('alice')).chart({ patient }).import(FILE)).stored).toBe(0);
  },
);

it('shows the other fields to the doctor, on a report and its result, and never through a share', async () => {
  using scene = await openScene();
  const { grant, shared } = await scene.share();
  await scene.doctors.import(
    message(1, obx({ 17: 'zqmethod' }), segment('SPM', { 8: 'zqsite', 16: 'zqrisk' })),
  );
  const patient = toHex(scene.patient);
  for (const type of ['Observation', 'DiagnosticReport']) {
    const [{ id }] = (await scene.doctors.search({ type })).entries;
    expect(wordsIn(await alsoSentOn(await scene.world.fresh('alice'), { patient }, id))).toBe(
      'zqmethod zqrisk',
    );
    expect(await alsoSentOn(scene.bob, { patient, grant: toHex(grant) }, id)).toEqual([]);
  }
  expect(await everyWord(shared)).toBe('zqsite');
});

it('repeats no alert of 0.4.0 under a new control id, until the sender changes a detail', async () => {
  using scene = await openScene();
  const { world, patient, alice, doctors } = scene;
  const sent = (serial: number, condition: string) =>
    message(serial, obx({ 5: '7.4' }), segment('SPM', { 4: '^Serum', 8: '^Arm', 24: condition }));
  const raised = async () => (await alice.alerts.list({ patient })).alerts.flatMap(({ hits }) => hits).length;
  await (await releasedClient('0.4.0', world, 'alice')).chart({ patient }).import(sent(1, '^Cool'));
  for (const serial of [2, 3]) await doctors.import(sent(serial, '^Cool'));
  expect(await raised()).toBe(1);
  await doctors.import(sent(4, '^Haemolysed'));
  expect(await raised()).toBe(2);
});

it('brings back nothing that was erased, whatever its category and month', async () => {
  using scene = await openScene();
  const { world, patient, own } = scene;
  const scan = [obr({ 3: 'B', 24: 'RAD' }), obx({ 2: 'TX', 3: 'IMP', 5: 'Mass', 6: '', 20: '^Lung' })];
  const pulse = await message(2, obx({ 3: '69000-8^Sitting pulse^LN', 5: '70', 6: '/min' })).text();
  const file = new File(
    [message(1, obx(), ...scan, 'AL1|1||^Latex||Rash', 'NTE|||Gloves'), pulse.replace('|A1|', '|A2|')],
    'day.hl7',
  );
  await (await releasedClient('0.4.0', world, 'alice')).chart({ patient }).import(file);
  for (const type of ['Observation', 'AllergyIntolerance', 'DiagnosticReport', 'DocumentReference'])
    for (const entry of (await own.search({ type })).entries) await own.erase(entry);
  expect((await (await world.fresh('alice')).chart({ patient }).import(file)).stored).toBe(0);
});

it('recognises a resend after an erasure by record ids, which is how the pages complete a request', async () => {
  using scene = await openScene();
  const { pat, own, doctors } = scene;
  await doctors.import(message(1, obx()));
  const resend = message(2, obx());
  const { waiting } = await own.erase((await own.search({ type: 'Observation' })).entries[0]!, {
    dryRun: true,
  });
  await eraseRecords(
    scene.world.network,
    pat,
    waiting.map(({ id }) => id),
  );
  expect((await doctors.import(resend)).stored).toBe(0);
});
