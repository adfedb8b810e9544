/** Shapes the SDK's worklist for the panels of a clinician's home page. Ids are hex. */
import { toHex } from '#crypto';
import type { Phrase } from '#client/clinical';
import type { HeldSummary, PatientName, WorkItem, Worklist, WorkSubject } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { episodeView, valueView, type AlertView } from './alert-view.ts';

export interface ListedChart {
  patient: string;
  grant: string | null;
  isCovering: boolean;
  person: PatientName;
}

export interface ChartWork extends ListedChart {
  alerts: AlertView[];
  /** `records` is empty if the silence cannot be acknowledged. */
  silent: { device: string; hasSent: boolean; records: string[]; lastMs: number; measure?: 'glucose' }[];
  review: {
    records: string[];
    /** Those of the `records` that screening marked, and those that are letters. */
    marked: string[];
    letters: string[];
    grants: string[];
    categories: readonly string[];
    sinceMs: number;
    newestMs: number;
    /** Some of them were urgent, and ended by themselves. */
    hasEpisodes?: boolean;
  } | null;
  appointments: { what: Phrase; aside: Phrase; start: string; startMs: number }[];
  isIncomplete: boolean;
  /** The user sees these items, but only the patient's carers can close them. */
  isReadOnly?: boolean;
  /** No active clinician holds her keys, so her results are on no other Home. */
  isUnowned?: true;
}

type ItemOf<Kind> = Extract<WorkItem, { kind: Kind }>;

export type HiddenAlert = ListedChart & Pick<ItemOf<'hidden-value'>, 'timeMs' | 'reason'>;

export interface EndingCare
  extends ListedChart, Pick<ItemOf<'care-ending'>, 'id' | 'isLastCare' | 'hasEnded'> {
  untilMs: number;
  renewal?: Omit<NonNullable<ItemOf<'care-ending'>['renewal']>, 'team'> & { team: string };
  /** For the home team: the name of the team whose care has lapsed. */
  otherTeam?: string;
}

export interface WorklistView {
  /** Only the charts that have something to show. */
  charts: ChartWork[];
  hidden?: HiddenAlert[];
  held?: HeldSummary | undefined;
  ending?: EndingCare[];
  endingDevices?: (ListedChart & { device: string; untilMs: number; hasEnded: boolean })[];
  /** The items that have pages of their own, so that a patient's frame can lead to them. */
  waiting?: { patient: string; kind: 'message' | 'request' | 'correction' | 'referral' }[];
  /** The duplicates whose merge is unfinished. */
  merges?: ListedChart[];
  /** The doctor's own patients whose keys have not been handed over. */
  withoutKeys?: ListedChart[];
  /** Appointments that were booked for team patients before this time may be missing. */
  appointmentsSinceMs?: number | undefined;
  /** The number of patients whose older records are being searched in the background. */
  remaining?: number;
  /** False while charts are still being searched. */
  isWhole: boolean;
}

export async function getWorklist({ signedIn, signal, part }: WorkerContext): Promise<WorklistView> {
  const onPartial = (found: Worklist): void => {
    const { remaining } = found;
    // The first part of an ordinary refresh has only the charts, and must not clear the other panels.
    part(
      remaining === undefined
        ? { charts: workByChart(found), ...(found.held && { held: found.held }), isWhole: false }
        : { ...viewOf(found), remaining, isWhole: false },
    );
  };
  return { ...viewOf(await signedIn().client.worklist.list({}, { signal, onPartial })), isWhole: true };
}

function viewOf(list: Worklist): Omit<WorklistView, 'isWhole'> {
  return {
    charts: workByChart(list),
    hidden: list.items
      .filter((item) => item.kind === 'hidden-value')
      .map((item) => ({ ...listedChart(item), timeMs: item.timeMs, reason: item.reason }))
      .toReversed(),
    ending: list.items.filter((item) => item.kind === 'care-ending').map(endingView),
    endingDevices: list.items
      .filter((item) => item.kind === 'device-ending')
      .map((item) => ({
        ...listedChart(item),
        device: toHex(item.device),
        untilMs: item.timeMs,
        hasEnded: item.hasEnded,
      })),
    waiting: list.items.flatMap(({ patient, kind }) =>
      kind === 'message' || kind === 'request' || kind === 'correction' || kind === 'referral'
        ? { patient: toHex(patient), kind }
        : [],
    ),
    merges: list.items.filter(({ kind }) => kind === 'merge').map(listedChart),
    withoutKeys: list.unchecked.filter(({ reason }) => reason === 'no-keys').map(listedChart),
    appointmentsSinceMs: list.appointmentsSinceMs,
    held: list.held,
  };
}

const listedChart = ({ patient, grant, via, person }: WorkSubject): ListedChart => ({
  patient: toHex(patient),
  grant: grant ? toHex(grant) : null,
  isCovering: via === 'cover',
  person,
});

function endingView(item: ItemOf<'care-ending'>): EndingCare {
  const { id, timeMs: untilMs, isLastCare, hasEnded, renewal, otherTeam } = item;
  return {
    ...listedChart(item),
    id,
    untilMs,
    isLastCare,
    hasEnded,
    ...(renewal && { renewal: { ...renewal, team: toHex(renewal.team) } }),
    ...(otherTeam && { otherTeam: otherTeam.name }),
  };
}

const hexIds = (ids: readonly Uint8Array[]): string[] => ids.map((id) => toHex(id));

function workByChart({ items, unchecked }: Worklist): ChartWork[] {
  const charts = new Map<string, ChartWork>();
  const chartOf = (subject: WorkSubject): ChartWork => {
    const key = toHex(subject.grant ?? subject.patient);
    const empty = { alerts: [], silent: [], review: null, appointments: [], isIncomplete: false };
    const chart = charts.get(key) ?? { ...listedChart(subject), ...empty };
    charts.set(key, chart);
    return chart;
  };
  for (const item of items) {
    if ('mayAcknowledge' in item && item.records.length > 0) chartOf(item).isReadOnly = !item.mayAcknowledge;
    if (item.isUnowned && 'mayAcknowledge' in item) chartOf(item).isUnowned = true;
    switch (item.kind) {
      case 'urgent-value':
        chartOf(item).alerts.unshift(urgentView(item));
        break;
      case 'silent-device':
        chartOf(item).silent.push({
          device: toHex(item.device),
          hasSent: item.hasSent,
          records: hexIds(item.records),
          lastMs: item.timeMs,
          ...(item.measure && { measure: item.measure }),
        });
        break;
      case 'results':
        chartOf(item).review = {
          records: hexIds(item.records),
          marked: hexIds(item.marked),
          letters: hexIds(item.letters),
          grants: hexIds(item.grants),
          categories: item.categories,
          sinceMs: item.timeMs,
          newestMs: item.lastMs,
          ...(item.episodes.length > 0 && { hasEpisodes: true }),
        };
        break;
      case 'appointment':
        chartOf(item).appointments.push({
          what: item.what,
          aside: item.aside ?? '',
          start: item.start ?? '',
          startMs: item.timeMs,
        });
        break;
      // `viewOf` gives each of these a list of its own.
      case 'hidden-value':
      case 'care-ending':
      case 'device-ending':
      case 'merge':
        break;
      // These have their own pages, whose calls list them.
      case 'message':
      case 'correction':
      case 'referral':
      case 'request':
        break;
      default:
        item satisfies never;
    }
  }
  for (const patient of unchecked) if (patient.reason === 'failed') chartOf(patient).isIncomplete = true;
  return [...charts.values()];
}

export function urgentView(item: ItemOf<'urgent-value'>): AlertView {
  const { record, resource, records, timeMs, firstMs, lastMs, isCorrected, isWithdrawn } = item;
  return {
    id: toHex(record),
    read: valueView(resource),
    records: hexIds(records),
    when: item.date ?? timeMs,
    firstMs,
    lastMs,
    isCorrected,
    isWithdrawn,
    episodes: item.episodes.map(episodeView),
  };
}
