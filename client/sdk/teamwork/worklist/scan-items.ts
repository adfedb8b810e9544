/** Turns the stored scans of charts into the worklist's items. */
import { isCalendarDate } from '#base';
import { fromHex, sha256, toHex, utf8 } from '#crypto';
import {
  createRecordContext,
  displayResource,
  effectiveOf,
  ENGLISH_DISPLAY_MESSAGES,
  renderDisplayLine,
  renderPhrase,
  withOrigin,
  type Resource,
  type ResourceDisplay,
  type UrgentSide,
} from '#client/clinical';
import type { AlertEpisode } from '../../writing/alerts/alert-list.ts';
import { episodeDetails, episodeText } from './episode-text.ts';
import type { HiddenAlert } from './hidden-alerts.ts';
import type { WorkItem } from './items.ts';
import type { ListedScan } from './merge-shares.ts';
import { subjectOf, type FoundWork } from './source.ts';

export function scannedWork(
  scans: readonly ListedScan[],
  hidden: readonly HiddenAlert[],
  nowMs: number,
): FoundWork {
  return {
    items: [
      ...scans.flatMap((scan) => urgentValues(scan, nowMs)),
      ...hidden.map(hiddenValue),
      ...scans.flatMap(results),
      ...scans.flatMap(silentDevices),
      ...scans.flatMap((scan) => endingDevices(scan, nowMs)),
      ...scans.flatMap(appointments),
    ],
    unchecked: scans.flatMap((scan) => (scan.isIncomplete ? { ...subjectOf(scan), reason: 'failed' } : [])),
  };
}

const toIds = (ids: readonly string[]): Uint8Array[] => ids.map((id) => fromHex(id));

const onlyDate = (date: string | undefined): Pick<WorkItem, 'date'> => (isCalendarDate(date) ? { date } : {});

const episodesIn = ({ episodes }: ListedScan['alerts'][number]): AlertEpisode[] =>
  episodes.map(({ json }) => JSON.parse(json) as AlertEpisode);

/** A value is displayed by the default limits for an adult, but a child's or a patient's own limits may have raised its alert. */
function markedAs(side: UrgentSide | undefined, display: ResourceDisplay): ResourceDisplay {
  const { parts, flags } = display;
  if (side === undefined || parts.length > 0 || (flags.includes('critical') && flags.includes(side)))
    return display;
  return { ...display, flags: ['critical', side], valueFlags: ['critical', side] };
}

const urgentValues = (scan: ListedScan, nowMs: number): WorkItem[] =>
  scan.alerts.flatMap((stored): WorkItem | [] => {
    const { id, json, origin, records, isSettled, side, ...alert } = stored;
    if (isSettled) return [];
    const episodes = episodesIn(stored);
    const resource = withOrigin(JSON.parse(json) as Resource, origin);
    const display = displayResource(resource, createRecordContext([resource], { nowMs }));
    const line =
      resource['code'] === undefined
        ? 'An urgent value that could not be read'
        : renderDisplayLine(markedAs(side, display), ENGLISH_DISPLAY_MESSAGES);
    const change = alert.isWithdrawn ? 'withdrawn' : 'corrected';
    // One record can hold several urgent values. A further reading of the same value is nothing new, but a further episode is.
    const content = episodes.length === 0 ? json : JSON.stringify({ ...resource, effectiveDateTime: null });
    const digest = toHex(sha256(utf8(`${content}/${episodes.length}`)).subarray(0, 8));
    return {
      ...subjectOf(scan),
      ...alert,
      ...onlyDate(effectiveOf(resource)),
      kind: 'urgent-value',
      id: `urgent-value/${id}/${digest}`,
      text: [alert.isCorrected ? `${line} (${change} since)` : line, ...episodeDetails(episodes)].join('; '),
      episodes,
      isUrgent: true,
      resource,
      record: fromHex(id),
      records: toIds(records),
      mayAcknowledge: scan.mayAcknowledge,
    };
  });

const hiddenValue = ({ timeMs, reason, ...chart }: HiddenAlert): WorkItem => ({
  ...subjectOf(chart),
  kind: 'hidden-value',
  id: `hidden-value/${chart.patient}/${timeMs}`,
  text: 'An urgent value that you cannot open',
  timeMs,
  isUrgent: true,
  reason,
});

function results({ review, ...chart }: ListedScan): WorkItem | [] {
  const settled = chart.alerts.filter(({ isSettled }) => isSettled);
  const parts = [
    ...(review === null ? [] : [review]),
    ...settled.map(({ records, firstMs, lastMs }) => ({
      records,
      marked: records,
      categories: ['vital-signs'],
      oldestMs: firstMs,
      newestMs: lastMs,
    })),
  ];
  if (parts.length === 0) return [];
  const records = [...new Set(parts.flatMap((part) => part.records))];
  const newestMs = Math.max(...parts.map((part) => part.newestMs));
  const episodes = settled.flatMap(episodesIn);
  const letters = review?.letters ?? [];
  const count = (review?.records.length ?? 0) - letters.length + episodes.length;
  const markedCount = (review?.marked.length ?? 0) + episodes.length;
  const counts = [counted(count, 'result'), counted(letters.length, 'letter')].flat().join(' and ');
  return {
    ...subjectOf(chart),
    kind: 'results',
    id: `results/${chart.patient}/${newestMs}`,
    text: [
      `${counts} to review${markedCount > 0 ? `, ${markedCount} marked` : ''}`,
      ...episodes.map((one) => `brief episode: ${episodeText(one)}`),
    ].join('; '),
    timeMs: Math.min(...parts.map(({ oldestMs }) => oldestMs)),
    lastMs: newestMs,
    isUrgent: false,
    records: toIds(records),
    marked: toIds([...new Set(parts.flatMap(({ marked }) => marked))]),
    letters: toIds(letters),
    categories: [...new Set(parts.flatMap(({ categories }) => categories))],
    episodes,
    grants: toIds(chart.reviewGrants),
    mayAcknowledge: chart.mayAcknowledge,
  };
}

const counted = (count: number, noun: string): string[] =>
  count === 0 ? [] : [`${count} ${noun}${count === 1 ? '' : 's'}`];

const silentDevices = (scan: ListedScan): WorkItem[] =>
  scan.silent.map(({ device, hasSent, record, lastMs, measure }) => ({
    ...subjectOf(scan),
    kind: 'silent-device',
    id: `silent-device/${device}/${lastMs}`,
    text: hasSent
      ? `A device has stopped sending${measure ? ` ${measure}` : ''}`
      : 'A device has sent nothing since it was connected',
    timeMs: lastMs,
    isUrgent: false,
    device: fromHex(device),
    hasSent,
    ...(measure && { measure }),
    records: toIds(record ? [record] : []),
    mayAcknowledge: scan.mayAcknowledge && record !== undefined,
  }));

const endingDevices = ({ ending = [], ...scan }: ListedScan, nowMs: number): WorkItem[] =>
  ending.map(({ device, endMs }) => {
    const hasEnded = nowMs >= endMs;
    return {
      ...subjectOf(scan),
      kind: 'device-ending',
      id: `device-ending/${device}/${endMs}${hasEnded ? '/ended' : ''}`,
      text: `A device’s permission ${hasEnded ? 'has ended, so its readings raise no alerts' : 'ends soon'}`,
      timeMs: endMs,
      isUrgent: false,
      device: fromHex(device),
      hasEnded,
    };
  });

const appointments = (scan: ListedScan): WorkItem[] =>
  scan.appointments.map(({ start, ...phrases }, i) => ({
    ...subjectOf(scan),
    ...phrases,
    kind: 'appointment',
    id: `appointment/${scan.patient}/${start}/${scan.appointments.slice(0, i).filter((one) => one.start === start).length}`,
    text: renderPhrase(phrases.what, ENGLISH_DISPLAY_MESSAGES),
    start,
    timeMs: Date.parse(start),
    ...onlyDate(start),
    isUrgent: false,
  }));
