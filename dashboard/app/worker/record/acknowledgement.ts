/** Who acknowledged a result, and what was said about it. */
import { toHex } from '#crypto';
import { readAcknowledgement, stateKeys } from '#consensus/ledger';
import { commentKeyword, isReplaced, originalOf, type Hit, type OpenedRecord } from '#client/sdk';
import { lookUpPeople } from '../directory.ts';
import type { ChartAccess } from './chart-access.ts';
import { allowingGaps, findHits, openHits } from './find-and-open.ts';

/** Ids are hex. */
interface Act {
  by: string;
  name: string;
  timeMs: number;
}

export interface AcknowledgementView extends Act {
  /** The comments that the reader may open, oldest first. */
  comments: (Act & { record: string; text: string })[];
}

/** @param textOf opens a note's text */
export async function acknowledgementOf(
  chart: ChartAccess,
  hit: Hit,
  textOf: (note: OpenedRecord) => Promise<string>,
): Promise<AcknowledgementView | undefined> {
  const { client, options } = chart;
  const { recordId, timeMs: sinceMs } = originalOf(hit);
  const { get } = await client.read([stateKeys.acknowledgement(recordId)], options);
  const found = readAcknowledgement(get, recordId);
  if (found === undefined) return undefined;
  // A comment follows its result. Without `sinceMs`, the search would fetch the chart's whole log.
  const { hits } = await findHits(chart, { keywords: [commentKeyword(recordId)], sinceMs });
  const notes = await openHits(
    allowingGaps(chart),
    hits.filter((one) => !isReplaced(one)).toSorted((a, b) => a.height - b.height),
  );
  const who = await lookUpPeople(
    client,
    [found.doctor, ...notes.map((note) => originalOf(note.hit).writer)],
    options,
  );
  const actOf = (id: Uint8Array, timeMs: number): Act => ({ by: toHex(id), name: who(id).name, timeMs });
  const comments = await Promise.all(
    notes.map(async (note) => ({
      ...actOf(originalOf(note.hit).writer, originalOf(note.hit).timeMs),
      record: toHex(note.hit.recordId),
      text: await textOf(note),
    })),
  );
  return { ...actOf(found.doctor, found.timeMs), comments };
}
