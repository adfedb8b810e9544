/** A team's patients by its sealed roster. Reading it opens no record, so receptionists can. */
import { toHex } from '#crypto';
import type { PatientDetails } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { isEndingSoon } from './care.ts';

export interface RosterRow {
  id: string;
  /** Null if the entry is missing. */
  details: PatientDetails | null;
  untilMs: number | null;
  isEnding: boolean;
}

/** Every patient, by family name, followed by those without a name. The page searches them as she types. */
export async function getRoster(context: WorkerContext, input: { team: string }): Promise<RosterRow[]> {
  const { client, options } = callerOf(context);
  const { entries, missing } = await client.roster.list(parseHexId(input.team), options);
  return [...entries, ...missing].map((row) => ({
    id: toHex(row.patient),
    details:
      'gap' in row
        ? null
        : { family: row.family, given: row.given, birthDate: row.birthDate, number: row.number },
    untilMs: row.untilMs,
    isEnding: isEndingSoon(row),
  }));
}

export function fillRoster(context: WorkerContext, input: { team: string }) {
  const { client, options } = callerOf(context);
  return client.roster.fill(parseHexId(input.team), options);
}
