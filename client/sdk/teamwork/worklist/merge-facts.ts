/** Takes a merged duplicate off its clinicians' lists. Its teams keep their access, so that a mistake can be undone. */
import { HOUR_MS } from '#base';
import { standing } from '#consensus/ledger';
import { nowOf } from '../../network/environment.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { CareFacts, Clinician } from './care-facts.ts';
import { isDone, readMerge } from '../../records/duplicates/receipts.ts';

export async function withMergeFacts(
  { client, isDoctor }: Clinician,
  duplicate: Uint8Array,
  facts: CareFacts,
  options: CallOptions,
): Promise<CareFacts | undefined> {
  const merge = await followState(client, (get) => readMerge(get, duplicate), options);
  if (merge === undefined) return facts;
  const [[readsDuplicate, readsSurvivor], hasCare, isCopied, isDecided] = await Promise.all([
    followState(
      client,
      (get, block) =>
        [duplicate, merge.current].map((id) => standing(get, id, client.keys.id, block).scope === 'full'),
      options,
    ),
    isDone(client, merge, 'care', options),
    isDone(client, merge, 'readings', options),
    isDone(client, merge, 'decisions', options),
  ]);
  const isMoved = hasCare && isCopied;
  const isHers = isDoctor && readsDuplicate === true;
  const hasBoth = isHers && readsSurvivor === true;
  const unfinished = !(isMoved && isDecided) && {
    merge: { isTask: isMoved ? hasBoth : isHers, canResume: hasBoth && !isMoved },
    // The receipts are written to the survivor, whose changes this clinician may not follow.
    expiresMs: Math.min(facts.expiresMs ?? Infinity, nowOf(client) + HOUR_MS),
  };
  // The nodes send reminders until the duplicate's own notices are closed.
  const isListed =
    !isMoved || facts.notices !== undefined || (facts.own?.status === 'active' && !readsSurvivor);
  if (isListed) return { ...facts, ...unfinished };
  const { writtenMs, erasures, revision } = facts;
  return isDoctor ? { writtenMs, erasures, revision, periods: [], isClosed: true, ...unfinished } : undefined;
}
