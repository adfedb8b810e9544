/**
 * One chart has a living will, a typed report, a comment, an extended share and a year of birth. After each operation
 * on the whole chart, its readers must still see those facts.
 */
import { expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline } from '#client/clinical';
import { FhirRouter, TeamAccount } from '#servers/fhir';
import { COMMON_HANDLERS, loadStaffHandlers } from '../../../../dashboard/app/worker/calls.ts';
import { CAST } from '../../../sim/lifetimes/cast.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { createFhirClient } from '../../servers/fhir/ward.ts';
import { eraseEntry } from '../support/erasure.ts';

const HANDLERS = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);
const WILL = 'No blood products';
const REPORT = [
  { test: 'Potassium', value: 6.9 },
  { test: 'Sodium', value: 131, low: 135, high: 145 },
  { test: 'Chloride', value: 99 },
  { test: 'Urea', value: 7 },
];

const english = (phrase) => renderPhraseInline(phrase, ENGLISH_DISPLAY_MESSAGES);
const pagesOf = (client, who) => (call, input) =>
  HANDLERS.get(call)(fakeWorkerContext(client, CAST[who].role), input);
const fail = (error) => {
  throw error;
};

/** Writes the chart, and returns the ids of the report's results and of Bob's extended share. */
async function writeChart(world: World) {
  const pat = await world.as('pat');
  const { patient } = world;
  const details = { given: 'pat', family: 'Example', birthDate: '1961' };
  await world.administrator(0).people.correct(patient, details);
  await world.assign('alice');
  await pat.emergencies.allow(patient);
  await pat.carePeriods.setHomeTeam({ patient, team: await world.team('practice') });
  const wishes = { kind: 'wishes', will: WILL, donation: 'no' };
  await pagesOf(pat, 'pat')('entry.addChartEntry', { patient: '', entry: wishes });

  const alice = pagesOf(await world.as('alice'), 'alice');
  const target = { patient: toHex(patient) };
  const effective = `${new Date(world.now - DAY_MS / 2).toISOString().slice(0, 19)}Z`;
  const results = {};
  for (const result of REPORT) {
    const entry = { kind: 'result', unit: 'mmol/L', flag: '', effective, ...result };
    results[result.test] = (await alice('entry.addChartEntry', { ...target, entry })).id;
  }
  await alice('doctor.addNote', { ...target, title: 'Comment on the urgent value', text: 'Phoned her.' });
  await alice('alerts.acknowledge', { ...target, records: [results.Potassium] });

  const first = await pat.chart().share({
    delegate: await world.id('bob'),
    categories: ['condition', 'laboratory', 'document'],
    expiresAtMs: world.now + DAY_MS,
  });
  const { grant } = await pat
    .chart()
    .lengthenShare({ grant: first.grant, expiresAtMs: world.now + 90 * DAY_MS });
  world.wait(2);
  return { results, grant };
}

/** What a reader's pages show on a new device. */
async function factsFor(world: World, who: string, grant?: Uint8Array) {
  const client = await world.fresh(who);
  const page = pagesOf(client, who);
  const target = {
    patient: who === 'pat' ? '' : toHex(world.patient),
    ...(grant && { grant: toHex(grant) }),
  };
  const { banner } = await page('record.getKeyInformation', target);
  const { rows } = await page('record.getResultTable', { ...target, isWhole: true });
  const chart = client.chart(grant ? { grant } : { patient: world.patient });
  return {
    identity: JSON.stringify(banner.identity),
    wills: banner.directives.filter((line) => english(line).includes(WILL)).length,
    comments: (await chart.search({ type: 'DocumentReference' })).entries.length,
    values: rows
      .flatMap(({ results }) => results.map(({ value }) => Number.parseFloat(english(value))))
      .toSorted((a, b) => a - b),
  };
}

/** Lets the patient join a study, and returns a function that exports it. */
async function joinStudy(world: World) {
  const { patient } = world;
  const rosa = await world.as('rosa');
  const study = {
    protocol: 'HR-1',
    title: 'Salts',
    summary: 'Salts and age.',
    categories: ['condition', 'laboratory'],
    endsAtMs: world.now + 60 * DAY_MS,
  };
  const { request } = await rosa.studies.invite({ patient, to: patient, study });
  await (await world.as('pat')).studies.accept(request, { basis: 'written' });
  return async () => {
    let text = '';
    const append = (bytes) => void (text += new TextDecoder().decode(bytes));
    await rosa.studies.export(study.protocol, { csv: append, ndjson: append });
    return text;
  };
}

it('keeps the facts of a chart through erasure, new keys, a guardian, a merge, a closure and a move', async () => {
  // The pages read the date from `new Date()`, which must follow the world's clock too.
  const construct = (Real, given) => (given.length > 0 ? new Real(...given) : new Real(Real.now()));
  vi.stubGlobal('Date', new Proxy(Date, { construct }));
  onTestFinished(() => void vi.unstubAllGlobals());
  using world = await World.open();
  const { results, grant } = await writeChart(world);
  const { patient } = world;
  const own = async () => (await world.as('pat')).chart();
  const ownPages = async () => pagesOf(await world.as('pat'), 'pat');
  async function expectFacts(step: string, readers: string[], shared = [6.9, 131]) {
    const facts = (values) => ({
      identity: expect.stringContaining('"1961"'),
      wills: 1,
      comments: 1,
      values,
    });
    for (const who of readers)
      expect(await factsFor(world, who), `${who} after ${step}`).toEqual(facts([6.9, 99, 131]));
    expect(await factsFor(world, 'bob', grant), `the share after ${step}`).toEqual(facts(shared));
  }

  await eraseEntry(world.network, await own(), fromHex(results.Urea));
  await expectFacts('an erasure', ['alice'], [6.9, 99, 131]);

  await (await own()).withhold(fromHex(results.Chloride));
  await expectFacts('withholding', ['alice']);

  const { file } = await (await ownPages())('patient.downloadAll', { patient: '', isSummary: false });
  expect(await (await own()).import(file)).toMatchObject({ stored: 0 });
  await expectFacts('importing her export', ['alice']);

  await world.replaceKeys('pat');
  await expectFacts('a change of keys', ['alice']);

  await world.appoint('mum');
  await expectFacts('a guardianship', ['mum']);

  const duplicate = await world.enrol('dup', { by: 'gp' });
  await world.close('gp', { reason: 'duplicate', survivor: patient }, 'dup');
  await (await world.as('gp')).cards.merge(duplicate.patient);
  await expectFacts('a merge', ['pat']);

  const exportStudy = await joinStudy(world);
  await world.close('alice', { reason: 'death', survivor: null });
  await (
    await ownPages()
  )('patient.requestReopening', { patient: '' });
  await world.approvePending(world.administrator(0));
  await (await world.as('pat')).emergencies.allow(patient);
  const studied = await exportStudy();
  expect([',131,', ',1961,', ',99,', WILL, 'Phoned'].filter((text) => studied.includes(text))).toEqual([
    ',131,',
    ',1961,',
  ]);
  await expectFacts('a reopening', ['pat']);

  await world.setLeads('practice', ['gp', 'partner'], await world.team('ward'));
  await (await world.as('gp')).teams.handOver(await world.team('practice'));
  await world.move('pat', 1);
  await expectFacts('a move', ['chief', 'pat']);

  const emergency = await world.emergency('erik');
  const { sections } = await (await world.fresh('erik')).chart({ emergency }).keyInformation();
  const { lines } = sections.find(({ id }) => id === 'directives');
  expect(lines.filter((line) => line.includes(WILL))).toHaveLength(1);

  const account = new TeamAccount(await world.as('nurse'), { file: ':memory:', onFailure: fail });
  const server = createFhirClient(new FhirRouter({ account, version: '1', onFailure: fail }));
  expect(await server.total(`Observation?patient=${toHex(patient)}`)).toBe(3);
  expect(await server.total(`DocumentReference?patient=${toHex(patient)}`)).toBe(1);

  const { items } = await (await world.as('chief')).worklist.list();
  expect(items.filter(({ isUrgent }) => isUrgent)).toEqual([]);
});
