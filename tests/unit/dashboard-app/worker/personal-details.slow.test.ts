import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex, utf8 } from '#crypto';
import { emptyProfile, patientNameIn, updateOwner, type PhrClient } from '#client/sdk';
import {
  chartEntryResource,
  correctHistoryEntry,
  createRecordContext,
  ENGLISH_DISPLAY_MESSAGES,
  renderPhraseInline,
  withDetails,
  type ChartEntry,
  type Phrase,
  type Resource,
} from '#client/clinical';
import { applyMessage, ChartDraft, parseMessage } from '../../../../client/clinical/hl7/index.ts';
import { addNote } from '../../../../dashboard/app/worker/doctor/notes.ts';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { downloadAll } from '../../../../dashboard/app/worker/patient/download.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { fhirPackageErrors } from '../../clinical/fhir-validators.ts';
import { createRouterCaller, createTestRouter } from '../../servers/fhir/router-fixture.ts';
import { failureCode, openClinic } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext } from './helpers.ts';

const { network, alice, bob, administrators } = await openClinic();
const office = administrators[0]!;
const doctor = fakeWorkerContext(alice, 'doctor');
const PROFILE = { ...emptyProfile, family: 'Lund', given: 'Signe', birthDate: '1970-02-03' };
const PERSON = {
  resourceType: 'Patient',
  name: [{ family: 'Lund', given: ['Signe'] }],
  birthDate: PROFILE.birthDate,
};
const BY = {
  id: 'a',
  subject: 'Patient/b',
  author: 'cd'.repeat(32),
  isProfessional: false,
  now: '2024-01-01T00:00:00Z',
};
const text = (phrase: Phrase = ''): string => renderPhraseInline(phrase, ENGLISH_DISPLAY_MESSAGES);

async function newPatient(name: string) {
  const her = network.client(network.person(name));
  const { id } = her.keys;
  await her.people.register({ role: 'patient', home: her.nodeId, profile: PROFILE });
  await office.people.approve(id);
  await office.care.assign(id, alice.keys.id);
  await her.care.acceptAssignment(alice.keys.id, { writeName: true });
  const [patient, own] = [toHex(id), fakeWorkerContext(her)];
  return {
    her,
    id,
    patient,
    own,
    banner: async () => (await recordCalls['record.getKeyInformation'](doctor, { patient })).banner,
    add: (entry: ChartEntry, isAlsoCondition = false) =>
      entryCalls['entry.addChartEntry'](own, { patient: '', entry, isAlsoCondition }),
  };
}

const importPatient = (her: PhrClient, phone: string, more: object = {}) =>
  her.chart().import(
    utf8(
      JSON.stringify({
        ...PERSON,
        id: phone,
        meta: { lastUpdated: new Date(network.timeMs + Number(phone) * DAY_MS).toISOString() },
        identifier: [{ system: 'urn:hospital', value: 'H-7' }],
        telecom: [{ system: 'phone', value: phone }],
        address: [{ line: ['1 Old Road'], city: 'Town' }],
        ...more,
      }),
    ),
  );

it('typed details outlast imports and the profile, which only fill their gaps', async () => {
  const { her, id, patient, banner } = await newPatient('details');
  await importPatient(her, '0100');
  expect(await banner()).toMatchObject({ contact: '0100' });
  await her.chart().setDetails({ phone: '0101' });
  const rename = () => alice.chart({ patient: id }).setDetails({ family: 'Holm' }, { key: 'once' });
  expect((await rename()).recordId).toEqual((await rename()).recordId);
  await importPatient(her, '0102', { deceasedBoolean: true });
  await office.people.correct(id, { ...PROFILE, given: 'Signe Marie' });
  expect([await updateOwner(her), await updateOwner(her)]).toEqual([true, false]);
  expect(await banner()).toMatchObject({
    name: 'HOLM, Signe Marie',
    contact: '0101',
    address: '1 Old Road, Town',
    hasDied: true,
  });

  const served = { identifier: [{ value: 'H-7' }], telecom: [{ value: '0101' }], deceasedBoolean: true };
  const { body } = await createRouterCaller(createTestRouter(alice))('GET', `Patient/${patient}`);
  expect(body).toMatchObject(served);
  expect(fhirPackageErrors(body)).toEqual([]);
  const { bytes } = await (await her.chart().export()).summary();
  const { entry } = JSON.parse(new TextDecoder().decode(bytes)) as { entry: { resource: Resource }[] };
  expect(entry.find(({ resource }) => resource.resourceType === 'Patient')?.resource).toMatchObject(served);

  await her.chart().setDetails({ phone: '', address: '', family: 'Lund' });
  expect(await entryCalls['entry.readDetails'](doctor, { patient })).toEqual({
    phone: '',
    address: '',
    family: 'Lund',
  });
  for (const change of [{}, { family: ' ' }, { phone: 'none' }, { phone: 7 }, { email: 'a@b' }, null])
    expect(await failureCode(her.chart().setDetails(change as never))).toBe('input-invalid');
  for (const stranger of [bob, office])
    expect(await failureCode(stranger.chart({ patient: id }).setDetails({ phone: '0103' }))).toBe(
      'no-access',
    );
});

it('a change hides no imported death, and lists keep the imported number', async () => {
  const { her, banner } = await newPatient('beside');
  const now = () => ({ lastUpdated: new Date(network.timeMs).toISOString() });
  await importPatient(her, '0100', { meta: now() });
  await her.chart().setDetails({ phone: '0101' });
  const { records } = her.chart();
  const { hits } = await records.find({ keywords: ['type:Patient'] });
  expect(patientNameIn(await records.open(hits), PERSON).number).toBe('H-7');

  await importPatient(her, '0102', { meta: now(), deceasedBoolean: true });
  await her.chart().setDetails({ phone: '0103' });
  expect(await banner()).toMatchObject({ contact: '0103', hasDied: true });
});

const died = { deceasedDateTime: '2020-06-01' };
const alive = { deceasedBoolean: false };
/** A source's Patient, which has no date unless `lastUpdated` is given. */
const sentBy = (source: string, more: object, lastUpdated?: string) => ({
  ...more,
  id: source,
  identifier: [{ system: `urn:${source}`, value: '7' }],
  meta: lastUpdated && { lastUpdated: `${lastUpdated}T00:00:00Z` },
});

it.each<[string, object[], boolean]>([
  ['an undated death', [sentBy('a', died)], true],
  ['an undated file without one', [sentBy('a', alive)], false],
  ['a death in the next undated file', [sentBy('a', alive), sentBy('a', died)], true],
  ['a death after another source’s denial', [sentBy('b', alive, '2020-01-01'), sentBy('a', died)], true],
  ['a denial after the death', [sentBy('a', died), sentBy('b', alive, '2021-01-01')], false],
  ['a death that its undated source denies', [sentBy('a', died), sentBy('a', alive)], false],
  [
    'a death that its source removes',
    [sentBy('a', died, '2020-07-01'), sentBy('a', {}, '2020-08-01')],
    false,
  ],
  [
    'a death that another source omits',
    [sentBy('a', died, '2020-07-01'), sentBy('b', {}, '2020-08-01')],
    true,
  ],
])('the banner follows %s, also after a change of details', async (name, files, hasDied) => {
  const { her, banner } = await newPatient(name);
  for (const file of files) await importPatient(her, '0100', file);
  expect(await banner()).toMatchObject({ hasDied });
  await her.chart().setDetails({ phone: '0101' });
  expect(await banner()).toMatchObject({ hasDied });
});

it.each<[string, object[], boolean, boolean]>([
  ['denies later', [sentBy('a', died), sentBy('b', alive, '2021-01-01')], false, true],
  ['denied before', [sentBy('b', alive, '2020-01-01'), sentBy('a', died)], true, false],
  ['omits', [sentBy('a', died, '2020-07-01'), sentBy('b', {}, '2020-08-01')], true, false],
])(
  'every route says the same of a death that another source %s',
  async (name, files, hasDied, isDisputed) => {
    const { her, patient, banner } = await newPatient(name);
    for (const file of files) await importPatient(her, '0100', file);
    const call = createRouterCaller(createTestRouter(alice));
    const exported = new TextDecoder().decode((await (await her.chart().export()).summary()).bytes);
    const served = JSON.stringify((await call('GET', `Patient/${patient}/$summary`)).body);
    const { body } = await call('GET', `Patient/${patient}`);
    for (const text of [exported, served, JSON.stringify(body)])
      expect(text.includes('deceasedDateTime')).toBe(hasDied);
    for (const text of [exported, served, JSON.stringify(await banner())])
      expect(/death.disputed/.test(text)).toBe(isDisputed);

    const { deceasedDateTime: _, ...living } = body;
    await call('PUT', `Patient/${patient}`, { body: { ...living, ...alive, gender: 'female' } });
    expect(await banner()).toMatchObject({ hasDied: false });
    expect(JSON.stringify(await banner())).not.toMatch(/death.disputed/);
  },
);

it('keeps a death that was written into an imported Patient when its source sends a newer version', async () => {
  const { her, patient, banner } = await newPatient('overtaken');
  await importPatient(her, '0100', sentBy('a', {}, '2020-01-01'));
  const call = createRouterCaller(createTestRouter(alice));
  const { body } = await call('GET', `Patient/${patient}`);
  expect(await call('PUT', `Patient/${patient}`, { body: { ...body, ...died } })).toMatchObject({
    status: 200,
  });
  await importPatient(her, '0102', sentBy('a', {}, '2099-01-01'));
  expect(await banner()).toMatchObject({ hasDied: true });
});

it('fills a gap from the current version of an undated Patient', async () => {
  const { her, banner } = await newPatient('moved');
  await her.chart().setDetails({ family: 'Holm' });
  for (const phone of ['0100', '0102']) await importPatient(her, phone, sentBy('a', {}));
  expect(await banner()).toMatchObject({ contact: '0102' });
});

it.each<[string, object[]]>([
  ['an undated import', [sentBy('a', {})]],
  [
    'an import before one without them',
    [sentBy('a', {}, '2098-01-01'), sentBy('b', { telecom: undefined, address: undefined }, '2099-01-01')],
  ],
])('shows the phone and address of %s, until somebody removes them', async (name, files) => {
  const { her, patient } = await newPatient(name);
  const shown = async () =>
    JSON.stringify(await recordCalls['record.getKeyInformation'](doctor, { patient }));
  for (const file of files) await importPatient(her, '0100', file);
  expect(await shown()).toMatch(/"contact":"0100"/);
  expect(await shown()).toContain('1 Old Road');
  await her.chart().setDetails({ phone: '', address: '' });
  expect(await shown()).not.toMatch(/"contact":"0100"|1 Old Road/);
});

it('a new address hides no imported phone or death, and raises no doubt about her nickname', () => {
  const [email, phone] = [
    { system: 'email', value: 's@example.org' },
    { system: 'phone', value: '0100' },
  ];
  const known = { ...PERSON, id: 'own', telecom: [email], deceasedBoolean: false };
  const numbered = { ...PERSON, identifier: [{ system: 'urn:hospital', value: 'H-7' }] };
  const imported = {
    ...numbered,
    id: 'a',
    meta: { lastUpdated: '2020-01-01T00:00:00Z' },
    telecom: [phone],
    deceasedBoolean: true,
  };
  const nicknamed = { ...numbered, id: 'b', name: [{ family: 'Lund', given: ['Sigga'] }] };
  const condition = { resourceType: 'Condition', subject: { reference: 'Patient/b' } };
  const nowMs = Date.parse(BY.now);
  const own = withDetails(known, { address: '4 Mill Lane' }, nowMs, imported);
  const before = createRecordContext([known, imported, nicknamed, condition], { nowMs, known });
  const after = createRecordContext([own, imported, nicknamed, condition], { nowMs, known: own });
  expect(after.details).toMatchObject({ telecom: [email, phone], deceasedBoolean: true });
  expect(after.doubtsAbout(condition)).toEqual(before.doubtsAbout(condition));
});

it.each([
  ['0222', ['home', 'work', 'email'], ['0222', 'work', 'email']],
  ['0222', ['work', 'email'], ['0222', 'email']],
  ['', ['home', 'work', 'email'], ['email']],
])('saving the phone "%s" keeps the other contacts of an import with %j', (phone, sent, kept) => {
  const telecom = sent.map((value) =>
    value === 'email' ? { system: 'email', value } : { system: 'phone', use: value, value },
  );
  const own = withDetails({ ...PERSON, id: 'own' }, { phone }, 0);
  const { details } = createRecordContext([own, { ...PERSON, id: 'a', telecom }], { nowMs: 0, known: own });
  expect(details).toMatchObject({ telecom: kept.map((value) => ({ value })) });
});

it.each([
  [{ text: 'Signe Lund' }, 'Holm (Signe Lund)'],
  [{ text: 'Signe Holm' }, 'Signe Holm'],
  [{ text: 'Signe Lund', family: 'Lund' }, 'Signe Holm'],
  [{ text: 'Signe Lund-Holm', family: 'Lund-Holm' }, 'Signe Holm'],
  [{ text: 'Signe Lund', family: 'Lund', given: ['Signe'] }, undefined],
])('a new surname keeps the given name of %j', (name, written) => {
  const changed = withDetails({ ...PERSON, name: [name] }, { family: 'Holm' }, 0);
  expect((changed['name'] as { text?: string }[])[0]?.text).toBe(written);
});

it.each([
  ['LUND', '0100', ['Holm', 'Lund'], ['01 01', '0100']],
  ['Holm', '0101', ['Holm', 'Lund'], ['01 01']],
  ['Dahl', '""', ['Dahl', 'Holm', 'Lund'], ['01 01']],
])(
  'a feed that sends %s and %s keeps the typed number and the retired name',
  (family, phone, names, phones) => {
    const stored = withDetails({ ...PERSON, id: 'p' }, { family: 'Holm', phone: '01 01' }, 0);
    const draft = new ChartDraft('Patient/p', new Map([['Patient/p', stored]]));
    const message = `MSH|^~\\&|PAS|H|||20241122120000||ADT^A08|1|P|2.5\rPID|1||7^^^H^MR||${family}^Signe||19700203|F|||||${phone}`;
    applyMessage(draft, parseMessage(utf8(message), { zone: 'UTC' })[0]!, false);
    expect(draft.get('Patient/p')).toMatchObject({
      name: names.map((one) => ({ family: one })),
      telecom: phones.map((value) => ({ value })),
    });
  },
);

const HISTORY = {
  Pacemaker: { kind: 'implant', name: 'Pacemaker', note: 'Fitted 2019' },
  Splenectomy: { kind: 'operation', name: 'Splenectomy', date: '1998' },
  Gastrectomy: { kind: 'operation', name: 'Gastrectomy', date: '2004-05-06' },
  Huntington: { kind: 'family', name: 'Huntington disease', relationship: 'Mother' },
  'Smokes daily': { kind: 'smoking', status: 'daily', note: '' },
  Torvald: { kind: 'contact', name: 'Torvald Holm', relationship: 'Son', phone: '0199' },
} as const;
const namedIn = (value: unknown): string =>
  [...Object.keys(HISTORY), 'Mill Lane'].filter((word) => JSON.stringify(value).includes(word)).join();

it('shares and emergencies open the history as its forms say', async () => {
  const { her, id, patient, add } = await newPatient('history');
  await her.emergencies.optIn({ patient: id });
  await add({ kind: 'smoking', status: 'never', note: '' });
  for (const entry of Object.values(HISTORY)) {
    expect(fhirPackageErrors(chartEntryResource(entry, BY))).toEqual([]);
    await add(entry, entry === HISTORY.Splenectomy);
  }
  await her.chart().setDetails({ address: '4 Mill Lane', phone: '0101' });
  const { newest, isComplete } = await entryCalls['entry.getSmoking'](doctor, { patient });
  expect(isComplete).toBe(true);
  expect(newest.map(({ read }) => text(read.value))).toEqual(['Smokes daily']);
  expect((await alice.alerts.toReview({ patient: id })).hits).toEqual([]);
  expect(namedIn((await her.chart().keyInformation()).sections.map(({ lines }) => lines))).toBe(
    'Pacemaker,Splenectomy,Gastrectomy,Huntington,Torvald',
  );

  const opens = async (chart: ReturnType<PhrClient['chart']>) =>
    namedIn((await chart.search()).entries.map(({ resource }) => resource));
  const terms = { delegate: bob.keys.id, expiresAtMs: network.timeMs + DAY_MS };
  const months = [new Date(network.timeMs).toISOString().slice(0, 7), 'all'];
  const recent = await her
    .chart()
    .share({ ...terms, categories: ['condition', 'procedure', 'device'], months, includeCurrent: true });
  expect(await opens(bob.chart({ grant: recent.grant }))).toBe('Pacemaker,Splenectomy,Huntington');
  expect(
    await opens(await her.chart().viewShare({ ...terms, categories: ['condition'], purpose: 'HRESCH' })),
  ).toBe('Splenectomy,Huntington');
  const contactIn = async ({ grant }: { grant: Uint8Array }) =>
    (
      await recordCalls['record.getKeyInformation'](fakeWorkerContext(network.client(bob.keys), 'doctor'), {
        patient: '',
        grant: toHex(grant),
      })
    ).banner.contact;
  expect(await contactIn(recent)).toBeUndefined();
  const personal = await her.chart().share({ ...terms, categories: ['demographics'] });
  expect(await contactIn(personal)).toBe('0101');
  expect(await failureCode(bob.chart({ grant: personal.grant }).setDetails({ phone: '0102' }))).toBe(
    'no-access',
  );
  const summary = await her.chart().search({ categories: ['emergency'] });
  expect(namedIn(summary.entries.map(({ resource }) => resource))).toBe(
    'Pacemaker,Splenectomy,Gastrectomy,Huntington,Torvald,Mill Lane',
  );
});

it('correcting a next of kin keeps what the form does not show', () => {
  const email = { system: 'email', value: 't@example.org' };
  const before = {
    resourceType: 'RelatedPerson',
    name: [{ family: 'Holm', given: ['Torvald'] }],
    telecom: [email, { system: 'phone', value: '0100' }],
  };
  expect(correctHistoryEntry(before, HISTORY.Torvald, BY)).toMatchObject({
    name: before.name,
    telecom: [{ value: '0199' }, email],
  });
});

it('a result from paper stands beside the laboratory’s, and closes no alert', async () => {
  const { id, patient, add } = await newPatient('paper');
  const result = (value: number, minutesAgo: number, high: number): ChartEntry => ({
    kind: 'result',
    test: 'Potassium',
    unit: 'mmol/L',
    flag: '',
    value,
    high,
    effective: new Date(Math.min(Date.now(), network.timeMs) - minutesAgo * 60_000).toISOString(),
  });
  for (const entry of [result(5, 90, 5.1), result(7.2, 60, 5.1)])
    await entryCalls['entry.addChartEntry'](doctor, { patient, entry });
  for (const entry of [result(4.3, 70, 9), result(4.2, 30, 9), result(4.1, 1, 9)]) await add(entry);
  const { results } = await recordCalls['record.getLatestMeasurements'](doctor, { patient });
  expect(
    results.map(({ value, status, previous, course }) => [
      text(value),
      text(status),
      text(previous?.value),
      course.range?.[1],
    ]),
  ).toEqual([
    ['7.2 mmol/L', '', '5 mmol/L', 5.1],
    ['4.1 mmol/L', 'stated by the patient, could not be compared with its range', '4.2 mmol/L', 9],
  ]);
  expect((await alice.alerts.list({ patient: id })).alerts).toHaveLength(1);
  const lastN = `Observation/$lastn?patient=${patient}&category=laboratory`;
  expect((await createRouterCaller(createTestRouter(alice))('GET', lastN)).body).toMatchObject({
    entry: [4.1, 7.2].map((value) => ({ resource: { valueQuantity: { value } } })),
  });
});

it('a guardian changes the phone, and her result from today’s paper names her role and raises an alert', async () => {
  const { her, id, patient, banner } = await newPatient('ward');
  const guardian = await newPatient('guardian');
  await office.guardians.propose({ patient: id, guardian: guardian.id, untilMs: network.timeMs + DAY_MS });
  await administrators[1]!.guardians.confirm(id, guardian.id);
  await her.guardians.accept(guardian.id);
  await entryCalls['entry.setDetails'](guardian.own, { patient, change: { phone: '0105' } });
  expect((await banner()).contact).toBe('0105');
  const effective = new Date(network.timeMs).toISOString().slice(0, 10);
  const entry = {
    kind: 'result',
    test: 'Potassium',
    value: 7.2,
    unit: 'mmol/L',
    flag: '',
    effective,
  } as const;
  await entryCalls['entry.addChartEntry'](guardian.own, { patient, entry });
  const { results } = await recordCalls['record.getLatestMeasurements'](doctor, { patient });
  expect(results.map(({ status }) => text(status))).toEqual(['stated by a guardian']);
  expect((await alice.alerts.list({ patient: id })).alerts).toHaveLength(1);
});

it('a period has only its months, and both versions of a retracted note are folded', async () => {
  const { her, id, patient, own, add } = await newPatient('period');
  await her.emergencies.optIn({ patient: id });
  for (const entry of [HISTORY.Splenectomy, HISTORY.Gastrectomy, HISTORY['Smokes daily']]) await add(entry);
  const period = { patient: '', months: ['2004-05'], count: 60 };
  expect(namedIn(await (await downloadAll(own, period)).file.text())).toBe('Gastrectomy');
  expect(namedIn(await recordCalls['record.buildRecordList'](own, period))).toBe('Gastrectomy');

  const note = await addNote(doctor, { patient, title: 'Visit', text: 'Another patient.' });
  const struck = await entryCalls['entry.markEnteredInError'](doctor, { patient, record: note.id });
  for (const { id: record } of [note, struck])
    expect((await recordCalls['record.recordView'](own, { patient: '', record })).read).toMatchObject({
      isFolded: true,
      struck: { word: 'entered-in-error' },
    });
});
