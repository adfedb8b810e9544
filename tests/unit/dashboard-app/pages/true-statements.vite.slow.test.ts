// @vitest-environment happy-dom
import { expect, it, vi } from 'vitest';
import { buildPatientBanner, createRecordContext } from '#client/clinical';
import { dateText } from '../../../../dashboard/app/i18n/format.ts';
import { today } from '../../../../dashboard/app/i18n/relative-time.ts';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { DeskAction } from '../../../../dashboard/app/pages/desk/desk-action.tsx';
import { PatientPicker } from '../../../../dashboard/app/pages/doctor/patient-picker.tsx';
import { SavedNotice } from '../../../../dashboard/app/pages/entry/saved-notice.tsx';
import { Page as RecordPage } from '../../../../dashboard/app/pages/record/record-detail.tsx';
import { SendRequests } from '../../../../dashboard/app/pages/researcher/send-requests.tsx';
import { UnsharedSections } from '../../../../dashboard/app/pages/sharing/unshared-sections.tsx';
import { ConfirmButton } from '../../../../dashboard/app/pages/team/confirm-button.tsx';
import { CoverPanel } from '../../../../dashboard/app/pages/team/cover.tsx';
import { ReferralActions } from '../../../../dashboard/app/pages/team/referral.tsx';
import { Observations } from '../../../../dashboard/app/pages/team/ward-cells.tsx';
import { AdviceBanner } from '../../../../dashboard/app/shell/advice-banner.tsx';
import {
  fill,
  noticeTones,
  press,
  screen,
  settle,
  show,
  signIn,
  textOf,
  visit,
  within,
  worker,
} from './dom.ts';

const read = {
  type: 'Observation',
  head: 'Heart rate',
  value: '34 /min',
  parts: [],
  flags: [],
  struck: null,
};
const pulse = { id: 'r', records: ['r'], read, episodes: [], when: Date.now(), seenBy: null };
const alerts = (...all) => ({ alerts: all, mailed: [], hasDoctor: true, isChosen: true });
const saved = {
  written: { id: 'r', height: 1 },
  readingsOf: { reader: 'patient', chartRef: { patient: '' } },
};

it.each([
  ['green once no reading is urgent', alerts(), 'good'],
  ['not green beside urgent advice', alerts(pulse), 'plain'],
])('a patient’s confirmation says that it is checking, and is %s', async (_, answer, tone) => {
  await signIn();
  const finish = worker.hold('chart.getPatientAlerts');
  await show(SavedNotice, saved);
  expect([noticeTones(), textOf().includes(t('patient.reading.unknown'))]).toEqual([['plain'], true]);
  await finish(answer);
  expect([noticeTones(), textOf().includes(t('urgent.patient.title'))]).toEqual([[tone], tone !== 'good']);
});

it('a confirmation whose check failed says so', async () => {
  await signIn();
  worker.fail('chart.getPatientAlerts');
  await show(SavedNotice, saved);
  expect(noticeTones()).not.toContain('good');
  expect(textOf()).toContain(t('patient.reading.unchecked'));
});

it('urgent advice follows the patient to every page that lacks it', async () => {
  await signIn();
  worker.answer('chart.getPatientAlerts', alerts(pulse));
  await visit('/account');
  const banner = await show(AdviceBanner, { ward: '' });
  expect(banner.text()).toContain('Get medical advice now: Heart rate 34 /min');
  const confirmation = await show(SavedNotice, saved);
  expect(banner.text()).toBe('');
  await confirmation.unmount();
  expect(banner.text()).toContain('Heart rate 34');
  await visit('/patient');
  expect(banner.text()).toBe('');
});

const SHARED =
  'allergy care-plan condition demographics device encounter immunization laboratory medication procedure social-history vital-signs';

it.each([
  [{ born: '1951-03-02' }, 'Questionnaires.'],
  [{ born: '', sex: 'male' }, 'Questionnaires.'],
  [{ born: `${new Date().getFullYear() - 30}` }, 'Questionnaires (which can record a pregnancy).'],
])('names the documents and images that a share lacks, for %j', async (patient, end) => {
  const { text } = await show(UnsharedSections, { categories: SHARED.split(' '), patient });
  expect(text()).toBe(`Not included in this share: Documents, Imaging, ${end}`);
});

it('prints the values of a row only while they are kept current', async () => {
  const moments = [{ when: Date.now(), values: [{ code: '8867-4', value: '70 /min', flags: [] }] }];
  const props = { latest: { moments }, onView: () => undefined };
  const { container, update } = await show(Observations, { ...props, isFollowed: true });
  const paper = () =>
    [...container.querySelectorAll('.latest-cell > :not(.no-print)')].map((one) => textOf(one)).join();
  expect(paper()).toContain('70 /min');
  for (const next of [{ isFollowed: false }, { isFollowed: true, latest: undefined }]) {
    await update({ ...props, ...next });
    expect(paper()).toBe(t('team.list.observations.unprinted'));
  }
});

it.each([0, 1])('keeps a typed study until an invitation is sent: %d sent', async (sent) => {
  await signIn({ role: 'researcher' });
  worker.answer('researcher.sendStudyRequest', ({ patient }) =>
    patient === 'a' && sent ? { height: 1 } : Promise.reject({ code: 'not-found' }),
  );
  const onFinished = vi.fn();
  await show(SendRequests, { requests: [{ patient: 'a' }, { patient: 'b' }], onFinished });
  await vi.waitFor(() => expect(textOf()).toContain(`${sent} of 2 sent`));
  expect(onFinished).toHaveBeenCalledTimes(sent);
});

it('declines only the request that was shown when the dialog opened', async () => {
  await signIn({ role: 'doctor' });
  const propsAt = (requestHeight) => ({ referral: { patient: 'p', team: 't', requestHeight }, name: 'Erna' });
  const { update } = await show(ReferralActions, propsAt(5));
  await press(/^Decline/);
  await update(propsAt(6));
  await fill(t('team.referral.reason'), 'No beds');
  await press(
    within(screen.getByRole('dialog')).getByRole('button', { name: t('team.referral.decline.action') }),
  );
  await vi.waitFor(() => expect(worker.inputs('team.declineReferral')).toMatchObject([{ seenHeight: 5 }]));
});

it.each([
  [ConfirmButton, 'consent', 'withdraw', 'team'],
  [DeskAction, 'emergency-on', 'emergency-off', 'desk'],
])(
  'confirms what was asked, although a colleague’s change turns the button round: %#',
  async (component, on, off, texts) => {
    await signIn({ role: 'doctor' });
    const propsOf = (action) => ({
      action,
      name: '',
      call: 'alerts.setEmails',
      input: { isOn: action === on },
    });
    const { update } = await show(component, propsOf(on));
    await press(t(`${texts}.${on}`));
    await update(propsOf(off));
    await press(within(screen.getByRole('dialog')).getByRole('button', { name: t(`${texts}.${on}`) }));
    await vi.waitFor(() => expect(worker.inputs('alerts.setEmails')).toEqual([{ isOn: true }]));
  },
);

it('gives a doctor whom two people have named as cover one row, with the later end', async () => {
  await signIn({ role: 'doctor' });
  const cover = (by, untilMs) => ({ id: 'b', name: 'Bob', canEnd: true, by, untilMs });
  worker.answer('team.listCover', { canName: false, rows: [cover('g', 1e12), cover('s', 2e12)] });
  await show(CoverPanel, { patient: 'p' });
  expect(textOf(screen.getByRole('listitem'))).toContain(dateText(2e12));
  await press(`${t('team.end-cover')}: Bob`);
  await press(within(screen.getByRole('dialog')).getByRole('button', { name: t('team.end-cover') }));
  await vi.waitFor(() => expect(worker.inputs('team.endCover')).toMatchObject([{ seen: ['g', 's'] }]));
});

it('says that the list of duplicates lacks a patient whom the roster does not name', async () => {
  await signIn({ role: 'doctor' });
  worker.answer('doctor.listPatients', [
    { id: 'b', person: { name: '' }, state: null, teams: [{ team: 't' }] },
  ]);
  for (const name of ['doctor.listSharedWithMe', 'doctor.listRunningEmergencies']) worker.answer(name, []);
  worker.answer('team.countMissingNames', 1);
  await show(PatientPicker, { patient: '', duplicate: 'a', isOwnOnly: true });
  await vi.waitFor(() => expect(textOf()).toContain(t('team.fill.why')));
});

it('does not say that nothing was changed while an entry is being erased', async () => {
  await signIn();
  worker.answer('record.recordView', {
    id: 'r',
    read: null,
    category: 'document',
    period: 'all',
    isOwn: true,
    anchoredMs: 0,
    banner: { ...buildPatientBanner(createRecordContext([], { nowMs: 0 })), gap: null },
    proof: { height: 1, signers: 3, total: 4 },
    withholding: { isWithheld: false },
    files: [],
    ...Object.fromEntries(['claimedAuthor', 'json', 'summary'].map((name) => [name, null])),
    ...Object.fromEntries(['attachments', 'behind', 'alsoSent'].map((name) => [name, []])),
  });
  const plan = { erased: ['version'], waiting: [], kept: [], otherReadings: 0, isComplete: true };
  worker.answer('patient.eraseEntry', plan);
  await show(RecordPage, { parameters: { id: 'r' } });
  await press(t('ties.erase.patient'));
  // A page holds its reloads back for the first seconds of a write, so this one comes earlier.
  worker.fail('record.recordView', 'not-found');
  await settle(() => (today.value = 'another day'));
  await vi.waitFor(() => expect(worker.inputs('record.recordView')).toHaveLength(2));
  await settle();
  const finish = worker.hold('patient.eraseEntry');
  await press(
    within(screen.getByRole('dialog')).getByRole('button', { name: t('alerts.complete-erasure.action') }),
  );
  expect(textOf()).not.toContain(t('error.not-found.message'));
  await finish(plan);
  await vi.waitFor(() => expect(textOf()).toContain(t('ties.erase.patient.done')));
});
