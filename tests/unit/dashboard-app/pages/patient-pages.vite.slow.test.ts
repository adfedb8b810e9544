// @vitest-environment happy-dom
import { h } from 'preact';
import { expect, it, vi } from 'vitest';
import { createRecordContext } from '#client/clinical';
import { FormWizard, TextField } from '../../../../dashboard/app/design/index.ts';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { ImportFile } from '../../../../dashboard/app/pages/patient/import/import-file.tsx';
import { SkippedRowsTable } from '../../../../dashboard/app/pages/patient/import/skipped-rows.tsx';
import { Page as Requests } from '../../../../dashboard/app/pages/patient/requests.tsx';
import { Page as UnsealRecord } from '../../../../dashboard/app/pages/patient/unseal-record.tsx';
import { WardNews } from '../../../../dashboard/app/pages/patient/ward-news.tsx';
import { Page as RecoverWithCode } from '../../../../dashboard/app/pages/public/recover-with-code.tsx';
import { Page as VerifyProof } from '../../../../dashboard/app/pages/public/verify-proof.tsx';
import { decodeAttachment } from '../../../../dashboard/app/worker/record/safe-content.ts';
import { LastNote } from '../../../../dashboard/app/pages/record/last-note.tsx';
import { resourceDisplayView } from '../../../../dashboard/app/worker/record/resource-view.ts';
import { button, fill, press, screen, show, submit, textOf, upload, within, worker } from './dom.ts';

const fileNamed = (name: string) => Object.assign(new File([], name), { webkitRelativePath: '' });

it.each([
  ['long enough', true],
  ['x', false],
])('after an answer is changed to "%s" and left with Back, offers to submit: %s', async (text, isOffered) => {
  const fields = ({ bind }) => h(TextField, { ...bind('text'), label: 'Text' });
  const steps = [
    { fields, answers: () => [], check: () => [] },
    {
      fields,
      answers: () => [{ label: 'Text' }],
      check: (values) => (values.text.length < 5 ? [{ field: 'text' }] : []),
    },
  ];
  await show(FormWizard, { steps, initial: { text: 'first' }, startAt: 1, submitLabel: 'Apply' });
  await submit();
  await press(`${t('design.change')}: Text`);
  await fill('Text', text);
  await press(t('design.back'));
  await submit();
  expect(screen.queryByRole('button', { name: 'Apply' }) !== null).toBe(isOffered);
});

it('does not offer to cancel an application that is being sent', async () => {
  await show(FormWizard, { steps: [], isBusy: true, onCancel: vi.fn() });
  expect(button(t('design.cancel')).disabled).toBe(true);
});

it('does not offer to cancel a recovery code that is being sent', async () => {
  await show(RecoverWithCode);
  await fill(t('public.recover.code.label'), 'ABCD');
  await submit();
  expect(button(t('design.cancel')).disabled).toBe(true);
});

it.each([
  ['unreachable', false],
  ['proof-invalid', true],
])('after the error %s, says that a proof failed verification: %s', async (code, isSaid) => {
  worker.fail('account.checkUploadedProof', code);
  await show(VerifyProof);
  await upload(t('public.verify.file'), fileNamed('proof.json'));
  expect(textOf()).toContain(code);
  expect(textOf().includes('This file failed verification')).toBe(isSaid);
});

it('tells a guardian without keys that a ward’s alerts failed to load', async () => {
  worker.answer('patient.listGuardians', {
    wards: [{ patient: 'ab', patientName: 'Ida', state: 'active', hasKeys: false }],
  });
  worker.fail('ward.hasOpenAlerts');
  await show(WardNews);
  expect(textOf()).toContain(t('design.not-loaded'));
});

async function showLockedRecord(): Promise<void> {
  const status = {
    isSealed: true,
    claim: null,
    shares: 0,
    helpers: [],
    canStartAnew: true,
  };
  worker.answer('patient.getSealedStatus', status);
  await show(UnsealRecord);
}

const confirmStartingAnew = () =>
  press(within(screen.getByRole('dialog')).getByRole('button', { name: t('sealed.anew.action') }));

it('does not call an abandoned record unlocked', async () => {
  worker.answer('patient.startNewRecord', { height: 7 });
  await showLockedRecord();
  await press(t('sealed.anew.action'));
  await confirmStartingAnew();
  expect(textOf()).toContain(t('sealed.anew.done'));
  expect(t('sealed.anew.done')).toContain('Your old record stays locked');
});

it('does not call a partly abandoned record unlocked', async () => {
  worker.fail('account.restoreWithCode', 'open-failed', { reason: 'keys-outdated' });
  await showLockedRecord();
  await fill(t('sealed.code.label'), 'code');
  await submit();
  worker.answer('account.restoreWithCode', { height: 7 });
  await press(t('sealed.partial.action'));
  await confirmStartingAnew();
  expect(textOf()).toContain(t('sealed.partial.done'));
  expect(t('sealed.partial.done')).toContain('newer entries stay locked');
});

it.each([
  [{ line: 2, part: 'a.ndjson' }, 'a.ndjson, Line 2'],
  [{ line: 3, part: 'a.csv', about: { column: 'Weight' } }, 'a.csv, Line 3, Weight'],
  [{ line: 3, about: { column: 'Weight', count: 4 } }, 'Weight'],
  [{ line: 1, about: { column: 'empty.csv' } }, 'empty.csv'],
])('locates the skipped item %j at "%s"', async (row, place) => {
  await show(SkippedRowsTable, { rows: [row] });
  expect(textOf(screen.getByRole('rowheader'))).toBe(place);
});

const counts = { stored: 1, alreadyPresent: 0, withdrawn: 0, duplicates: 0, rejected: 0, urgent: 0 };
const report = {
  ...counts,
  height: 7,
  isDone: true,
  documents: [],
  skipped: [],
  questions: [],
  unchecked: {},
  rejectedByCode: {},
};
const chooseFile = () => upload(t('patient.import.file'), fileNamed('a.csv'));

async function previewImport(overview: object = {}): Promise<void> {
  worker.answer('patient.previewImport', {
    records: 1,
    people: [],
    tables: [],
    questions: [],
    kinds: [],
    documents: [],
    leftOut: [],
    ...overview,
  });
  await show(ImportFile, { chart: { base: '/patient', chartRef: { patient: '' } } });
  await chooseFile();
}

it('drops the error of an import when another file is chosen', async () => {
  worker.fail('patient.importFile');
  await previewImport();
  await submit();
  expect(screen.queryByRole('alert')).not.toBeNull();
  await chooseFile();
  expect(screen.queryByRole('alert')).toBeNull();
});

it.each([
  [false, 2],
  [true, 1],
])('with the undo of a paused import running (%s), has started %i imports', async (isUndoing, times) => {
  worker.answer('patient.importFile', { ...report, isDone: false, canUndo: true });
  await previewImport();
  await submit();
  if (isUndoing) await press(t('patient.import.undo'));
  await submit();
  expect(worker.inputs('patient.importFile')).toHaveLength(times);
});

it('counts the skipped items of a preview that lists only some', async () => {
  await previewImport({ leftOut: [{ line: 1 }], leftOutCount: 300 });
  expect(textOf()).toMatch(/Not imported\s*300/);
});

it('counts the documents that an import’s report does not list', async () => {
  const letter = { name: 'a.pdf', title: 'Letter', day: '2020-03-04', size: 1, files: 1, text: '' };
  worker.answer('patient.importFile', { ...report, documents: [letter] });
  await previewImport({ records: 300, documentCount: 300 });
  await submit();
  expect(textOf()).toContain(t('patient.import.documents.more', { count: 299 }));
});

it('shows the tags of the last note, such as its being entered in error', async () => {
  const note = { resourceType: 'DocumentReference', status: 'entered-in-error', content: [] };
  const read = resourceDisplayView(note, createRecordContext([note], { nowMs: 0 }));
  const value = { read, attachments: [], writerName: 'Bob', anchoredMs: 0 };
  await show(LastNote, { chart: {}, state: { kind: 'ready', value } });
  expect(textOf()).toMatch(/entered in error/i);
});

it.each([
  ['Fast pulse', 'BobFast pulse since midnight.'],
  ['Fast pulse since…', 'BobFast pulse since midnight.'],
  ['Review', 'ReviewBobFast pulse since midnight.'],
])('shows the title "%s" only if the note does not begin with it', async (description, expected) => {
  const note = { resourceType: 'DocumentReference', status: 'current', description, content: [] };
  const read = resourceDisplayView(note, createRecordContext([note], { nowMs: 0 }));
  const value = {
    read,
    attachments: [{ text: 'Fast pulse since midnight.' }],
    writerName: 'Bob',
    anchoredMs: 0,
  };
  await show(LastNote, { chart: {}, state: { kind: 'ready', value } });
  const parts = document.querySelectorAll('.line-facts > :is(strong, bdi), .said');
  expect([...parts].map((part) => textOf(part)).join('')).toBe(expected);
});

it.each([
  [[{ display: 'Dr Okafor' }], 'Dr Okafor'],
  [[], 'Imported'],
])('shows an imported note in HTML under its own author, and not its importer', async (author, expected) => {
  const note = { resourceType: 'DocumentReference', status: 'current', author, content: [] };
  const view = resourceDisplayView(note, createRecordContext([note], { nowMs: 0 }));
  const attachments = decodeAttachment({ contentType: 'text/html', data: btoa('<p>Wound is dry.</p>') }, '');
  const value = {
    read: { ...view, author: { isImported: true } },
    attachments,
    writerName: 'Bob',
    anchoredMs: 0,
  };
  await show(LastNote, { chart: {}, state: { kind: 'ready', value } });
  const parts = document.querySelectorAll('.line-facts > bdi, .said');
  expect([...parts].map((part) => textOf(part))).toEqual([expected, 'Wound is dry.']);
});

const showLastNote = (date: string, text: string) => {
  const note = { resourceType: 'DocumentReference', status: 'current', date, content: [] };
  const read = resourceDisplayView(note, createRecordContext([note], { nowMs: Date.now() }));
  const value = { read, attachments: [{ text }], writerName: 'Bob', anchoredMs: Date.now() };
  return show(LastNote, { chart: {}, state: { kind: 'ready', value } });
};

it.each([
  ['2021-04-15T12:00:00Z', /1[456]-Apr-2021/],
  ['2021-04-01', /01-Apr-2021 Stop/],
])('dates the last note by its own date %s, not by its storage', async (date, expected) => {
  await showLastNote(date, 'Stop warfarin today.');
  expect(textOf()).toMatch(expected);
  expect(textOf()).not.toContain('Today');
});

it.each([385, 387, 388])(
  'shows no part of a dose that follows %i characters of the last note',
  async (before) => {
    await showLastNote(
      '2021-04-01',
      `${'Stable. '.repeat(60).slice(0, before - 1)} Enoxaparin 120 mg twice daily.`,
    );
    expect(textOf()).toMatch(/Enoxaparin …/);
  },
);

it('offers the older requests if the newest are all about wards', async () => {
  worker.answer('patient.listPatientRequests', { rows: [], older: 2 });
  await show(Requests, { parameters: {} });
  expect(screen.queryByRole('button', { name: t('design.table.more', { count: 2 }) })).not.toBeNull();
  expect(textOf()).not.toContain(t('patient.requests.none'));
});
