import { describe, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { CATEGORIES } from '#client/clinical';
import { formatImportReport, reportJson } from '../../../../cli/commands/import/report.ts';
import { INSTALLED_RELEASES, PACKED_RELEASES, releasedClientOf } from '../../../support/released-programs.ts';
import { diagonal, everyNth, IS_LONG } from '../../../tier.ts';
import { openClinic } from '../support/clinic.ts';
import { CONVERSIONS, FIXTURES, resultMessage, type Conversion, type ReimportCase } from './corpus.ts';

const RELEASES = PACKED_RELEASES.slice(PACKED_RELEASES.indexOf('0.6.0'));

const ACTS = {
  erased: ({ patient }, { id }) => patient.erase(id),
  withheld: ({ patient }, { id }) => patient.withhold(id),
  corrected: ({ doctor }, { id, resource }) => doctor.update(id, { ...resource, language: 'en-GB' }),
  ...(IS_LONG && { kept: async () => {} }),
};

const importInto = (chart, { file, content, options }: ReimportCase) =>
  chart.import(new File([content], file), { zone: 'UTC', ...options });

/** Chooses the first of several people, unless the case chooses one. */
async function optionsFor(chart, { file, content, options }: ReimportCase) {
  const { people } = await chart.previewImport(new File([content], file), { zone: 'UTC', ...options });
  return { ...(people.length > 1 && { people: [people[0].id] }), ...options };
}

const entriesOf = async (chart) => (await chart.search()).entries.filter(({ resource }) => resource);

/** Imports a file with `release`, applies `act` to one of its entries, and imports it again as the doctor and the patient. */
async function expectNothingUndone(release, input: ReimportCase, act, isChosen) {
  const { network, maria, alice, bob } = await openClinic();
  const patient = maria.keys.id;
  const released = {
    patient: (await releasedClientOf(release, network, maria.keys)).chart(),
    doctor: (await releasedClientOf(release, network, alice.keys)).chart({ patient }),
  };
  const options = await optionsFor(released.patient, input);
  await importInto(released.patient, { ...input, options });
  const stored = (await entriesOf(released.patient)).filter(
    ({ resource }) => resource.resourceType !== 'Patient',
  );
  const entry = stored.find(({ resource }) => isChosen(resource)) ?? stored[0];
  if (entry) await ACTS[act](released, entry);

  const read = async (reader, options = {}) =>
    (await entriesOf(network.client(reader.keys).chart(options))).map(({ resource }) => resource);
  const readShare = async () => {
    const terms = {
      delegate: bob.keys.id,
      categories: CATEGORIES,
      expiresAtMs: network.timeMs + DAY_MS,
    };
    const { grant } = await network.client(maria.keys).chart().share(terms);
    return await read(bob, { grant });
  };
  const views = async () => [await read(maria), ...(act === 'withheld' ? [await readShare()] : [])];
  const before = await views();

  const { resent } = input;
  const gains = release === '0.6.0' ? (input.gains ?? 0) : 0;
  const again = { ...input, options: { ...options, ...input.answers }, content: resent ?? input.content };
  const reports = [await importInto(alice.chart({ patient }), again), await importInto(maria.chart(), again)];
  if (resent === undefined) expect(reports.map((report) => report.stored)).toEqual([gains, 0]);
  for (const [i, after] of (await views()).entries()) {
    expect(after).toEqual(expect.arrayContaining(before[i]));
    expect(after.length).toBeLessThanOrEqual(before[i].length + gains);
  }
}

/** Imports a file, and returns the number of records that the patient then has. */
async function countAfter(client, input: ReimportCase): Promise<number> {
  await importInto(client.chart(), { ...input, options: await optionsFor(client.chart(), input) });
  const query = { patient: client.keys.id, categories: CATEGORIES, keywords: '*' };
  return (await client.records.search(query)).hits.length;
}

it.each(CONVERSIONS)('gives an empty chart the right values of $name', async (input) => {
  const chart = (await openClinic()).maria.chart();
  await importInto(chart, { ...input, options: { ...input.options, ...input.answers } });
  const shown = (await entriesOf(chart)).flatMap(({ resource }) => input.show(resource) ?? []);
  expect(shown).toHaveLength(input.shown.length);
  expect(shown).toEqual(expect.arrayContaining(input.shown));
});

it('counts no stored letter as rejected', async () => {
  const letter = CONVERSIONS.find(({ file }) => file === 'letter.xml');
  const report = await importInto((await openClinic()).maria.chart(), letter);
  expect([report.rejected, reportJson(report).rejected]).toEqual([0, { 'document-alone': 1 }]);
  expect(formatImportReport(reportJson(report), undefined, 80)).toContain('left out    0');
});

describe.each(RELEASES)('importing again what %s imported', (release) => {
  const column = RELEASES.indexOf(release);
  // CI gives each of the last three releases a different thirtieth of the fixtures.
  const fixtures = FIXTURES.filter((_, row) => IS_LONG || row % 30 === INSTALLED_RELEASES.indexOf(release));

  it.each(fixtures)('doubles no record of the fixture $name', async (input) => {
    const { network, maria } = await openClinic();
    const stored = await countAfter(await releasedClientOf(release, network, maria.keys), input);
    const today = { ...input, options: { ...input.options, ...input.answers } };
    const total = await countAfter(maria, today);
    // Today's import may read more of a file, but no more than it gives an empty chart.
    expect(total).toBe(total > stored ? await countAfter((await openClinic()).maria, today) : stored);
  });

  it('keeps an HL7 result erased when it is resent with a new time, but stores a new value', async () => {
    const { network, maria, alice } = await openClinic();
    const sent = (value: number, day: number) => ({
      name: '',
      file: `${day}.hl7`,
      content: resultMessage([`OBX|1|NM|2345-7^Glucose^LN||${value}|mg/dL|||||F`], `M${day}`).replace(
        '20240412120000',
        `202405${day}120000`,
      ),
    });
    const released = (await releasedClientOf(release, network, maria.keys)).chart();
    const doctor = alice.chart({ patient: maria.keys.id });
    const results = () => doctor.search({ categories: ['laboratory'] });
    await importInto(released, sent(91, 11));
    await maria.chart().erase((await released.search({ type: 'Observation' })).entries[0].id);
    for (const chart of [doctor, maria.chart()]) await importInto(chart, sent(91, 12));
    for (const found of [await results(), await released.search({ categories: ['laboratory'] })])
      expect(found).toMatchObject({ entries: [], complete: true });
    expect(await importInto(doctor, sent(92, 13))).toMatchObject({ stored: 3 });
  });

  // CI tries a conversion only after the last release that got it wrong.
  const isTried = ({ changedAfter }: Conversion): boolean =>
    IS_LONG || release === (changedAfter ?? RELEASES[0]);

  const inputsOf = (act: string) =>
    CONVERSIONS.filter(
      (input, row) => isTried(input) && diagonal(Object.keys(ACTS), row + column).includes(act),
    );

  describe.each(Object.keys(ACTS).filter((act) => inputsOf(act).length > 0))('leaves an entry %s', (act) => {
    it.each(everyNth(4, inputsOf(act)))('of $name', (input) =>
      expectNothingUndone(release, input, act, (resource) => input.show(resource) !== undefined),
    );

    it.each(IS_LONG && act === 'erased' ? FIXTURES : [])('of the fixture $name', (input) =>
      expectNothingUndone(release, input, act, ({ resourceType }) => resourceType === 'Observation'),
    );
  });
});

it('keeps one order of an HL7 message erased when the message is resent with a new time', async () => {
  const { maria } = await openClinic();
  const chart = maria.chart();
  const segments = [
    'OBX|1|NM|2345-7^Glucose^LN||91|mg/dL|||||F',
    'OBR|2||SECOND|K^Potassium|||20240412101500',
    'OBX|1|NM|2823-3^Potassium^LN||4.1|mmol/L|||||F',
  ];
  const sent = (day: number) => ({
    name: '',
    file: `${day}.hl7`,
    content: resultMessage(segments, `M${day}`).replace('20240412120000', `202405${day}120000`),
  });
  const results = async () => (await chart.search({ type: 'Observation' })).entries.map(({ id }) => id);
  await importInto(chart, sent(11));
  const [erased, kept] = await results();
  await chart.erase(erased);
  await importInto(chart, sent(12));
  expect(await results()).toEqual([kept]);
});
