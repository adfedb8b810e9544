/** The recall list, with its ids in hex. */
import { toHex } from '#crypto';
import type { RecallProgress, RecallQuery, RecallRow, UncheckedChart } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';

export type RecallInput = Omit<RecallQuery, 'team'> & {
  /** Empty for all of the user's patients. */
  team: string;
  /** Counts the user's requests, so that the same list can be asked for again. */
  run?: number;
};

export type RecallRowView = Omit<RecallRow, 'patient'> & { id: string };
export type UncheckedView = Omit<UncheckedChart, 'patient' | 'grant'> & { id: string; grant?: string };

export interface RecallView extends Pick<RecallProgress, 'done' | 'total'> {
  rows: RecallRowView[];
  unchecked: UncheckedView[];
  /** Set once every patient has been looked at. */
  csv?: string;
}

export async function listRecall(context: WorkerContext, input: RecallInput): Promise<RecallView> {
  const { team, run: _, ...query } = input;
  const list = await context
    .signedIn()
    .client.recall(
      { ...query, team: team === '' ? undefined : parseHexId(team) },
      { signal: context.signal, onPartial: (part) => context.part(viewOf(part)) },
    );
  return { ...viewOf(list), csv: list.csv };
}

const viewOf = ({ rows, unchecked, done, total }: RecallProgress): RecallView => ({
  rows: rows.map(({ patient, ...row }) => ({ ...row, id: toHex(patient) })),
  unchecked: unchecked.map(({ patient, grant, ...chart }) => ({
    ...chart,
    id: toHex(patient),
    ...(grant && { grant: toHex(grant) }),
  })),
  done,
  total,
});
