/**
 * Carries an erasure or a withholding over to a new reading of the same row, whatever the file is now called. It reads
 * only the chart: its withheld readings, and the markers that an erasure or an undo has left of the others.
 */
import { toHex } from '#crypto';
import {
  ownTraces,
  possibleTraces,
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
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { parseRecordResource } from '../../records/store/versions.ts';
import { leaveMarkers, rowMarkerOf, rowMarkersOf } from '../erase/markers.ts';
import { readGrants, readWithheld, recordBatches, type Target } from './earlier-import.ts';
import { byGrant, withGrant, type Decisions } from './journal.ts';

/** A table's reading that the chart does not have. */
export interface FreshRow {
  /** The hex nonce of its record. */
  readonly nonce: string;
  readonly reading: RowReading;
  readonly traces: readonly RowTrace[];
}

export function freshRowOf(item: ImportItem | undefined, nonce: Uint8Array | undefined): FreshRow[] {
  if (item?.kind !== 'record' || !item.cells || !nonce) return [];
  const reading = rowReadingOf(item.resource);
  return reading ? [{ nonce: toHex(nonce), reading, traces: possibleTraces(reading, item.cells) }] : [];
}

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

interface ChartDecisions {
  /** The decisions about the stored readings, by the texts of their traces. */
  readonly stored: ReadonlyMap<string, readonly { readonly decision: string }[]>;
  /** The decisions that have markers, by `placeOf`. */
  readonly marked: ReadonlyMap<string, readonly { readonly decision: string }[]>;
}

const placeOf = ({ category, month }: Pick<RowTrace, 'category' | 'month'>): string => `${category} ${month}`;

export class DecidedRows {
  readonly #target: Target;
  readonly #file: { readonly reopen: () => Promise<OpenedFile>; readonly restoring: Restoring };
  readonly #options: CallOptions;
  #decisions: ChartDecisions | undefined;
  #holders: Map<string, Holder[]> | undefined;

  constructor(
    target: Target,
    file: { readonly reopen: () => Promise<OpenedFile>; readonly restoring: Restoring },
    options: CallOptions,
  ) {
    this.#target = target;
    this.#file = file;
    this.#options = unlogged(options);
  }

  /** @returns the hex nonces of the rows to leave out, and of those to withhold */
  async find(rows: readonly FreshRow[]): Promise<Decisions> {
    const erased = new Set<string>();
    const withheld = new Set<string>();
    for (const { row, trace, decision } of await this.#match(rows)) {
      this.#holders ??= Map.groupBy(await this.#readHolders(), ({ text }) => text);
      const isExact = trace.text === ownTraces(row.reading)[0].text;
      // The decision was about another row, if the file has that one unchanged, or resembles it more.
      const isBetter = ({ isKnown, statement }: Holder): boolean =>
        isKnown || (!isExact && statement !== row.reading.statement);
      if (this.#holders.get(trace.text)?.some(isBetter)) continue;
      if (decision === 'erased') erased.add(row.nonce);
      else withheld.add(withGrant(row.nonce, decision));
    }
    return { erased, withheld };
  }

  /** Finds the traces of these rows about which something was decided; see `rowMarkerOf`. */
  async #match<Row extends Pick<FreshRow, 'traces'>>(rows: readonly Row[]) {
    if (rows.length === 0) return [];
    const { stored, marked } = (this.#decisions ??= await this.#load());
    const matchesIn = (decided: typeof stored, keyOf: (trace: RowTrace) => string) =>
      rows.flatMap((row) =>
        row.traces.flatMap((trace) =>
          (decided.get(keyOf(trace)) ?? []).map(({ decision }) => ({ row, trace, decision })),
        ),
      );
    return [
      ...matchesIn(stored, ({ text }) => text),
      ...(await this.#withMarker(matchesIn(marked, placeOf))),
    ];
  }

  /** Keeps those whose marker the chart has. */
  async #withMarker<T extends { trace: Omit<RowTrace, 'isWeak'>; decision: string }>(
    candidates: readonly T[],
  ): Promise<T[]> {
    if (candidates.length === 0) return [];
    const { client, patient } = this.#target;
    const records = candidates.map(({ trace, decision }) => ({
      ...rowMarkerOf(trace, decision),
      keywords: [],
    }));
    const found = new Set<Uint8Array | undefined>();
    await client.records.withoutAnchored(
      { patient, records, onFound: ({ resource }) => void found.add(resource) },
      this.#options,
    );
    return candidates.filter((_, i) => found.has(records[i]?.resource));
  }

  async #load(): Promise<ChartDecisions> {
    const [target, options] = [this.#target, this.#options];
    const withheld = await openWithheld(target, await readWithheld(target, options), options);
    const stored = withheld.flatMap(([record, decision]) => {
      const reading = rowReadingOf(parseRecordResource(record));
      return reading ? ownTraces(reading).map(({ text }) => ({ text, decision })) : [];
    });
    const query = { keywords: ['type:Observation'], isByPeople: true, isErased: true };
    const erased = (await target.records.find(query, options)).hits;
    const months = uniqueBy(
      erased.map(({ compartment: { category, period } }) => ({ text: '', category, month: period })),
      placeOf,
    );
    const grants = months.length === 0 ? [] : [LINE_SCOPE, ...(await readGrants(target, options))];
    const decisions = ['erased', '', ...grants.map((grant) => toHex(grant))];
    const marked = await this.#withMarker(
      months.flatMap((trace) => decisions.map((decision) => ({ trace, decision }))),
    );
    return {
      stored: Map.groupBy(stored, ({ text }) => text),
      marked: Map.groupBy(marked, ({ trace }) => placeOf(trace)),
    };
  }

  /** Reads the file once more. */
  async #readHolders(): Promise<Holder[]> {
    const { client, patient } = this.#target;
    const holders: Holder[] = [];
    for await (const items of recordBatches((await this.#file.reopen()).items)) {
      const matches = await this.#match(
        items.flatMap((item) => {
          const reading = rowReadingOf(item.resource);
          return reading ? { item, statement: reading.statement, traces: ownTraces(reading) } : [];
        }),
      );
      if (matches.length === 0) continue;
      const records = [...new Set(matches.map(({ row }) => row.item))].map((item) => importedRecord(item));
      const init = { patient, records, ...this.#file.restoring };
      const { fresh } = await client.records.withoutAnchored(init, this.#options);
      for (const { row, trace } of matches) {
        const isKnown = !fresh.some(({ resource }) => resource === row.item.bytes);
        holders.push({ text: trace.text, statement: row.statement, isKnown });
      }
    }
    return holders;
  }
}
