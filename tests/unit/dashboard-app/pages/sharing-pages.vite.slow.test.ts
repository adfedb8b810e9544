import { act } from 'preact/test-utils';
import { beforeEach, expect, it, vi } from 'vitest';
import { calendarDay } from '#base';
import { currentPath, currentQuery } from '../../../../dashboard/app/router/location.ts';
import { Page as AdmitPage } from '../../../../dashboard/app/pages/team/admit.tsx';
import { ShareForm } from '../../../../dashboard/app/pages/sharing/share-form.tsx';
import { Cohort } from '../../../../dashboard/app/pages/researcher/cohort.tsx';
import { Page as StudyPage } from '../../../../dashboard/app/pages/researcher/study.tsx';
import { Page as InvitePage } from '../../../../dashboard/app/pages/researcher/new-request.tsx';
import { loadStaffTexts, t } from '../../../../dashboard/app/i18n/translate.ts';
import { ReferralForm } from '../../../../dashboard/app/pages/team/referral-form.tsx';
import { Page as PreviewPage } from '../../../../dashboard/app/pages/sharing/share-preview.tsx';
import { previewPlannedShare } from '../../../../dashboard/app/pages/sharing/preview-button.tsx';
import { lastPreview } from '../../../../dashboard/app/state/share-preview.ts';
import { useNetworkTeams } from '../../../../dashboard/app/pages/team/network-teams.tsx';
import { call } from '../../../../dashboard/app/worker/rpc/call.ts';
import { mountWith } from './elements.ts';

const { run, navigate, answers } = vi.hoisted(() => ({ run: vi.fn(), navigate: vi.fn(), answers: {} }));
vi.mock('../../../../dashboard/app/state/use-action.ts', () => ({ useAction: () => ({ run }) }));
vi.mock('../../../../dashboard/app/state/use-call.ts', () => ({
  useInitialCall: (name) => ({ kind: 'ready', value: answers[name] }),
  useCall: (name) => ({ kind: 'ready', value: answers[name] }),
}));
vi.mock('../../../../dashboard/app/worker/rpc/call.ts', () => ({ call: vi.fn(async () => null) }));
vi.mock('../../../../dashboard/app/state/persist-storage.ts', () => ({ requestPersistentStorage() {} }));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({}));
vi.mock('../../../../dashboard/app/router/location.ts', () => ({
  navigate,
  currentPath: { value: '' },
  currentQuery: { value: '' },
}));
vi.mock('../../../../dashboard/app/pages/record/patient-chart.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/record/record-detail.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/record/measurements/series.tsx', () => ({}));
vi.mock('../../../../dashboard/app/pages/record/access-guard.tsx', () => ({}));

await loadStaffTexts();

beforeEach(() => {
  vi.resetAllMocks();
  currentQuery.value = '';
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('document', new EventTarget());
});

it.each([
  ['/doctor/admit', 1],
  ['/doctor/patients/other', 0],
])('with the user at %s when an admission ends, opens the chart %i times', async (path, times) => {
  currentPath.value = '/doctor/admit';
  const page = await mountWith(AdmitPage, {}, 'AdmitForm');
  run.mockImplementation(async () => {
    currentPath.value = path;
    return 'admitted';
  });
  await act(() => page.byProp('onInput').props.onInput('card'));
  await act(() => page.byProp('onSubmit').props.onSubmit());
  expect(navigate).toHaveBeenCalledTimes(times);
});

const NOBODY = { people: [], search: null };
const mountShareForm = () =>
  mountWith(ShareForm, { sharer: 'patient', patient: '', recipients: NOBODY }, 'Access', 'Presets');

it('takes back what treatment added to a share when it becomes read-only again', async () => {
  const page = await mountShareForm();
  const choose = async (access: string) => {
    await act(() => page.byProp('name', 'access').props.onChange(access));
    return page.byProp('input').props.input;
  };
  const { input } = page.byProp('input').props;
  const treating = await choose('treat');
  await act(() => page.byProp('name', 'message').props.onInput('Hello'));
  expect(await choose('read')).toEqual({ ...input, message: 'Hello' });
  expect(await choose('treat')).toEqual({ ...treating, message: 'Hello' });
});

it.each([13, 14])('keeps a chosen end of a share after %i days when the preset changes', async (days) => {
  const page = await mountShareForm();
  const until = calendarDay(page.byProp('nowMs').props.nowMs, days);
  await act(() => page.byProp('name', 'until').props.onInput(until));
  await act(() => page.byProp('name', 'preset').props.onChange('everything'));
  expect(page.byProp('name', 'until').props.value).toBe(until);
});

it.each([0.004, 1.015, 120.25])('shows a cohort’s value of %d', (highest) => {
  const { columns } = Cohort({ rows: [{}] }).props;
  expect(columns.at(-1).cell({ highest }).props.children).toBe(String(highest));
});

it.each([
  [['2019-03', '2026-10'], 'March 2019, October 2026'],
  [[], '–'],
])('tells a researcher that the months %j are shared', async (months, text) => {
  const share = { months, incompleteLists: [] };
  answers['researcher.listStudies'] = { studies: [{ protocol: 'P-1', participants: [], shared: [share] }] };
  const page = await mountWith(StudyPage, { parameters: { protocol: 'P-1' } }, 'StudyDetails', 'OwnShares');
  expect(page.byProp('columns').props.columns[2].cell(share).props.children[0]).toMatchObject({
    props: { children: text },
  });
});

async function mountInvitation() {
  answers['researcher.listStudies'] = { studies: [] };
  answers['patient.listShareRecipients'] = {
    ...NOBODY,
    people: [{ id: 'shown', name: 'Ada', home: 'North' }],
  };
  return await mountWith(InvitePage, {}, 'WithColleagues', 'RequestForm');
}

it('names no data manager in an invitation whom its form does not show', async () => {
  const page = await mountInvitation();
  const { initial, onSubmit } = page.byProp('steps').props;
  await act(() => onSubmit({ ...initial, second: 'gone', third: 'shown', cards: 'a'.repeat(64) }));
  expect(page.byProp('requests').props.requests[0].study.managers).toEqual(['shown']);
});

it.each([
  ['phr-2026', 'capital letter'],
  ['A1', '3 or more'],
])('says why %s is no protocol number', async (protocol, reason) => {
  const { steps, initial } = (await mountInvitation()).byProp('steps').props;
  expect(JSON.stringify(steps[0].check({ ...initial, protocol }))).toContain(reason);
});

it('takes back what treatment added to a share that is restored from its draft', async () => {
  const [first, second] = [await mountShareForm(), await mountShareForm()];
  const { input } = first.byProp('input').props;
  await act(() => first.byProp('name', 'access').props.onChange('treat'));
  await act(() => second.byProp('errors').props.set(first.byProp('errors').props.values));
  await act(() => second.byProp('name', 'access').props.onChange('read'));
  expect(second.byProp('input').props.input).toEqual(input);
});

it('states a study’s limits for any share whose purpose is research', async () => {
  const page = await mountShareForm();
  await act(() => page.byProp('errors').props.set({ purpose: 'HRESCH' }));
  expect(page.byProp('input').props.isStudy).toBe(true);
});

it('tells a researcher that the home team answers for a patient who has no keys', async () => {
  const [id, set] = ['a'.repeat(64), vi.fn()];
  answers['doctor.listRequestRecipients'] = [{ id, kind: 'home-team', name: '' }];
  const { fields } = (await mountInvitation()).byProp('steps').props.steps[2];
  const page = await mountWith(fields, { values: { cards: id, doctor: null }, set }, 'RecipientFields');
  expect(page.byProp('choices').props.choices[0].label).toContain('home team');
  page.byProp('choices').props.onChange(id);
  expect(set).toHaveBeenCalledWith({ doctor: null });
});

it.each([
  ['summary', 92, 'full', true],
  ['summary', 5, 'full', false],
  ['summary', 92, 'summary', false],
  ['full', 92, 'full', false],
])(
  'if a team has the %s scope for %i days, a %s referral for 7 warns: %s',
  async (scope, days, kind, warns) => {
    const inDays = (count) => Date.now() + count * 86_400_000;
    const periods = [{ id: 'ward', name: 'Ward', scope, untilMs: inDays(days) }];
    answers['team.getCare'] = { periods, canRefer: true, referralUntilMs: inDays(7) };
    answers['team.listAllTeams'] = { teams: [{ id: 'ward', scope: 'full' }], institutions: [] };
    const page = await mountWith(
      ReferralForm,
      { chart: { chartRef: { patient: 'p' } } },
      'Fields',
      'ShorterCare',
    );
    await act(() => page.byProp('teams').props.onChange('ward'));
    await act(() => page.byProp('name', 'kind').props.onChange(kind));
    expect(page.byProp('title', t('team.refer.shorter')) !== undefined).toBe(warns);
  },
);

it('empties the card’s field after a refused handover', async () => {
  answers['team.getCare'] = { periods: [], isHomeDoctor: true, canRefer: true };
  answers['team.listAllTeams'] = { teams: [{ id: 'ward' }], institutions: [] };
  const page = await mountWith(ReferralForm, { chart: { chartRef: { patient: 'p' } } }, 'Fields');
  const card = () => page.byProp('hint', t('team.refer.card')).props;
  await act(() => page.byProp('teams').props.onChange('ward'));
  await act(() => page.byProp('name', 'kind').props.onChange('home'));
  await act(() => card().onInput('blocked'));
  await act(() => page.byProp('onSubmit').props.onSubmit());
  expect(run.mock.calls[0][0].card).toBe('blocked');
  expect(card().value).toBe('');
});

it.each([
  ['', '/patient/sharing/new', ''],
  ['', '/patient/sharing/new', '?to=aa'],
  ['cc', '/doctor/delegations/new', '?patient=cc&to=aa&request=bb'],
])('returns from a forgotten preview of "%s" to %s%s', async (patient, path, query) => {
  [currentPath.value, currentQuery.value] = [path, query];
  previewPlannedShare(patient, {});
  delete lastPreview.planned;
  const share = navigate.mock.calls[0][0].split('/').at(-1);
  expect((await mountWith(PreviewPage, { parameters: { patient, share } })).byProp('to').props.to).toBe(
    path + query,
  );
});

it('loads an institution’s teams again after a failure', async () => {
  call.mockRejectedValueOnce({ code: 'unreachable' }).mockResolvedValue({ teams: [] });
  const page = await mountWith(() => useNetworkTeams({ teams: [], institutions: [{}] }, '').field, {});
  await act(() => page.byProp('options').props.onChange('north'));
  await vi.waitUntil(() => page.byProp('error')?.props.error);
  await act(() => page.byProp('error').props.onRetry());
  expect(call).toHaveBeenCalledTimes(2);
});
