/** A source's next version of an entry, beside the installed release 0.5.0. Each case has its own resource in one chart. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { at, type Resource } from '#client/clinical';
import { isReplaced, restoreWithdrawn, type Chart, type ChartEntry } from '#client/sdk';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { Tab } from '../views/tab.ts';

let world: World;
let maria: Chart;
let alice: Chart;
const old = {} as Record<'pat' | 'alice', Chart>;
let serial = 0;

beforeAll(async () => {
  world = await World.open();
  for (const doctor of ['alice', 'carl']) await world.assign(doctor);
  const { patient } = world;
  [maria, alice] = [(await world.as('pat')).chart(), (await world.as('alice')).chart({ patient })];
  for (const name of ['pat', 'alice'] as const)
    old[name] = (await releasedClient('0.5.0', world, name)).chart({ patient });
});
afterAll(() => world[Symbol.dispose]());

const ago = (days: number): string => new Date(world.now - days * DAY_MS).toISOString();
const loinc = (code: string, text: string) => ({ text, coding: [{ system: 'http://loinc.org', code }] });

/** A resource at a source. `file` is the export of one version, and `entries` are its current versions in a chart. */
function atSource(base: Resource) {
  const id = `r${(serial += 1)}`;
  const fullUrl = `https://lab.example/fhir/${base.resourceType}/${id}`;
  const firstMs = world.now - DAY_MS / 12;
  return {
    id,
    fullUrl,
    file(version: number, more: object = {}): Resource {
      const meta = {
        versionId: String(version),
        lastUpdated: new Date(firstMs + version * 60_000).toISOString(),
      };
      return {
        resourceType: 'Bundle',
        type: 'searchset',
        entry: [{ fullUrl, resource: { ...base, id, meta, ...more } }],
      };
    },
    entries: async (chart: Chart, query = {}): Promise<ChartEntry[]> =>
      (await chart.search({ type: base.resourceType, ...query })).entries.filter(
        ({ resource }) => resource['id'] === id,
      ),
  };
}

function potassium() {
  const source = atSource({
    resourceType: 'Observation',
    status: 'final',
    category: [
      {
        coding: [
          { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' },
        ],
      },
    ],
    code: loinc('2823-3', 'Potassium'),
    effectiveDateTime: ago(0.1 + serial / 1000),
  });
  const unit = { unit: 'mmol/L', system: 'http://unitsofmeasure.org', code: 'mmol/L' };
  return {
    ...source,
    file: (value: number, version: number, more = {}) =>
      source.file(version, { valueQuantity: { value, ...unit }, ...more }),
    values: async (chart: Chart, query = {}): Promise<number[]> =>
      (await source.entries(chart, query))
        .map(({ resource }) => Number(at(resource, 'valueQuantity', 'value')))
        .toSorted((a, b) => a - b),
  };
}

/** The open alerts on a doctor's new device, which she then acknowledges. */
async function takeAlerts(): Promise<string[]> {
  const client = await world.fresh('alice');
  const items = (await client.worklist.list()).items.filter((item) => item.kind === 'urgent-value');
  await client.alerts.acknowledge(
    world.patient,
    items.flatMap(({ records }) => records),
  );
  return items.map(({ isCorrected }) => (isCorrected ? 'corrected' : 'urgent'));
}

async function shareRecentMonths(): Promise<Uint8Array> {
  const months = [...new Set([0, 1].map((days) => ago(days).slice(0, 7)))];
  const terms = { categories: ['laboratory'], months, expiresAtMs: world.now + DAY_MS };
  return (await alice.share({ ...terms, delegate: await world.id('bob') })).grant;
}

const deletionOf = ({ fullUrl }: { fullUrl: string }): Resource => ({
  resourceType: 'Bundle',
  type: 'history',
  entry: [{ fullUrl, request: { method: 'DELETE', url: fullUrl.split('/fhir/')[1] } }],
});

describe('a source that neither dates nor numbers its versions', () => {
  function undatedMedicine() {
    const source = atSource({
      resourceType: 'MedicationRequest',
      intent: 'order',
      medicationCodeableConcept: { text: `Drug ${serial}` },
    });
    return {
      ...source,
      send: (status: string) => maria.import(source.file(0, { meta: {}, status })),
      states: async () => (await source.entries(maria)).map(({ resource }) => resource['status']),
    };
  }

  it('keeps a stop when the earlier version is labelled', async () => {
    const medicine = undatedMedicine();
    await medicine.send('active');
    const [active] = await medicine.entries(maria);
    await medicine.send('stopped');
    await (await world.as('pat')).records.label([active!.hit], ['study-heart']);
    expect(await medicine.states()).toEqual(['stopped']);
  });

  it.each(['before', 'after'])('keeps a stop that arrived %s a deletion that is undone', async (when) => {
    const [medicine, lines] = [undatedMedicine(), [] as string[]];
    const journal = { read: () => [...lines], append: (more: readonly string[]) => void lines.push(...more) };
    await medicine.send('active');
    if (when === 'before') await medicine.send('stopped');
    await maria.import(deletionOf(medicine), { journal });
    if (when === 'after') await medicine.send('stopped');
    await maria.undoImport({ journal });
    expect(await medicine.states()).toEqual(['stopped']);
  });
});

describe('undoing an import', () => {
  it('addresses a restored message to nobody', async () => {
    const doctor = toHex(await world.id('alice'));
    const message = atSource({
      resourceType: 'Communication',
      status: 'completed',
      recipient: [{ reference: `Practitioner/${doctor}` }],
    });
    for (const file of [message.file(1), deletionOf(message)]) await maria.import(file);
    expect(await maria.undoImport()).toMatchObject({ restored: 1 });
    const query = { patient: world.patient, categories: ['other'], keywords: [`message:${doctor}`] };
    expect((await (await world.as('pat')).records.search(query)).hits).toHaveLength(0);
  });

  it('with release 0.5.0 makes the earlier version current', async () => {
    const [k, lines] = [potassium(), [] as string[]];
    const journal = { read: () => [...lines], append: (more: readonly string[]) => void lines.push(...more) };
    await maria.import(k.file(4.4, 1));
    await maria.import(k.file(4.1, 2), { journal });
    await old.pat.undoImport({ journal });
    expect(await k.values(maria)).toEqual([4.4]);
  });

  it('can be repeated', async () => {
    const k = potassium();
    await maria.import(k.file(4.4, 1));
    for (let i = 0; i < 2; i += 1) await maria.import(k.file(4.1, 2)).then(() => maria.undoImport());
    expect(await k.values(maria)).toEqual([4.4]);
  });

  it('makes an open alert urgent again, and leaves an acknowledged one closed', async () => {
    const [k, { worklist }] = [potassium(), await world.as('carl')];
    const corrected = async () =>
      (await worklist.list()).items.flatMap((one) => (one.kind === 'urgent-value' ? one.isCorrected : []));
    await maria.import(k.file(6.9, 1));
    await maria.import(k.file(4.1, 2));
    expect(await corrected()).toEqual([true]);
    await maria.undoImport();
    expect([await corrected(), await takeAlerts()]).toEqual([[false], ['urgent']]);
    await maria.import(k.file(4.2, 3)).then(() => maria.undoImport());
    expect(await takeAlerts()).toEqual([]);
  });

  it("of the patient's version leaves the doctor's entry correctable", async () => {
    const k = potassium();
    await alice.import(k.file(4.4, 1));
    await maria.import(k.file(4.1, 2)).then(() => maria.undoImport());
    await alice.import(k.file(4.6, 3));
    expect(await k.values(alice)).toEqual([4.6]);
  });
});

describe('a later import of a result', () => {
  it("by the patient stands beside the doctor's, and corrects no alert", async () => {
    const k = potassium();
    await alice.import(k.file(6.9, 1));
    await maria.import(k.file(4.1, 2));
    expect([await k.values(old.alice), await takeAlerts()]).toEqual([[4.1, 6.9], ['urgent']]);
  });

  it('is still an import, and outlasts an older file', async () => {
    const k = potassium();
    await maria.import(k.file(4.1, 2));
    await maria.import(k.file(4.4, 1, { effectiveDateTime: ago(400) }));
    await maria.import(k.file(4.2, 3));
    expect(await k.entries(alice)).toMatchObject([
      { isImported: true, resource: { valueQuantity: { value: 4.2 } } },
    ]);
    expect(await k.values(alice, { months: [ago(400).slice(0, 7)] })).toEqual([]);
  });

  it('can be made by two people at once', async () => {
    const [k, carl] = [potassium(), (await world.as('carl')).chart({ patient: world.patient })];
    await alice.import(k.file(4.4, 1));
    await Promise.all([alice, carl].map((chart) => chart.import(k.file(4.1, 2))));
    expect(await k.values(alice)).toEqual([4.1]);
  });

  it.each([
    ['after files out of order', ['new', 6.9, 2], ['new', 4.4, 1], ['new', 4.1, 3]],
    ['that release 0.5.0 imported', ['old', 6.9, 1], ['new', 4.1, 2]],
    ['by release 0.5.0', ['new', 6.9, 1], ['old', 4.1, 2]],
  ] as const)('corrects an alert %s', async (_, ...imports) => {
    const k = potassium();
    for (const [by, value, version] of imports)
      await (by === 'old' ? old.alice : alice).import(k.file(value, version));
    const { alerts } = await (await world.as('alice')).alerts.list({ patient: world.patient });
    expect([alerts.map(({ hit }) => isReplaced(hit)), await takeAlerts()]).toEqual([[true], ['corrected']]);
  });

  it('takes the old version off the results to review', async () => {
    const [k, { alerts }] = [potassium(), await world.as('alice')];
    const count = async () => (await alerts.toReview({ patient: world.patient })).hits.length;
    const before = await count();
    await alice.import(k.file(5.6, 1, { interpretation: [{ coding: [{ code: 'H' }] }] }));
    expect(await count()).toBe(before + 1);
    await alice.import(k.file(4.1, 2, { interpretation: [{ coding: [{ code: 'N' }] }] }));
    expect(await count()).toBe(before);
  });

  it.each(['new', 'old'])(
    'with another date and test ends the %s release’s version everywhere',
    async (by) => {
      const k = potassium();
      await (by === 'old' ? old.alice : alice).import(k.file(4.44, 1));
      const [grant, record] = [await shareRecentMonths(), toHex((await k.entries(alice))[0]!.id)];
      const moved = by === 'old' ? {} : { code: loinc('2951-2', 'Sodium') };
      await alice.import(k.file(4.1, 2, { effectiveDateTime: ago(700), ...moved }));
      const bob = (await world.fresh('bob')).chart({ grant });
      expect(await k.values(bob)).toEqual([4.1]);
      expect(await k.values(alice, { text: 'potassium' })).not.toContain(4.44);
      await using tab = new Tab(world, 'carl');
      const { rows } = await tab.call('record.buildRecordList', { keywords: ['potassium'], count: 200 });
      expect(rows.find(({ id }) => id === record)?.read?.struck).toBeTruthy();
      expect(await tab.call('record.recordView', { record })).toMatchObject({
        newerVersion: toHex((await k.entries(alice))[0]!.id),
      });
      expect(JSON.stringify((await tab.call('record.getLatestMeasurements')).results)).not.toContain('4.44');
    },
  );

  it('stays withheld', async () => {
    const k = potassium();
    await alice.import(k.file(4.4, 1));
    const bob = (await world.as('bob')).chart({ grant: await shareRecentMonths() });
    await maria.withhold((await k.entries(maria))[0]!);
    await alice.import(k.file(4.1, 2));
    expect(await k.values(bob)).toEqual([]);
  });
});

it('a later import moves an appointment off the worklist, and onto it', async () => {
  const slot = (days: number) => ({ start: ago(-days), end: ago(-days - 0.01) });
  const visit = atSource({
    resourceType: 'Appointment',
    status: 'booked',
    participant: [{ status: 'accepted' }],
  });
  const counts = [];
  for (const [i, days] of [0.5, 70, 0.6].entries()) {
    await alice.import(visit.file(i + 1, slot(days)));
    const { items } = await (await world.as('alice')).worklist.list();
    counts.push(items.filter(({ kind }) => kind === 'appointment').length);
  }
  expect(counts).toEqual([1, 0, 1]);
});

it('undoing an import returns the appointment that it cancelled to a running worklist', async () => {
  const { worklist } = await world.as('alice');
  world.wait(3);
  const visit = atSource({
    resourceType: 'Appointment',
    start: ago(-0.5),
    end: ago(-0.51),
    participant: [{ status: 'accepted' }],
  });
  await maria.import(visit.file(1, { status: 'booked' }));
  await maria.import(visit.file(2, { status: 'cancelled' }));
  expect((await worklist.list({ kinds: ['appointment'] })).items).toHaveLength(0);
  await maria.undoImport();
  expect((await worklist.list({ kinds: ['appointment'] })).items).toHaveLength(1);
});

describe("a source's next version of an entry that a doctor has changed", () => {
  const reaction = (text: string) => ({ reaction: [{ manifestation: [{ text }] }] });
  const note = [{ text: 'Reviewed' }];

  async function editedAllergy(by = alice) {
    const source = atSource({
      resourceType: 'AllergyIntolerance',
      code: { text: `Drug ${serial}` },
      ...reaction('Rash'),
    });
    await alice.import(source.file(1));
    const [entry] = await source.entries(by);
    await by.update(entry!, { ...entry!.resource, ...reaction('Anaphylaxis') });
    const reactions = async (): Promise<string[]> => {
      const { sections } = await alice.keyInformation();
      return sections
        .flatMap(({ entries }) => entries.filter(({ resource }) => resource['id'] === source.id))
        .map(({ resource }) => String(at(resource, 'reaction', 'manifestation', 'text')))
        .toSorted();
    };
    return { ...source, reactions };
  }

  it.each(['new', 'old'])('is listed beside an edit by the %s release', async (by) => {
    const allergy = await editedAllergy(by === 'old' ? old.alice : alice);
    await alice.import(allergy.file(2, { note }));
    expect(await allergy.reactions()).toEqual(['Anaphylaxis', 'Rash']);
    expect((await alice.history((await allergy.entries(alice))[0]!)).entries).toHaveLength(3);
  });

  it('changes nothing if it is a repeat, and replaces the edit while it keeps it', async () => {
    const allergy = await editedAllergy();
    await alice.import(allergy.file(2));
    expect(await allergy.reactions()).toEqual(['Anaphylaxis']);
    await alice.import(allergy.file(3, { note, ...reaction('Anaphylaxis') }));
    expect(await allergy.entries(alice)).toMatchObject([{ resource: { note } }]);
    await alice.import(allergy.file(4));
    expect(await allergy.reactions()).toEqual(['Anaphylaxis', 'Rash']);
  });

  it.each([
    [true, 'Anaphylaxis'],
    [false, 'Rash'],
  ])('is settled by marking one as entered in error (the import: %s)', async (isImport, left) => {
    const allergy = await editedAllergy();
    await alice.import(allergy.file(2, { note }));
    const wrong = (await allergy.entries(alice)).find(({ isImported }) => isImported === isImport)!;
    await using tab = new Tab(world, 'alice');
    await tab.call('entry.markEnteredInError', { record: toHex(wrong.id) });
    expect(await allergy.reactions()).toEqual([left]);
  });

  it('does not retract it', async () => {
    const allergy = await editedAllergy();
    const entry = {
      fullUrl: allergy.fullUrl,
      request: { method: 'DELETE', url: `AllergyIntolerance/${allergy.id}` },
    };
    expect(await alice.import({ resourceType: 'Bundle', type: 'history', entry: [entry] })).toMatchObject({
      withdrawn: 0,
    });
    await alice.import(allergy.file(2, { verificationStatus: { coding: [{ code: 'entered-in-error' }] } }));
    expect(await allergy.reactions()).toEqual(['Anaphylaxis']);
  });

  it('stays withheld with it, even under another name', async () => {
    const allergy = await editedAllergy();
    await maria.withhold((await allergy.entries(maria))[0]!);
    await alice.import(allergy.file(2, { code: { text: 'Another drug' } }), { name: 'second.json' });
    expect(await allergy.entries(alice)).toMatchObject([{ isWithheld: true }, { isWithheld: true }]);
  });

  it('is listed beside a stop, even if it is dated before it, and may stop a changed dose', async () => {
    const medicine = () =>
      atSource({
        resourceType: 'MedicationRequest',
        status: 'active',
        intent: 'order',
        medicationCodeableConcept: { text: `Drug ${serial}` },
      });
    const [stopped, changed] = [medicine(), medicine()].map((source) => ({
      ...source,
      states: async () =>
        (await source.entries(alice)).map(({ resource }) => String(resource['status'])).toSorted(),
    }));
    for (const source of [stopped!, changed!]) await alice.import(source.file(1));
    await alice.stopMedication((await stopped!.entries(alice))[0]!, { reason: 'Bleeding' });
    await alice.changeDose((await changed!.entries(alice))[0]!, { dose: '2 mg' });
    await alice.import(stopped!.file(2, { note }));
    await alice.import(changed!.file(2, { status: 'stopped' }));
    expect([await stopped!.states(), await changed!.states()]).toEqual([['active', 'stopped'], ['stopped']]);
  });

  it('replaces a version that only undid a deletion', async () => {
    const medicine = atSource({
      resourceType: 'MedicationRequest',
      status: 'active',
      intent: 'order',
      medicationCodeableConcept: { text: 'Sotalol' },
    });
    const dose = (text: string) => ({ dosageInstruction: [{ text }] });
    for (const file of [medicine.file(1, dose('80 mg')), deletionOf(medicine)]) await alice.import(file);
    const struck = (await medicine.entries(alice)).map(({ hit }) => hit.recordId);
    expect(await restoreWithdrawn(await world.as('alice'), world.patient, struck)).toHaveLength(1);
    expect(await medicine.entries(alice)).toMatchObject([{ isImported: true }]);
    await alice.import(medicine.file(2, dose('40 mg')));
    expect((await medicine.entries(alice)).map(({ resource }) => resource)).toMatchObject([dose('40 mg')]);
  });

  it('replaces a version that only added a label', async () => {
    const condition = atSource({ resourceType: 'Condition', code: { text: 'Asthma' } });
    await alice.import(condition.file(1));
    const { records } = await world.as('alice');
    await records.label([(await condition.entries(alice))[0]!.hit], []);
    expect(await condition.entries(alice)).toMatchObject([{ isImported: true }]);
    await alice.import(condition.file(2, { note }));
    expect(await condition.entries(alice)).toMatchObject([{ resource: { note } }]);
  });
});
