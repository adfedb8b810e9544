import { beforeAll, expect, it, vi } from 'vitest';
import { HEART_RATE, measure } from '#client/clinical';
import { Icon, Panel } from '../../../../dashboard/app/design/index.ts';
import { loadStaffTexts, t } from '../../../../dashboard/app/i18n/translate.ts';
import { AcknowledgeButton } from '../../../../dashboard/app/pages/alerts/acknowledge-button.tsx';
import { Ago } from '../../../../dashboard/app/pages/alerts/alert-value.tsx';
import {
  AppointmentsPanel,
  ReviewPanel,
  UrgentPanel,
} from '../../../../dashboard/app/pages/alerts/worklist-panels.tsx';
import { currentPath } from '../../../../dashboard/app/router/location.ts';
import { UrgentBanner } from '../../../../dashboard/app/shell/urgent-banner.tsx';
import { WORKLIST_PATH } from '../../../../dashboard/app/state/tasks.ts';
import { worklist } from '../../../../dashboard/app/state/worklist.ts';
import { alertView } from '../../../../dashboard/app/worker/alerts/alert-view.ts';

// The real modules read the browser's address when they load.
vi.mock('../../../../dashboard/app/router/location.ts', () => ({ currentPath: { value: '' } }));
vi.mock('../../../../dashboard/app/state/profile.ts', () => ({ actingFor: { value: '' } }));

beforeAll(loadStaffTexts);

/** The texts of an element, and the props of its Acknowledge buttons. Components with hooks are not called. */
function contentOf(node) {
  if (Array.isArray(node)) return node.flatMap(contentOf);
  if (typeof node === 'string') return [node];
  if (!node || [Ago, Icon].includes(node.type)) return [];
  if (node.type === AcknowledgeButton) return [node.props];
  const isCalled = typeof node.type === 'function' && node.type !== Panel;
  return contentOf(isCalled ? node.type(node.props) : node.props.children);
}

function pulseAlert(value, ...records) {
  const hits = records.map((id) => ({ recordId: Uint8Array.of(id), timeMs: 0, amendedBy: null }));
  const resource = measure(
    HEART_RATE,
    { value },
    { subject: 'Patient/1', effective: '2026-01-01T08:00:00Z' },
  );
  return alertView({ resource, timeMs: 0, hit: hits[0], hits, episodes: [] });
}

it.each([
  ['urgent.none', UrgentPanel],
  ['urgent.review.none', ReviewPanel],
  ['urgent.today.none', AppointmentsPanel],
])('shows %s only when every patient was checked', (key, panel) => {
  worklist.value = { charts: [], isWhole: true };
  expect(contentOf(panel())).toContain(t(key));
  worklist.value = {
    charts: [],
    isWhole: true,
    withoutKeys: [{ patient: '0a', grant: null, person: { name: '', born: '' } }],
  };
  expect(contentOf(panel())).not.toContain(t(key));
});

it('shows a single button, which names every value, for values from the same record', () => {
  const alerts = [pulseAlert(191, 1), pulseAlert(192, 2), pulseAlert(193, 3), pulseAlert(25, 1, 2)];
  const chart = { patient: '0a', grant: null, person: { name: 'Erna', born: '' }, alerts };
  worklist.value = { charts: [chart], isWhole: true };
  expect(contentOf(UrgentPanel()).filter(({ records }) => records)).toMatchObject([
    { records: ['01', '02'], text: 'Acknowledge all', about: expect.stringMatching(/191.*25.*192/) },
    { records: ['03'], text: 'Acknowledge' },
  ]);
});

it("the banner counts urgent values, and names a patient's newest two on her chart", () => {
  const alerts = [191, 192, 193].map((value, i) => ({ ...pulseAlert(value, i + 1), lastMs: i }));
  const person = { name: 'Erna', born: '' };
  const charts = [
    { patient: '0a', grant: null, person, alerts },
    { patient: '0b', grant: null, person, alerts: [pulseAlert(25, 4)] },
  ];
  worklist.value = { charts, isWhole: true };
  const bannerAt = (path) => {
    currentPath.value = path;
    return UrgentBanner()?.props;
  };
  expect(bannerAt('/doctor/patients').text).toBe(t('urgent.banner', { count: 4 }));
  expect(bannerAt(WORKLIST_PATH)).toBeUndefined();

  const onChart = bannerAt('/doctor/patients/0a');
  expect(onChart.text.match(/\b(?:19\d|25)\b/g)).toEqual(['193', '192']);
  expect(onChart.children[1].props.children).toBe(t('urgent.banner.others', { number: 2 }));

  const onValue = bannerAt(`/doctor/patients/0a/records/${alerts[0].id}`);
  expect(onValue.text.match(/\b19\d\b/g)).toEqual(['191']);
  expect(onValue.children[0].props.records).toEqual(['01']);
});
