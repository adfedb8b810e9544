/**
 * Finds when a device last measured anything. The ledger only says when it last wrote, and a nightly record or a late upload
 * is written hours after its readings. Loaded on demand.
 */
import { BoundedMap, DAY_MS, MINUTE_MS } from '#base';
import { equalBytes, fromHex, toHex, utf8 } from '#crypto';
import { readAcknowledgement, stateKeys, type RecordEntry } from '#consensus/ledger';
import {
  ALERT_KEYWORD,
  at,
  GLUCOSE,
  hasContinuousStretch,
  monthAt,
  objectsOf,
  seriesOf,
  textOf,
} from '#client/clinical';
import { ClientError } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import type { Hit } from '../../records/search/search.ts';
import type { AppKind } from '../../people/care/apps/messages.ts';
import { dayKeyword, type AlertReader } from './alert-reader.ts';

/** The apps that relay cuffs, scales and meters. Nightscout's uploaders relay a glucose sensor. */
const SPOT_APPS: readonly (string | undefined)[] = [
  'health-auto-export',
  'health-connect',
] satisfies AppKind[];
/** How far back from a device's last record its readings are looked for, and in how many records at most. */
export const HISTORY_MS = 3 * DAY_MS;
export const RECORDS_MAX = 64;
/** A gateway accepts readings up to 31 days late, so a record may be filed under an earlier month. */
const FILED_DAYS_BEFORE = [-1, 0, 16, 35];
const AHEAD_MS = 5 * MINUTE_MS;
const FINDINGS_KEPT_MAX = 20_000;

export interface LastReading {
  /** The hex id of the device's last record of vital signs when this was read. */
  readonly record: string;
  readonly timeMs: number;
  /** The last glucose reading in the records that were opened. */
  readonly glucoseMs?: number;
  /** Whether it is an app without any continuous measure. Undefined if only the newest record was opened. */
  readonly isSpotApp?: boolean;
  /** The hex ids of the earlier records through which the same silence may have been acknowledged. */
  readonly earlier: readonly string[];
}

const caches = new WeakMap<Connection, BoundedMap<string, unknown>>();

/** A finding about a device, kept in memory and in the client's sealed cache. */
export async function keptFinding<T>(
  connection: Connection,
  name: string,
): Promise<{ known: T | undefined; keep: (found: T) => void }> {
  const memory = caches.get(connection) ?? new BoundedMap<string, unknown>(FINDINGS_KEPT_MAX);
  caches.set(connection, memory);
  const stored = await connection.keptKeyrings?.();
  return {
    known: (memory.get(name) ?? decode(await stored?.get(name))) as T | undefined,
    keep(found) {
      memory.set(name, found);
      void stored?.keep(name, utf8(JSON.stringify(found)));
    },
  };
}

/**
 * Each opening is a line in the patient's access history, so nothing is opened while a known reading is newer than
 * `recentFromMs`. The result may then be older than the true last reading.
 * @returns undefined if the device's last days hold no vital sign that the caller can read
 */
export async function readLastReading(
  connection: Connection,
  reader: AlertReader,
  last: RecordEntry,
  recentFromMs: number,
): Promise<LastReading | undefined> {
  const { known, keep } = await keptFinding<LastReading>(connection, `last reading/${toHex(last.writer)}`);
  if (known && known.timeMs > recentFromMs) return known;
  const months = [...new Set(FILED_DAYS_BEFORE.map((days) => monthAt(last.timeMs - days * DAY_MS)))];
  const find = async (isErased: boolean): Promise<Hit[]> =>
    newestFirst(
      (await reader.findSigns({ months, sinceMs: last.timeMs - HISTORY_MS, isErased })).hits,
      last.writer,
    );
  const hits = await find(false);
  const [lastSign] = newestFirst(
    [...hits, ...(last.erasedHeight === null ? [] : await find(true))],
    last.writer,
  );
  if (lastSign === undefined) return undefined;
  // A last record that is erased, withheld or of another category counts from its block.
  const isLastRead = hits.some(({ recordId }) => equalBytes(recordId, last.id));
  const record = toHex(lastSign.recordId);
  if (
    known?.record === record &&
    known.isSpotApp !== undefined &&
    (isLastRead || known.timeMs === last.timeMs)
  )
    return known;
  const newest = await openWhole(reader, hits.slice(0, 1));
  let found: LastReading = {
    record,
    timeMs: isLastRead ? newestMs(newest, 0) : last.timeMs,
    glucoseMs: glucoseTimes(newest).at(-1) ?? 0,
    earlier: [],
  };
  if (found.timeMs <= recentFromMs) {
    const isCut = hits.length > RECORDS_MAX;
    const others = isCut
      ? await recentDaysFirst(reader, hits.slice(1), { months, lastMs: last.timeMs })
      : hits.slice(1);
    const records = [...newest, ...(await openWhole(reader, others.slice(0, RECORDS_MAX - 1)))];
    const timeMs = isLastRead ? newestMs(records, last.timeMs) : last.timeMs;
    found = {
      ...found,
      timeMs,
      glucoseMs: glucoseTimes(records).at(-1) ?? 0,
      isSpotApp: isSpotApp(records, isCut),
      earlier: acknowledgeable(records),
    };
  }
  keep(found);
  return found;
}

/** An acknowledgement from before the silence referred to the record's value, so it does not count. */
export async function isAcknowledged(
  { state }: Connection,
  records: readonly string[],
  silentFromMs: number,
  options: CallOptions,
): Promise<boolean> {
  const ids = records.map((id) => fromHex(id));
  const { get } = await state.read(ids.map(stateKeys.acknowledgement), options);
  return ids.some((id) => (readAcknowledgement(get, id)?.lastMs ?? 0) >= silentFromMs);
}

export const newestFirst = (hits: readonly Hit[], device: Uint8Array): Hit[] =>
  hits.filter(({ writer }) => equalBytes(writer, device)).toSorted((a, b) => b.sequence - a.sequence);

/** An upload of a month's history has more records than are opened, and its newest day may be the first of them. */
async function recentDaysFirst(
  reader: AlertReader,
  hits: readonly Hit[],
  { months, lastMs }: { readonly months: readonly string[]; readonly lastMs: number },
): Promise<Hit[]> {
  const anyOf = [0, 1, 2, 3].map((days) => dayKeyword(lastMs - days * DAY_MS));
  const found = await reader.findSigns({ months, anyOf, sinceMs: lastMs - HISTORY_MS });
  const recent = new Set(found.hits.map(({ recordId }) => toHex(recordId)));
  const rank = ({ recordId }: Hit): number => Number(recent.has(toHex(recordId)));
  return hits.toSorted((a, b) => rank(b) - rank(a));
}

const decode = (bytes: Uint8Array | undefined): unknown =>
  bytes && JSON.parse(new TextDecoder().decode(bytes));

/** A record that is not valid holds no reading. @throws ClientError `not-found` if one cannot be fetched now */
export async function openWhole(reader: AlertReader, hits: readonly Hit[]): Promise<readonly OpenedRecord[]> {
  const unreadable: Hit[] = [];
  const records = await reader.open(hits, unreadable);
  if (records.length + unreadable.length < hits.length)
    throw new ClientError('not-found', { what: 'a device’s record' });
  return records;
}

const seriesIn = (records: readonly OpenedRecord[]) =>
  seriesOf(
    records.map((record) => ({
      recordId: toHex(record.hit.recordId),
      writer: toHex(record.hit.writer),
      isAmended: false,
      resource: tryParseResource(record),
    })),
  );

/** The times of the glucose readings, oldest first. A reading whose clock was ahead counts from its block. */
export const glucoseTimes = (records: readonly OpenedRecord[]): number[] =>
  records
    .flatMap((record) =>
      (seriesIn([record]).find(({ sign }) => sign.code === GLUCOSE.code)?.readings ?? []).map(({ timeMs }) =>
        timeMs > record.hit.timeMs + AHEAD_MS ? record.hit.timeMs : timeMs,
      ),
    )
    .toSorted((a, b) => a - b);

/** A record without a dated reading counts from its block, and so does one whose clock was ahead. */
function newestMs(records: readonly OpenedRecord[], noneMs: number): number {
  const times = records.map((record) => {
    const ends = seriesIn([record]).flatMap(({ readings }) => readings.at(-1)?.timeMs ?? []);
    const timeMs = Math.max(...ends);
    return ends.length === 0 || timeMs > record.hit.timeMs + AHEAD_MS ? record.hit.timeMs : timeMs;
  });
  return times.length === 0 ? noneMs : Math.max(...times);
}

/** @param isCut whether there are further records. A short stretch of a continuous measure looks like spot readings. */
function isSpotApp(records: readonly OpenedRecord[], isCut: boolean): boolean {
  const sources = records.map((one) => textOf(at(tryParseResource(one), 'device', 'identifier', 'value')));
  if (sources.length === 0 || !sources.every((source) => SPOT_APPS.includes(source))) return false;
  const series = seriesIn(records).map(({ readings }) => readings.map(({ timeMs }) => timeMs));
  const spansDay = series.some((times) => (times.at(-1) ?? 0) - (times[0] ?? 0) >= DAY_MS);
  return (!isCut || spansDay) && !series.some(hasContinuousStretch);
}

/**
 * Each record, and the last of those that it replaced. The acknowledgement of an urgent record was about its value, so it does
 * not count, even where an older gateway has copied that record into a day.
 */
export function acknowledgeable(records: readonly OpenedRecord[]): string[] {
  const urgent = new Set(
    records.flatMap(({ hit, keywords }) =>
      keywords.some(({ keyword }) => keyword === ALERT_KEYWORD) ? toHex(hit.recordId) : [],
    ),
  );
  return records
    .flatMap((record) => {
      const replaced = objectsOf(at(tryParseResource(record), 'derivedFrom')).at(-1);
      return [toHex(record.hit.recordId), textOf(at(replaced, 'identifier', 'value')) ?? ''];
    })
    .filter((id) => /^[\da-f]{64}$/.test(id) && !urgent.has(id));
}
