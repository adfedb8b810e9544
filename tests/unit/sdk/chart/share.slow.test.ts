import { afterEach, describe, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { CATEGORIES, consentRecord, monthsBetween } from '#client/clinical';
import { choosesWholeHistory } from '../../../../client/sdk/chart/share-scope.ts';
import { noteRecords } from '../../../../client/sdk/records/files/documents.ts';
import { TransactionSubmitter } from '../../../../client/sdk/network/ledger/submission.ts';
import { Records } from '../../../../client/sdk/records/store/records.ts';
import { NOVEMBER, openClinic, registerAndApprove } from '../support/clinic.ts';
import { DAY_MS, openRegion, wait } from '../support/region.ts';

afterEach(() => vi.restoreAllMocks());

const allergy = (text) => ({
  resourceType: 'AllergyIntolerance',
  code: { text },
  onsetDateTime: '2010-05-01',
});
const ALLERGIES = { type: 'AllergyIntolerance' };
/** A share with too many compartments for a single fixed (non-running) grant. */
const LARGE = { months: monthsBetween('2021-06', NOVEMBER), includeNew: false };

async function setUp(rules?) {
  const clinic = await openClinic(rules);
  const { network, maria, bob } = clinic;
  const terms = { delegate: bob.keys.id, categories: ['allergy'], expiresAtMs: network.timeMs + 60 * DAY_MS };
  /** The entries that Bob finds, followed by the reasons why the result may be incomplete. */
  const read = async ({ grant }, query = {}) => {
    const { entries, missing } = await bob.chart({ grant }).search(query);
    const texts = entries.map(({ resource }) => resource['code']?.['text'] ?? resource.resourceType);
    return [...texts.toSorted(), ...missing.map(({ reason }) => reason)];
  };
  const listOnNewDevice = () => network.client(maria.keys).chart().shares();
  return { ...clinic, patient: maria.keys.id, chart: maria.chart(), terms, read, listOnNewDevice };
}

/** Fails the nth `grant.create`, before or after it is committed. */
function interruptGrant(nth, when) {
  const submit = Reflect.get(TransactionSubmitter.prototype, 'submit');
  let count = 0;
  vi.spyOn(TransactionSubmitter.prototype, 'submit').mockImplementation(async function (
    this: TransactionSubmitter,
    ...args
  ) {
    if (args[0] !== 'grant.create' || ++count !== nth) return await submit.apply(this, args);
    if (when === 'after') await submit.apply(this, args);
    throw new Error('interrupted');
  });
}

describe('chart.share', () => {
  it('shares everything by default, including what is written later under new keys', async () => {
    const { network, maria, patient, chart, terms, read } = await setUp();
    await chart.create(allergy('Latex'), { month: '2010-05' });
    const share = await chart.share(terms);
    await maria.care.startGeneration(patient);
    wait(network, 40 * DAY_MS);
    await chart.create(allergy('Penicillin'));
    expect(await read(share, ALLERGIES)).toEqual(['Latex', 'Penicillin']);
    expect(await chart.shares()).toMatchObject([{ includesNew: true, terms: { purpose: 'TREAT' } }]);
  });

  it("lets a team's doctor share a chart, and includes the patient's name unless the share is for research", async () => {
    const { network, gp, consultant, patient } = await openRegion();
    const chart = gp.chart({ patient });
    const terms = {
      delegate: consultant.keys.id,
      categories: ['allergy'],
      expiresAtMs: network.timeMs + DAY_MS,
    };
    const letterOf = async ({ grant }) => (await consultant.chart({ grant }).receivedShare())?.letter;
    const care = await chart.share({ ...terms, letter: { message: 'Please advise.' } });
    expect(await letterOf(care)).toMatchObject({
      patient: 'BERG, Erna',
      born: '1941-03-02',
      message: 'Please advise.',
    });
    const study = await chart.share({ ...terms, purpose: 'HRESCH PHR-2026-1 Sleep' });
    expect(await letterOf(study)).toMatchObject({ patient: '', born: '' });
    await expect(consultant.chart({ grant: care.grant }).shares()).rejects.toMatchObject({
      code: 'no-access',
    });
    await chart.revoke(care.grant);
    expect((await chart.shares()).map(({ state }) => state)).toEqual(['running', 'revoked']);
  });

  it('limits a share to the given months, and adds current prescriptions with their drugs only on request', async () => {
    const { chart, terms, read } = await setUp();
    const prescription = { resourceType: 'MedicationRequest', intent: 'order' };
    await chart.create({ resourceType: 'Medication', id: 'm1', code: { text: 'Warfarin' } });
    await chart.create(
      { ...prescription, status: 'active', medicationReference: { reference: 'Medication/m1' } },
      { month: '2022-03' },
    );
    await chart.create({
      ...prescription,
      status: 'completed',
      authoredOn: '2015-01-05',
      medicationCodeableConcept: { text: 'Lithium' },
    });
    const narrow = { ...terms, categories: ['allergy', 'medication'], months: [NOVEMBER] };
    const exact = await chart.share(narrow);
    expect(exact.incompleteLists).toEqual(['medication']);
    expect(await read(exact)).toEqual(['not-shared']);
    expect(await read(exact, ALLERGIES)).toEqual([]);
    expect(await read(exact, { months: [NOVEMBER] })).toEqual([]);
    expect(await read(await chart.share({ ...narrow, includeCurrent: true }))).toEqual([
      'MedicationRequest',
      'Warfarin',
    ]);
    expect((await chart.shares())[0]?.terms?.scope).toEqual([
      { categories: ['allergy'], months: [NOVEMBER] },
      { categories: ['medication'], months: ['2022-03', NOVEMBER, 'all'] },
    ]);
  });

  it('does not add a month to the share for a current entry that is also filed in a shared month', async () => {
    const { network, chart, terms, read } = await setUp();
    const first = await chart.create(allergy('Latex'));
    wait(network, 20 * DAY_MS);
    await chart.update(first, allergy('Natural rubber'));
    const expiresAtMs = network.timeMs + DAY_MS;
    const share = await chart.share({ ...terms, expiresAtMs, months: [NOVEMBER], includeCurrent: true });
    expect(await read(share, { months: [NOVEMBER] })).toEqual(['Natural rubber']);
    expect((await chart.shares())[0]?.terms?.scope).toEqual([
      { categories: ['allergy'], months: [NOVEMBER] },
    ]);
    const { hits } = await chart.records.find({ categories: ['allergy'] }, {});
    expect(hits[0]?.compartment.period).toBe('2026-12');
  });

  it('refuses bad input before it writes anything', async () => {
    const { network, chart, terms } = await setUp();
    const { height } = network;
    const faults: object[] = [
      { month: NOVEMBER },
      { months: [] },
      { months: ['2026'] },
      { categories: ['allergies'] },
      { delegate: 'bob' },
      { expiresAtMs: 30 },
      { expiresAtMs: 9e15 },
      { includeEarlier: 'no' },
    ];
    for (const fault of faults)
      await expect(chart.share({ ...terms, ...fault })).rejects.toMatchObject({ code: 'input-invalid' });
    expect(network.height).toBe(height);
  });

  it.each([3, 4])(
    'splits a large share into several grants, and resumes and revokes them together, under rules %i',
    async (rules) => {
      const { maria, patient, chart, terms, read, listOnNewDevice } = await setUp(rules);
      await chart.create(allergy('Latex'));
      await maria.care.startGeneration(patient);
      await chart.create(allergy('Penicillin'));
      interruptGrant(2, 'before');
      await expect(chart.share({ ...terms, ...LARGE })).rejects.toThrow('interrupted');
      expect(await read((await listOnNewDevice())[0]!)).toContain('not-shared');
      const share = await chart.share({ ...terms, ...LARGE });
      expect(await read(share)).toEqual(['Latex', 'Penicillin']);
      expect(await listOnNewDevice()).toMatchObject([
        { parts: [{}, {}], terms: { scope: [{ months: LARGE.months }] } },
      ]);
      await chart.revoke(share.grant);
      expect(await listOnNewDevice()).toMatchObject([{ state: 'revoked' }]);
    },
  );
});

describe('a list read through a share', () => {
  it('the list is marked incomplete if the share covers only some months and its issuer did not check the others', async () => {
    const { maria, bob, patient, chart, terms, read } = await setUp();
    await chart.create(allergy('Latex'), { month: '2010-05' });
    const { grant } = await maria.sharing.grant({ ...terms, patient, months: [NOVEMBER] });
    expect(await bob.searchResources({ grant, ...ALLERGIES })).toMatchObject({
      complete: false,
      gap: 'not-shared',
    });
    expect(await bob.sharing.search({ grant, keywords: '*' })).toMatchObject({ complete: true });
    expect(await read(await maria.sharing.grant({ ...terms, patient }))).toEqual(['Latex']);
  });

  it('the list is marked incomplete once a month begins that the share does not cover', async () => {
    const { network, maria, patient, chart, terms, read } = await setUp();
    const share = await maria.sharing.grant({ ...terms, patient });
    wait(network, 20 * DAY_MS);
    await chart.create(allergy('Penicillin'));
    expect(await read(share, ALLERGIES)).toEqual(['not-shared']);
  });
});

describe("the patient's copy of a share's terms", () => {
  it.each(['TREAT', `HRESCH PHR-2026-1 ${'نوم 💤 '.repeat(12)}`])(
    'survives an interruption right after the grant: %s',
    async (purpose) => {
      const { alice, patient, terms, listOnNewDevice } = await setUp();
      interruptGrant(1, 'after');
      await expect(alice.sharing.grant({ ...terms, patient, purpose })).rejects.toThrow('interrupted');
      const scope = [{ categories: ['allergy'], months: [NOVEMBER] }];
      expect(await listOnNewDevice()).toMatchObject([
        { issuer: alice.keys.id, terms: { scope, purpose, isExact: true } },
      ]);
    },
  );

  it('the copy is a fixed-size record that reveals nothing to a delegate, and is omitted for a running grant', async () => {
    const { network, bob, chart, terms } = await setUp();
    const delegate = (await registerAndApprove(network, 'rita', 'researcher')).keys.id;
    const { grant } = await chart.share({ ...terms, categories: ['administrative'] });
    await chart.share({ ...terms, delegate, purpose: 'HRESCH' });
    await chart.share({ ...terms, delegate, purpose: 'PATRQT', categories: CATEGORIES, months: ['2020-01'] });
    const texts = (await bob.chart({ grant }).search()).entries.map(({ resource }) =>
      JSON.stringify(resource),
    );
    expect(texts.map(({ length }) => length)).toEqual([texts[1]?.length, texts[0]?.length]);
    expect(texts[0]?.length).toBeLessThan(7000);
    expect(texts.join()).not.toMatch(/allergy|HRESCH|2020-01/);
  });

  it('falls back to an earlier release’s condition or Consent, but only if the issuer wrote it', async () => {
    const { network, maria, alice, patient, terms, listOnNewDevice } = await setUp();
    // Earlier releases did not seal the purpose into the grant, and did not write a record of the terms.
    await maria.sharing.grant({
      ...terms,
      patient,
      purpose: '',
      includeNew: true,
      expiresAtMs: network.timeMs + DAY_MS,
    });
    vi.spyOn(Records.prototype, 'upload').mockResolvedValueOnce([]);
    const { grant } = await maria.sharing.grant({ ...terms, patient, purpose: 'PATRQT' });
    const describeAs = (writer, categories) => {
      const ids = { grant: toHex(grant), patient: toHex(patient), delegate: toHex(terms.delegate) };
      const facts = {
        ...terms,
        ...ids,
        categories,
        months: [NOVEMBER],
        purpose: 'PATRQT',
        createdMs: network.timeMs,
        isRevoked: false,
      };
      return writer.records.upload({ patient, records: [consentRecord(facts, network.timeMs)] });
    };
    const scope = [{ categories: ['allergy'], months: [NOVEMBER] }];
    await describeAs(alice, ['survey']);
    expect(await listOnNewDevice()).toMatchObject([{ terms: undefined }, { terms: { scope, purpose: '' } }]);
    await describeAs(maria, ['allergy']);
    await describeAs(maria, ['survey']);
    expect((await listOnNewDevice())[0]?.terms).toMatchObject({ scope, purpose: 'PATRQT', isExact: false });
  });
});

it('lists the unsorted entries and the summary team’s notes that mention a withheld entry', async () => {
  const { maria } = await openClinic();
  const [chart, patient, code] = [maria.chart(), maria.keys.id, { text: 'Syphilis' }];
  const note = { patient, title: 'Visit', date: '2026-03-14', text: 'Syphilis', isSummaryScope: true };
  await maria.emergencies.optIn({ patient });
  await maria.records.upload({ patient, records: noteRecords(maria, note) });
  await chart.create({ resourceType: 'Basic', code });
  const entry = await chart.create({ resourceType: 'Condition', code });
  const { mentions } = await chart.withhold(entry, { withMentions: true, dryRun: true });
  expect(mentions.entries.map(({ resource }) => resource.resourceType).toSorted()).toEqual([
    'Basic',
    'DocumentReference',
  ]);
});

it('finds a withheld drug’s mentions without its brand and strength', async () => {
  const chart = (await openClinic()).maria.chart();
  for (const [text, name] of [
    ['sertraline (ZOLOFT) 50 mg tablet', 'Sertraline'],
    ['Methadon 2,5 mg Tabletten', 'Methadon'],
    ['Suboxone 8/2 mg film', 'Suboxone'],
    ['Truvada 200-300 mg tablet', 'Truvada'],
  ]) {
    const { recordId } = await chart.create({ resourceType: 'Basic', code: { text: `Takes ${name}` } });
    const drug = {
      resourceType: 'MedicationStatement',
      status: 'active',
      medicationCodeableConcept: { text },
    };
    const { mentions } = await chart.withhold(await chart.create(drug), { withMentions: true, dryRun: true });
    expect.soft(mentions.entries, text).toMatchObject([{ id: recordId }]);
  }
});

it.each([
  [['2026-03'], true],
  [['2026-01', '2026-02', '2026-03'], true],
  [['2026-01', '2026-03'], false],
  [['2026-02'], false],
  [[], false],
])('tells whether %j and all earlier months are the whole history in March', (months, isWhole) => {
  const scope = { categories: [], months: [...months, 'all'], includeEarlier: true };
  expect(choosesWholeHistory(scope, Date.UTC(2026, 2, 15))).toBe(isWhole);
});
