// @vitest-environment happy-dom
import { beforeEach, expect, it, vi } from 'vitest';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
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
import { RecordAccessGuard } from '../../../../dashboard/app/pages/record/access-guard.tsx';
import { RevokeDialog } from '../../../../dashboard/app/pages/sharing/revoke-dialog.tsx';
import { announceWrite } from '../../../../dashboard/app/state/live.ts';
import { countedTasks } from '../../../../dashboard/app/state/tasks.ts';
import { CallError } from '../../../../dashboard/app/worker/rpc/call-error.ts';
import {
  field,
  fill,
  lock,
  noticeTones,
  press,
  screen,
  settle,
  show,
  signIn,
  submit,
  textOf,
  within,
  worker,
} from './dom.ts';

// These are never rendered here, and take seconds to load.
vi.mock('../../../../dashboard/app/pages/record/patient-chart.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/record/patient-summary.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/entry/add-menu.tsx', () => ({}));
// A test decides when a waiting page reloads.
const waiting = vi.hoisted(() => ({ state: undefined }));
vi.mock('../../../../dashboard/app/state/use-decision.ts', () => ({
  useReloadUntilDecided: (state) => void (waiting.state = state),
}));

beforeEach(() => signIn({ role: 'doctor' }));

const patient = 'ab'.repeat(32);
const person = { name: 'HOLM, Nils', born: '1941-03-02', number: '', sex: '' };
const share = {
  id: 'g',
  patient,
  person,
  state: 'running',
  categories: [],
  expiresAtMs: 0,
  issuer: patient,
  issuerName: '',
};

/** Answers the list of emergencies with one in this phase, and reloads a page that shows it. */
async function emergencyIs(phase: string): Promise<void> {
  const row = { id: 'e', doctor: 'me', patient, patientName: '', reason: 'BTG', text: '', phase };
  const times = { requestedHeight: 7, requestedAtMs: 0, expiresAtMs: null };
  worker.answer('doctor.listDoctorEmergencies', { rows: [{ ...row, ...times }], older: 0 });
  await reloadEmergencies();
}

async function reloadEmergencies(): Promise<void> {
  await settle(() => waiting.state?.reload());
  await settle();
}

const hasEmergencyForm = () => screen.queryByLabelText(t('doctor.emergency.text')) !== null;

async function explainEmergency(): Promise<void> {
  worker.answer('doctor.getEmergencyAvailability', { isShared: true });
  await press(screen.getAllByRole('radio')[0]);
  await fill(t('doctor.emergency.text'), 'Unconscious on arrival');
  await submit();
}

async function askForEmergencyAccess(): Promise<void> {
  worker.answer('account.reauthenticate', true);
  worker.answer('doctor.requestEmergency', { height: 7 });
  await explainEmergency();
  await fill(t('account.confirm.name'), 'bob');
  await fill(t('account.confirm.passphrase'), 'seven storks');
  await submit();
}

it.each(['lapsed', 'over'])('a doctor can ask again when an emergency request is %s', async (phase) => {
  worker.answer('doctor.listDoctorEmergencies', { rows: [], older: 0 });
  await show(EmergencyPage);
  await fill(t('doctor.request.patient'), patient);
  await askForEmergencyAccess();
  await emergencyIs('waiting');
  expect(hasEmergencyForm()).toBe(false);
  await emergencyIs(phase);
  expect(hasEmergencyForm()).toBe(true);
});

async function openEmergencySummary(): Promise<void> {
  await emergencyIs('open');
  const records = [{ id: 'r', read: null, json: 'Penicillin' }];
  worker.answer('doctor.openEmergencyAsDoctor', {
    summary: null,
    gap: null,
    unavailable: 0,
    livePatient: patient,
    records,
  });
  await show(EmergencyPage);
  await press(t('doctor.emergency.open'));
  expect(textOf()).toContain('Penicillin');
}

it('the emergency summary stays on screen if opening it again fails, until the access ends', async () => {
  await openEmergencySummary();
  worker.fail('doctor.openEmergencyAsDoctor');
  await press(t('doctor.emergency.open'));
  expect(textOf()).toContain('Penicillin');
  await emergencyIs('over');
  expect(textOf()).not.toContain('Penicillin');
});

it.each([
  [
    'its list has failed',
    () => (worker.fail('doctor.listDoctorEmergencies', 'forbidden'), reloadEmergencies()),
  ],
  ['the page is locked', () => lock()],
])('a hidden emergency summary follows changes while %s', async (_, hide) => {
  await openEmergencySummary();
  await hide();
  expect(textOf()).not.toContain('Penicillin');
  announceWrite()({ patient, isCommitted: false });
  await signIn({ role: 'doctor' });
  await emergencyIs('open');
  await expect.poll(() => textOf()).toContain(t('doctor.emergency.changed'));
});

it.each([
  ['the picked patient', async () => {}, { patient, name: person.name }],
  [
    'nobody else',
    () => fill(t('doctor.request.patient'), 'cd'.repeat(32)),
    { patient: 'cd'.repeat(32), name: '' },
  ],
])('an emergency request names %s', async (_, change, named) => {
  worker.answer('doctor.listSharedWithMe', [share]);
  await show(EmergencyForm, { onAsked: vi.fn() });
  await press(/HOLM, Nils/);
  await change();
  await askForEmergencyAccess();
  expect(worker.inputs('doctor.requestEmergency')).toMatchObject([named]);
});

const profile = { family: 'Holm', given: 'Nils', birthDate: '1941-03-02' };

async function searchTheNetwork(): Promise<void> {
  await press(t('doctor.find.open'));
  for (const [name, value] of Object.entries(profile)) await fill(t(`doctor.find.${name}`), value);
  await press(t('doctor.find.action'));
}

const foundPatient = { found: [{ id: patient }], unchecked: [], limit: null };

it('the name of a picked patient can be edited in an emergency request', async () => {
  worker.answer('doctor.findPatient', foundPatient);
  await show(EmergencyForm, { onAsked: vi.fn() });
  await searchTheNetwork();
  await explainEmergency();
  // After Back, the picker no longer knows whom its search found, and offers the name's field.
  await press(t('design.back'));
  await fill(t('doctor.emergency.name'), 'Nils Erik Holm');
  expect(field(t('doctor.emergency.name')).value).toBe('Nils Erik Holm');
});

it('the picker names a listed patient whose account number is pasted', async () => {
  worker.answer('doctor.listSharedWithMe', [share]);
  const onChange = vi.fn();
  await show(PatientPicker, { patient: '', onChange });
  await fill(t('doctor.request.patient'), patient);
  expect(onChange).toHaveBeenCalledWith(patient, person.name);
});

it.each([
  ['running', '/doctor/shared/g'],
  ['over', `/doctor/patients/${patient}`],
])('the card of a patient whose share is %s opens %s', async (state, path) => {
  worker.answer('doctor.listSharedWithMe', [{ ...share, state }]);
  worker.answer('desk.getCardHolder', patient);
  await show(PatientsPage);
  await fill(t('doctor.patients.search'), `PHR1${'A'.repeat(112)}`);
  expect(location.pathname).toBe(path);
});

it('a stopped share does not say that it lasts until its planned end', async () => {
  const terms = { home: 'North', purpose: 'TREAT', message: '', issuerContact: '', others: [], periods: [] };
  worker.answer('doctor.getSharedGrant', { ...share, ...terms, otherTerms: [], state: 'revoked' });
  await show(SharedPage, { parameters: {} });
  const line = textOf(
    screen.getByText(t('sharing.state.revoked'), { exact: false, selector: 'summary, summary *' }),
  );
  expect(line).not.toContain('until');
});

it('the worklist says when its corrections fail to load', async () => {
  countedTasks.value = { '/doctor/corrections': 1 };
  worker.fail('doctor.listCorrections');
  await show(TaskPanels, { jobs: 0, home: { kind: 'ready', value: {} } });
  expect(textOf()).toContain(t('design.not-loaded'));
});

const team = { id: 't', name: 'Ward' };
const enrolment = { cardRoot: 'first', profile, team, stay: true, emergency: true, alertEmails: true };
const noDuplicates = { matches: [], unchecked: [], failure: null, identifiers: [] };

it('nobody is enrolled if the form is left during the check for duplicates', async () => {
  const onSubmit = vi.fn();
  const form = await show(EnrolForm, { teams: [team], initial: enrolment, onSubmit });
  const answer = worker.hold('desk.findDuplicates');
  await submit();
  await form.unmount();
  await answer(noDuplicates);
  expect(worker.inputs('desk.findDuplicates')).toHaveLength(1);
  expect(onSubmit).not.toHaveBeenCalled();
});

it.each([
  ['Nils', true],
  ['Erik', false],
])('enrolling %s after a failure resumes the attempt for Nils: %s', async (given, isResumed) => {
  const onSubmit = vi.fn();
  worker.answer('desk.findDuplicates', noDuplicates);
  await show(EnrolForm, { teams: [team], initial: enrolment, onSubmit });
  await fill(t('doctor.find.given'), given);
  await submit();
  expect(onSubmit.mock.lastCall[0].cardRoot === 'first').toBe(isResumed);
});

it.each([
  [false, 1],
  [true, 0],
])('a network search that has closed (%s) chooses %i patients', async (isClosed, count) => {
  const onFound = vi.fn();
  const answer = worker.hold('doctor.findPatient');
  const search = await show(PatientSearch, { onFound });
  await searchTheNetwork();
  if (isClosed) await search.unmount();
  await answer(foundPatient);
  expect(onFound).toHaveBeenCalledTimes(count);
});

async function showArrivals(...teams: object[]): Promise<void> {
  const arrival = { ...profile, sex: 'male', number: '', place: '', sinceMs: 0, status: 'new' };
  const arrivals = ['Nils', 'Erik'].map((given) => ({ ...arrival, id: given, given }));
  worker.answer('team.listOwnTeams', teams);
  worker.answer('desk.listArrivals', { arrivals, omitted: 0, postedMs: 0 });
  await show(ArrivalsPage);
}

it("a late admission leaves the next arrival's form open, and is reported afterwards", async () => {
  await showArrivals(team);
  const scan = async (given: string) => {
    const answer = worker.hold('desk.admitArrival');
    await press(`${t('desk.arrivals.scan')}: Holm, ${given}`);
    await fill(t('desk.code'), 'card');
    await submit();
    return answer;
  };
  const endFirst = await scan('Nils');
  await press(t('desk.arrivals.back'));
  const endSecond = await scan('Erik');
  await endFirst('mismatch');
  expect(screen.queryByRole('heading', { name: 'Holm, Erik' })).not.toBeNull();
  await endSecond('recorded');
  expect(noticeTones()).toEqual(['halt', 'good']);
});

it('the two team fields among the arrivals have different ids', async () => {
  await showArrivals(team, { id: 'u', name: 'Clinic' });
  await press(`${t('desk.arrivals.enrol')}: Holm, Nils`);
  expect(new Set(screen.getAllByLabelText(t('team.name')).map(({ id }) => id)).size).toBe(2);
});

it("the cover page reports only its last action's failure", async () => {
  const leftOut = [{ id: patient, person, why: 'pending' }];
  const arrangement = {
    doctor: 'd',
    name: 'Bob',
    isActive: true,
    isNamed: true,
    covered: 0,
    inTeam: 0,
    otherEnds: [],
    leftOut,
  };
  worker.answer('team.getCoverOverview', { patients: 0, arrangements: [arrangement] });
  await show(CoverPage);
  for (const [label, call, code] of [
    [`${t('team.end-cover')}: Bob`, 'team.endAllCover', 'forbidden'],
    [t('doctor.cover.resume'), 'team.arrangeCover', 'not-found'],
  ]) {
    worker.fail(call, code);
    await press(label);
    expect(screen.getAllByText(/^(?:forbidden|not-found)$/).map(textOf)).toEqual([code]);
  }
});

it('the cover page keeps the reason for a failure, until a colleague ends the cover', async () => {
  const terms = {
    doctor: 'd',
    name: 'Bob',
    isActive: true,
    isNamed: true,
    untilMs: 0,
    inTeam: 0,
    otherEnds: [],
  };
  const failed = { id: patient, person, why: { code: 'not-found', facts: {} } };
  const overview = (...arrangements) =>
    worker.answer('team.getCoverOverview', () => ({ patients: 0, arrangements }));
  const change = () => settle(() => announceWrite()({ patient, isCommitted: false }));
  overview({ ...terms, covered: 1, leftOut: [{ ...failed, why: 'pending' }] });
  worker.answer('team.arrangeCover', { ...terms, covered: 1, leftOut: [failed] });
  await show(CoverPage);
  await press(t('doctor.cover.resume'));
  await vi.waitFor(() => expect(worker.inputs('team.getCoverOverview').length).toBeGreaterThan(1));
  await settle();
  expect(textOf()).toContain(t('error.not-found.message'));

  overview();
  await change();
  await vi.waitFor(() => expect(textOf()).not.toContain('Bob'));
});

it('the dialog that stops a share says that its extension ends too', async () => {
  worker.answer('share.listOtherShares', [
    { ...share, scope: [], createdMs: 0, canStop: true, extendedUntilMs: Date.UTC(2030, 5, 15) },
  ]);
  const input = { patient, grant: 'first' };
  const stopped = { ...share, categories: ['allergy'], scope: [], createdMs: 0 };
  await show(RevokeDialog, {
    name: 'Bob',
    share: stopped,
    call: 'doctor.revokeShare',
    input,
    onClose: vi.fn(),
  });
  expect(textOf()).toMatch(/Allergies.*Shared on.*extended until .*Jun-2030/);
  expect(screen.queryByRole('checkbox')).toBeNull();
});

it('a chart says that access has ended only if it was open before', async () => {
  const chart = { reader: 'doctor', chartRef: { patient } };
  const props = (state) => ({ state, chart, children: () => null });
  const refused = props({ kind: 'failed', error: new CallError({ code: 'no-access', facts: {} }) });
  const page = await show(RecordAccessGuard, refused);
  expect(page.text()).toContain(t('error.no-access.message'));
  await page.update(props({ kind: 'ready' }));
  await page.update(refused);
  expect(page.text()).toContain('discharged');
  expect(page.text()).not.toContain(t('error.no-access.message'));
});

it("a late refusal leaves another request's dialog open", async () => {
  const request = { direction: 'to-me', status: 'open', patient, other: patient, otherHome: '', timeMs: 0 };
  const texts = { patientName: 'Nils', study: null, message: '', reason: '' };
  await show(RequestList, {
    requests: ['first', 'second'].map((id) => ({ ...request, ...texts, id })),
    onRefused: vi.fn(),
  });
  const [first, second] = screen.getAllByRole('button', { name: t('sharing.request.refuse') });
  const refuse = async () => {
    await fill(t('sharing.request.reason'), 'Not my patient');
    await press(
      within(screen.getByRole('dialog')).getByRole('button', { name: t('sharing.request.refuse') }),
    );
  };
  const answer = worker.hold('doctor.refuseRequest');
  await press(first);
  await refuse();
  await press(t('design.cancel'));
  await press(second);
  await answer({ height: 1 });
  await refuse();
  expect(worker.inputs('doctor.refuseRequest').map(({ id }) => id)).toEqual(['first', 'second']);
});
