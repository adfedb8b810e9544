/** A withholding and an erasure hold on every route by which the same fact can come again. */
import { gzipSync, zipSync } from 'fflate';
import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { ndjsonOf } from '#client/clinical';
import type { Chart } from '#client/sdk';
import { setMarks } from '../../../../client/sdk/records/marks/marks.ts';
import { openScene as openDuplicate } from '../merge/scene.ts';
import { allergy, bundle, found, medicine, message, openScene, RESTRICTED, SODIUM } from './scene.ts';

const LINE = { withLine: true };
const RXNORM = 'http://www.nlm.nih.gov/research/umls/rxnorm';

const drug = (text: string, ...codes: string[]) => ({
  text,
  coding: codes.map((code) => ({ system: RXNORM, code })),
});
const course = (name: string, note: string, ...codes: string[]) =>
  medicine(name, { medicationCodeableConcept: drug(name, ...codes), note: [{ text: note }] });
const words = async (chart: Chart, type?: string): Promise<string> =>
  (await found(chart, type === undefined ? {} : { type })).words;
const folder = (path: string, text: string) => ({ files: [{ path, file: new File([text], path) }] });

async function exported(chart: Chart, format: 'bundle' | 'ndjson'): Promise<File> {
  const all = await chart.export();
  const parts = await Array.fromAsync(format === 'bundle' ? all.stream() : ndjsonOf(all.standaloneEntries()));
  return new File(parts, format === 'bundle' ? 'export.json' : 'export.ndjson');
}

/** Whether each of these medicines is kept out of shares when it is entered now. */
async function areWithheld(chart: Chart, ...names: string[]): Promise<boolean[]> {
  const all: boolean[] = [];
  for (const name of names) {
    const { recordId } = await chart.create(medicine(name));
    const { entries } = await chart.search({ type: 'MedicationStatement' });
    all.push(entries.find(({ id }) => id.join() === recordId.join())!.isWithheld === true);
  }
  return all;
}

describe('a withheld line', () => {
  it('takes other spellings and the same RxNorm codes, but no other strength or combination', async () => {
    using scene = await openScene();
    const { own, doctors } = scene;
    const { shared } = await scene.share();
    await own.withhold(await own.create(course('Sertraline 2.5 mg tablet', 'zqfirst', '312941')), LINE);
    await own.withhold(await own.create(course('Truvada', 'zqfirst', '276237', '300195')), LINE);
    await own.withhold(await own.create(course('Herbal', 'zqfirst', 'UNK')), LINE);
    for (const later of [
      course('Sertraline 2.5mg, tablet.', 'zqspelt'),
      course('Zoloft', 'zqbrand', '312941'),
      course('Sertraline 25 mg tablet', 'zqstronger', '312940'),
      course('Viread', 'zqingredient', '300195'),
      course('Iron', 'zquncoded', 'UNK'),
    ])
      await doctors.create(later);
    const reference = {
      medicationCodeableConcept: undefined,
      medicationReference: { reference: 'Medication/m' },
    };
    await doctors.import(
      bundle(
        { resourceType: 'Medication', id: 'm', code: drug('Lustral', '312941') },
        medicine('', { id: 's', note: [{ text: 'zqreferred' }], ...reference }),
      ),
    );
    expect(await words(shared)).toBe('zqingredient zqstronger zquncoded');
  });

  it.each(['entry', 'record'])('outlives the erasure of its first %s, until it is lifted', async (what) => {
    using scene = await openScene();
    const { own, doctors, pat, patient } = scene;
    const { shared } = await scene.share();
    const first = await own.create(course('Sertraline', 'zqfirst'));
    await own.withhold(first, LINE);
    await own.withhold(await own.create(course('Ramipril', 'zqalone')));
    const second = await doctors.create(course('Sertraline', 'zqsecond'));
    await (what === 'entry'
      ? own.erase(first)
      : pat.erasure.erase(patient, [first.recordId], { summary: 'later' }));
    await doctors.create(course('Sertraline', 'zqthird'));
    await doctors.create(course('Ramipril', 'zqother'));
    expect(await words(shared)).toBe('zqother');
    await own.stopWithholding(second, LINE);
    expect(await words(shared)).toBe('zqother zqsecond zqthird');
  });

  it.each([
    ['renamed', course('Lithium', 'zqchanged')],
    ['withdrawn without its name', { resourceType: 'MedicationStatement', status: 'entered-in-error' }],
  ])('keeps its name after its first entry is %s, until it is lifted', async (how, changed) => {
    using scene = await openScene();
    const { own, doctors } = scene;
    const { shared } = await scene.share();
    const mistaken = await doctors.create(course('Ramipril', 'zqmistake'));
    const first = await doctors.update(mistaken, course('Sertraline', 'zqfirst'));
    await own.withhold(first, LINE);
    await doctors.update(first, changed);
    const second = await doctors.create(course('Sertraline', 'zqsecond'));
    await doctors.create(course('Ramipril', 'zqother'));
    expect(await words(shared)).toBe('zqother');
    await own.stopWithholding(second, LINE);
    expect(await areWithheld(doctors, 'Sertraline', 'Ramipril', 'Lithium')).toEqual([
      false,
      false,
      how === 'renamed',
    ]);
    expect(await words(shared)).toBe('zqother zqsecond');
  });

  async function withholdSome(chart: Chart): Promise<void> {
    const first = await chart.create(medicine('zqsertraline'));
    await chart.withhold(first, LINE);
    await chart.update(first, course('zqsertraline', 'corrected'));
    await chart.stopWithholding(await chart.create(course('zqsertraline', 'zqallowed')));
    await chart.withhold(await chart.create(medicine('zqramipril')));
  }

  async function expectCarried(chart: Chart): Promise<void> {
    await chart.repairShares();
    expect(await areWithheld(chart, 'zqsertraline', 'zqramipril')).toEqual([true, false]);
    const { entries } = await chart.search({ type: 'MedicationStatement' });
    expect(entries.find((one) => JSON.stringify(one.resource).includes('zqallowed'))!.isWithheld).toBeFalsy();
  }

  it('continues after a merge, and no other entry starts one', async () => {
    using scene = await openDuplicate();
    const { gp, patient, twin } = scene;
    await withholdSome(gp.chart({ patient: twin }));
    await scene.close();
    await gp.cards.merge(twin);
    await expectCarried(gp.chart({ patient }));
  });

  it.each(['bundle', 'ndjson'] as const)('continues after an export as %s and its import', async (format) => {
    using before = await openScene();
    await withholdSome(before.own);
    const file = await exported(before.own, format);
    const { patient } = await before.world.enrol('twin');
    const chart = (await before.world.as('gp')).chart({ patient });
    await chart.import(file, { people: [toHex(before.patient)] });
    await expectCarried(chart);
  });
});

describe('a later HL7 message', () => {
  const HIV = 'OBX|2|ST|H^zqhiv^L||Reactive||||||F';
  const CORRECTED = SODIUM.replace('140', '141').replace(/F$/, 'C');
  const marked = async (file: File): Promise<File> =>
    new File([(await file.text()).replace('OBR|', `ORC|RE${'|'.repeat(27)}R\rOBR|`)], file.name);

  it('adds nothing to a share if the sender restricted its order', async () => {
    using scene = await openScene();
    const { shared } = await scene.share();
    await scene.doctors.import(await marked(message(1, SODIUM)));
    await scene.doctors.import(message(2, CORRECTED, HIV));
    expect([await words(scene.own, 'Observation'), await words(shared)]).toEqual(['zqhiv zqsodium', '']);
  });

  it('adds nothing to a share if the patient withheld its report', async () => {
    using scene = await openScene();
    const { shared } = await scene.share();
    await scene.doctors.import(message(1, SODIUM));
    await scene.own.withhold((await scene.own.search({ type: 'DiagnosticReport' })).entries[0]);
    await scene.doctors.import(message(2, CORRECTED, HIV));
    expect([await words(scene.own, 'Observation'), await words(shared)]).toEqual(['zqhiv zqsodium', '']);
  });
});

describe('an erased entry', () => {
  it.each(['bundle', 'ndjson'] as const)('does not return with her earlier export as %s', async (format) => {
    using scene = await openScene();
    const { own } = scene;
    const entry = await own.create(allergy('zqlatex'));
    await own.create(allergy('zqegg'));
    const file = await exported(own, format);
    await own.erase(entry);
    await own.import(file);
    expect((await own.search({ type: 'AllergyIntolerance' })).entries).toHaveLength(1);
    await own.import(file, { isRestoring: true });
    expect(await words(own, 'AllergyIntolerance')).toBe('zqegg zqlatex');
  });

  it.each([
    ['a Binary', { url: 'Binary/b' }, [{ resourceType: 'Binary', id: 'b', data: btoa('A letter.') }]],
    ['its entry', { data: btoa('A letter.') }, []],
  ])('does not return with a folder if its file came in %s', async (_, attachment, parts) => {
    using scene = await openScene();
    const { own } = scene;
    const letter = {
      resourceType: 'DocumentReference',
      id: 'd',
      status: 'current',
      content: [{ attachment }],
    };
    await own.import(bundle(letter, ...parts));
    await own.erase((await own.search({ type: 'DocumentReference' })).entries[0]);
    const input = folder('letter.txt', 'A letter.');
    expect(await own.import(input)).toMatchObject({ stored: 0, skipped: [{ code: 'file-erased' }] });
    expect(await own.import(folder('other.txt', 'Another.'))).toMatchObject({ stored: 1 });
    expect(await own.import(input, { isRestoring: true })).toMatchObject({ stored: 1 });
  });
});

describe('an undone import', () => {
  const named = (id: string, name: string) => [
    { resourceType: 'Medication', id: `m-${id}`, code: { text: name } },
    medicine('', {
      id,
      medicationCodeableConcept: undefined,
      medicationReference: { reference: `Medication/m-${id}` },
    }),
  ];

  it('leaves the drugs that later entries name, and no others', async () => {
    using scene = await openScene();
    const { own, doctors } = scene;
    const [lithium, taken] = named('l', 'zqlithium');
    await own.import(bundle(...named('w', 'zqwarfarin'), ...named('a', 'zqaspirin'), lithium, taken));
    const { entries } = await doctors.search({ type: 'MedicationStatement' });
    await doctors.changeDose(
      entries.find(({ resource }) => resource['id'] === 'w')!,
      { dose: '3 mg daily' },
    );
    await doctors.import(bundle(lithium, { ...taken, id: 'again' }));
    await own.undoImport();
    expect(await words(own, 'Medication')).toBe('zqlithium zqwarfarin');
    const { sections } = await doctors.keyInformation();
    expect(sections.find(({ id }) => id === 'drugs')!.lines.join()).toMatch(/zqwarfarin.*3 mg daily/);
  });

  it('keeps a document, an entry of one share and a line withheld when it is repeated', async () => {
    using scene = await openScene();
    const { own, pat, patient } = scene;
    const { shared, grant } = await scene.share();
    const data = bundle(
      allergy('zqlatex', { id: 'l' }),
      allergy('zqegg', { id: 'e' }),
      medicine('zqlithium', { id: 'm' }),
    );
    const files = [
      folder('zqletter.txt', 'A letter.'),
      folder('zqscan.txt', 'A scan.'),
      folder('a.json', JSON.stringify(data)),
    ];
    const input = { files: files.flatMap((one) => one.files) };
    await own.import(input);
    await own.withhold(await scene.entry('zqletter'));
    await own.withhold(await scene.entry('zqlithium'), LINE);
    await setMarks(
      pat,
      { patient, records: [(await scene.entry('zqlatex')).id], mark: 'chosen', grants: [grant] },
      {},
    );
    await own.undoImport();
    expect(await own.import(input)).toMatchObject({ stored: 5 });
    await own.create(medicine('zqlithium'));
    expect(await words(shared)).toBe('zqegg zqscan');
  });
});

it('keeps an uploaded file out of shares if an import would restrict anything in it', async () => {
  using scene = await openScene();
  const { shared } = await scene.share('document');
  const cda = (code: string): Uint8Array =>
    utf8(
      `<ClinicalDocument xmlns="urn:hl7-org:v3"><title>Letter</title><confidentialityCode code="${code}"/></ClinicalDocument>`,
    );
  const fhir = JSON.stringify(bundle(allergy('latex', { id: 'a', meta: RESTRICTED })));
  const files = {
    'zqzipped.zip': zipSync({ 'letter.xml': cda('R') }),
    'zqnested.zip': zipSync({ 'inner.zip': zipSync({ 'letter.xml': cda('V') }) }),
    'zqpacked.gz': gzipSync(cda('R')),
    'zqfhir.json': utf8(fhir),
    'zqrenamed.txt': utf8(fhir),
    'zqmessage.hl7': utf8((await message(1, SODIUM).text()).replace('||ORU', '|R|ORU')),
    'zqnormal.zip': zipSync({ 'letter.xml': cda('N') }),
    'zqbroken.zip': zipSync({ 'letter.xml': cda('N') }).subarray(0, 60),
    'zqtable.csv': utf8('Date,Pulse\n2026-04-01,60\n'),
  };
  for (const [name, bytes] of Object.entries(files)) await scene.own.addDocument(new File([bytes], name));
  await scene.own.import(new File([`${fhir} `], 'zqwhole.json'), { asDocument: true });
  expect(await words(shared, 'DocumentReference')).toBe('zqbroken zqnormal zqtable');
});

it('corrects the title of a file that is added again, but not by a default or a repetition', async () => {
  using scene = await openScene();
  const titleAfter = async (name: string, options = {}): Promise<string> => {
    await scene.own.addDocument(new File(['PK'], name), options);
    return await words(scene.own, 'DocumentReference');
  };
  await titleAfter('a.docx', { title: 'zqwrong' });
  expect(await titleAfter('a.docx', { title: 'zqright' })).toBe('zqright');
  expect(await titleAfter('zqcopy.docx')).toBe('zqright');
  expect(await titleAfter('a.docx', { title: 'zqwrong' })).toBe('zqright');
});
