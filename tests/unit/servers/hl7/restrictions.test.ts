import { expect, it } from 'vitest';
import {
  at,
  createRecordContext,
  findHl7Sources,
  openRecords,
  textOf,
  withholdingOf,
  withOrigin,
  type ImportItem,
} from '#client/clinical';
import { alsoSent, ChartDraft, findRestricted } from '#client/clinical/hl7';
import { adt, message, msh, obr, obx, pid, segment, type Fields } from './messages.ts';

async function recordsOf(...messages: string[]) {
  const text = `${message(...messages)}\r`;
  const options = { name: 'feed.hl7', subject: 'Patient/p', zone: 'UTC' };
  const { items } = await openRecords(
    [Buffer.from(text, text.includes('BIG-5') ? 'latin1' : 'utf8')],
    options,
  );
  const records: Extract<ImportItem, { kind: 'record' }>[] = [];
  for await (const item of items) if (item.kind === 'record') records.push(item);
  expect(records).not.toEqual([]);
  return records;
}

const restrictedIn = async (...messages: string[]): Promise<string> =>
  (await recordsOf(...messages))
    .filter(({ resource, origin }) => withholdingOf(withOrigin(resource, origin)) === 'restricted')
    .map(({ resource }) => textOf(at(resource, 'code', 'text')) ?? resource.resourceType)
    .toSorted()
    .join(' ');

const results = ({ header = {}, patient = [pid()], order = {}, result = {} }): string =>
  message(
    msh(header),
    ...patient,
    obr(),
    obx(),
    segment('ORC', { 1: 'RE', ...order }),
    obr({ 3: 'A2', 4: 'S^Serology' }),
    obx({ 3: 'H^HIV', ...result }),
    obx({ 3: 'M^Measles' }),
  );
const ALL = 'Electrolytes HIV Measles Potassium Serology';

it.each([
  ['no mark', {}, ''],
  ['usual control', { order: { 28: 'U' }, header: { 26: 'N' }, result: { 26: 'SIMM' } }, ''],
  ['a password in MSH-8', { header: { 8: 'RSMITH' } }, ''],
  ['a deleted ARV', { patient: [pid(), 'ARV|1|D|ALL'] }, ''],
  ['ORC-28', { order: { 28: 'V^Very restricted' } }, 'HIV Measles Serology'],
  ['a local code in ORC-28', { order: { 28: 'SEALED' } }, 'HIV Measles Serology'],
  [
    'ORC-28 after a letter that ends in the byte of a bar',
    { header: { 18: 'BIG-5' }, order: { 21: '\u00B0|', 28: 'V' } },
    'HIV Measles Serology',
  ],
  ['OBX-26', { result: { 26: 'SWTH' } }, 'HIV Serology'],
  ['MASQUE_PS', { result: { 2: 'CE', 3: 'MASQUE_PS^HIV^MetaDMPMSS', 5: 'Y' } }, ALL],
  ['MASQUE_PS that is not set', { result: { 2: 'CE', 3: 'MASQUE_PS^HIV^MetaDMPMSS', 5: 'N' } }, ''],
  ['MSH-8', { header: { 8: 'R' } }, ALL],
  ['MSH-26', { header: { 26: 'V' } }, ALL],
  ['PD1-12', { patient: [pid(), segment('PD1', { 12: 'Y' })] }, ALL],
  ['an ARV', { patient: [pid(), 'ARV|1|A|HIV'] }, ALL],
  [
    'an ARV before two patients',
    { patient: ['ARV|1|A|ALL', pid('Ben'), obr({ 4: 'Z' }), pid()] },
    `${ALL} Z`,
  ],
  ['an ARV of the birth date', { patient: [pid(), 'ARV|1|A|PID-7'] }, 'Patient'],
  ['a note about the patient', { patient: [pid(), 'NTE|1||Frau Lind trinkt täglich'] }, 'Electrolytes'],
])('restricts the right results for %s', async (_, parts, restricted) => {
  expect(await restrictedIn(results(parts))).toBe(restricted);
});

it.each<[Fields, string]>([
  [{ 18: 'U', 19: 'AV' }, ''],
  [{ 18: 'R' }, 'DocumentReference'],
  [{ 19: 'UN' }, 'DocumentReference'],
])('goes by the marks %o of a psychiatric note, and not by its type', async (marks, restricted) => {
  const txa = segment('TXA', { 2: 'PC', 12: 'D1', ...marks });
  expect(await restrictedIn(msh({ 9: 'MDM^T02' }), pid(), txa, 'OBX|1|TX|N||Text||||||F')).toBe(restricted);
});

it('does not restrict an allergy that a restricted admission only repeats', async () => {
  const [latex, abacavir] = ['AL1|1||Latex', 'AL1|2||Abacavir'];
  const second = adt(2, 'A01', pid(), 'ARV|1|A|ALL', 'PV1||I|||||||||||||||||V1', latex, abacavir);
  expect(await restrictedIn(adt(1, 'A28', pid(), latex), second)).toBe('Abacavir Encounter');
});

it('leaves the bytes of restricted results as they were, and so their import ids', async () => {
  const [plain, marked] = await Promise.all(
    [{}, { 28: 'R' }].map(async (order) =>
      (await recordsOf(results({ order }))).flatMap(({ resource, bytes }) =>
        resource['code'] ? [bytes] : [],
      ),
    ),
  );
  expect(plain).toHaveLength(5);
  expect(marked).toEqual(plain);
});

it.each([
  ['AL1|1||Latex allergy', 'evidence'],
  ['DG1|1||J45^Asthma', 'evidence'],
  ['AL1|1|DA||SV|Rash', 'unconverted'],
  ['DG1|1||Z88.0^Allergy to penicillin', 'unconverted'],
  ['NTE|1||Anaphylaxis after penicillin', 'unconverted'],
  ['ZAL|Allergic to latex', 'unconverted'],
  ['NTE|1||Penicillin-Unverträglichkeit', 'unconverted'],
])('marks an original with %s as %s', async (line, mark) => {
  const records = await recordsOf(adt(1, 'A08', pid(), line));
  expect(records.flatMap(({ resource }) => withholdingOf(resource) ?? [])).toEqual([mark]);
});

it('restricts only the first report for a note about the patient in Arabic', async () => {
  const second = [obr({ 3: 'A2', 4: 'S^Serology' }), 'NTE|1||Fasting', obx()];
  expect(await restrictedIn(msh(), pid(), 'NTE|1||حامل', obr(), obx(), ...second)).toBe('Electrolytes');
});

it('restricts all tests of an order that has one ORC and several filler numbers', async () => {
  const tests = ['P1', 'P1', 'P2'].map((placer, i) => obr({ 2: placer, 3: `F${i}`, 4: `T${i}` }));
  expect(await restrictedIn(msh(), pid(), segment('ORC', { 2: 'P1', 28: 'R' }), ...tests)).toBe('T0 T1');
});

it.each([
  ['1^Latex', '21^Abacavir'],
  ['Egg', 'Eggplant'],
])('finds no copy of the allergy %s in a message about %s', async (...names) => {
  const records = await recordsOf(...names.map((name, i) => adt(i, 'A08', pid(), `AL1|1||${name}`)));
  const all = records.map(({ resource }) => resource);
  const allergies = all.filter(({ resourceType }) => resourceType === 'AllergyIntolerance');
  expect(allergies.map((one) => findHl7Sources([one], all).length)).toEqual([1, 1]);
});

it.each(['KS X 1001', 'GB 18030-2000'])('rereads a file in %s that was saved as Unicode', async (charset) => {
  const records = await recordsOf(`\uFEFF${msh({ 18: charset })}`, pid(), obr({ 13: 'fièvre' }), obx());
  const resources = records.map(({ resource }) => resource);
  const report = resources.find(({ resourceType }) => resourceType === 'DiagnosticReport')!;
  expect(alsoSent(report, createRecordContext(resources, { nowMs: 0 }))).toMatchObject([{ text: 'fièvre' }]);
});

it('finds a note about the patient that an earlier release stored with its line breaks unread', async () => {
  const note = String.raw`Lives in a refuge\.BR\Do not call`;
  const records = await recordsOf(msh(), pid(), segment('NTE', { 3: note }), obr(), obx());
  const stored = records.map(({ resource }) =>
    resource.resourceType === 'DiagnosticReport' ? { ...resource, conclusion: note } : resource,
  );
  const chart = new ChartDraft('', new Map(stored.map((one) => [[one.resourceType, one.id].join('/'), one])));
  const original = stored.find(({ resourceType }) => resourceType === 'DocumentReference')!;
  expect(findRestricted(original, chart)).toEqual([expect.stringMatching(/^DiagnosticReport/)]);
});

it.each([
  ['its order was restricted', { order: { 28: 'R' } }, 'A2', true],
  ['only another of its results was', { result: { 26: 'SWTH' } }, 'A2', false],
  ['another order was', { order: { 28: 'R' } }, 'A3', false],
])('restricts a result that a later message adds if %s: %s', async (_, marks, number, isRestricted) => {
  const later = message(
    msh({ 10: 'later' }),
    pid(),
    obr({ 3: number, 4: 'S^Serology' }),
    obx({ 3: 'R^Rubella' }),
  );
  expect((await restrictedIn(results(marks), later)).includes('Rubella')).toBe(isRestricted);
});

it.each<[string, Fields, Fields, boolean]>([
  ['the same filler number', {}, {}, true],
  ['a filler number that is used again years later', { 7: '20190101080000+0000' }, {}, false],
  ['only the same placer number', { 2: 'REQ', 3: '' }, { 2: 'REQ', 3: '' }, false],
])('restricts another test under %s', async (_, first, later, isRestricted) => {
  const restricted = await restrictedIn(
    message(msh({ 8: 'R' }), pid(), obr({ 4: 'S^Serology', ...first }), obx({ 3: 'H^HIV' })),
    message(msh({ 10: 'later' }), pid(), obr(later), obx()),
  );
  expect(restricted.includes('Potassium')).toBe(isRestricted);
});
