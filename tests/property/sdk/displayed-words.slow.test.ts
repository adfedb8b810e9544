/** Draws words from what the pages show of a chart that has every format that we import, and searches for them. */
import { zipSync } from 'fflate';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex, utf8 } from '#crypto';
import { CATEGORIES, IMPORT_FORMATS, MATCH_MARK, ownTextOf, wordsOf } from '#client/clinical';
import { recordCalls } from '../../../dashboard/app/worker/record/calls.ts';
import { doctorCalls } from '../../../dashboard/app/worker/doctor/calls.ts';
import { fc } from '../../seeded.ts';
import { World } from '../../sim/lifetimes/world.ts';
import { byTier } from '../../tier.ts';
import { generateAppleHealthExport } from '../../unit/clinical/import/apple-health-generator.ts';
import { pdfFile } from '../../unit/clinical/import/document-inputs.ts';
import { workbook } from '../../unit/clinical/import/workbook-inputs.ts';
import { fakeWorkerContext } from '../../unit/dashboard-app/worker/helpers.ts';
import { message, msh, obr, obx, pid, segment } from '../../unit/servers/hl7/messages.ts';
import { bundleOf } from '../../unit/sdk/sharing/late-scene.ts';

const DATE = '2026-02-03T09:00:00Z';
const base64 = (content: string | Uint8Array): string => Buffer.from(content).toString('base64');
const div = (text: string) => ({ status: 'additional', div: `<div><p>${text}</p></div>` });
const document = (description, attachment, more = {}) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  date: DATE,
  description,
  content: [{ attachment }],
  ...more,
});
/** The text of the files that the pages leave to another viewer, by title. */
const VIEWED = {
  Physio: 'Tendinopathy improving',
  Rheumatology: 'Seropositive polyarthritis responds to methotrexate',
  Histology: 'Margins clear of melanoma',
};

const RESOURCES = [
  { resourceType: 'Practitioner', id: 'burrows', name: [{ family: 'Burrows', given: ['Zoë'] }] },
  { resourceType: 'Medication', id: 'drug', code: { text: 'Enoxaparin' } },
  {
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    authoredOn: DATE,
    medicationReference: { reference: 'Medication/drug' },
    requester: { reference: 'Practitioner/burrows' },
    dosageInstruction: [{ text: 'Inject subcutaneously' }],
  },
  { resourceType: 'Condition', code: { text: '2型糖尿病' }, note: [{ text: 'Referred to the dietitian' }] },
  {
    resourceType: 'Procedure',
    status: 'completed',
    performedDateTime: DATE,
    code: { text: 'Lithotripsy' },
    note: [{ text: 'Fragments cleared' }],
  },
  {
    resourceType: 'DiagnosticReport',
    status: 'final',
    code: { text: 'Echocardiogram' },
    effectiveDateTime: DATE,
    conclusion: 'Severe calcific stenosis',
    performer: [{ display: 'Herzzentrum Zürich' }],
  },
  {
    resourceType: 'Composition',
    status: 'final',
    title: 'Handover',
    date: DATE,
    author: [{ display: 'Ngozi Okonkwo' }],
    section: [
      { title: 'Course', text: div('Mobilised with crutches'), section: [{ text: div('يشكو من الصداع') }] },
    ],
  },
  document('Clinic', { contentType: 'text/plain', url: 'Binary/text' }),
  { resourceType: 'Binary', id: 'text', contentType: 'text/plain', data: base64('First seizure on Monday') },
  document('Histology', { contentType: 'application/pdf', data: base64(pdfFile([VIEWED.Histology])) }),
  document(
    'Counselling',
    { contentType: 'text/plain', data: base64('Discussed bereavement') },
    { meta: { security: [{ code: 'R' }] } },
  ),
];

const CDA = `<ClinicalDocument xmlns="urn:hl7-org:v3"><title>Transfer</title><effectiveTime value="20260203"/>
<component><structuredBody><component><section><code code="48765-2" codeSystem="2.16.840.1.113883.6.1"/><title>Allergies</title>
<text><table><tr><td>Penicillin</td><td>Urticaria</td></tr></table></text></section></component></structuredBody></component></ClinicalDocument>`;

const FILES = {
  'bundle.json': JSON.stringify(bundleOf(...RESOURCES)),
  'goals.ndjson': ['Climb stairs unaided', 'Resume swimming']
    .map((text) => JSON.stringify({ resourceType: 'Goal', lifecycleStatus: 'active', description: { text } }))
    .join('\n'),
  'allergy.xml':
    '<AllergyIntolerance xmlns="http://hl7.org/fhir"><code><text value="Latex"/></code><note><text value="Blistered after gloves"/></note></AllergyIntolerance>',
  'letter.xml': CDA,
  'culture.hl7': message(
    msh(),
    pid('pat', { 5: 'Example^pat', 7: '19610412' }),
    obr({ 4: 'CUL^Wound culture', 25: 'F' }),
    obx({ 2: 'TX', 3: 'G^Growth', 5: 'Scanty pseudomonas isolated', 6: '', 17: '^Chromogenic agar' }),
    segment('NTE', { 3: 'Probably colonisation' }),
  ),
  'export.xml': generateAppleHealthExport(2),
  'ecg_2026-02-03.csv': `Name,\nRecorded Date,2026-02-03 09:00:00 +0000\nClassification,Sinus Rhythm\nSymptoms,Fluttering\nSample Rate,512 hertz\nLead,Lead I\nUnit,µV\n\n${'1.5\n'.repeat(600)}`,
  'diary.csv': `Date,Pulse,Notes,Mood\n${DATE},71,Dizzy after gardening,Anxious\n`,
  'diary.xlsx': workbook({
    Diary: [
      ['Date', 'Weight (kg)', 'Notes'],
      [DATE, '70', 'Before breakfast'],
    ],
  }),
  'diary.json': JSON.stringify([{ date: '2026-02-04T09:00:00Z', pulse: 64, notes: 'Jogging uphill' }]),
  'portal.zip': zipSync({
    'Rheumatology.pdf': pdfFile([VIEWED.Rheumatology]),
    'Physio.txt': utf8(VIEWED.Physio),
  }),
};

let world, owner, colleague, shared;
/** Each word that is displayed, with the row that shows it. */
const displayed: { word: string; row: string }[] = [];
const formats = new Set();

beforeAll(async () => {
  world = await World.open();
  await world.assign('alice');
  const [pat, alice, bob] = [await world.as('pat'), await world.as('alice'), await world.as('bob')];
  const chart = pat.chart();
  for (const [name, content] of Object.entries(FILES)) {
    const file = new File([content], name);
    const { format, stored } = await chart.import(file, { zone: 'UTC' });
    if (stored > 0) formats.add(format);
  }
  const note = {
    patient: toHex(world.patient),
    title: 'Review',
    text: 'Orthopnoea since Sunday. No stroke.',
  };
  await doctorCalls['doctor.addNote'](fakeWorkerContext(alice, 'doctor'), note);
  await chart.withhold((await chart.search({ type: 'Goal', text: 'swimming', fullText: true })).entries[0]);
  const { grant } = await chart.share({
    delegate: bob.keys.id,
    categories: CATEGORIES.filter((name) => name !== 'procedure' && name !== 'emergency'),
    expiresAtMs: world.now + DAY_MS,
  });
  owner = (name, input) => recordCalls[name](fakeWorkerContext(pat), { patient: '', ...input });
  colleague = (name, input) =>
    recordCalls[name](fakeWorkerContext(bob, 'doctor'), { patient: '', grant: toHex(grant), ...input });
  shared = new Set((await colleague('record.buildRecordList', { count: 500 })).rows.map(({ id }) => id));

  for (const { id, read, category } of (await owner('record.buildRecordList', { count: 500 })).rows) {
    if (read.type === 'Binary' || category === 'emergency') continue;
    const { attachments } = await owner('record.recordView', { record: id });
    const texts = [
      ownTextOf([read.head, read.value, read.by, read.parts.map(({ name, value }) => [name, value])]),
      VIEWED[/\w+/.exec(ownTextOf(read.head))?.[0]] ?? '',
      ...attachments.map(({ mediaType, bytes }) =>
        mediaType === 'text/plain' ? new TextDecoder().decode(bytes) : '',
      ),
    ];
    const labels = wordsOf(read.type.replaceAll(/(?=[A-Z])/g, ' '));
    for (const word of wordsOf(texts.join(' ')))
      if (!labels.includes(word)) displayed.push({ word, row: id });
  }
}, 120_000);
afterAll(() => world[Symbol.dispose]());

async function rowsWith(reader, word: string): Promise<string[]> {
  const { rows, similar } = await reader('record.buildRecordList', {
    keywords: [word],
    count: 500,
    isWhole: true,
  });
  return similar ? [] : rows.map(({ id }) => id);
}

it('draws from every format, and from the text behind each kind of entry', () => {
  expect(formats).toEqual(new Set(IMPORT_FORMATS));
  const expected = `burrows subcutaneously dietitian calcific okonkwo crutches seizure melanoma bereavement swimming blistered
    urticaria pseudomonas colonisation gardening anxious breakfast uphill methotrexate tendinopathy orthopnoea`;
  expect(displayed.map(({ word }) => word)).toEqual(expect.arrayContaining(wordsOf(expected)));
});

it(
  'finds a displayed word for the owner, and for the colleague exactly if its entry is shared',
  { timeout: 600_000 },
  async () => {
    await fc.assert(
      fc.property(fc.constantFrom(...displayed), async ({ word, row }) => {
        expect(await rowsWith(owner, word), word).toContain(row);
        const his = await rowsWith(colleague, word);
        // The other columns of a table are shown with its reading, but are never shared.
        if (!['mood', 'anxious'].includes(word)) expect(his.includes(row), word).toBe(shared.has(row));
        expect(
          his.filter((id) => !shared.has(id)),
          word,
        ).toEqual([]);
      }),
      { numRuns: byTier(12, 600) },
    );
  },
);

it('shows the sentences of an imported PDF and text file to the colleague', async () => {
  for (const [word, text] of [
    ['methotrexate', VIEWED.Rheumatology],
    ['tendinopathy', VIEWED.Physio],
  ]) {
    const { rows } = await colleague('record.buildRecordList', {
      keywords: [word],
      count: 20,
      isWhole: true,
    });
    expect(ownTextOf(rows[0].sentences).replaceAll(MATCH_MARK, '')).toBe(text);
  }
});

it('hides the words of an unshared, a withheld and a restricted entry, and of raw material, from the colleague', async () => {
  for (const word of ['fragments', 'swimming', 'bereavement', 'anxious', 'chromogenic']) {
    expect(await rowsWith(owner, word), word).toHaveLength(1);
    expect(await rowsWith(colleague, word), word).toEqual([]);
  }
});
