// @vitest-environment happy-dom
/** The forms and the notice of unsaved work, on the worker's real store of drafts. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import { draftKeys, toHex, utf8 } from '#crypto';
import { lastSeenIdentities } from '#client/sdk';
import {
  field,
  fill,
  lock,
  press,
  screen,
  settle,
  show,
  signIn,
  submit,
  textOf,
  visit,
  worker,
} from './dom.ts';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { AcknowledgeButton } from '../../../../dashboard/app/pages/alerts/acknowledge-button.tsx';
import { localNow } from '../../../../dashboard/app/pages/common/parse-input.ts';
import { CHART_FORMS } from '../../../../dashboard/app/pages/entry/chart-forms.ts';
import { Workspace } from '../../../../dashboard/app/pages/entry/workspace.tsx';
import { MessageForm } from '../../../../dashboard/app/pages/messaging/message-form.tsx';
import { UnsavedNotice } from '../../../../dashboard/app/shell/unsaved-notice.tsx';
import { encodeDraft } from '../../../../dashboard/app/state/draft-encoding.ts';
import { shellDialog } from '../../../../dashboard/app/state/shell-dialog.ts';
import { tabDrafts } from '../../../../dashboard/app/state/unsaved-drafts.ts';
import { connectDatabase } from '../../../../dashboard/app/worker/browser-store/database.ts';
import {
  deleteExpiredDrafts,
  draftCalls,
  openDrafts,
} from '../../../../dashboard/app/worker/browser-store/drafts.ts';
import { updateKeptCards } from '../../../../dashboard/app/worker/browser-store/kept-cards.ts';
import { listNamedDrafts } from '../../../../dashboard/app/worker/browser-store/named-drafts.ts';
import { putRow, sealRow } from '../../../../dashboard/app/worker/browser-store/sealed-rows.ts';
import { useBrowserStorage } from '../../sdk/scale/browser-storage.ts';

const cuff = vi.hoisted(() => ({ reading: {} }));
vi.mock('../../../../dashboard/app/pages/entry/web-bluetooth.ts', () => ({
  webBluetooth: () => ({}),
  listenToDevice: async ({ onReading }) => (onReading(cuff.reading), true),
}));

const PATIENT = 'ab'.repeat(32);
const BASE = `/doctor/patients/${PATIENT}`;
const SAVED = { id: 'r', height: 1, records: ['r'] };
const NOTE = 'Chest pain on exertion.';
const [ada, ben] = [1, 2].map((seed) => ({
  keys: { id: new Uint8Array(32).fill(seed), root: new Uint8Array(32).fill(seed) },
}));
const adasKeys = draftKeys(ada.keys.root, ada.keys.id);
let client;

async function signInAs(person): Promise<void> {
  client = person;
  await signIn({ id: toHex(person.keys.id), role: 'doctor', state: 'active' });
}

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  const storage = useBrowserStorage(new Map());
  const context = { signedIn: () => ({ client, person: { role: 'doctor' } }) };
  for (const [name, handler] of Object.entries({ ...draftCalls, 'draft.list': listNamedDrafts }))
    worker.answer(name, (input) => handler(context, input));
  worker.answer('record.getKeyInformation', { banner: { gap: 'unread' }, sections: [] });
  lastSeenIdentities(ada).set(PATIENT, { name: 'KELLER, Maria', born: '' });
  await signInAs(ada);
  await show(UnsavedNotice);
  return () => storage[Symbol.dispose]();
});
afterEach(() => void vi.useRealTimers());

async function openForm(kind: string) {
  await visit(`${BASE}?form=${kind}`);
  const chart = { reader: 'doctor', chartRef: { patient: PATIENT }, base: BASE };
  const open = { key: kind, form: CHART_FORMS[kind], record: '', row: '', close() {} };
  const form = await show(Workspace, { chart, open, banner: null });
  await vi.waitUntil(() => document.querySelector('.workspace form'));
  await settle();
  return form;
}

async function leave(kind: string, values: Record<string, string>): Promise<void> {
  const form = await openForm(kind);
  await type(values);
  await form.unmount();
  await visit('/doctor');
}

async function type(values: Record<string, string>): Promise<void> {
  for (const [id, value] of Object.entries(values)) await fill(document.getElementById(id), value);
}

/** The heading of each line of the notice, as of the next time that it reads the store. */
async function named(): Promise<string[]> {
  await tabDrafts.refresh();
  await settle();
  return [...document.querySelectorAll('.drafts-notice strong')].map((line) => textOf(line));
}

const links = () => screen.getAllByRole('link', { name: /^Resume/ });
const valueOf = (id: string): string => document.getElementById(id).value;

describe('the notice', () => {
  it.each([
    ['note', { 'note-text': NOTE }],
    ['reading', { pulse: '72' }],
    ['result', { value: '4.2' }],
    ['drug', { name: 'Ramipril' }],
    ['stop', { name: 'Ramipril' }],
    ['allergy', { name: 'Latex' }],
    ['condition', { name: 'Asthma' }],
    ['vaccination', { vaccine: 'Tetanus' }],
  ])('names a %s that was left, with its patient and a link, until it is discarded', async (kind, values) => {
    await leave(kind, values);
    expect(await named()).toEqual([`KELLER, Maria · ${t(CHART_FORMS[kind].title)}`]);
    expect(links()[0].getAttribute('href')).toBe(`${BASE}?form=${kind}`);
    const form = await openForm(kind);
    expect([await named(), Object.keys(values).map(valueOf)]).toEqual([[], Object.values(values)]);
    await press(t('clinical.draft.discard'));
    await form.unmount();
    expect(await named()).toEqual([]);
  });

  it('names nothing after a note was saved, or typed and deleted again', async () => {
    worker.answer('doctor.addNote', SAVED);
    await leave('note', { 'note-text': NOTE });
    await leave('note', { 'note-text': '' });
    expect(await named()).toEqual([]);
    const form = await openForm('note');
    await type({ 'note-text': NOTE });
    await submit();
    await form.unmount();
    expect([await named(), worker.inputs('doctor.addNote').length]).toEqual([[], 1]);
  });

  it.each([
    [['forbidden'], false],
    [['timed-out'], true],
    [['timed-out', 'forbidden'], true],
  ])('says after the errors %j that a reading may have been saved: %s', async (codes, mayBeSaved) => {
    const form = await openForm('reading');
    await type({ pulse: '72' });
    for (const code of codes) {
      worker.fail('patient.addObservations', code);
      await submit();
    }
    await form.unmount();
    await visit('/doctor');
    await press(t('unsaved.dismiss'));
    expect(await named()).toHaveLength(1);
    expect(textOf().includes(t('drafts.sent'))).toBe(mayBeSaved);
  });

  it('shows a document’s title among the texts of its draft', async () => {
    const values = encodeDraft({ titles: { 0: 'Echo report' }, date: '2026-03-01', kinds: ['lab'] }, {});
    const draft = { form: 'document', id: 'd', values, label: { title: 'Add', path: BASE, patient: '' } };
    await draftCalls['draft.save']({ signedIn: () => ({ client }) }, draft);
    await named();
    await press(t('drafts.view'));
    const texts = [...screen.getByRole('dialog').querySelectorAll('.outbox-text')].map((one) => textOf(one));
    expect(texts.toSorted()).toEqual(['2026-03-01', 'Echo report']);
  });

  it('still names a note after a year and 40 newer drafts, but only to its author', async () => {
    await leave('note', { 'note-text': NOTE });
    for (let i = 0; i < 40; i += 1) {
      vi.advanceTimersByTime(9 * DAY_MS);
      const share = { form: `share ${i}`, id: `${i}`, values: {}, label: null };
      await draftCalls['draft.save']({ signedIn: () => ({ client }) }, share);
      await deleteExpiredDrafts();
    }
    await lock('switch');
    expect(textOf()).not.toContain('KELLER');
    await signInAs(ben);
    expect(await named()).toEqual([]);
    await signInAs(ada);
    expect(await named()).toEqual(['KELLER, Maria · Add a note']);
  });

  it('opens the draft whose link was followed, and keeps the one that the form had', async () => {
    const first = await openForm('note');
    await type({ 'note-text': NOTE });
    await settle(() => document.dispatchEvent(new Event('visibilitychange')));
    const second = await openForm('note');
    const [, text] = screen.getAllByRole('textbox').filter(({ id }) => id === 'note-text');
    expect(text.value).toBe('');
    vi.advanceTimersByTime(MINUTE_MS);
    await fill(text, 'Her son phoned.');
    for (const form of [first, second]) await form.unmount();
    await openForm('note');
    expect(valueOf('note-text')).toBe('Her son phoned.');
    await named();
    await press(links()[0]);
    expect([valueOf('note-text'), (await named()).length]).toEqual([NOTE, 1]);
  });

  it('opens a draft while its form still confirms the last save', async () => {
    worker.answer('doctor.addNote', SAVED);
    await openForm('note');
    await type({ 'note-text': 'Her son phoned.' });
    const label = { title: 'Note', path: `${BASE}?tab=results&form=note`, patient: PATIENT, name: '' };
    const returned = { form: `note:${PATIENT}`, id: '1', values: { text: NOTE }, label };
    await draftCalls['draft.save']({ signedIn: () => ({ client }) }, returned);
    await submit();
    await named();
    await press(links()[0]);
    await expect.poll(() => document.getElementById('note-text')?.value).toBe(NOTE);
  });

  it('keeps drafts and cards after a change of keys, and leaves nothing that the old keys open', async () => {
    await leave('note', { 'note-text': NOTE });
    for (const [form, values] of [
      [`reading:${PATIENT}`, { pulse: '72' }],
      ['advice:cd', { text: 'Halve the dose.' }],
    ]) {
      vi.advanceTimersByTime(MINUTE_MS);
      await putRow('drafts', sealRow(adasKeys, form, utf8(JSON.stringify(values))));
    }
    const card = { cardRoot: '01', profile: { family: 'Vogel', given: 'Erna' }, startedAtMs: Date.now() + 1 };
    await updateKeptCards(adasKeys, () => [card]);
    const before = await named();
    await lock();
    vi.advanceTimersByTime(DAY_MS);
    const renewed = { keys: { id: ada.keys.id, root: new Uint8Array(32).fill(3), former: [ada.keys] } };
    lastSeenIdentities(renewed).set(PATIENT, { name: 'KELLER, Maria', born: '' });
    await signInAs(renewed);
    await Promise.all([tabDrafts.refresh(), tabDrafts.refresh()]);
    expect([before.length, await named(), await openDrafts(adasKeys)]).toEqual([4, before, []]);
    await openForm('note');
    await openForm('reading');
    expect(['note-text', 'pulse', 'when'].map(valueOf)).toEqual([NOTE, '72', '']);
  });

  it('shows the text of a draft before it discards it', async () => {
    await leave('note', { 'note-text': NOTE });
    await named();
    await press(/^View or discard/);
    expect(textOf(screen.getByRole('dialog'))).toContain(NOTE);
    await press(t('clinical.draft.discard'));
    expect(await named()).toEqual([]);
  });

  it('shows each value of a draft under the label of its field, also after it was resumed', async () => {
    await leave('drug', { name: '10', detail: '10' });
    await leave('drug', { note: 'With food' });
    await named();
    await press(/^View or discard/);
    const lines = [...screen.getByRole('dialog').querySelectorAll('.outbox-text')].map((one) => textOf(one));
    expect(lines).toEqual([
      `${t('entry.drug.name')}: 10`,
      `${t('entry.drug.detail')}: 10`,
      `${t('entry.note')}: With food`,
    ]);
  });

  it('names and opens what 0.9.0 stored, however old it is', async () => {
    const store = (form, values) => putRow('drafts', sealRow(adasKeys, form, utf8(JSON.stringify(values))));
    await store(`reading:${PATIENT}`, { pulse: '72' });
    await store('advice:cd', { text: 'Halve the dose.' });
    await store('uploads', { a: '{}' });
    vi.advanceTimersByTime(20 * DAY_MS);
    await deleteExpiredDrafts();
    expect(await named()).toEqual(['KELLER, Maria · Draft', 'Draft']);
    expect(links().map((link) => link.getAttribute('href'))).toEqual([`${BASE}?form=reading`]);
    await openForm('reading');
    expect(['pulse', 'when'].map(valueOf)).toEqual(['72', '']);
    await press(/^View or discard/);
    expect(textOf(screen.getByRole('dialog'))).toContain('Halve the dose.');
  });

  it('names a card that was not handed over, and keeps its secret for a day after naming it late', async () => {
    const card = { cardRoot: '01', profile: { family: 'Vogel', given: 'Erna' }, startedAtMs: Date.now() };
    await updateKeptCards(adasKeys, () => [card]);
    for (const days of [0, 30, 0.9]) {
      vi.advanceTimersByTime(days * DAY_MS);
      await deleteExpiredDrafts();
      expect(await named()).toEqual(['VOGEL, Erna · Card not handed over']);
    }
    expect(textOf()).toContain('This browser keeps it until');
    vi.advanceTimersByTime(0.2 * DAY_MS);
    expect([await named(), (await updateKeptCards(adasKeys, (kept) => kept)).cards]).toEqual([[], []]);
  });
});

describe('a form', () => {
  it('stores the last keystrokes as the user changes', async () => {
    const form = await openForm('note');
    await type({ 'note-text': NOTE });
    await lock('switch');
    await signInAs(ben);
    await form.unmount();
    expect(await named()).toEqual([]);
    await signInAs(ada);
    await openForm('note');
    expect(valueOf('note-text')).toBe(NOTE);
  });

  it('says so if the browser cannot keep its draft', async () => {
    worker.answer('draft.save', false);
    await openForm('note');
    await type({ 'note-text': NOTE });
    await expect.poll(() => textOf()).toContain(t('clinical.draft.unkept'));
  });

  it('keeps a draft in the tab while the browser has no storage', async () => {
    connectDatabase(undefined);
    await leave('note', { 'note-text': NOTE });
    expect(await named()).toEqual(['KELLER, Maria · Add a note']);
    expect(textOf()).toContain(t('drafts.unkept'));
    expect(window.dispatchEvent(new Event('beforeunload', { cancelable: true }))).toBe(false);
    const form = await openForm('note');
    expect([valueOf('note-text'), textOf().includes(t('clinical.draft.unkept'))]).toEqual([NOTE, true]);
    await press(t('clinical.draft.discard'));
    await form.unmount();
    expect(await named()).toEqual([]);
  });

  it('stores its draft as it closes, if the storage has room again', async () => {
    worker.answer('draft.save', false);
    const form = await openForm('note');
    await type({ 'note-text': NOTE });
    await expect.poll(() => textOf()).toContain(t('clinical.draft.unkept'));
    worker.answer('draft.save', (input) => draftCalls['draft.save']({ signedIn: () => ({ client }) }, input));
    await form.unmount();
    expect(await named()).toEqual(['KELLER, Maria · Add a note']);
  });

  it('keeps what is typed while a message is being sent, without the part that was sent', async () => {
    const answer = worker.hold('contact.sendChatMessage');
    const props = { person: PATIENT, patient: '', role: 'doctor', answers: null, onSent() {} };
    const form = await show(MessageForm, props);
    await type({ message: 'Hello.' });
    await submit();
    await type({ message: 'Hello. Any pain?' });
    await form.unmount();
    await answer(SAVED);
    expect(await named()).toEqual(['KELLER, Maria · Message']);
    await show(MessageForm, props);
    expect(valueOf('message')).toBe('Any pain?');
  });

  it('offers a cancelled comment only for its own result, and opens it from the notice', async () => {
    const about = {
      chart: { patient: PATIENT, person: { name: '' } },
      text: 'Acknowledge',
      subject: { kind: 'value', timeMs: 0 },
    };
    await show(() => shellDialog.value);
    for (const name of ['sodium', 'INR'])
      await show(AcknowledgeButton, { ...about, about: name, records: [name] });
    await press('Add a comment: sodium');
    await type({ comment: 'Fluids restricted.' });
    await press(t('design.cancel'));
    await press('Add a comment: INR');
    expect(valueOf('comment')).toBe('');
    await press(t('design.cancel'));
    await named();
    await press(links()[0]);
    await expect.poll(() => document.getElementById('comment')?.value).toBe('Fluids restricted.');
    await press(t('design.cancel'));
  });
});

describe.each([
  ['reading', 'patient.addObservations', 'when', { pulse: '72' }],
  ['result', 'entry.addChartEntry', 'when', { test: 'other', name: 'Ferritin', value: '40' }],
  ['vaccination', 'entry.addChartEntry', 'date', { vaccine: 'Tetanus' }],
  ['stop', 'entry.changeEntry', 'when', { name: 'Ramipril', reason: 'Cough' }],
])('the time of a %s', (kind, call, time, values) => {
  const interruptions = {
    'in a restored draft': async (ms: number) => {
      await leave(kind, values);
      vi.advanceTimersByTime(ms);
      await openForm(kind);
    },
    'behind the lock screen': async (ms: number) => {
      await openForm(kind);
      await type(values);
      await lock();
      vi.advanceTimersByTime(ms);
      await signInAs(ada);
    },
    'after the computer has slept': async (ms: number) => {
      await openForm(kind);
      await type(values);
      vi.advanceTimersByTime(ms);
    },
  };

  it('is now if the values were typed two minutes ago', async () => {
    await interruptions['in a restored draft'](2 * MINUTE_MS);
    await submit();
    expect(worker.inputs(call)).toHaveLength(1);
  });

  it.each(Object.keys(interruptions))('must be chosen after 20 hours %s', async (interruption) => {
    await interruptions[interruption](20 * HOUR_MS);
    await submit();
    expect([worker.inputs(call), textOf(screen.getByRole('alert'))]).toEqual([
      [],
      expect.stringContaining(t('drafts.stale.missing')),
    ]);
    // A new value does not make the old ones new.
    const [[id, value]] = Object.entries(values).slice(-1);
    await type({ [id]: `${value} ` });
    expect(valueOf(time)).toBe('');
    await press(/^Use (?:the current time|today’s date)/);
    await submit();
    expect(worker.inputs(call)).toHaveLength(1);
  });
});

it.each([
  [1, true],
  [20, true],
  [20, false],
])(
  'asks for a note’s time only if its draft is hours old (%i hours, restored: %s)',
  async (hours, isRestored) => {
    worker.answer('doctor.addNote', SAVED);
    const when = localNow(Date.now());
    const form = await openForm('note');
    await type({ 'note-text': NOTE });
    if (isRestored) await form.unmount();
    vi.advanceTimersByTime(hours * HOUR_MS);
    if (isRestored) await openForm('note');
    await submit();
    if (hours > 1) {
      expect([worker.inputs('doctor.addNote'), valueOf('note-when')]).toEqual([[], '']);
      await type({ 'note-when': when });
      await submit();
    }
    expect(worker.inputs('doctor.addNote').map(({ time }) => time?.slice(0, 16))).toEqual([
      hours > 1 ? when : undefined,
    ]);
  },
);

it('keeps the time of a set of readings for a value that is typed while they are saved', async () => {
  const answer = worker.hold('patient.addObservations');
  const when = localNow(Date.now() - 3 * HOUR_MS);
  const form = await openForm('reading');
  await type({ pulse: '72', when });
  await submit();
  await type({ temperature: '38.4' });
  await form.unmount();
  await answer(SAVED);
  await openForm('reading');
  expect(['pulse', 'temperature', 'when'].map(valueOf)).toEqual(['', '38.4', when]);
});

it('keeps the current time that was chosen for an old note while the doctor goes on writing', async () => {
  worker.answer('doctor.addNote', SAVED);
  await leave('note', { 'note-text': NOTE });
  vi.advanceTimersByTime(20 * HOUR_MS);
  await openForm('note');
  await press(/^Use the current time/);
  vi.advanceTimersByTime(HOUR_MS);
  await type({ 'note-text': `${NOTE} Review in a week.` });
  await submit();
  expect(worker.inputs('doctor.addNote').map(({ time }) => time)).toEqual([undefined]);
});

it('gives a document no default date once its title is old', async () => {
  await leave('document', { title: 'Discharge letter' });
  vi.advanceTimersByTime(20 * HOUR_MS);
  await openForm('document');
  expect(field(t('patient.document.date')).value).toBe('');
});

it('shows the time that it will send after a failed save, until the user chooses another', async () => {
  worker.fail('patient.addObservations', 'unreachable');
  const form = await openForm('reading');
  await type({ pulse: '72' });
  await submit();
  await form.unmount();
  vi.advanceTimersByTime(20 * HOUR_MS);
  await openForm('reading');
  const shown = [valueOf('when')];
  await submit();
  await press('Use the current time');
  shown.push(valueOf('when'));
  await submit();
  const [first, ...later] = worker.inputs('patient.addObservations').map(({ effective }) => effective);
  expect(later.map((time) => time.slice(0, 16))).toEqual(shown);
  expect(later.map((time) => time === first)).toEqual([true, false]);
});

it.each([
  ['an old breathing rate', { respiration: '18' }, 20 * HOUR_MS, 0],
  [
    'an old breathing rate with a time of its own',
    { respiration: '18', when: '2020-01-01T08:00' },
    20 * HOUR_MS,
    0,
  ],
  ['a new breathing rate', { respiration: '18' }, MINUTE_MS, 1],
  ['an old pulse, which it replaces', { pulse: '88' }, 20 * HOUR_MS, 1],
])('a cuff’s reading beside %s', async (_, values, ageMs, saves) => {
  await leave('reading', values);
  vi.advanceTimersByTime(ageMs);
  await openForm('reading');
  cuff.reading = { values: { systolic: 120, diastolic: 80, pulse: 64 }, age: 'live', timeMs: Date.now() };
  await press(t('bluetooth.read'));
  await expect.poll(() => valueOf('pulse'), { timeout: 10_000 }).toBe('64');
  await submit();
  expect(worker.inputs('patient.addObservations')).toHaveLength(saves);
});
