// @vitest-environment happy-dom
import { beforeEach, expect, it, vi } from 'vitest';
import { calendarDay, DAY_MS } from '#base';
import { purposeName } from '../../../../dashboard/app/i18n/clinical-names.ts';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { Cohort } from '../../../../dashboard/app/pages/researcher/cohort.tsx';
import { Page as InvitePage } from '../../../../dashboard/app/pages/researcher/new-request.tsx';
import { Page as StudyPage } from '../../../../dashboard/app/pages/researcher/study.tsx';
import { previewPlannedShare } from '../../../../dashboard/app/pages/sharing/preview-button.tsx';
import { ShareForm } from '../../../../dashboard/app/pages/sharing/share-form.tsx';
import { Page as PreviewPage } from '../../../../dashboard/app/pages/sharing/share-preview.tsx';
import { Page as AdmitPage } from '../../../../dashboard/app/pages/team/admit.tsx';
import { ReferralForm } from '../../../../dashboard/app/pages/team/referral-form.tsx';
import { encodeDraft } from '../../../../dashboard/app/state/draft-encoding.ts';
import { lastPreview } from '../../../../dashboard/app/state/share-preview.ts';
import {
  choose,
  field,
  fill,
  press,
  screen,
  show,
  signIn,
  submit,
  tableRows,
  textOf,
  visit,
  worker,
} from './dom.ts';

// These are never rendered here, and take seconds to load.
vi.mock('../../../../dashboard/app/pages/record/patient-chart.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/record/record-detail.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/record/measurements/series.tsx', () => ({}));

beforeEach(() => signIn());

it.each([
  ['/doctor/admit', '/doctor/patients/admitted'],
  ['/doctor/patients/other', '/doctor/patients/other'],
])('with the user at %s when an admission ends, shows %s', async (path, shown) => {
  worker.answer('team.listOwnTeams', [{ id: 't', name: 'Ward' }]);
  const answer = worker.hold('team.admit');
  await visit('/doctor/admit');
  await show(AdmitPage);
  await fill(t('team.card'), 'card');
  await submit();
  await visit(path);
  await answer('admitted');
  expect(location.pathname).toBe(shown);
});

it('says that a card was not admitted if it was scanned during another admission', async () => {
  worker.answer('team.listOwnTeams', [{ id: 't', name: 'Ward' }]);
  const answer = worker.hold('team.admit');
  await visit('/doctor/admit');
  await show(AdmitPage);
  await fill(t('team.card'), 'first');
  await submit();
  await fill(t('team.card'), 'firstsecond');
  await answer('admitted');
  expect([location.pathname, field(t('team.card')).value]).toEqual(['/doctor/admit', '']);
  expect(textOf()).toMatch(/second card was not admitted.*This patient is in your team’s care/);
});

const bob = { id: 'b', name: 'Bob', family: 'Bob', role: 'doctor', speciality: '', home: 'South' };

/** Shows the form of a share with Bob. `share` submits it, and returns what it would send. */
async function showShareForm() {
  const onShare = vi.fn(async () => false);
  await visit('/patient/sharing/new?to=b');
  const form = await show(ShareForm, {
    sharer: 'patient',
    patient: '',
    recipients: { people: [bob], search: null },
    onShare,
  });
  const share = async () => {
    await submit();
    return { ...onShare.mock.lastCall[0], submission: undefined };
  };
  return { ...form, share };
}

it('takes back what treatment added to a share when it becomes read-only again', async () => {
  const { share } = await showShareForm();
  const reading = await share();
  await choose(t('sharing.access.treat'));
  const treating = await share();
  await fill(t('sharing.new.message'), 'Hello');
  await choose(t('sharing.access.read'));
  expect(await share()).toEqual({ ...reading, message: 'Hello' });
  await choose(t('sharing.access.treat'));
  expect(await share()).toEqual({ ...treating, message: 'Hello' });
});

it('takes back what treatment added to a share that is restored from its draft', async () => {
  const first = await showShareForm();
  const reading = await first.share();
  await choose(t('sharing.access.treat'));
  await first.unmount();
  worker.answer('draft.load', [{ ...worker.inputs('draft.save').at(-1), savedAtMs: 0 }]);
  const second = await showShareForm();
  expect(field(t('sharing.access.treat')).checked).toBe(true);
  await choose(t('sharing.access.read'));
  expect(await second.share()).toEqual(reading);
});

it.each([13, 14])('keeps a chosen end of a share after %i days when the preset changes', async (days) => {
  await showShareForm();
  const until = calendarDay(Date.now(), days);
  await fill(t('sharing.new.until'), until);
  await choose(t('sharing.preset.everything'));
  expect(field(t('sharing.new.until')).value).toBe(until);
});

it('states a study’s limits for any share whose purpose is research', async () => {
  await showShareForm();
  await choose(purposeName('HRESCH'));
  expect(worker.inputs('share.previewShare').at(-1).purpose).toBe('HRESCH');
});

it.each([0.004, 1.015, 120.25])('shows a cohort’s value of %d', async (highest) => {
  await show(Cohort, {
    rows: [
      { person: 'ab', born: '', code: '1', name: 'Test', unit: '', count: 1, lowest: 0, mean: 0, highest },
    ],
  });
  expect(tableRows()[0].at(-1)).toBe(String(highest));
});

it.each([
  [['2019-03', '2026-10'], 'March 2019, October 2026'],
  [[], '–'],
])('tells a researcher that the months %j are shared', async (months, text) => {
  const share = {
    patient: 'ab',
    state: 'live',
    grantedAtMs: 0,
    expiresAtMs: 0,
    categories: [],
    months,
    incompleteLists: [],
  };
  worker.answer('researcher.listStudies', {
    studies: [{ protocol: 'P-1', participants: [], shared: [share] }],
  });
  await show(StudyPage, { parameters: { protocol: 'P-1' } });
  expect(tableRows(screen.getByRole('table', { name: t('researcher.shared.title') }))[0][2]).toBe(text);
});

const card = 'a'.repeat(64);

/** Opens an invitation from a complete draft. */
async function showInvitation(more: object = {}): Promise<void> {
  const study = { protocol: 'P-1', title: 'Pulse', summary: 'Resting pulse', categories: ['vital-signs'] };
  const values = encodeDraft({ ...study, until: calendarDay(Date.now(), 30), cards: card, ...more }, {});
  worker.answer('draft.load', [{ id: crypto.randomUUID(), values, savedAtMs: 1 }]);
  worker.answer('researcher.listStudies', { studies: [] });
  worker.answer('patient.listShareRecipients', {
    people: [{ id: 'shown', name: 'Ada', home: 'North' }],
    search: null,
  });
  await show(InvitePage);
}

async function sendInvitation() {
  while (document.forms.length > 0 && screen.queryByRole('alert') === null) await submit();
  return worker.inputs('researcher.sendStudyRequest')[0];
}

it('names no data manager in an invitation whom its form does not show', async () => {
  await showInvitation({ second: 'gone', third: 'shown' });
  expect((await sendInvitation()).study.managers).toEqual(['shown']);
});

it.each([
  ['phr-2026', 'capital letter'],
  ['A1', '3 or more'],
])('says why %s is no protocol number', async (protocol, reason) => {
  await showInvitation({ protocol });
  await submit();
  expect(textOf(screen.getByRole('alert'))).toContain(reason);
});

it('tells a researcher that the home team answers for a patient who has no keys', async () => {
  const doctor = { id: 'd', kind: 'doctor', name: 'Bob', home: 'South' };
  worker.answer('doctor.listRequestRecipients', [{ id: card, kind: 'home-team', name: '' }, doctor]);
  await showInvitation();
  await submit();
  await submit();
  await choose(/Bob/);
  await choose(/home team/);
  expect((await sendInvitation()).to).toBe('');
});

const wardTeam = { id: 'ward', name: 'Ward', institutionName: 'North', scope: 'full' };

async function showReferral(care: object, choices = { teams: [wardTeam], institutions: [] }): Promise<void> {
  worker.answer('team.getCare', { periods: [], canRefer: true, ...care });
  worker.answer('team.listAllTeams', choices);
  await show(ReferralForm, { chart: { chartRef: { patient: 'p' } } });
}

it.each([
  ['summary', 92, 'full', true],
  ['summary', 5, 'full', false],
  ['summary', 92, 'summary', false],
  ['full', 92, 'full', false],
])(
  'if a team has the %s scope for %i days, a %s referral for 7 warns: %s',
  async (scope, days, kind, warns) => {
    const inDays = (count) => Date.now() + count * DAY_MS;
    await showReferral({
      periods: [{ ...wardTeam, scope, untilMs: inDays(days) }],
      referralUntilMs: inDays(7),
    });
    await fill(t('team.name'), 'ward');
    await choose(t(`team.refer.${kind}`));
    expect(textOf().includes(t('team.refer.shorter'))).toBe(warns);
  },
);

it('empties the card’s field after a refused handover', async () => {
  worker.fail('team.writeReferral', 'refused');
  await showReferral({ isHomeDoctor: true });
  await fill(t('team.name'), 'ward');
  await choose(t('team.refer.home'));
  await fill(t('team.card'), 'blocked');
  await submit();
  expect(worker.inputs('team.writeReferral')).toMatchObject([{ card: 'blocked' }]);
  expect(field(t('team.card')).value).toBe('');
});

it('loads an institution’s teams again after a failure', async () => {
  await showReferral({}, { teams: [], institutions: [{ id: 'north', name: 'North' }] });
  worker.fail('team.listAllTeams');
  await fill(t('people.institution'), 'north');
  worker.answer('team.listAllTeams', { teams: [wardTeam] });
  await press(t('design.retry'));
  expect(textOf(field(t('team.name')))).toContain('Ward');
});

it.each([
  ['', '/patient/sharing/new'],
  ['', '/patient/sharing/new?to=aa'],
  ['cc', '/doctor/patients/cc/shares/new?to=aa&request=bb'],
])('returns from a forgotten preview of "%s" to %s', async (patient, form) => {
  await visit(form);
  previewPlannedShare(patient, {});
  delete lastPreview.planned;
  await show(PreviewPage, { parameters: { patient, share: location.pathname.split('/').at(-1) } });
  expect(screen.getByRole('link', { name: t('sharing.preview.back') }).getAttribute('href')).toBe(form);
});
