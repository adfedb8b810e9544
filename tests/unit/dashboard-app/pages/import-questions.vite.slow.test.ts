// @vitest-environment happy-dom
import { expect, it } from 'vitest';
import { COLUMN_MEANINGS, columnRoleFor, type ImportAnswers } from '#client/clinical';
import { hasTranslation, t } from '../../../../dashboard/app/i18n/translate.ts';
import { ImportFile } from '../../../../dashboard/app/pages/patient/import/import-file.tsx';
import { choose, field, fill, press, screen, show, submit, textOf, upload, worker } from './dom.ts';

const EMPTY = { records: 0, people: [], tables: [], questions: [], kinds: [], documents: [], leftOut: [] };
const question = (answer: string, key: string, more: object = {}) => ({
  answer,
  key,
  samples: [],
  choices: [],
  ...more,
});
const column = (key: string, more: object = {}) => ({ key, heading: key, samples: ['70', '71'], ...more });
const tableOf = (...columns: object[]) => [{ titles: [], columns }];

/** Chooses a file, whose preview depends on the answers so far. */
async function open(previewOf: (answers: ImportAnswers) => object): Promise<void> {
  worker.answer('patient.previewImport', ({ answers = {} }: { answers?: ImportAnswers }) => ({
    ...EMPTY,
    ...previewOf(answers),
  }));
  await show(ImportFile, { chart: { base: '/patient', chartRef: { patient: '' } } });
  await upload(t('patient.import.file'), Object.assign(new File([], 'a.csv'), { webkitRelativePath: '' }));
}

const goOn = () => press(t('patient.import.ask.done'));
const lastPreview = (): unknown => worker.inputs('patient.previewImport').at(-1);

/** A table without headings. Its second column needs a unit if it holds weights, as is proposed. */
function headless({ columns = {}, units }: ImportAnswers): object {
  const open = Object.entries({ '#1': 'time', '#2': 'weight' }).filter(([key]) => !(key in columns));
  const needsUnit = (columns['#2'] ?? 'weight') === 'weight' && units === undefined;
  const questions = [
    ...open.map(([key, proposed]) => question('columns', key, { code: 'column-unknown', proposed })),
    ...(needsUnit ? [question('units', '#2', { choices: ['kg', '[lb_av]'] })] : []),
  ];
  return { records: questions.length === 0 ? 2 : 0, tables: tableOf(column('#1'), column('#2')), questions };
}

it('proposes each column beside its cells, and asks the other questions on the same screen', async () => {
  await open(headless);
  expect(field(/Column 2.*contain/).value).toBe('weight');
  expect(textOf()).toContain('In the file: 70');
  await choose('kg');
  await goOn();
  await submit();
  expect(worker.inputs('patient.importFile')).toMatchObject([
    { answers: { columns: { '#1': 'time', '#2': 'weight' }, units: [{ measure: '#2', unit: 'kg' }] } },
  ]);
});

it('drops a question that another meaning makes needless, and keeps the other proposals', async () => {
  await open(headless);
  await fill(/Column 2.*contain/, 'heart rate');
  expect(screen.queryByRole('group', { name: /unit/ })).toBeNull();
  await goOn();
  expect(lastPreview()).toMatchObject({ answers: { columns: { '#1': 'time', '#2': 'heart rate' } } });
});

it('takes any test under a name that the user types', async () => {
  await open(headless);
  await fill(/Column 2.*contain/, 'test: ');
  await goOn();
  expect(textOf()).toContain(t('patient.import.wrong.test'));
  await fill(/measurement of/, 'Ferritin (µg/L)');
  await goOn();
  expect(lastPreview()).toMatchObject({ answers: { columns: { '#2': 'test: Ferritin (µg/L)' } } });
});

it('keeps the file as a document instead', async () => {
  await open(headless);
  await press(t('patient.import.keep'));
  expect(lastPreview()).toMatchObject({ asDocument: true });
});

it('proposes nothing for a line that may name a person, and does not go on without an answer', async () => {
  const asked = question('lines', 'Paolo', { proposed: 'ignore', mayNamePerson: true, isBlocking: true });
  await open(() => ({ questions: [asked] }));
  await goOn();
  expect(textOf()).toContain(t('patient.import.wrong.answer'));
  expect(worker.inputs('patient.previewImport')).toHaveLength(1);
});

it('preselects the patient among the people of every file, and marks the others', async () => {
  const questions = [
    question('people', 'Name', { choices: ['Ann Roth', 'Bo Roth'], own: ['Ann Roth'], others: ['Bo Roth'] }),
    question('people', 'User', { choices: ['Bo Roth', '2'], others: ['Bo Roth'] }),
  ];
  await open(() => ({ questions, people: [{ id: 'p1', name: 'A. Roth', isTaken: false }] }));
  expect(
    screen.getAllByRole<HTMLInputElement>('checkbox').map(({ value, checked }) => [value, checked]),
  ).toEqual([
    ['Ann Roth', true],
    ['Bo Roth', false],
    ['2', false],
    ['p1', false],
  ]);
  expect(field(/Bo Roth.*someone else/).value).toBe('Bo Roth');
});

it('says that a unit applies to every file with its heading', async () => {
  await open(() => ({ questions: [question('units', 'Weight', { choices: ['kg'], part: 'a.csv' })] }));
  expect(textOf(screen.getByRole('group', { name: /Weight/ }))).toContain('separately');
});

it('says that it used remembered answers, and lets each be changed', async () => {
  const remembered = { columns: { '#1': 'time', '#2': 'weight' }, units: [{ measure: '#2', unit: 'kg' }] };
  await open((answers) => (answers.columns ? headless(answers) : { ...headless(remembered), remembered }));
  expect(textOf()).toContain(t('patient.import.remembered'));
  await press(t('patient.import.change'));
  expect(field('kg').checked).toBe(true);
  await choose('lb');
  await goOn();
  expect(lastPreview()).toMatchObject({ answers: { units: [{ measure: '#2', unit: '[lb_av]' }] } });
});

it('offers to undo an earlier import only once it proves to be read differently', async () => {
  const earlier = { name: 'a.csv', serial: 1, earlierImports: 0, count: 2 };
  worker.fail('patient.importFile', 'read-differently');
  await open(() => ({ records: 2, earlier }));
  expect(textOf()).not.toContain(t('patient.import.earlier'));
  await submit();
  await press(t('patient.import.undo'));
  await press(t('patient.import.last.erase'));
  expect(worker.inputs('patient.undoBrowserImport')).toEqual([earlier]);
});

it.each(['same', 'new'] as const)(
  'asks about rows that resemble erased ones, which may be %s',
  async (alikeRows) => {
    worker.fail('patient.importFile', 'resembles-removed');
    await open(() => ({ records: 2 }));
    await submit();
    const buttons = Array.from(document.querySelectorAll('.actions button'), (one) => one.textContent);
    expect(buttons).toEqual([t('patient.import.alike.same'), t('patient.import.alike.new')]);
    expect(document.body.textContent).not.toContain(t('patient.import.found', { count: 2 }));
    expect(document.activeElement?.textContent).toMatch(/^Line numbers/);
    await press(t(`patient.import.alike.${alikeRows}`));
    const answers = worker
      .inputs('patient.importFile')
      .map((input) => (input as { alikeRows?: string }).alikeRows);
    expect(answers).toEqual([undefined, alikeRows]);
  },
);

it('has words for every meaning that is no vital sign', () => {
  const isVital = (meaning: string): boolean =>
    meaning === 'blood pressure' || typeof columnRoleFor(meaning) === 'object';
  const isNamed = (meaning: string): boolean =>
    hasTranslation(`patient.import.meaning.${meaning.replaceAll(' ', '-')}`);
  expect(COLUMN_MEANINGS.filter((one) => !isVital(one) && !isNamed(one))).toEqual([]);
});
