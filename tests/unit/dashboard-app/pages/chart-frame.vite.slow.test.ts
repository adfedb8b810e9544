// @vitest-environment happy-dom
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { buildPatientBanner, createRecordContext, HEART_RATE, measure } from '#client/clinical';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { interceptLinks, navigate } from '../../../../dashboard/app/router/location.ts';
import { menuOf } from '../../../../dashboard/app/router/menu.ts';
import { RouterView } from '../../../../dashboard/app/router/router-view.tsx';
import { Masthead } from '../../../../dashboard/app/shell/masthead.tsx';
import { UrgentBanner } from '../../../../dashboard/app/shell/urgent-banner.tsx';
import { ALERTS_PATH, countedTasks } from '../../../../dashboard/app/state/tasks.ts';
import { worklist } from '../../../../dashboard/app/state/worklist.ts';
import { valueView } from '../../../../dashboard/app/worker/alerts/alert-view.ts';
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

vi.mock('../../../../dashboard/app/design/plot/plot-canvas.tsx', () => ({ PlotCanvas: () => null }));

const [OVE, SHARE] = ['/doctor/patients/0a', '/doctor/shared/g'];
const NAMES = { '0a': 'LINDQVIST, Ove', '0b': 'VOGEL, Erna' };
const bannerOf = (patient) => ({
  ...buildPatientBanner(createRecordContext([], { nowMs: 0 })),
  name: NAMES[patient || '0a'],
  gap: null,
});
const pulse = (value) =>
  valueView(measure(HEART_RATE, { value }, { subject: 'Patient/1', effective: '2026-01-01T08:00:00Z' }));
const alertOf = (value, id, records = [id]) => ({
  id,
  records,
  read: pulse(value),
  timeMs: 0,
  firstMs: 0,
  lastMs: 0,
  episodes: [],
});
const workOf = (patient, work) => ({
  patient,
  grant: null,
  person: { name: NAMES[patient], born: '' },
  alerts: [],
  silent: [],
  review: null,
  ...work,
});

const banner = () => textOf(document.querySelector('.chart-header .patient-banner'));
const note = () => document.querySelector<HTMLTextAreaElement>('[name=note-text]');
const follow = (name) => press(screen.getByRole('link', { name }));
const address = () => location.pathname + location.search;
/** Shows a history entry, as Back does. */
const goBackTo = (path, state = null) =>
  settle(() => (history.replaceState(state, '', path), dispatchEvent(new PopStateEvent('popstate'))));

async function open(path, role = 'doctor') {
  const acts = role === 'doctor' ? ['read', 'write', 'share', 'message', 'devices'] : ['read', 'write'];
  worker.answer('doctor.getPatientBanner', ({ patient }) => ({ ...bannerOf(patient), gap: 'coming', acts }));
  worker.answer('record.getKeyInformation', ({ patient }) => ({
    banner: bannerOf(patient),
    sections: [],
    proof: null,
  }));
  worker.answer('record.recordView', ({ patient, record }) => ({
    id: record,
    banner: { ...bannerOf(patient), contact: '555 0100' },
    read: pulse(162),
    category: 'vital-signs',
    period: 'all',
    anchoredMs: 0,
    bytes: 1,
    isOwn: true,
    rights: {},
    withholding: { isWithheld: false },
    proof: { signers: [] },
    ...Object.fromEntries(['attachments', 'alsoSent', 'behind'].map((name) => [name, []])),
    files: [],
    ...Object.fromEntries(['json', 'summary', 'claimedAuthor'].map((name) => [name, null])),
  }));
  worker.answer('doctor.getSharedGrant', {
    id: 'g',
    patient: '0a',
    person: { name: NAMES['0a'], born: '' },
    issuer: 'alice',
    issuerName: 'Alice',
    home: 'north',
    state: 'running',
    purpose: 'TREAT',
    message: '',
    expiresAtMs: 0,
    categories: ['vital-signs'],
    periods: [],
    others: [],
    otherTerms: [],
    treatment: { categories: ['vital-signs'], withheld: [] },
  });
  await signIn({ role, state: 'active' });
  await visit(path);
  await show(RouterView);
  await settle();
}

beforeAll(() => interceptLinks(document.body));
afterEach(() => void (countedTasks.value = {}));

describe('a chart’s frame', () => {
  it.each([
    [
      'doctor',
      OVE,
      [
        '/records/01',
        '/records/01/node',
        '/series/all',
        '/devices',
        '/shares',
        '/shares/new',
        '/requests',
        '/tasks',
      ],
    ],
    ['staff', OVE, ['/records/01', '/series/all', '/tasks']],
    ['doctor', SHARE, ['/records/01', '/series/all', '/request', '/tasks']],
  ])('keeps the banner, actions, tabs and form of a %s on every page of %s', async (role, base, pages) => {
    await open(`${base}?form=note`, role);
    const typed = note();
    await fill(typed, 'BNP is');
    for (const page of pages) {
      await visit(base + page);
      expect(address()).toBe(`${base}${page}?form=note`);
      expect([note() === typed, typed.value], page).toEqual([true, 'BNP is']);
      expect([banner(), document.querySelectorAll('.patient-banner').length], page).toEqual([
        expect.stringContaining('Ove'),
        1,
      ]);
      expect(document.querySelectorAll('h1'), page).toHaveLength(1);
      screen.getByRole('button', { name: t('clinical.add') });
      screen.getByRole('tab', { name: t('record.timeline'), selected: false });
    }
    await press(screen.getByRole('tab', { name: t('record.timeline') }));
    screen.getByRole('tab', { name: t('record.timeline'), selected: true });
    expect([location.pathname, note() === typed]).toEqual([base, true]);
  });

  it.each(['/doctor/patients/0b', '/doctor/patients/0a0', SHARE, `${OVE}/sharing/preview/new`])(
    'takes no form to %s',
    async (path) => {
      await open(`${OVE}?form=note`);
      await visit(path);
      expect([address(), note()]).toEqual([path, null]);
    },
  );

  it('gives another patient an empty form, and never the first one’s name', async () => {
    await open(`${OVE}/records/01?form=note`);
    await fill(note(), 'About Ove');
    worker.hold('record.recordView');
    await visit('/doctor/patients/0b/records/02?form=note');
    expect(note().value).toBe('');
    expect(textOf()).not.toContain('Ove');
  });

  it.each([OVE, SHARE])(
    'reads only the entry for a link to one in %s, and the rest once a tab is chosen',
    async (base) => {
      const reads = ['record.getKeyInformation', 'record.getLatestMeasurements', 'alerts.areLimitsMissing'];
      const others = ['share.listLateEntries', 'contact.listUpcomingAppointments', 'record.buildRecordList'];
      await open(`${base}/records/01`);
      expect(banner()).toContain('555 0100');
      expect([...reads, ...others].flatMap((name) => worker.inputs(name))).toEqual([]);
      await press(screen.getByRole('tab', { name: t('record.holds') }));
      for (const name of reads) expect(worker.inputs(name), name).not.toEqual([]);
    },
  );

  it('does not leave the allergies loading if the entry fails', async () => {
    await open(`${OVE}/records/01`);
    worker.fail('record.recordView', 'not-found');
    await visit(`${OVE}/records/02`);
    expect(banner()).toContain(t('clinical.gap.unread'));
  });

  it('opens a new entry’s form beside the page, and a correction beside the chart', async () => {
    await open(`${OVE}/shares/new?to=bob`);
    await visit(`${OVE}?form=note`);
    expect(address()).toBe(`${OVE}/shares/new?form=note&to=bob`);
    await visit(`${OVE}?form=stop&record=01`);
    expect(address()).toBe(`${OVE}?form=stop&record=01`);
  });

  it('closes a form without leaving the page, and Back does not open it again', async () => {
    await open(`${OVE}?form=note`);
    await visit(`${OVE}/records/01`);
    await press(t('entry.close'));
    expect([address(), note()]).toEqual([`${OVE}/records/01`, null]);
    await goBackTo(`${OVE}?form=note`);
    expect([address(), note()]).toEqual([OVE, null]);
    await visit(`${OVE}?form=note`);
    expect(note()).not.toBeNull();
  });

  it('does not open a closed form on Back after a reload either', async () => {
    await open(`${OVE}/records/01?form=note`);
    await press(t('entry.close'));
    await goBackTo(`${OVE}?form=note`);
    expect([address(), note()]).toEqual([OVE, null]);
  });

  it('keeps a reply beside every tab and page, and through a lock', async () => {
    const messages = [{ id: 'm', author: 'patient', name: '', text: 'With milk?', timeMs: 0 }];
    const conversation = { name: NAMES['0a'], doctors: [], colleagues: [], messages, left: 0, isOpen: true };
    worker.answer('contact.getConversation', conversation);
    await open(`${OVE}/messages`);
    await fill(t('contact.text'), 'With water.');
    await press(screen.getByRole('tab', { name: t('record.timeline') }));
    await visit(`${OVE}/records/01`);
    await lock();
    await signIn({ role: 'doctor', state: 'active' });
    expect(address()).toBe(`${OVE}/records/01?form=message`);
    expect(textOf(screen.getByRole('log'))).toContain('With milk?');
    await press(t('contact.send'));
    expect(worker.inputs('contact.sendChatMessage')).toMatchObject([
      { person: '0a', text: 'With water.', answers: 'm' },
    ]);
  });

  it('says how to get access in the place of a page', async () => {
    await open(OVE);
    for (const name of ['doctor.getPatientBanner', 'record.getKeyInformation'])
      worker.fail(name, 'no-access');
    await visit('/doctor/patients/0b/devices');
    screen.getByRole('link', { name: t('doctor.no-access.ask') });
    expect(screen.queryByRole('tab')).toBeNull();
  });
});

describe('what is pending', () => {
  const acknowledged = () => worker.inputs('alerts.acknowledge').map(({ records }) => records);

  it('names her urgent values with a button for each, the shown one first, and counts other patients’', async () => {
    const alerts = [
      alertOf(191, '01'),
      alertOf(192, '02', ['02', '03']),
      alertOf(193, '03'),
      alertOf(194, '04'),
    ];
    await open(`${OVE}/records/04`);
    await show(UrgentBanner);
    await settle(
      () =>
        (worklist.value = {
          charts: [workOf('0a', { alerts }), workOf('0b', { alerts: [alertOf(25, '05')] })],
        }),
    );
    const shown = () => textOf(screen.getByRole('alert'));
    expect(shown().match(/\b(?:19\d|25)\b/g)).toEqual(['194', '191']);
    expect(shown()).toContain(t('urgent.banner.others', { number: 1 }));
    await press(t('urgent.banner.more', { number: 2 }));
    await press(/^Acknowledge all:.*192.*193/);
    await press(/^Acknowledge:.*194/);
    expect(acknowledged()).toEqual([['02', '03'], ['04']]);
    await visit('/doctor/requests');
    expect(shown()).toContain(t('urgent.banner', { count: 5 }));
  });

  it('leads to her other tasks, and marks only the shown result as reviewed', async () => {
    const review = {
      records: ['01', '02'],
      grants: [],
      marked: [],
      letters: [],
      categories: [],
      sinceMs: 0,
      newestMs: 0,
    };
    const waiting = [
      { patient: '0a', kind: 'request' },
      { patient: '0b', kind: 'message' },
    ];
    await open(`${OVE}/records/01`);
    await settle(() => (worklist.value = { charts: [workOf('0a', { review })], waiting }));
    await press(/^Mark as reviewed/);
    expect(acknowledged()).toEqual([['01']]);
    expect(worker.inputs('doctor.openResultsToReview')).toEqual([]);
    await follow(`${t('doctor.tasks.title')} 2`);
    expect(worker.inputs('doctor.openResultsToReview')).toMatchObject([{ records: ['01', '02'] }]);
    expect(textOf()).not.toContain(t('doctor.tasks.message'));
    await follow(t('doctor.tasks.request'));
    expect(worker.inputs('doctor.listDoctorRequests')).toMatchObject([{ patient: '0a' }]);
  });

  it('gives a colleague who only reads no task, but says that a result is unreviewed', async () => {
    const review = {
      records: ['01'],
      grants: ['g'],
      marked: [],
      letters: [],
      categories: [],
      sinceMs: 0,
      newestMs: 0,
    };
    await open(`${SHARE}/records/01`);
    await settle(
      () => (worklist.value = { charts: [workOf('0a', { review, grant: 'g', isReadOnly: true })] }),
    );
    expect(textOf()).toContain(t('urgent.review.this'));
    expect(textOf()).not.toContain(t('doctor.tasks.title'));
  });

  it('lets a colleague ask the share’s issuer for more', async () => {
    const asked = ['0a', 'alice'].map((id) => ({ id, name: id, kind: 'doctor', home: '', speciality: '' }));
    worker.answer('doctor.listRequestRecipients', asked);
    await open(SHARE);
    await follow(t('doctor.request.more'));
    await fill(t('doctor.request.message'), 'The discharge letter');
    await submit();
    expect(worker.inputs('doctor.requestAccess')).toMatchObject([{ patient: '0a', to: 'alice' }]);
  });
});

describe('the top bar', () => {
  const showBar = (role) => show(Masthead, { menu: menuOf(role, true), ward: '' });
  const entries = () =>
    [...document.querySelectorAll('.menu a > span:not(.count)')].map((one) => textOf(one));

  it('gives a doctor four entries, and her account only while it has a task', async () => {
    await signIn({ role: 'doctor', state: 'active', name: 'Alice' });
    await showBar('doctor');
    expect(entries()).toEqual(['Home', 'Patients', 'Messages', 'Sharing']);
    await press(/Alice/);
    screen.getByRole('menuitem', { name: 'Account' });
    await settle(() => (countedTasks.value = { [ALERTS_PATH]: 1 }));
    expect(entries().at(-1)).toBe('Account');
  });

  it.each([
    ['doctor', 1],
    ['staff', 1],
    ['receptionist', 1],
    ['patient', 0],
    ['researcher', 0],
  ])('gives a %s %i search for patients', async (role, count) => {
    await showBar(role);
    expect(screen.queryAllByRole('search')).toHaveLength(count);
  });

  it('keeps the words for Back, but not for the menu, after a lock or in the address', async () => {
    const words = () => field(t('doctor.patients.search')).value;
    await open(OVE);
    await showBar('doctor');
    const box = screen.getByRole('searchbox', { name: t('shell.find') });
    await fill(box, 'vogel');
    await submit(box.closest('form'));
    const { state } = history;
    expect([address(), words(), box.value]).toEqual(['/doctor/patients', 'vogel', '']);
    expect(JSON.stringify(state)).not.toContain('vogel');
    await settle(() => navigate(OVE));
    await goBackTo('/doctor/patients', state);
    expect(words()).toBe('vogel');
    await follow('Patients');
    expect(words()).toBe('');
    await fill(t('doctor.patients.search'), 'lind');
    await lock();
    expect(words()).toBe('');
  });
});
