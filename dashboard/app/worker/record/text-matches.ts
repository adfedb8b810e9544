/** Shapes what a search found in the records' text for a list. */
import { toHex } from '#crypto';
import { parseRecordResource, type ChartGap, type ChartText, type Hit, type OpenedRecord } from '#client/sdk';
import { displayResource, headPhrase, ownTextOf, type Phrase, type SearchTerms } from '#client/clinical';
import { openedRecordCache } from './find-and-open.ts';
import type { ChartWithGaps } from './proof.ts';
import type { RecordListRow } from './record-list.ts';

/** How far a search has read the text. */
export interface TextCoverageView {
  /** The number of records whose text is still unsearched. `isWhole` searches them. */
  unsearched: number;
  /** The files whose text could not be read, each with the hex id and the month of its entry. */
  unreadFiles: { record: string; title: Phrase; period: string; isPartly: boolean }[];
}

export interface TextMatches {
  /** The hex ids of the hits that no tag found. */
  textOnly: ReadonlySet<string>;
  coverage: TextCoverageView;
  /** Empty if the text of every record was searched. */
  gaps: readonly ChartGap[];
  /** The marked sentences of these results. */
  sentences(records: readonly OpenedRecord[]): Promise<Map<OpenedRecord, Phrase[]>>;
  /** Gives each row the sentences of its record, or else those of the records that are grouped under it. */
  markRows(
    rows: readonly RecordListRow[],
    entries: ReadonlyMap<OpenedRecord, readonly OpenedRecord[]>,
    sentences: ReadonlyMap<OpenedRecord, Phrase[]>,
  ): RecordListRow[];
}

/** Also adds the records that the search could not fetch to the chart's `unavailable`. */
export function textMatches(
  chart: ChartWithGaps,
  text: ChartText,
  { hits, tagged, terms }: { hits: readonly Hit[]; tagged: ReadonlySet<string>; terms: SearchTerms },
): TextMatches {
  const gaps = text.gaps(hits);
  const recordsOf = (reason: string): readonly Hit[] =>
    gaps.find((gap) => gap.reason === reason)?.records ?? [];
  for (const hit of recordsOf('unavailable')) chart.unavailable?.set(toHex(hit.recordId), hit);
  const textOnly = new Set(hits.map(({ recordId }) => toHex(recordId)).filter((id) => !tagged.has(id)));
  const opened = openedRecordCache(chart);
  const unreadFiles = text.unreadFiles.map(({ entry: { recordId, compartment }, title, isPartly }) => {
    const record = toHex(recordId);
    return { record, title: title || titleOf(opened.get(record)), period: compartment.period, isPartly };
  });
  return {
    textOnly,
    coverage: { unsearched: recordsOf('unsearched').length, unreadFiles },
    gaps,
    sentences: (records) => text.sentences(records, terms),
    markRows(rows, entries, sentences) {
      const groups = new Map(
        [...entries].map(([record, behind]) => [toHex(record.hit.recordId), [record, ...behind]]),
      );
      return rows.map((row) => {
        const group = groups.get(row.id) ?? [];
        const found =
          group.map((record) => sentences.get(record) ?? []).find(({ length }) => length > 0) ?? [];
        return group.every(({ hit }) => textOnly.has(toHex(hit.recordId)))
          ? { ...row, sentences: found, isTextMatch: true }
          : { ...row, sentences: besideTitle(found, row.read?.head ?? '') };
      });
    },
  };
}

function titleOf(record: OpenedRecord | undefined): Phrase {
  const resource = record && parseRecordResource(record);
  return resource ? headPhrase(displayResource(resource)) : '';
}

/** Leaves out the sentences that only repeat a row's title. */
function besideTitle(sentences: readonly Phrase[], head: Phrase): Phrase[] {
  const title = lettersOf(head);
  return sentences.filter((sentence) => !title.includes(lettersOf(sentence)));
}

const lettersOf = (phrase: Phrase): string => ownTextOf(phrase).replaceAll(/[^\p{L}\p{N}]/gu, '');
