import { signal } from '@preact/signals';
import { act } from 'preact/test-utils';
import { beforeEach, expect, it, vi } from 'vitest';
import { loadStaffTexts, t } from '../../../../dashboard/app/i18n/translate.ts';
import { PatientSearch } from '../../../../dashboard/app/pages/common/patient-search.tsx';
import { Page as ArrivalsPage } from '../../../../dashboard/app/pages/desk/arrivals.tsx';
import { EnrolForm } from '../../../../dashboard/app/pages/desk/enrol-form.tsx';
import { Page as CoverPage } from '../../../../dashboard/app/pages/doctor/cover.tsx';
import { EmergencyForm } from '../../../../dashboard/app/pages/doctor/emergency-form.tsx';
import { Page as EmergencyPage } from '../../../../dashboard/app/pages/doctor/emergency.tsx';
import { PatientPicker } from '../../../../dashboard/app/pages/doctor/patient-picker.tsx';
import { Page as PatientsPage } from '../../../../dashboard/app/pages/doctor/patients.tsx';
import { RequestList } from '../../../../dashboard/app/pages/doctor/request-list.tsx';
import { Page as SharedPage } from '../../../../dashboard/app/pages/doctor/shared-record.tsx';
import { TaskPanels } from '../../../../dashboard/app/pages/doctor/task-panels.tsx';
import { navigate } from '../../../../dashboard/app/router/location.ts';
import { session } from '../../../../dashboard/app/state/session.ts';
import { countedTasks } from '../../../../dashboard/app/state/tasks.ts';
import { elementsOf, find, mount } from './elements.ts';
import { mountHook } from './hooks.ts';

const states = signal<Record<string, object>>({});
const run = vi.fn();
vi.mock('../../../../dashboard/app/state/use-call.ts', () => ({
  useCall: (name: string) => ({ kind: 'loading', reload: () => {}, ...states.value[name] }),
}));
vi.mock('../../../../dashboard/app/state/use-action.ts', () => ({
  useAction: (name: string) => ({ run, name }),
}));
vi.mock('../../../../dashboard/app/state/use-decision.ts', () => ({ useReloadUntilDecided: () => {} }));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({
  currentQuery: { value: '' },
  navigate: vi.fn(),
}));
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({ call: async () => undefined }));
// These are never rendered here, and take seconds to load.
vi.mock('../../../../dashboard/app/design/icon.tsx', () => ({}));
vi.mock('../../../../dashboard/app/design/plot/plot.tsx', () => ({}));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({}));
vi.mock('../../../../dashboard/app/pages/record/patient-chart.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/record/patient-summary.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/entry/add-menu.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/sharing/invitation.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/doctor/patient-table.tsx', () => ({ PatientTable: () => null }));

beforeEach(async () => {
  states.value = {};
  run.mockReset();
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('document', new EventTarget());
  await loadStaffTexts();
});

const answer = (name: string, value: unknown) =>
  act(() => void (states.value = { [name]: { kind: 'ready', value } }));

const patient = 'ab'.repeat(32);
const person = { name: 'HOLM, Nils', born: '1941-03-02' };
const share = { id: 'g', patient, person, state: 'running' };
const emergencyIs = (phase: string) =>
  answer('doctor.listDoctorEmergencies', {
    rows: [{ id: 'e', doctor: '', patient, reason: 'BTG', requestedHeight: 7, phase }],
  });

it.each(['lapsed', 'over'])('a doctor can ask again when an emergency request is %s', async (phase) => {
  const page = await mountHook(EmergencyPage);
  await act(() => find(page.current, 'EmergencyForm').props.onAsked(7));
  await emergencyIs('waiting');
  expect(find(page.current, 'EmergencyForm')).toBeUndefined();
  await emergencyIs(phase);
  expect(find(page.current, 'EmergencyForm')).toBeDefined();
});

it('the emergency summary stays on screen if opening it again fails, until the access ends', async () => {
  await emergencyIs('open');
  const page = await mountHook(EmergencyPage);
  const item = await mount(find(page.current, 'EmergencyItem'));
  for (const outcome of [{ records: [] }, undefined]) {
    run.mockResolvedValue(outcome);
    await act(async () => find(item.current, 'Button').props.onClick());
    expect(find(page.current, 'Opened')).toBeDefined();
  }
  await emergencyIs('over');
  expect(find(page.current, 'Opened')).toBeUndefined();
});

it('an emergency request names the patient who was picked from the list, and nobody else', async () => {
  const form = await mountHook(() => EmergencyForm({ onAsked: () => {} }));
  const questions = await mount(find(form.current, 'Questions'));
  for (const [id, name] of [
    [patient, person.name],
    ['cd'.repeat(32), ''],
  ]) {
    await act(() => find(questions.current, 'PatientPicker').props.onChange(id, name));
    expect(find(form.current, 'Questions').props.values).toMatchObject({ patient: id, name });
  }
});

it('the picker names a listed patient whose account number is pasted', async () => {
  await answer('doctor.listSharedWithMe', [share]);
  const onChange = vi.fn();
  const picker = await mountHook(() => PatientPicker({ patient: '', onChange }));
  await act(() => find(picker.current, 'TextField').props.onInput(patient));
  expect(onChange).toHaveBeenCalledWith(patient, person.name);
});

it.each([
  ['running', '/doctor/shared/g'],
  ['over', `/doctor/patients/${patient}`],
])('the card of a patient whose share is %s opens %s', async (state, path) => {
  await answer('doctor.listSharedWithMe', [{ ...share, state }]);
  const page = await mountHook(PatientsPage);
  await act(() => find(page.current, 'TextField').props.onInput(`PHR1${'A'.repeat(112)}`));
  find(page.current, 'CardHolder').props.onFound(patient);
  expect(navigate).toHaveBeenLastCalledWith(path);
});

it('a stopped share does not say that it lasts until its planned end', async () => {
  const stopped = {
    ...share,
    state: 'revoked',
    issuer: patient,
    issuerName: '',
    home: 'North',
    purpose: 'TREAT',
    expiresAtMs: 0,
    others: [],
    categories: [],
    periods: [],
  };
  const page = await mountHook(() => SharedPage({ parameters: {} }));
  const body = await mount(find(page.current, 'CallResult').props.children(stopped));
  const terms = await mount(find(body.current, 'Terms'));
  const { label } = find(terms.current, 'Disclosure').props;
  expect(label).toContain(t('sharing.state.revoked'));
  expect(label).not.toContain('until');
});

it('the worklist says when its corrections fail to load', async () => {
  countedTasks.value = { '/doctor/corrections': 1 };
  states.value = { 'doctor.listCorrections': { kind: 'failed' } };
  const panels = await mountHook(() => TaskPanels({ jobs: 0 }));
  const tasks = await mount(find(panels.current, 'CallResult').props.children({}));
  const rows = await mount(find(tasks.current, 'CorrectionRows'));
  expect(find(rows.current, 'LoadFailure')).toBeDefined();
});

const team = { id: 't', name: 'Ward' };
const profile = { family: 'Holm', given: 'Nils', birthDate: '1941-03-02' };
const enrolment = { cardRoot: 'first', profile, team, stay: true, emergency: true };
const noDuplicates = { matches: [], unchecked: [], failure: null, identifiers: [] };
const mountEnrolForm = (onSubmit) =>
  mountHook(() => EnrolForm({ teams: [team], initial: enrolment, onSubmit }));

it('nobody is enrolled if the form is left during the check for duplicates', async () => {
  const onSubmit = vi.fn();
  const form = await mountEnrolForm(onSubmit);
  run.mockImplementation(() => form.unmount().then(() => noDuplicates));
  await form.current.props.onSubmit();
  expect(onSubmit).not.toHaveBeenCalled();
});

it.each([
  ['Nils', true],
  ['Erik', false],
])('enrolling %s after a failure resumes the attempt for Nils: %s', async (given, isResumed) => {
  const onSubmit = vi.fn();
  const form = await mountEnrolForm(onSubmit);
  await act(() => find(form.current, 'IdentityFields').props.onChange({ given }));
  run.mockResolvedValue(noDuplicates);
  await form.current.props.onSubmit();
  expect(onSubmit.mock.lastCall[0].cardRoot === 'first').toBe(isResumed);
});

it('a network search chooses nobody once it has closed', async () => {
  const onFound = vi.fn();
  const search = await mountHook(() => PatientSearch({ onFound }));
  await act(() => search.current.props.onClick());
  await act(() => find(search.current, 'IdentityFields').props.onChange(profile));
  const { promise, resolve } = Promise.withResolvers();
  run.mockReturnValue(promise);
  find(search.current, 'Button').props.onClick();
  await search.unmount();
  await act(async () => resolve({ found: [{ id: patient }], unchecked: [] }));
  expect(onFound).not.toHaveBeenCalled();
});

it("a late admission leaves the next arrival's form open, and is reported afterwards", async () => {
  const desk = await mount(find(ArrivalsPage(), 'OwnTeam').props.children('t', () => {}, team));
  const scan = async (given: string) => {
    const arrival = { ...profile, id: given, given };
    await act(() => find(desk.current, 'ArrivalList').props.onChoose({ kind: 'scan', arrival }));
    return find(desk.current, 'CardForm').props.onDone;
  };
  const endFirst = await scan('Nils');
  await act(() => find(desk.current, 'Button').props.onClick());
  const endSecond = await scan('Erik');
  await act(() => endFirst('mismatch'));
  expect(find(desk.current, 'CardForm')).toBeDefined();
  await act(() => endSecond('recorded'));
  expect(elementsOf(desk.current).flatMap(({ props }) => props.tone ?? [])).toEqual(['halt', 'good']);
});

it('the two team fields among the arrivals have different names', async () => {
  const own = await mount(find(ArrivalsPage(), 'OwnTeam'));
  const { name } = find(own.current.props.children([team, { id: 'u' }]), 'SelectField').props;
  const form = await mountEnrolForm(() => {});
  expect(elementsOf(form.current).map(({ props }) => props.name)).not.toContain(name);
});

it.each(['loading', 'failed'])('an emergency summary follows changes while the list is %s', async (kind) => {
  await emergencyIs('open');
  const page = await mountHook(EmergencyPage);
  await act(() => find(page.current, 'EmergencyItem').props.onOpened({ records: [] }));
  await act(() => void (states.value = { 'doctor.listDoctorEmergencies': { kind } }));
  expect(find(page.current, 'Opened')?.props.isHidden).toBe(true);
});

it('an emergency summary follows changes while the page is locked', async () => {
  session.value = { kind: 'signed-in', person: { id: 'd' } };
  await answer('doctor.listDoctorEmergencies', { rows: [{ id: 'e', doctor: 'd', patient, phase: 'open' }] });
  const page = await mountHook(EmergencyPage);
  await act(() => find(page.current, 'EmergencyItem').props.onOpened({ records: [] }));
  await act(() => void (session.value = { kind: 'locked', reason: 'idle' }));
  const summary = find(page.current, 'Opened');
  session.value = { kind: 'signed-out' };
  expect(summary?.props.isHidden).toBe(true);
});

it('the name of a picked patient can be edited in an emergency request', async () => {
  const form = await mountHook(() => EmergencyForm({ onAsked: () => {} }));
  for (const part of [{ patient, name: 'Nils' }, { name: 'Nils Holm' }])
    await act(() => find(form.current, 'Questions').props.onChange(part));
  expect(find(form.current, 'Questions').props.values.name).toBe('Nils Holm');
});

it("the cover page reports only its last action's failure", async () => {
  const page = await mountHook(CoverPage);
  const body = find(page.current, 'CallResult').props.children({ arrangements: [{ doctor: 'd' }] });
  const { onResume, onEnd } = find(body, 'ArrangementPanel').props;
  for (const [action, call] of [
    [onEnd, 'team.endAllCover'],
    [onResume, 'team.arrangeCover'],
  ]) {
    await act(() => action({ doctor: 'd' }));
    expect(elementsOf(page.current).flatMap(({ props }) => props.of?.name ?? [])).toEqual([call]);
  }
});

it("a late refusal leaves another request's dialog open", async () => {
  const list = await mountHook(() =>
    RequestList({ requests: [{ direction: 'to-me' }], onRefused: () => {} }),
  );
  const { onRefuse } = find(list.current, 'RequestItem').props;
  await act(() => onRefuse({ id: 'first' }));
  const first = find(list.current, 'ConfirmDialog').props;
  await act(() => onRefuse({ id: 'second' }));
  await act(first.onClose);
  await act(() => first.onDone({ height: 1 }));
  expect(find(list.current, 'ConfirmDialog')?.props.input.id).toBe('second');
});
