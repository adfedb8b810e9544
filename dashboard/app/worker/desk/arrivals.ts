import { sleep } from '#base';
import { toHex } from '#crypto';
import type { ArrivalList } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { admit } from '../team/care.ts';

const POLL_MS = 1_000;
/** Maximum number of polls while waiting for the HL7 server to notice the admission and open the record. */
const POLLS_MAX = 30;

/** `pending` means that the patient is admitted, but the server has not recorded the patient number yet. */
export type ArrivalOutcome = 'recorded' | 'mismatch' | 'pending';

export function listArrivals(context: WorkerContext, { team }: { team: string }): Promise<ArrivalList> {
  const { client, options } = callerOf(context);
  return client.arrivals.list(parseHexId(team), options);
}

/**
 * Admits an arrival by card, and asks the HL7 server to record the patient number, which a receptionist
 * cannot write.
 */
export async function admitArrival(
  context: WorkerContext,
  input: { team: string; arrival: string; card: string },
): Promise<ArrivalOutcome> {
  const { client, options } = callerOf(context);
  const [team, patient] = [parseHexId(input.team), parseHexId(await admit(context, input))];
  // Read the list first, because any mismatch already on it is from an earlier attempt, and the details may
  // have been corrected since.
  const before = await client.arrivals.list(team, options);
  await client.arrivals.confirm({ team, arrival: input.arrival, patient }, options);
  for (let poll = 0; poll < POLLS_MAX; poll += 1) {
    await sleep(POLL_MS);
    const { arrivals, omitted, postedMs } = await client.arrivals.list(team, options);
    const listed = arrivals.find(({ id }) => id === input.arrival);
    if (listed === undefined && postedMs !== null && omitted === 0) return 'recorded';
    if (listed?.mismatched === toHex(patient) && postedMs !== before.postedMs) return 'mismatch';
  }
  return 'pending';
}
