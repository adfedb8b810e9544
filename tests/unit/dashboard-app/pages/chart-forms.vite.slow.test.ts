// @vitest-environment happy-dom
import { h } from 'preact';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ANALYTES, plausibleResults } from '#client/clinical';
import { DateField } from '../../../../dashboard/app/design/index.ts';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { DraftForm } from '../../../../dashboard/app/pages/common/draft-form.tsx';
import { AppointmentForm } from '../../../../dashboard/app/pages/entry/appointment-form.tsx';
import { StopForm } from '../../../../dashboard/app/pages/entry/change-forms.tsx';
import { ResultForm } from '../../../../dashboard/app/pages/entry/chart-entry-forms.tsx';
import { AllergyForm, MedicineForm } from '../../../../dashboard/app/pages/entry/key-information-forms.tsx';
import { ObservationsForm } from '../../../../dashboard/app/pages/entry/observations-form.tsx';
import { UpcomingAppointments } from '../../../../dashboard/app/pages/entry/upcoming-appointments.tsx';
import { MessageForm } from '../../../../dashboard/app/pages/messaging/message-form.tsx';
import { MessageThread } from '../../../../dashboard/app/pages/messaging/message-thread.tsx';
import { Page as MessagesPage } from '../../../../dashboard/app/pages/messaging/messages.tsx';
import {
  choose,
  field,
  fill,
  lock,
  press,
  screen,
  show,
  signIn,
  submit,
  textOf,
  within,
  worker,
} from './dom.ts';

const chart = { reader: 'doctor', base: '', chartRef: { patient: 'ab' } };

it.each([
  ['2025-03-04', false, false],
  ['2025-03-04T10:30', false, false],
  ['', false, false],
  ['', true, true],
  ['0025-03-04', false, true],
  ['20255-03-04T10:30', false, true],
])('a form with the date %j, half typed: %s, is refused: %s', async (value, badInput, isRefused) => {
  await show(DraftForm, {
    form: { send: (deliver) => deliver({}) },
    call: 'entry.saveAppointment',
    check: () => [],
    input: () => ({}),
    children: h(DateField, { name: 'until', label: 'Until', value, withTime: value.includes('T') }),
  });
  // happy-dom has no half-typed dates, and no years of five digits.
  Object.defineProperties(field('Until'), {
    value: { value, writable: true },
    validity: { value: { badInput } },
  });
  await submit();
  expect(field('Until').getAttribute('aria-invalid')).toBe(String(isRefused));
  expect(worker.inputs('entry.saveAppointment')).toHaveLength(isRefused ? 0 : 1);
});

it.each([
  ['Potassium', '41', true],
  ['Potassium', '0.41', true],
  ['Potassium', '7.2', false],
  ['Potassium', '> 12', false],
  ['Potassium', 'Haemolysed', false],
])('a result for %s of %s asks before it is saved: %s', async (test, value, asks) => {
  await signIn({ role: 'doctor' });
  await show(ResultForm, { chart });
  await fill(document.getElementById('test'), test);
  await fill(document.getElementById('value'), value);
  await submit();
  expect(worker.inputs('entry.addChartEntry')).toHaveLength(asks ? 0 : 1);
  if (!asks) return;
  await choose(t('entry.result.unlikely.confirm'));
  await fill(document.getElementById('value'), '42');
  await submit();
  expect(worker.inputs('entry.addChartEntry')).toEqual([]);
  await choose(t('entry.result.unlikely.confirm'));
  await submit();
  expect(worker.inputs('entry.addChartEntry')).toMatchObject([{ entry: { value: 42 } }]);
});

it('a test that has plausible results has them in every unit that the form offers', () => {
  const partly = ANALYTES.filter(({ name, units }) => {
    const known = Object.keys(units).map((unit) => plausibleResults(name, unit) !== undefined);
    return new Set(known).size > 1;
  });
  expect(partly.map(({ name }) => name)).toEqual([]);
});

it('the form gives no time to an appointment that has only a day', async () => {
  const entry = { what: 'Scan', start: '2020-03-04', minutes: 30, who: '', place: '', note: '' };
  worker.answer('entry.readAppointment', entry);
  await show(AppointmentForm, { chart, record: 'ef' });
  expect(document.querySelector('#start').value).toBe('');
  await submit();
  expect(worker.inputs('entry.saveAppointment')).toMatchObject([{ entry }]);
});

it('an appointment of several days can be edited', async () => {
  const entry = {
    what: 'Sleep study',
    start: '2020-03-04T10:30:00Z',
    minutes: 2880,
    who: '',
    place: '',
    note: '',
  };
  worker.answer('entry.readAppointment', entry);
  await show(AppointmentForm, { chart, record: 'cd' });
  await submit();
  expect(worker.inputs('entry.saveAppointment')).toMatchObject([{ entry }]);
});

it.each([
  ['First.', ''],
  ['First. Second.', 'Second.'],
  ['Another.', 'Another.'],
])('a message that became %j while it was sent leaves %j in its field', async (text, left) => {
  const answer = worker.hold('contact.sendChatMessage');
  await show(MessageForm, { person: '', patient: '', role: 'patient', onSent: vi.fn() });
  await fill(t('contact.text'), 'First.');
  await press(t('contact.send'));
  await fill(t('contact.text'), text);
  await answer({ height: 1 });
  expect(field(t('contact.text')).value).toBe(left);
});

it.each([
  [false, 900],
  [true, 0],
])('a thread that starts at its oldest message: %s, is scrolled to %i', async (startsAtOldest, top) => {
  const height = vi.spyOn(Element.prototype, 'scrollHeight', 'get').mockReturnValue(900);
  onTestFinished(() => height.mockRestore());
  await show(MessageThread, { messages: [{ id: 'a', timeMs: 0 }], name: '', startsAtOldest });
  expect(screen.getByRole('log').scrollTop).toBe(top);
});

it('an urgent NEWS2 is shown even if the limits cannot be read', async () => {
  worker.answer('patient.addObservations', { height: 1, records: [], news2: { total: 9, missing: [] } });
  worker.fail('record.assessObservations');
  const onSaved = vi.fn();
  await signIn({ role: 'doctor' });
  await show(ObservationsForm, { chart, record: '', onSaved });
  await fill(t('news2.therapy'), 'oxygen');
  await submit();
  const { container } = await show(() => onSaved.mock.lastCall[0]);
  expect(textOf(within(container).getByRole('alert'))).toMatch(/NEWS2.*9/);
});

it('"No known allergies" is not edited in a form without fields', async () => {
  worker.answer('entry.readEntry', { kind: 'allergy', isNone: true });
  await show(AllergyForm, { chart, record: 'cd' });
  expect(textOf()).toContain('entered in error');
  expect(document.forms).toHaveLength(0);
});

it('the form that corrects a medicine has room for all its instructions', async () => {
  const detail = 'Take four tablets each morning with food for 7 days; then '.repeat(7);
  worker.answer('entry.readEntry', { kind: 'drug', name: 'Prednisolone', detail, since: '', note: '' });
  await show(MedicineForm, { chart, record: 'cd' });
  const input = field(t('entry.drug.detail'));
  expect([input.tagName, input.value]).toEqual(['TEXTAREA', detail]);
  expect(Number(input.getAttribute('maxlength'))).toBeGreaterThan(detail.length);
});

it('the form that corrects a taper has a field for each step', async () => {
  const parts = ['5 mg', '3 mg'].map((detail, i) => ({ detail, severity: '', about: `until day ${i + 1}` }));
  worker.answer('entry.readEntry', {
    kind: 'drug',
    name: 'Prednisolone',
    detail: '',
    since: '',
    note: '',
    parts,
  });
  await show(MedicineForm, { chart, record: 'cd' });
  await fill(t('entry.drug.part', { position: 2 }), '2 mg');
  expect([1, 2].map((position) => field(t('entry.drug.part', { position })).value)).toEqual(['5 mg', '2 mg']);
  expect(textOf()).toContain('until day 2');
});

it('appointments that could not be fetched do not vanish', async () => {
  worker.fail('contact.listUpcomingAppointments');
  await show(UpcomingAppointments, { patient: '' });
  expect(textOf()).toContain(t('design.not-loaded'));
});

it("a lock keeps a doctor's conversations open", async () => {
  worker.answer('contact.listContacts', [{ id: 'ab', name: 'Erna', unread: 0, newestMs: 0 }]);
  await signIn({ role: 'doctor' });
  await show(MessagesPage, { parameters: {} });
  const link = screen.getByRole('link', { name: /Erna/ });
  await lock();
  expect(screen.getByRole('link', { name: /Erna/ })).toBe(link);
});

it.each([
  ['Ramipril', null, []],
  ['Ramapril', null, ['unknown']],
  ['Ramipril', 'coming', []],
  ['Ramapril', 'coming', ['loading']],
  ['Ramapril', 'held', ['loading']],
  ['Ramapril', 'incomplete', []],
  ['Ramapril', 'failed', []],
])('a stop of %s, with the gap %s in the lists, is refused as %j', async (name, gap, refusals) => {
  const sections = [{ section: 'drugs-quoted', lines: [{ isItem: true, text: 'Ramipril 5 mg' }] }];
  if (gap === 'failed') worker.fail('record.getKeyInformation', 'unreachable');
  else if (gap === 'held') worker.hold('record.getKeyInformation');
  else worker.answer('record.getKeyInformation', { banner: { gap }, sections });
  await signIn({ role: 'doctor' });
  await show(StopForm, { chart, record: '', row: '' });
  await fill(document.getElementById('name'), name);
  await submit();
  expect(textOf()).toContain(t('entry.change.reason.missing'));
  expect(['unknown', 'loading'].filter((one) => textOf().includes(t(`entry.change.name.${one}`)))).toEqual(
    refusals,
  );
});
