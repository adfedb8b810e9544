/** Finds the waiting messages, corrections and referrals in one chart. The result is stored as JSON, so ids are hex. */
import { DAY_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { homePeriods, readCare, standing, type Act } from '#consensus/ledger';
import { CONVERSATION_KEYWORD, messageKeyword } from '#client/clinical';
import { nowOf } from '../../../network/environment.ts';
import { loadCachedView } from '../../../reading/cache/view-cache.ts';
import type { AuthoredEntry } from '../../../reading/entries/authored-entries.ts';
import type { ChartRecords } from '../../../reading/entries/chart-records.ts';
import { openingGaps, searchGaps, type ChartGap } from '../../../reading/entries/gaps.ts';
import type { Hit } from '../../../records/search/search.ts';
import { isClinicalCompartment } from '../../../records/sharing/treating-scope.ts';
import { findCorrections, isReplaced } from '../../../records/store/versions.ts';
import { followState } from '../../../network/ledger/follow-state.ts';
import { READ_HEIGHTS_VIEW } from '../../messages/messages.ts';
import { readThread, sentAs } from '../../messages/thread.ts';
import {
  describeReferrals,
  findReferrals,
  findStruckLetters,
  referralQuery,
  returnedRecord,
  sendingOf,
  type ReferralRecords,
} from '../../referrals/read-referrals.ts';
import { unlogged, type CallOptions } from '../../../network/transport/call-options.ts';
import { isInCharge, type CareIndex, type CarePatient } from '../care-index.ts';
import { storedReferral, type StoredReferral } from './stored-referral.ts';

/** Releases up to 0.4.0 listed a doctor's unread messages for this long. */
export const UNREAD_WINDOW_MS = 62 * DAY_MS;

interface WaitingRecord {
  record: string;
  timeMs: number;
}

/** The tasks that this clinician may close. An empty list is left out. */
export interface ChartTasks {
  messages?: WaitingRecord[];
  corrections?: (WaitingRecord & { category: string })[];
  /** Includes those that her teams have accepted, for her list of patients. */
  referrals?: (StoredReferral & { mark: string; timeMs: number })[];
  lastMessageMs?: number;
  /** The `erasureCount` at which the chart had no correction by the patient, so that none of those erasures removed one. */
  uncorrectedAt?: number;
}

export interface FoundTasks {
  readonly tasks: ChartTasks;
  /** The times of all records that are still open, whoever must close them. */
  readonly openMs: readonly number[];
  /** The times at which waiting referrals lapse. */
  readonly endsMs?: readonly number[];
  readonly gaps: readonly ChartGap[];
}

export interface TaskSearch {
  readonly index: CareIndex;
  readonly entry: CarePatient;
  readonly chart: ChartRecords;
  readonly sinceMs: number;
  readonly options: CallOptions;
}

const NOTHING: FoundTasks = { tasks: {}, openMs: [], gaps: [] };

/**
 * A nurse's search also finds what only the doctors can close. Otherwise her check would move the team's starting
 * time past it.
 */
export async function findTasks(search: TaskSearch): Promise<FoundTasks[]> {
  const { index, entry } = search;
  const isFull = isInCharge(entry) || index.fullPeriods(entry).length > 0;
  const hasWritten = entry.facts.written?.[0] !== 0;
  return await Promise.all([
    isFull ? findMessages(search) : NOTHING,
    isFull && hasWritten ? findOpenCorrections(search) : NOTHING,
    entry.facts.hasTeams ? findOpenReferrals(search, !isFull) : NOTHING,
  ]);
}

/** The clinician's care periods in teams where she is not a receptionist. */
export const clinicalPeriods = (
  { teams }: CareIndex,
  { facts }: CarePatient,
): CarePatient['facts']['periods'] =>
  facts.periods.filter(({ team }) => teams.some(({ id, job }) => id === team && job !== 'receptionist'));

/** `isHome`: the clinician is in charge, or a member of the home team, or the patient has only wards. */
function readRights({
  index,
  entry,
  options,
}: TaskSearch): Promise<{ acts: ReadonlySet<Act>; isHome: boolean }> {
  const [{ client }, patient] = [index, fromHex(entry.id)];
  const isOurs = ({ team }: { team: Uint8Array }): boolean =>
    index.teams.some(({ id }) => id === toHex(team));
  return followState(
    client,
    (get, block) => ({
      acts: standing(get, patient, client.keys.id, block).acts,
      isHome:
        isInCharge(entry) ||
        entry.facts.temporaryCare !== undefined ||
        homePeriods(get, patient, block.timeMs).some(isOurs),
    }),
    options,
  );
}

async function findMessages(search: TaskSearch): Promise<FoundTasks> {
  const { index, entry, chart, sinceMs, options } = search;
  const { client } = index;
  const found = await chart.find({ keywords: ['type:Communication'], isByPeople: true, sinceMs }, options);
  if (found.hits.length === 0) return { ...NOTHING, gaps: searchGaps(found) };
  const { acts, isHome } = await readRights(search);
  if (!isHome) return NOTHING;
  // A new version may withdraw the answer to an earlier message.
  const fromMs = found.hits.some(({ previous, refiled }) => previous && !refiled) ? 0 : sinceMs;
  const thread = await readThread(client, chart, { limit: 'waiting', sinceMs: fromMs }, unlogged(options));
  const has = ({ own }: AuthoredEntry, wanted: string): boolean =>
    own.record.keywords.some(({ keyword }) => keyword === wanted);
  const isEarlier = (message: AuthoredEntry): boolean => !has(message, CONVERSATION_KEYWORD);
  const read = new Map(
    thread.waiting.some(isEarlier) ? await loadCachedView<[string, number][]>(client, READ_HEIGHTS_VIEW) : [],
  );
  // Earlier releases asked only the addressed doctor to read a message, and recorded no answer to a "thank you".
  const isBacklog = (message: AuthoredEntry): boolean =>
    isEarlier(message) &&
    (has(message, messageKeyword(toHex(client.keys.id)))
      ? sentAs(message).height <= (read.get(entry.id) ?? 0) ||
        sentAs(message).timeMs < index.startMs - UNREAD_WINDOW_MS
      : sentAs(message).timeMs < index.startMs);
  const messages = thread.waiting
    .filter((one) => !isBacklog(one))
    .map(sentAs)
    .map(({ recordId, timeMs }) => ({ record: toHex(recordId), timeMs }));
  const last = thread.messages.at(-1);
  return {
    tasks:
      last && index.isDoctor && acts.has('acknowledge')
        ? { lastMessageMs: sentAs(last).timeMs, ...(messages.length > 0 && { messages }) }
        : {},
    openMs: messages.map(({ timeMs }) => timeMs),
    gaps: thread.gaps,
  };
}

/** Adds `corrects` to the corrections that follow an erased one. Only their entries' hits show them. */
async function withUnlinked(
  { entry, chart, options }: TaskSearch,
  hits: readonly Hit[],
  erasureCount: number | undefined,
): Promise<{ hits: readonly Hit[] } & Pick<ChartTasks, 'uncorrectedAt'>> {
  if (!erasureCount) return { hits };
  if (entry.tasks?.uncorrectedAt === erasureCount) return { hits, uncorrectedAt: erasureCount };
  if (chart.erased.size === 0) return { hits };
  const possible = hits.filter((hit) => !hit.corrects && isClinicalCompartment(hit.compartment));
  const roles = await chart.writerRoles(possible, options);
  if (!possible.some(({ writer }) => roles.get(toHex(writer)) === 'patient')) return { hits };
  const all = await chart.find({ isByPeople: true }, options);
  if (all.complete && !all.hits.some(({ upheld }) => upheld)) return { hits, uncorrectedAt: erasureCount };
  const entries = new Map(
    all.hits.flatMap(({ upheld, recordId }) =>
      upheld?.isUnlinked ? [[toHex(upheld.recordId), recordId] as const] : [],
    ),
  );
  return {
    hits: hits.map((hit) => ({ ...hit, corrects: hit.corrects ?? entries.get(toHex(hit.recordId)) })),
  };
}

async function findOpenCorrections(search: TaskSearch): Promise<FoundTasks> {
  const { index, entry, chart, sinceMs, options } = search;
  // A refresh may replace the facts with newer ones than the search sees.
  const { erasureCount } = entry.facts;
  const found = await chart.find({ isByPeople: true, sinceMs }, options);
  const recent = found.hits.filter((hit) => !isReplaced(hit) && hit.timeMs >= index.startMs);
  const { hits: linked, ...tasks } = await withUnlinked(search, recent, erasureCount);
  const hits = linked.filter((hit) => hit.corrects);
  if (hits.length === 0) return { ...NOTHING, tasks, gaps: searchGaps(found) };
  // Only the content tells a correction from a version that adds a study's label.
  const corrected = await chart.ledgerEntries(
    hits.flatMap(({ corrects }) => corrects ?? []),
    options,
  );
  const ids = new Set(corrected.map(({ id }) => toHex(id)));
  const oldestMs = corrected.reduce((oldest, { timeMs }) => Math.min(oldest, timeMs), sinceMs);
  const earlier = await chart.find({ isByPeople: true, sinceMs: oldestMs }, options);
  const { records, ...lacking } = await chart.openAvailable(
    [...earlier.hits.filter(({ recordId }) => ids.has(toHex(recordId))), ...hits],
    unlogged(options),
  );
  const corrections = [...findCorrections(records).keys()].map(({ hit }) => ({
    record: toHex(hit.recordId),
    timeMs: hit.timeMs,
    category: hit.compartment.category,
  }));
  return {
    tasks: index.isDoctor && corrections.length > 0 ? { ...tasks, corrections } : tasks,
    openMs: corrections.map(({ timeMs }) => timeMs),
    gaps: [...searchGaps(earlier), ...openingGaps(lacking)],
  };
}

const startOf = ({ requests, answer, period }: ReferralRecords): number =>
  (requests[0] ?? answer)?.first.timeMs ?? period?.sinceMs ?? 0;

async function findOpenReferrals(search: TaskSearch, isSummary: boolean): Promise<FoundTasks> {
  const { index, entry, chart, sinceMs, options } = search;
  const { client } = index;
  const periods = clinicalPeriods(index, entry);
  if (!periods.some(({ referral, untilMs }) => referral && untilMs !== null)) {
    const any = await chart.find(referralQuery(isSummary, sinceMs), options);
    if (any.hits.length === 0) return { ...NOTHING, gaps: searchGaps(any) };
  }
  const window = { sinceMs, nowMs: nowOf(client) };
  const [found, { acts, isHome }] = await Promise.all([
    findReferrals(client, chart, window, options),
    readRights(search),
  ]);
  const isOurs = ({ team }: ReferralRecords): boolean => periods.some((one) => one.team === team);
  const isSentByUs = ({ requests }: ReferralRecords): boolean =>
    isHome || requests.some((one) => toHex(sendingOf(one).writer) === toHex(client.keys.id));
  const open: ReferralRecords[] = [];
  const referrals: NonNullable<ChartTasks['referrals']> = [];
  for (const one of found.all) {
    if (await hadLapsedAtUpdate(search, one)) continue;
    const returned = returnedRecord(one);
    if (returned && (await client.alerts.acknowledgements([returned], options))[0]) continue;
    if (one.status !== 'accepted') open.push(one);
    if (!(returned ? acts.has('refer') && isSentByUs(one) : isOurs(one))) continue;
    // Describing a referral writes audit lines, so it is repeated only after a change.
    const versions = [...one.requests, one.answer ?? []].flat().map(({ ids }) => ids.at(-1));
    if (one.status !== 'accepted')
      versions.push(...(await findStruckLetters(chart, one.requests, found.scope, options)));
    const opened = one.ongoing ? 'ongoing' : one.period?.height;
    const mark = [one.team, one.status, opened, entry.facts.erasures, ...versions].join();
    const known = entry.tasks?.referrals?.find((last) => last.mark === mark && !last.isIncomplete);
    const fresh = known ? [] : await describeReferrals(client, chart, { ...found, all: [one] }, options);
    for (const referral of known ? [known] : fresh.map(storedReferral))
      referrals.push({
        ...referral,
        mark,
        timeMs: referral.sentMs ?? startOf(one),
        ...(one.status === 'accepted' && { letter: '' }),
      });
  }
  return {
    tasks: referrals.length > 0 ? { referrals } : {},
    openMs: open.map(startOf),
    endsMs: open.flatMap(({ period }) => period?.untilMs ?? []),
    gaps: found.gaps,
  };
}

/** The ledger keeps an expired period only until her care next changes, so a referral that was listed also stays. */
async function hadLapsedAtUpdate(
  { index: { client, startMs }, entry, options }: TaskSearch,
  { status, team, requests }: ReferralRecords,
): Promise<boolean> {
  if (status !== 'lapsed' || requests.some(({ first }) => first.timeMs >= startMs)) return false;
  if (entry.tasks?.referrals?.some((one) => one.team === team)) return false;
  const { periods } = await followState(client, (get) => readCare(get, fromHex(entry.id)), options);
  return !periods.some((one) => toHex(one.team) === team && (one.untilMs ?? 0) >= startMs);
}
