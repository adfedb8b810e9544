/** Tells a patient that a person has her content on screen. `useCall` and `useAction` do so for whatever they load. */
import { useEffect } from 'preact/hooks';
import type { CallName, InputOf, OutputOf } from '../worker/calls.ts';
import type { View } from '../worker/record/chart-viewed.ts';
import { call } from '../worker/rpc/call.ts';
import { whenIdle } from './when-idle.ts';

/** Signs that a person is still at the page. */
const EVENTS = ['visibilitychange', 'pointerdown', 'keydown', 'wheel'];
const PAUSE_MS = 60_000;

/** The calls that show the chart which their input names, so that a new one is reported without being listed. */
const CHART_READS = /^(?:record|entry|chart)\./;

const nothing = (): View[] => [];
const chart = (input: { patient?: string } | undefined): View[] => [{ patient: input?.patient ?? '' }];
const review = ({ patient, grants: [grant] = [] }: InputOf<'doctor.openResultsToReview'>): View[] => [
  { patient, part: 'results', ...(grant && { grant }) },
];

/** What the other calls show, and the exceptions among `CHART_READS`. */
const VIEWS: { [N in CallName]?: (input: InputOf<N>, output: OutputOf<N>) => View[] } = {
  'alerts.getLimits': chart,
  'chart.getPatientAlerts': (input, { alerts }) => (alerts.length === 0 ? [] : chart(input)),
  'contact.getConversation': ({ patient = '' }) => [{ patient, part: 'messages' }],
  'contact.listUpcomingAppointments': chart,
  // The ledger takes no report from a doctor who opens a deposit, which has no `livePatient`.
  'doctor.openEmergencyAsDoctor': (_, { livePatient }) => [{ patient: livePatient ?? '', part: 'emergency' }],
  'doctor.openLetterToReview': review,
  'doctor.openResultsToReview': review,
  'entry.isSummaryOutdated': nothing,
  'news.list': (_, { charts }) => listViews(charts.filter(({ items }) => items.length > 0)),
  'patient.getEmergencySummary': (input) => [{ patient: input?.patient ?? '', part: 'emergency' }],
  'patient.listDeviceReadings': chart,
  'record.encryptedView': nothing,
  'record.getKeyHelpers': nothing,
  'team.getLatestObservations': (_, rows) =>
    Object.entries(rows).flatMap(([patient, latest]) =>
      typeof latest === 'object' ? { patient, part: 'list' } : [],
    ),
  'team.getWardList': (_, rows) =>
    rows.flatMap(({ id, banner: { gap } }) =>
      gap === 'coming' || gap === 'unread' ? [] : { patient: id, part: 'list' },
    ),
};

/** The views of these rows in a list of patients. A share has no way to report one. */
export const listViews = (rows: readonly { patient: string; grant?: string | null | undefined }[]): View[] =>
  rows.flatMap(({ patient, grant }) => (grant ? [] : { patient, part: 'list' }));

/** Whose content the result of a call shows, apart from the user's own. */
export function viewsOf<N extends CallName>(name: N, input: InputOf<N>, output: OutputOf<N>): View[] {
  const { patient = '', grant } = (input ?? {}) as Partial<View>;
  const byDefault = CHART_READS.test(name) ? [{ patient, ...(grant && { grant }) }] : [];
  const views = VIEWS[name]?.(input, output) ?? byDefault;
  return views.filter((view) => view.patient !== '' || view.grant !== undefined);
}

/** Reports after the page's own readings, whose audit lines would otherwise wait behind these. */
export function reportViews(views: readonly View[]): void {
  if (views.length === 0) return;
  whenIdle({ idleChecks: 1, checksMax: 8 }, () => {
    // The lines of the reading itself are written anyway.
    for (const view of views) call('record.reportViewed', view).catch(() => undefined);
  });
}

/** Reports the views once they are shown in a visible tab, and again while the page is used. */
export function useReportedViews(views: readonly View[]): void {
  useEffect(() => {
    if (views.length === 0) return undefined;
    let reportedMs = -Infinity;
    const report = (): void => {
      if (document.hidden || Date.now() - reportedMs < PAUSE_MS) return;
      reportedMs = Date.now();
      reportViews(views);
    };
    report();
    for (const name of EVENTS) document.addEventListener(name, report, { passive: true });
    return () => {
      for (const name of EVENTS) document.removeEventListener(name, report);
    };
  }, [JSON.stringify(views)]);
}
