/** Every output says "none known" only if the same reader's key information does. */
import { globSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { DAY_MS } from '#base';
import { toHex, utf8 } from '#crypto';
import { EMERGENCY_REASONS } from '#consensus/ledger';
import { CATEGORIES } from '#client/clinical';
import type { Chart } from '#client/sdk';
import { EXPORT_FORMATS, runExport, type ExportFormat } from '../../../cli/commands/export/run.ts';
import { FileSpool } from '../../../cli/commands/export/spool.ts';
import { openEmergencyAsDoctor } from '../../../dashboard/app/worker/doctor/emergency.ts';
import { recordCalls } from '../../../dashboard/app/worker/record/calls.ts';
import { readWardRows } from '../../../dashboard/app/worker/team/ward-banners.ts';
import { IS_LONG } from '../../tier.ts';
import { fakeWorkerContext } from '../dashboard-app/worker/helpers.ts';
import { createRouterCaller, createTestRouter } from '../servers/fhir/router-fixture.ts';
import { letter } from '../sdk/withholding/letters.ts';
import { allergy, medicine, now, openScene } from '../sdk/withholding/scene.ts';

const NO_ALLERGY = allergy('No known allergy', {
  code: { coding: [{ system: 'http://snomed.info/sct', code: '716186003', display: 'No known allergy' }] },
  recordedDate: '2019-01-01',
});
const LETTER = letter(2024, { Allergies: 'Penicillin: anaphylaxis' });

/** What a doctor adds to a chart that says "no known allergy". */
const LATER: Record<string, (chart: Chart) => Promise<unknown>> = {
  nothing: async () => {},
  'a letter': (chart) => chart.import(LETTER),
  'a problem': (chart) => chart.create({ resourceType: 'Condition', code: { text: 'Penicillin allergy' } }),
  ...(IS_LONG && {
    'a withheld letter': async (chart) => {
      await chart.import(LETTER);
      await chart.withhold((await chart.search({ type: 'DocumentReference' })).entries[0].id);
    },
  }),
};

/** Whether a format of `phr export` makes a statement of its own about allergies, or only copies records. */
const STATES_ABSENCE: Record<ExportFormat, boolean> = {
  ips: true,
  bundle: false,
  ndjson: false,
  bulk: false,
  everything: false,
  archive: false,
  research: false,
};

const NONE_KNOWN = /none.known|nilknown/;
const allergiesIn = (summary): string =>
  JSON.stringify(
    summary.entry?.[0].resource.section.find(({ code }) => code.coding?.[0].code === '48765-2') ?? '',
  );
const parse = (bytes: Uint8Array) => JSON.parse(new TextDecoder().decode(bytes));
const summaryOf = async (chart: Chart, scope = {}) =>
  allergiesIn(parse((await (await chart.export(scope)).summary()).bytes));

/** The formats that only copy records have the source's "no known allergy", and so need what contradicts it. */
async function copiesOf(chart: Chart) {
  const exported = await chart.export();
  const lines = await Array.fromAsync(exported.standaloneEntries(), ({ bytes }) => parse(bytes));
  return { 'the bundle': JSON.stringify(await exported.bundle()), NDJSON: JSON.stringify(lines) };
}

async function exportedBy({ client, patient, init: { grant } }, format: string): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'phr-none-known-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const bulk = join(folder, 'bulk');
  mkdirSync(bulk);
  const spool = new FileSpool(join(folder, 'spool'), client.keys, undefined);
  const pieces: Uint8Array[] = [];
  const write = (bytes: Uint8Array) => void pieces.push(bytes.slice());
  await runExport({
    client,
    patient,
    grant,
    format,
    spool,
    write,
    folder: bulk,
    timeMs: Date.now(),
    options: {},
  });
  spool.close({ isKept: false });
  return Buffer.concat([
    ...pieces,
    ...readdirSync(bulk).map((name) => readFileSync(join(bulk, name))),
  ]).toString();
}

/** What each output says about allergies; undefined if this reader has no such output. */
const OUTPUTS = {
  'the summary': ({ chart }) => summaryOf(chart),
  'a summary of allergies': ({ chart }) => summaryOf(chart, { categories: ['allergy'] }),
  'a summary of allergies and documents': ({ chart }) =>
    summaryOf(chart, { categories: ['allergy', 'document'] }),
  'phr export': async (reader) =>
    reader.init.emergency ? undefined : allergiesIn(JSON.parse(await exportedBy(reader, 'ips'))),
  'the page, which is also printed': async ({ client, patient, init: { grant, emergency }, role }) => {
    if (emergency) return undefined;
    const chart = {
      patient: role === 'patient' ? '' : toHex(patient),
      ...(grant && { grant: toHex(grant) }),
    };
    const { banner, sections } = await recordCalls['record.getKeyInformation'](
      fakeWorkerContext(client, role),
      chart,
    );
    return JSON.stringify([banner.allergies, sections.find(({ section }) => section === 'allergies').lines]);
  },
  'the ward’s list': async ({ client, patient, init: { grant, emergency }, role }) => {
    if ((emergency ?? grant) || role === 'patient') return undefined;
    const listed = [{ id: toHex(patient), person: { name: '', born: '' } }];
    const [{ banner }] = await readWardRows(fakeWorkerContext(client, role), listed, () => {});
    return JSON.stringify(banner);
  },
  'the emergency page': async ({ client, init: { emergency }, role }) => {
    if (!emergency) return undefined;
    const { summary } = await openEmergencyAsDoctor(fakeWorkerContext(client, role), {
      id: toHex(emergency),
    });
    return JSON.stringify(summary);
  },
  $summary: async ({ client, patient, init: { emergency, grant } }) => {
    if (emergency ?? grant) return undefined;
    const answer = createRouterCaller(createTestRouter(client))('GET', `Patient/${toHex(patient)}/$summary`);
    return await answer.then(
      ({ body }) => allergiesIn(body),
      (error) => `refused: ${error.message}`,
    );
  },
};

/** The files outside the display rules that can obtain "none known": the output that tests each, or null if it shows none. */
const CALLERS: Record<string, keyof typeof OUTPUTS | 'key information' | null> = {
  // Previews a file, and no record.
  'cli/commands/read.ts': null,
  'client/clinical/export/ips-collector.ts': 'phr export',
  'client/clinical/export/ips-composition.ts': 'the summary',
  'client/clinical/search/condition-match.ts': null,
  'servers/fhir/auth/patient-lookup.ts': null,
  'servers/fhir/router.ts': null,
  'client/sdk/chart/actions.ts': null,
  'client/sdk/chart/export/gap-notices.ts': null,
  'client/sdk/chart/export/summary-sources.ts': 'a summary of allergies',
  'client/sdk/chart/key-information.ts': 'key information',
  'client/sdk/chart/left-out.ts': null,
  'client/sdk/chart/share.ts': null,
  'client/sdk/reading/checkpoint/upkeep.ts': null,
  'client/sdk/reading/entries/current-entries.ts': null,
  'client/sdk/teamwork/teams/patient-name.ts': null,
  'dashboard/app/worker/entry/entries.ts': null,
  'dashboard/app/worker/record/key-information.ts': 'the page, which is also printed',
  'dashboard/app/worker/record/patient-identity.ts': null,
  'dashboard/app/worker/team/ward-banners.ts': 'the ward’s list',
};

it('knows every caller of the rules that say "none known"', () => {
  const callers = globSync('{cli,client,servers,dashboard/app}/**/*.{ts,tsx}')
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => !path.startsWith('client/clinical/display/'))
    .filter((path) =>
      /\b(?:buildKeyInformation|buildPatientBanner|patientSummarySections)\(/.test(
        readFileSync(path, 'utf8'),
      ),
    );
  expect(callers.toSorted()).toEqual(Object.keys(CALLERS).toSorted());
  expect([null, 'key information', ...Object.keys(OUTPUTS)]).toEqual(
    expect.arrayContaining(Object.values(CALLERS)),
  );
});

async function readersOf({ world, patient, own, pat, bob }) {
  const share = async (delegate, categories) =>
    (await own.share({ delegate: delegate.keys.id, categories, expiresAtMs: world.now + DAY_MS })).grant;
  await world.refer('alice', 'ward', 'summary');
  await pat.emergencies.allow(patient);
  const erik = await world.as('erik');
  const readers = {
    'the patient': [pat, { patient }, 'patient'],
    'a colleague without documents': [
      bob,
      { grant: await share(bob, ['allergy', 'medication', 'condition']) },
    ],
    ...(IS_LONG && { 'a colleague with everything': [erik, { grant: await share(erik, CATEGORIES) }] }),
    'a team with the summary scope': [await world.as('chief'), { patient }],
    'an emergency doctor': [erik, { emergency: await world.emergency('erik') }],
  };
  return Object.entries(readers).map(([name, [client, init, role = 'doctor']]) => ({
    name,
    client,
    init,
    role,
    patient,
    chart: client.chart(init),
  }));
}

it.each(Object.keys(LATER))('agrees with the key information after %s', async (later) => {
  using scene = await openScene();
  await scene.doctors.create(NO_ALLERGY);
  await LATER[later](scene.doctors);
  for (const reader of await readersOf(scene)) {
    const shown = (await reader.chart.keyInformation()).sections
      .find(({ id }) => id === 'allergies')
      .lines.join();
    expect.soft(NONE_KNOWN.test(shown), `${reader.name}: ${shown}`).toBe(later === 'nothing');
    if (later !== 'a withheld letter')
      for (const [name, text] of Object.entries(await copiesOf(reader.chart)))
        expect
          .soft(text.includes('Penicillin'), `${name} of ${reader.name}`)
          .toBe(shown.includes('Penicillin'));
    for (const [name, output] of Object.entries(OUTPUTS)) {
      const text = await output(reader);
      if (text === undefined) continue;
      const about = `${name} of ${reader.name}: ${text}`;
      const isWhole = !/^a summary of|\$summary/.test(name);
      // The control: a narrowed or refused summary may say less, but the patient's own does not.
      if (later !== 'nothing' || isWhole || reader.role === 'patient')
        expect.soft(NONE_KNOWN.test(text), about).toBe(later === 'nothing');
      if (isWhole) expect.soft(text.includes('Penicillin'), about).toBe(shown.includes('Penicillin'));
    }
  }
});

it('has no other format of export that says "none known"', async () => {
  expect(Object.keys(STATES_ABSENCE).toSorted()).toEqual(EXPORT_FORMATS.toSorted());
  using scene = await openScene();
  await scene.doctors.create(NO_ALLERGY, { summary: 'later' });
  const reader = { client: scene.pat, patient: scene.patient, init: {} };
  for (const format of EXPORT_FORMATS)
    expect.soft(NONE_KNOWN.test(await exportedBy(reader, format)), format).toBe(STATES_ABSENCE[format]);
});

it('exports an extract within its scope, and does not import it into the same account', async () => {
  using scene = await openScene();
  await scene.doctors.import(LETTER);
  const { shared } = await scene.share('allergy', 'medication');
  const textOf = async (scope) => JSON.stringify(await (await shared.export(scope)).bundle());
  expect(await textOf({ categories: ['medication'] })).not.toContain('Penicillin');
  const text = await textOf({ categories: ['allergy'] });
  expect(text).toContain('Penicillin');
  const { entry } = JSON.parse(await textOf({}));
  const condition = { resourceType: 'Condition', code: { text: 'Asthma' } };
  const bundle = { resourceType: 'Bundle', type: 'collection', entry: [...entry, { resource: condition }] };
  expect(await scene.own.import(new File([JSON.stringify(bundle)], 'a.json'))).toMatchObject({ stored: 1 });
});

it.each([
  ['an extract', 'Penicillin'],
  ['a notice', 'not shared'],
])(
  'does not say "none known" in another account that imports a share’s export with %s',
  async (kind, text) => {
    using scene = await openScene();
    await scene.doctors.create(NO_ALLERGY);
    await scene.doctors.import(LETTER);
    if (kind === 'a notice')
      await scene.doctors.withhold((await scene.doctors.search({ type: 'DocumentReference' })).entries[0].id);
    const exported = await (await scene.share('allergy', 'medication')).shared.export();
    const lines = await Array.fromAsync(exported.standaloneEntries(), ({ bytes }) =>
      JSON.stringify(parse(bytes)),
    );
    const files = {
      mum: new File([JSON.stringify(await exported.bundle())], 'a.json'),
      dad: new File([lines.join('\n')], 'a.ndjson'),
    };
    const allergies = async (chart: Chart) =>
      (await chart.keyInformation()).sections.find(({ id }) => id === 'allergies').lines.join();
    for (const [name, copy] of Object.entries(files)) {
      const chart = (await scene.world.as(name)).chart();
      await chart.import(copy);
      const { grant } = await chart.share({
        delegate: scene.bob.keys.id,
        categories: ['allergy'],
        expiresAtMs: scene.world.now + DAY_MS,
      });
      for (const shown of [await allergies(chart), await allergies(scene.bob.chart({ grant }))]) {
        expect.soft(shown, name).not.toMatch(NONE_KNOWN);
        expect.soft(shown, name).toContain(text);
      }
      await scene.own.import(copy);
      expect.soft((await scene.own.search({ type: 'Composition' })).entries, name).toEqual([]);
    }
  },
);

const PENICILLIN = {
  allergy: allergy('Penicillin'),
  problem: { resourceType: 'Condition', code: { text: 'Penicillin allergy' } },
};

it.each(['allergy', 'problem'])(
  'does not say "none known" in another account that imports a share’s export without a withheld %s',
  async (kind) => {
    using scene = await openScene();
    const { world, doctors } = scene;
    await doctors.create(NO_ALLERGY);
    const { shared } = await scene.share('allergy', 'medication', 'condition');
    expect(Object.values(await copiesOf(shared)).join()).not.toContain('Composition');
    await doctors.withhold(await doctors.create(PENICILLIN[kind]));
    const copies = await copiesOf(shared);
    expect(Object.values(copies).join()).not.toContain('Penicillin');
    const copy =
      kind === 'allergy'
        ? new File([copies['the bundle']], 'a.json')
        : new File([JSON.parse(copies.NDJSON).map(JSON.stringify).join('\n')], 'a.ndjson');
    await scene.own.import(copy);
    expect((await scene.own.search({ type: 'Composition' })).entries).toEqual([]);

    const [mum, erik] = [await world.as('mum'), await world.as('erik')];
    const patient = mum.keys.id;
    await mum.chart().import(copy);
    await mum.emergencies.allow(patient);
    const request = { patient, reason: EMERGENCY_REASONS[0], text: 'Unconscious', lifetimeMs: DAY_MS };
    const { emergency } = await erik.emergencies.request(request);
    await world.administratorOf('erik').emergencies.countersign(emergency);
    const terms = { delegate: scene.bob.keys.id, categories: ['allergy'], expiresAtMs: world.now + DAY_MS };
    for (const [client, init, role] of [
      [mum, { patient }, 'patient'],
      [scene.bob, { grant: (await mum.chart().share(terms)).grant }, 'doctor'],
      [erik, { emergency }, 'doctor'],
    ])
      for (const [name, output] of Object.entries(OUTPUTS)) {
        const text = await output({ client, init, role, patient, chart: client.chart(init) });
        const about = `${name} of ${Object.keys(init).join()}`;
        if (text === undefined) continue;
        expect.soft(text, about).not.toMatch(NONE_KNOWN);
        if (!name.startsWith('a summary of')) expect.soft(text, about).toMatch(/not.shared/);
      }
  },
);

const linesIn = async (chart: Chart, section = 'allergies') =>
  (await chart.keyInformation()).sections.find(({ id }) => id === section).lines.join();

it.each([
  ['no known allergy', 'nothing', /^none known[^,]*$/],
  ['no known allergy', 'a letter', /^not shown.*not shared/],
  ['no known allergy', 'a problem', /^not shown.*not shared/],
  ['latex', 'a letter', /^Latex.*not shared/],
])('tells an account that imports only the allergies about %s and then %s', async (first, later, shown) => {
  using scene = await openScene();
  await scene.doctors.create(first === 'latex' ? allergy('Latex') : NO_ALLERGY);
  await LATER[later](scene.doctors);
  const { shared } = await scene.share('allergy', 'medication', 'condition');
  for (const [name, exporter] of Object.entries({ mum: scene.own, dad: shared })) {
    const bundle = await (await exporter.export({ categories: ['allergy'] })).bundle();
    const chart = (await scene.world.as(name)).chart();
    await chart.import(bundle);
    // A share's export has the letter's extract instead of a notice.
    const hasExtract = exporter === shared && later === 'a letter';
    expect.soft(await linesIn(chart), name).toMatch(hasExtract ? /Penicillin(?!.*not shared)/ : shown);
    expect.soft(await scene.own.import(bundle), name).toMatchObject({ stored: 0 });
  }
});

it('does not say "none known" in an account that imports only the month of that statement', async () => {
  using scene = await openScene();
  await scene.doctors.create(NO_ALLERGY);
  await scene.doctors.import(LETTER);
  const chart = (await scene.world.as('mum')).chart();
  await chart.import(await (await scene.own.export({ months: [now().slice(0, 7)] })).bundle());
  expect(await linesIn(chart)).toMatch(/^not shown: 1 statement of absence.*not shared/);
  expect(await linesIn(chart, 'drugs')).not.toContain('not shared');
});

it('keeps "may be incomplete" in an account that imports a share’s summary', async () => {
  using scene = await openScene();
  const { world, doctors, bob } = scene;
  await doctors.create(allergy('Latex'));
  await doctors.create(medicine('Aspirin'));
  const { shared } = await scene.share('allergy', 'medication', 'condition');
  const importedBy = async (name: string): Promise<Chart> => {
    const chart = (await world.as(name)).chart();
    const summary = parse((await (await shared.export()).summary()).bytes);
    await chart.import(summary, { people: (await chart.previewImport(summary)).people.map(({ id }) => id) });
    return chart;
  };
  expect(JSON.stringify((await (await importedBy('dad')).keyInformation()).sections)).not.toContain(
    'incomplete',
  );

  for (const entry of [PENICILLIN.allergy, medicine('Warfarin')])
    await doctors.withhold(await doctors.create(entry));
  expect((await summaryOf(shared)).match(/may be incomplete/g)).toHaveLength(1);
  const chart = await importedBy('mum');
  expect(await linesIn(chart)).toMatch(/^Latex.*may be incomplete/);
  expect(await linesIn(chart, 'drugs')).toMatch(/^Aspirin.*may be incomplete/);
  expect(await linesIn(chart, 'conditions')).not.toContain('incomplete');
  const client = await world.as('mum');
  for (const name of ['the summary', 'the page, which is also printed'])
    expect(await OUTPUTS[name]({ client, chart, init: {}, role: 'patient' }), name).toContain(
      'may be incomplete',
    );
  const terms = { delegate: bob.keys.id, categories: ['allergy'], expiresAtMs: world.now + DAY_MS };
  expect(await linesIn(bob.chart({ grant: (await chart.share(terms)).grant }))).toContain('not shared');
});

/** The allergies that other accounts show after they import an export as a Bundle and as NDJSON. */
async function importedAllergies({ world }, exporter: Chart, scope = {}): Promise<string[]> {
  const exported = await exporter.export(scope);
  const lines = await Array.fromAsync(exported.standaloneEntries(), ({ bytes }) =>
    JSON.stringify(parse(bytes)),
  );
  const files = {
    mum: new File([JSON.stringify(await exported.bundle())], 'a.json'),
    dad: new File([lines.join('\n')], 'a.ndjson'),
  };
  return await Array.fromAsync(Object.entries(files), async ([name, file]) => {
    const chart = (await world.as(name)).chart();
    const { people } = await chart.previewImport(file);
    await chart.import(file, { people: people.map(({ id }) => id) });
    return await linesIn(chart);
  });
}

const CONTRADICTIONS = {
  allergy: (chart: Chart) => chart.create(PENICILLIN.allergy),
  condition: LATER['a problem'],
  document: LATER['a letter'],
  laboratory: (chart: Chart) =>
    chart.create({
      resourceType: 'DiagnosticReport',
      status: 'final',
      category: [{ coding: [{ system: 'http://terminology.hl7.org/CodeSystem/v2-0074', code: 'LAB' }] }],
      code: { text: 'Culture' },
      result: [{ reference: '#asked' }],
      contained: [
        {
          resourceType: 'Observation',
          id: 'asked',
          status: 'final',
          category: [{ coding: [{ code: 'survey' }] }],
          code: { text: 'Allergies' },
          valueString: 'Penicillin',
        },
      ],
    }),
};

it.each([
  ['allergy', 'pat', {}],
  ['allergy', 'alice', {}],
  ['condition', 'pat', {}],
  ['document', 'alice', {}],
  ['document', 'pat', { categories: ['allergy'] }],
  ['laboratory', 'pat', {}],
])(
  'does not pass on "none known" while a record of %s is unavailable to %s, in %j',
  async (category, name, scope) => {
    using scene = await openScene();
    const { world, patient, doctors, own } = scene;
    await doctors.create(NO_ALLERGY);
    await CONTRADICTIONS[category](doctors);
    expect(await linesIn(own)).toContain('Penicillin');
    const { hits } = await own.records.find({ categories: [category] });
    // The newest comes first, and the older allergy record is the statement.
    for (const { header } of category === 'allergy' ? hits.slice(0, 1) : hits)
      world.network.blocks.delete(String(header));
    expect
      .soft(await linesIn((await world.fresh(name)).chart({ patient })))
      .toMatch(/^unknown: some entries/);
    for (const shown of await importedAllergies(scene, (await world.fresh(name)).chart({ patient }), scope))
      expect.soft(shown).toMatch(/^not shown: 1 statement of absence.*not shared/);
  },
);

it.each([
  ['allergy', false],
  ['administrative', true],
])('passes on "none known" beside an unreadable record of %s: %s', async (category, isKept) => {
  using scene = await openScene();
  await scene.doctors.create(NO_ALLERGY);
  const records = [{ category, month: now().slice(0, 7), keywords: [], resource: utf8('{ cut off') }];
  await scene.pat.records.upload({ patient: scene.patient, records });
  for (const shown of [...(await importedAllergies(scene, scene.own)), await summaryOf(scene.own)])
    expect.soft(NONE_KNOWN.test(shown), shown).toBe(isKept);
});

it.each([
  ['no known allergy', 'nothing', {}, /^none known[^,]*$/],
  ['no known allergy', 'a letter', {}, /^not shown.*not shared/],
  ['no known allergy', 'a letter', { categories: ['allergy'] }, /^not shown.*not shared/],
  ['no known allergy', 'a letter about medicines', {}, /^none known[^,]*$/],
  ['latex', 'nothing', {}, /^Latex(?!.*not shared)/],
  ['latex', 'a letter', {}, /^Latex.*not shared/],
])(
  'tells an account that imports a summary team’s export about %s and then %s, in %j',
  async (first, later, scope, expected) => {
    using scene = await openScene();
    const { world, patient, doctors } = scene;
    await doctors.create(first === 'latex' ? allergy('Latex') : NO_ALLERGY);
    await (later === 'a letter about medicines'
      ? doctors.import(letter(2024, { Medications: 'Warfarin' }))
      : LATER[later](doctors));
    await world.refer('alice', 'ward', 'summary');
    const team = (await world.as('chief')).chart({ patient });
    for (const shown of await importedAllergies(scene, team, scope)) expect.soft(shown).toMatch(expected);
    await scene.own.import(await (await team.export(scope)).bundle());
    expect(await linesIn(scene.own)).not.toContain('not shared');
  },
);
