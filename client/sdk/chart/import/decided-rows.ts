/**
 * Carries an erasure or a withholding over to a new reading of the same row, whatever the file is now called. It reads
 * only the chart: its withheld readings, and the markers that an erasure or an undo has left of the others.
 */
import { toHex } from '#crypto';
import {
  AlikeRowsError,
  dayTraces,
  decidedTraces,
  ownTraces,
  possibleTraces,
  possibleValues,
  rowReadingOf,
  type ImportItem,
  type OpenedFile,
  type RowReading,
  type RowTrace,
} from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import type { Restoring } from '../../records/files/restore-file.ts';
import { LINE_SCOPE } from '../../records/marks/line-marks.ts';
import { importedRecord } from '../../records/store/imported-record.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { parseRecordResource } from '../../records/store/versions.ts';
import { leaveMarkers, rowMarkerOf, rowMarkersOf } from '../erase/markers.ts';
import { possibleDays, type DecidedPlace } from './alike-rows.ts';
import { readGrants, readWithheld, recordBatches, type Target } from './earlier-import.ts';
import type { ImportOptions } from './import.ts';
import { byGrant, withGrant, type Decisions } from './journal.ts';

interface TableRow {
  readonly line: number;
  /** Its file or sheet, if the import has several. */
  readonly part: string | undefined;
  readonly reading: RowReading;
  readonly cells: NonNullable<Extract<ImportItem, { kind: 'record' }>['cells']>;
}

/** A table's reading that the chart does not have. */
export interface FreshRow extends TableRow {
  /** The hex nonce of its record. */
  readonly nonce: string;
}

function tableRowOf(item: ImportItem | undefined): TableRow[] {
  if (item?.kind !== 'record' || !item.cells) return [];
  const reading = rowReadingOf(item.resource);
  return reading ? [{ line: item.line, part: item.part, reading, cells: item.cells }] : [];
}

export const freshRowOf = (item: ImportItem | undefined, nonce: Uint8Array | undefined): FreshRow[] =>
  nonce ? tableRowOf(item).map((row) => ({ ...row, nonce: toHex(nonce) })) : [];

/** A reading of the file that has a decided reading's trace as its own. */
interface Holder {
  readonly text: string;
  readonly statement: string;
  /** Whether the chart has or had it just as it is. */
  readonly isKnown: boolean;
}

/** Opens the withheld Observations, each once for every decision about it. */
async function openWithheld(
  { records }: Target,
  withheld: Decisions['withheld'],
  options: CallOptions,
): Promise<(readonly [OpenedRecord, decision: string])[]> {
  if (withheld.size === 0) return [];
  const { hits } = await records.find({ keywords: ['type:Observation'], isByPeople: true }, options);
  const opened: [OpenedRecord, string][] = [];
  for (const [grant, ids] of byGrant(withheld)) {
    const own = hits.filter(({ recordId }) => ids.has(toHex(recordId)));
    for (const record of await records.openReadable(own, options)) opened.push([record, grant]);
  }
  return opened;
}

/** Leaves markers of these readings, before an undo erases them. */
export async function markWithheldRows(
  target: Target,
  { withheld }: Decisions,
  options: CallOptions,
): Promise<void> {
  const opened = await openWithheld(target, withheld, unlogged(options));
  await leaveMarkers(
    target,
    opened.flatMap((one) => rowMarkersOf(...one)),
    options,
  );
}

interface TableFile {
  readonly reopen: () => Promise<OpenedFile>;
  readonly restoring: Restoring;
  readonly isYearGiven: boolean;
}

interface ChartDecisions {
  /** The decisions about the stored readings, by the texts of their traces. */
  readonly stored: ReadonlyMap<string, readonly { readonly decision: string }[]>;
  /** The decisions that have markers, by `placeOf`. */
  readonly marked: ReadonlyMap<string, readonly { readonly decision: string }[]>;
  readonly places: readonly DecidedPlace[];
}

/** A decision that was made about a reading with one of a row's traces; see `rowMarkerOf`. */
interface Match<Row> {
  readonly row: Row;
  readonly trace: Omit<RowTrace, 'isWeak'>;
  readonly decision: string;
}

/** The matches in the whole file. */
interface Survey {
  readonly holders: ReadonlyMap<string, readonly Holder[]>;
  /** The likenesses, by `likenessOf`, of the decided readings that the file has. */
  readonly explained: ReadonlySet<string>;
  readonly alike: readonly Match<TableRow>[];
}

const placeOf = ({ category, month }: Pick<RowTrace, 'category' | 'month'>): string => `${category} ${month}`;

const likenessOf = ({ trace, decision }: Omit<Match<never>, 'row'>): string => `${decision} ${trace.text}`;

const sureTraces = ({ reading, cells }: TableRow): RowTrace[] =>
  possibleTraces(reading, cells.values).filter(({ isWeak }) => !isWeak);

/** Records the user's word that a row is the erased reading which it resembles. */
const confirmationOf = <Row extends TableRow>({ row, trace }: Match<Row>): Match<Row> => ({
  row,
  trace: { ...trace, text: `is ${ownTraces(row.reading)[0].text}` },
  decision: 'erased',
});

function decisionsOf(matches: readonly Match<FreshRow>[]): Decisions {
  const [erased, withheld] = [new Set<string>(), new Set<string>()];
  for (const { row, decision } of matches) {
    if (decision === 'erased') erased.add(row.nonce);
    else withheld.add(withGrant(row.nonce, decision));
  }
  return { erased, withheld };
}

export class DecidedRows {
  readonly #target: Target;
  readonly #file: TableFile;
  readonly #options: CallOptions;
  #decisions: ChartDecisions | undefined;
  #survey: Survey | undefined;

  constructor(target: Target, file: TableFile, options: CallOptions) {
    this.#target = target;
    this.#file = file;
    this.#options = unlogged(options);
  }

  /** @returns the hex nonces of the rows to leave out, and of those to withhold */
  async find(rows: readonly FreshRow[]): Promise<Decisions> {
    const matches = await this.#match(rows, sureTraces);
    if (matches.length === 0) return decisionsOf([]);
    const { holders } = (this.#survey ??= await this.#readFile());
    return decisionsOf(
      matches.filter(({ row, trace }) => {
        const isExact = trace.text === ownTraces(row.reading)[0].text;
        // The decision was about another row, if the file has that one unchanged, or resembles it more.
        const isBetter = ({ isKnown, statement }: Holder): boolean =>
          isKnown || (!isExact && statement !== row.reading.statement);
        return !holders.get(trace.text)?.some(isBetter);
      }),
    );
  }

  /**
   * Joins the decisions, and adds those about rows that only resemble a decided reading, if the user says that they are one.
   * @param known the result of `find`, and what the file's journal carries over
   * @throws RecordsError `resembles-removed` until the user has answered
   */
  async withAlike(
    rows: readonly FreshRow[],
    known: readonly [found: Decisions, carried: Decisions],
    { alikeRows, isRestoring }: Pick<ImportOptions, 'alikeRows' | 'isRestoring'>,
  ): Promise<Decisions> {
    const withheld = new Set(known.flatMap((one) => byGrant(one.withheld).flatMap(([, ids]) => [...ids])));
    const open = rows.filter(
      ({ nonce }) => !withheld.has(nonce) && !known.some((one) => one.erased.has(nonce)),
    );
    const [, carried] = known;
    const hasJournal = carried.erased.size + carried.withheld.size > 0;
    // Several decided results of a day may be "negative". Only a journal shows that none of them has been renamed.
    const isExplained = (match: Match<TableRow>): boolean =>
      this.#survey?.explained.has(likenessOf(match)) === true &&
      (hasJournal || !match.trace.text.startsWith(match.row.reading.time.slice(0, 10)));
    const counts = (match: Match<TableRow>): boolean =>
      (match.decision !== 'erased' || isRestoring !== true) && !isExplained(match);
    const found = (await this.#matchAlike(open)).filter(counts);
    if (found.length > 0) this.#survey ??= await this.#readFile();
    const alike = found.filter(counts);
    const confirmed = await this.#withMarker(alike.map(confirmationOf));
    const doubts = alike.filter(({ row }) => !confirmed.some((one) => one.row === row));
    if (doubts.length > 0 && alikeRows === undefined) {
      const all = [...doubts, ...(this.#survey?.alike.filter(counts) ?? [])];
      throw new AlikeRowsError(all.map(({ row: { line, part } }) => ({ line, part })));
    }
    const same = alikeRows === 'same' ? doubts : [];
    const erased = same.filter(({ decision }) => decision === 'erased').map(confirmationOf);
    const markers = erased.map(({ trace, decision }) => rowMarkerOf(trace, decision));
    await leaveMarkers(this.#target, markers, this.#options);
    const all = [...known, decisionsOf([...confirmed, ...same])];
    return {
      erased: new Set(all.flatMap((one) => [...one.erased])),
      withheld: new Set(all.flatMap((one) => [...one.withheld])),
    };
  }

  /** Finds the decided readings that have a row's value, on a day that the row may have been given. */
  async #matchAlike<Row extends TableRow>(rows: readonly Row[]): Promise<Match<Row>[]> {
    const places = rows.length === 0 ? [] : (this.#decisions ??= await this.#load()).places;
    if (places.length === 0) return [];
    const days = rows.flatMap((row) =>
      possibleDays(row.reading, row.cells.row, places, this.#file.isYearGiven).map((day) => ({ row, day })),
    );
    const decided = await this.#match(days, ({ day }) => dayTraces({ ...day, value: '' }));
    const matches = await this.#match([...new Set(decided.map(({ row }) => row))], ({ row, day }) =>
      possibleValues(row.reading, row.cells.values[0]).flatMap((value) => dayTraces({ ...day, value })),
    );
    return matches.map((match) => ({ ...match, row: match.row.row }));
  }

  async #match<Row>(rows: readonly Row[], tracesOf: (row: Row) => RowTrace[]): Promise<Match<Row>[]> {
    if (rows.length === 0) return [];
    const { stored, marked, places } = (this.#decisions ??= await this.#load());
    if (places.length === 0) return [];
    const traces = rows.flatMap((row) => tracesOf(row).map((trace) => ({ row, trace })));
    const matchesIn = (decided: typeof stored, keyOf: (trace: RowTrace) => string): Match<Row>[] =>
      traces.flatMap((one) =>
        (decided.get(keyOf(one.trace)) ?? []).map(({ decision }) => ({ ...one, decision })),
      );
    return [
      ...matchesIn(stored, ({ text }) => text),
      ...(await this.#withMarker(matchesIn(marked, placeOf))),
    ];
  }

  /** Keeps those whose marker the chart has. */
  async #withMarker<T extends Omit<Match<never>, 'row'>>(candidates: readonly T[]): Promise<T[]> {
    if (candidates.length === 0) return [];
    const { client, patient } = this.#target;
    const groups = [...Map.groupBy(candidates, (one) => `${placeOf(one.trace)} ${likenessOf(one)}`).values()];
    const records = groups.flatMap((same) =>
      same.slice(0, 1).map(({ trace, decision }) => ({ ...rowMarkerOf(trace, decision), keywords: [] })),
    );
    const found = new Set<Uint8Array | undefined>();
    await client.records.withoutAnchored(
      { patient, records, onFound: ({ resource }) => void found.add(resource) },
      this.#options,
    );
    return groups.filter((_, i) => found.has(records[i]?.resource)).flat();
  }

  async #load(): Promise<ChartDecisions> {
    const [target, options] = [this.#target, this.#options];
    const withheld = (await openWithheld(target, await readWithheld(target, options), options)).flatMap(
      ([record, decision]) => {
        const reading = rowReadingOf(parseRecordResource(record));
        return reading ? { hit: record.hit, reading, decision } : [];
      },
    );
    const stored = withheld.flatMap(({ reading, decision }) =>
      decidedTraces(reading).map(({ text }) => ({ text, decision })),
    );
    const query = { keywords: ['type:Observation'], isByPeople: true, isErased: true };
    const months = placesOf((await target.records.find(query, options)).hits);
    const grants = months.length === 0 ? [] : [LINE_SCOPE, ...(await readGrants(target, options))];
    const decisions = ['erased', '', ...grants.map((grant) => toHex(grant))];
    const marked = await this.#withMarker(
      months.flatMap((place) => decisions.map((decision) => ({ trace: { ...place, text: '' }, decision }))),
    );
    return {
      stored: Map.groupBy(stored, ({ text }) => text),
      marked: Map.groupBy(marked, ({ trace }) => placeOf(trace)),
      places: [...placesOf(withheld.map(({ hit }) => hit)), ...marked.map(({ trace }) => trace)],
    };
  }

  /** Reads the file once more. */
  async #readFile(): Promise<Survey> {
    const { client, patient } = this.#target;
    const holders: Holder[] = [];
    const explained = new Set<string>();
    const alike: Match<TableRow>[] = [];
    for await (const items of recordBatches((await this.#file.reopen()).items)) {
      const rows = items.flatMap((item) => tableRowOf(item).map((row) => ({ ...row, item })));
      const sure = await this.#match(rows, sureTraces);
      const others = await this.#matchAlike(rows.filter((row) => !sure.some((one) => one.row === row)));
      const matched = new Set([...sure, ...others].map(({ row }) => row.item));
      if (matched.size === 0) continue;
      const init = {
        patient,
        records: [...matched].map((item) => importedRecord(item)),
        ...this.#file.restoring,
      };
      const { fresh } = await client.records.withoutAnchored(init, this.#options);
      const isFresh = ({ item }: (typeof rows)[number]): boolean =>
        fresh.some(({ resource }) => resource === item.bytes);
      for (const { row, trace, decision } of sure) {
        if (trace.text !== ownTraces(row.reading)[0].text) continue;
        holders.push({ text: trace.text, statement: row.reading.statement, isKnown: !isFresh(row) });
        for (const one of dayTraces(row.reading)) explained.add(likenessOf({ trace: one, decision }));
      }
      alike.push(...others.filter(({ row }) => isFresh(row)));
    }
    return { holders: Map.groupBy(holders, ({ text }) => text), explained, alike };
  }
}

function placesOf(hits: readonly Hit[]): DecidedPlace[] {
  const places = hits.map(({ compartment: { category, period }, timeMs }) => ({
    category,
    month: period,
    storedMs: timeMs,
  }));
  return uniqueBy(
    places.toSorted((a, b) => a.storedMs - b.storedMs),
    placeOf,
  );
}
