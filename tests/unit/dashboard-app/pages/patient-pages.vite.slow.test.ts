import { beforeEach, expect, it, vi } from 'vitest';
import { loadDeferredTexts } from '../../../../dashboard/app/i18n/translate.ts';
import { FormWizard } from '../../../../dashboard/app/design/forms/wizard.tsx';
import { Page as RecoverWithCode } from '../../../../dashboard/app/pages/public/recover-with-code.tsx';
import { Page as VerifyProof } from '../../../../dashboard/app/pages/public/verify-proof.tsx';
import { WardNews } from '../../../../dashboard/app/pages/patient/ward-news.tsx';
import { Page as UnsealRecord } from '../../../../dashboard/app/pages/patient/unseal-record.tsx';
import { SkippedRowsTable } from '../../../../dashboard/app/pages/patient/import/skipped-rows.tsx';
import { ImportQuestions } from '../../../../dashboard/app/pages/patient/import/import-questions.tsx';
import { ImportFile } from '../../../../dashboard/app/pages/patient/import/import-file.tsx';
import { LastNote } from '../../../../dashboard/app/pages/record/last-note.tsx';
import { Page as Requests } from '../../../../dashboard/app/pages/patient/requests.tsx';
import { mount } from './elements.ts';

/** The state of each call, by its name. */
const calls = vi.hoisted(() => new Map());
vi.mock('../../../../dashboard/app/state/use-action.ts', () => ({
  useAction: (name) => ({ ...calls.get(name) }),
}));
vi.mock('../../../../dashboard/app/state/use-call.ts', () => ({
  useCall: (name) => ({ ...calls.get(name) }),
}));
vi.mock('../../../../dashboard/app/state/use-check.ts', () => ({
  useCheck: (name) => ({ ...calls.get(name) }),
}));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({}));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({ currentPath: { value: '/patient' } }));

beforeEach(async () => {
  calls.clear();
  vi.stubGlobal('window', new EventTarget());
  vi.stubGlobal('document', {});
  vi.stubGlobal('history', { pushState: vi.fn() });
  await loadDeferredTexts();
});

it.each([
  ['long enough', true],
  ['x', false],
])('after an answer is changed to "%s" and left with Back, offers to submit: %s', async (text, isOffered) => {
  const fields = ({ set }) => ({ props: { set } });
  const steps = [
    { fields, check: () => [] },
    { fields, check: (values) => (values.text.length < 5 ? [{ field: 'text' }] : []) },
  ];
  const form = await mount(FormWizard, { steps, initial: { text: 'first' }, startAt: 1 });
  await form.fire('onSubmit', new Event('submit'));
  await form.fire('onChange', 1);
  await form.fire('set', { text });
  await form.fire('onBack');
  await form.fire('onSubmit', new Event('submit'));
  expect(form.byProp('values') !== undefined).toBe(isOffered);
});

it.each([
  ['an application', FormWizard, 'onBack'],
  ['a recovery code', RecoverWithCode, 'onResult'],
])('does not offer to cancel %s that is being sent', async (_, type, part) => {
  calls.set('account.unlockWithRecoveryCode', { isRunning: true });
  const page = await mount({ type, props: { steps: [], isBusy: true, onCancel: vi.fn() } });
  expect((await mount(page.byProp(part))).byProp('onClick').props.disabled).toBe(true);
});

it.each([
  ['unreachable', undefined],
  ['proof-invalid', 'This file failed verification'],
])('after the error %s, gives a proof the verdict %s', async (code, verdict) => {
  calls.set('account.checkUploadedProof', { error: { code } });
  expect((await mount(VerifyProof)).byProp('tone')?.props.title).toBe(verdict);
});

it('tells a guardian without keys that a ward’s alerts failed to load', async () => {
  const wards = [{ patient: 'ab', patientName: 'Ida', state: 'active', hasKeys: false }];
  calls.set('patient.listGuardians', { kind: 'ready', value: { wards } });
  calls.set('ward.hasOpenAlerts', { kind: 'failed', error: { code: 'unreachable' } });
  const news = await mount(WardNews);
  expect((await mount(news.byProp('patient'))).byProp('of')).toBeDefined();
});

it('does not call an abandoned record unlocked', async () => {
  const value = { isSealed: true, claim: null, recoveredMs: null, shares: 0, canStartAnew: true };
  calls.set('patient.getSealedStatus', { kind: 'ready', value, reload: vi.fn() });
  const page = await mount(UnsealRecord);
  const offer = await mount((await mount(page.byProp('state').props.children(value))).byProp('onDone'));
  await offer.fire('onClick');
  await offer.fire('onDone', { height: 7 });
  expect(page.byProp('tone').props.title).toContain('Your old record stays locked');
});

it.each([
  [{ line: 2, part: 'a.ndjson' }, 'a.ndjson, Line 2'],
  [{ line: 3, part: 'a.csv', about: { column: 'Weight' } }, 'a.csv, Line 3, Weight'],
  [{ line: 3, about: { column: 'Weight', count: 4 } }, 'Weight'],
  [{ line: 1, about: { column: 'empty.csv' } }, 'empty.csv'],
])('locates the skipped item %j at "%s"', async (row, place) => {
  const list = await mount(SkippedRowsTable, { rows: [row] });
  const [{ cell }] = (await mount(list.byProp('rows'))).byProp('columns').props.columns;
  expect(cell(row).props?.children).toBe(place);
});

it('offers the people of every file in an import', async () => {
  const leftOut = [
    ['Ann', 'Bo'],
    ['Bo', '2'],
  ].map((choices) => ({ code: 'person-missing', about: { choices } }));
  const overview = { leftOut, people: [{ id: 'p1', name: 'Ann Roth', isTaken: false }] };
  const form = await mount(ImportQuestions, { overview, answers: {} });
  expect(form.byProp('choices').props.choices.map(({ value }) => value)).toEqual(['p1', 'Ann', 'Bo', '2']);
});

const importPage = { type: ImportFile, props: { chart: { base: '/patient', chartRef: { patient: '' } } } };

it('drops the error of an import when another file is chosen', async () => {
  calls.set('patient.importFile', { error: { code: 'unreachable' } });
  const page = await mount(importPage);
  expect(page.byProp('error')).toBeDefined();
  await page.fire('onChoose', [{ webkitRelativePath: '' }]);
  expect(page.byProp('error')).toBeUndefined();
});

it.each([
  [false, 1],
  [true, 0],
])('with an undo running (%s), starts %i imports', async (isRunning, times) => {
  const run = vi.fn();
  calls.set('patient.importFile', { run });
  calls.set('patient.undoBrowserImport', { isRunning });
  calls.set('patient.previewImport', { answer: { records: 1, people: [] } });
  const page = await mount(importPage);
  await page.fire('onChoose', [{ webkitRelativePath: '' }]);
  await page.fire('onSubmit');
  expect(run).toHaveBeenCalledTimes(times);
});

it('counts the skipped items of a preview that lists only some', async () => {
  calls.set('patient.previewImport', { answer: { people: [], leftOut: [{ line: 1 }], leftOutCount: 300 } });
  const preview = await mount((await mount(importPage)).byProp('overview'));
  expect(preview.byProp('rows').props.rows).toEqual([{ label: 'Not imported', value: '300' }]);
});

it('asks once for the unit of a heading that two files have, and says so', async () => {
  const about = { column: 'Weight', choices: ['kg'] };
  const leftOut = ['a.csv', 'b.csv'].map((part) => ({ code: 'unit-missing', part, about }));
  const form = await mount({
    type: ImportQuestions,
    props: { overview: { leftOut, people: [] }, answers: {} },
  });
  expect((await mount(form.byProp('open'))).byProp('choices').props).toMatchObject({
    name: 'import-unit-0',
    hint: expect.stringContaining('separately'),
  });
});

it('shows the tags of the last note, such as a patient’s correction', async () => {
  const read = { head: 'Note', correction: 'ab' };
  const note = await mount(LastNote, { chart: {}, state: {} });
  const excerpt = await mount({
    type: note.byProp('state').props.children,
    props: { read, attachments: [] },
  });
  expect(excerpt.byProp('read')?.props.read).toBe(read);
});

it('offers the older requests if the newest are all about wards', async () => {
  const page = await mount(Requests, { parameters: {} });
  const list = await mount({ type: page.byProp('state').props.children, props: { rows: [], older: 2 } });
  expect(list.byProp('older')).toBeDefined();
  expect(list.byProp('requests')).toBeUndefined();
});

it('does not call a partly abandoned record unlocked', async () => {
  const value = { isSealed: true, claim: null, recoveredMs: null, shares: 0, canStartAnew: true };
  calls.set('patient.getSealedStatus', { kind: 'ready', value, reload: vi.fn() });
  calls.set('account.restoreWithCode', { error: { reason: 'keys-outdated' } });
  const page = await mount(UnsealRecord);
  const form = await mount((await mount(page.byProp('state').props.children(value))).byProp('canStartAnew'));
  await form.fire('onInput', 'code');
  const offer = await mount(form.byProp('call'));
  await offer.fire('onClick');
  await offer.fire('onDone', { height: 7 });
  expect(page.byProp('tone').props.title).toContain('newer records stay locked');
});

it('counts the documents that an import’s report does not list', async () => {
  const report = { isDone: true, documents: [{}], skipped: [], unchecked: {}, rejectedByCode: {} };
  calls.set('patient.importFile', { run: async () => report });
  calls.set('patient.previewImport', { answer: { records: 300, documentCount: 300, people: [] } });
  const page = await mount(importPage);
  await page.fire('onChoose', [{ webkitRelativePath: '' }]);
  await page.fire('onSubmit');
  expect((await mount(page.byProp('report'))).byProp('documents').props.count).toBe(300);
});
