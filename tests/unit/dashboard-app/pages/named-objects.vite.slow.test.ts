// @vitest-environment happy-dom
/** Dialogs that cannot be undone name their object, and texts give the facts that they send the reader to. */
import { expect, it, vi } from 'vitest';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { Dependants, OtherDependants } from '../../../../dashboard/app/pages/administrator/dependants.tsx';
import { AlertPanels } from '../../../../dashboard/app/pages/alerts/patient-alerts.tsx';
import { Page as DevicesPage } from '../../../../dashboard/app/pages/patient/devices.tsx';
import { EraseRecord } from '../../../../dashboard/app/pages/record/erase-record.tsx';
import { MeasurementPlots } from '../../../../dashboard/app/pages/record/measurements/measurement-plots.tsx';
import { RecordActions } from '../../../../dashboard/app/pages/record/record-actions.tsx';
import { ConfirmButton } from '../../../../dashboard/app/pages/team/confirm-button.tsx';
import { ownUnits } from '../../../../dashboard/app/state/own-units.ts';
import { press, screen, settle, show, signIn, textOf, worker } from './dom.ts';

vi.mock('../../../../dashboard/app/design/plot/plot-canvas.tsx', () => ({ PlotCanvas: () => null }));

const chart = { reader: 'doctor', chartRef: { patient: 'ab' }, base: '/doctor/patients/ab' };
const dialog = () => textOf(screen.getByRole('dialog'));
const links = () => screen.getAllByRole('link').map((link) => [textOf(link), link.getAttribute('href')]);

it.each([
  ['Observation', 'Heart rate', 12, /Heart rate Monday.*holds 12 readings/, /can’t be edited/],
  ['DocumentReference', 'Phone call', 0, /Phone call Monday.*add a new note/, /readings/],
])('marking a %s as entered in error names it', async (type, head, readings, said, unsaid) => {
  await signIn({ role: 'doctor' });
  const read = { type, head, value: '', parts: [], time: 'Monday' };
  const view = {
    id: '01',
    read,
    readings,
    rights: {},
    isOwn: true,
    writerRole: 'doctor',
    attachments: [{ text: '' }],
  };
  await show(RecordActions, { chart, view, read });
  await press(t('entry.strike'));
  expect(dialog()).toMatch(said);
  expect(dialog()).not.toMatch(unsaid);
});

it('does not give the count of an erasure as its total once shared copies go too', async () => {
  await signIn();
  const kept = { kept: ['file'], keptRows: { part: [], drug: [] } };
  worker.answer('patient.eraseEntry', {
    erased: ['version'],
    waiting: [],
    count: 2,
    isComplete: true,
    otherReadings: 0,
    ...kept,
  });
  await show(EraseRecord, { chart: { ...chart, reader: 'patient' }, view: { id: '01' } });
  await press(t('ties.erase.patient'));
  expect(dialog()).toMatch(/to erase: 2(?!, plus)/);
  await press(screen.getByRole('checkbox'));
  expect(dialog()).toContain('to erase: 2, plus the copies');
});

it.each([
  ['bar', 'Bar team: Ward 4'],
  ['emergency', 'Admit to Ward 4'],
])('the dialog of "%s" names its team once in the title', async (action, title) => {
  await signIn({ role: 'doctor' });
  await show(ConfirmButton, { action, subject: { id: '0c', name: 'Ward 4' }, call: 'team.refer', input: {} });
  await press(title);
  expect(textOf(screen.getByRole('heading'))).toBe(title);
});

it('tells two devices of one app apart before one is disconnected', async () => {
  await signIn();
  const days = { old: 3, new: 20 };
  const ids = Object.keys(days);
  const device = (id) => ({
    id,
    status: 'active',
    categories: [],
    months: [],
    registeredMs: Date.UTC(2026, 2, days[id], 12),
  });
  worker.answer('patient.listDevices', ids.map(device));
  worker.answer('patient.getAppStatus', {
    isOffered: true,
    apps: ids.map((id) => ({ device: id, app: 'health-auto-export', lastReadingMs: null, skipped: 0 })),
  });
  await show(DevicesPage, { parameters: {} });
  expect(textOf()).toContain('cuff, watch or scale sends its readings through a phone');
  await press(screen.getAllByRole('button', { name: 'Disconnect: Health Auto Export' })[1]);
  expect(dialog()).toMatch(/Disconnect Health Auto Export\?Connected: 2\d-Mar-2026/);
  await press('Disconnect');
  expect(worker.inputs('patient.revokeDevice')).toEqual([{ device: 'new' }]);
});

it('links the present patients and teams of a doctor, and admits to those that were not read', async () => {
  const care = ['active', 'ended'].map((state) => ({
    state,
    patient: { id: state, name: 'Ove', role: 'patient' },
  }));
  const teams = [{ id: '0c', name: 'Ward 4', isOnlyDoctor: true, isOnlyLead: false }];
  await show(Dependants, { detail: { role: 'doctor', care, olderCare: 7, teams } });
  expect(textOf()).toMatch(/1 patient depends.*weren’t checked: 7.*no other active doctor/);
  expect(links()).toEqual([
    ['Ove', '/administrator/people/active'],
    ['Ward 4', '/administrator/teams/0c'],
  ]);
});

it('links the patients who lose a covering doctor or a guardian, and admits to those that were not read', async () => {
  worker.answer('administrator.listOtherDependants', {
    patients: [{ id: '0a', name: 'Ove', role: 'patient' }],
    older: 3,
  });
  await show(OtherDependants, { id: '0b' });
  expect(links()).toEqual([['Ove', '/administrator/people/0a']]);
  expect(textOf()).toContain('weren’t checked: 3');
});

it('names the doctor whom a patient with an urgent value should phone', async () => {
  await signIn();
  worker.answer('phone.listDoctorNames', [{ id: 'a', name: 'Alice Berg', home: 'north' }]);
  const read = { type: 'Observation', head: 'Heart rate', value: '171', parts: [], flags: [] };
  const alerts = [
    { id: '01', records: ['01'], read, when: 0, firstMs: 0, lastMs: 0, episodes: [], seenBy: null },
  ];
  await show(AlertPanels, { state: { kind: 'ready', value: { alerts, mailed: [], isChosen: true } } });
  expect(textOf()).toMatch(/phone your doctor.*Alice Berg \(north\)/);
  expect(worker.inputs('phone.listDoctorPhones')).toEqual([]);
});

it.each([
  [{ low: 35, high: 39 }, {}, 'Own alert limits: 35 °C or less, 39 °C or more'],
  [{ low: null, high: 39 }, { '8310-5': '[degF]' }, 'Own alert limits: 102.2 °F or more'],
  [{ low: null, high: null }, {}, 'Own alert limits: none'],
])('a plot gives the limits %j in the reader’s units', async (limits, units, text) => {
  await settle(() => (ownUnits.value = units));
  const records = { ids: ['01'], indexes: [0] };
  const line = {
    code: '8310-5',
    usual: null,
    limits,
    values: Float64Array.of(37),
    isEntered: null,
    bounds: [0],
    levels: [0],
    records,
  };
  const plot = {
    code: '8310-5',
    name: null,
    unit: '°C',
    spanMs: [0, 9],
    timesMs: [5],
    dates: [],
    lines: [line],
    doubted: 0,
  };
  await show(MeasurementPlots, { found: [plot], chart });
  await settle();
  expect(textOf()).toContain(text);
});
