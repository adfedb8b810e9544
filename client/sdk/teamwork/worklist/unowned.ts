/** Finds an institution's patients who are on nobody's worklist. The ledger has these facts, so it needs no keys. */
import { equalBytes } from '#crypto';
import {
  readCare,
  readCustodians,
  readPerson,
  runningPeriods,
  type Get,
  type Moment,
} from '#consensus/ledger';
import { errorFor } from '#node/api';
import { chunks, uniqueIds } from '../../network/collections.ts';
import { nowOf } from '../../network/environment.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { caredUntilMs, hasKeyHolder, hasOwnDoctor } from '../teams/last-care.ts';
import type { TeamworkClient } from '../teamwork-client.ts';

/** The number of patients whose facts are read together. It limits the proofs held in memory. */
const BATCH_PATIENTS = 256;
/** In the order of the list: first those who may believe that somebody reads their results. */
const REASONS = ['no-keys', 'inactive', 'no-doctor', 'no-care'] as const;

/** A patient whose results or messages reach no clinician of her own. */
export interface UnownedPatient {
  readonly patient: Uint8Array;
  /**
   * `no-keys`: her doctor was never given her keys, or has lost them. `inactive`: her doctors and her teams' clinicians are
   * suspended or have left. `no-doctor`: a team reads her results, but no doctor of her own answers her messages and the
   * requests for her record. `no-care`: she has no doctor and no team.
   */
  readonly reason: 'no-keys' | 'inactive' | 'no-doctor' | 'no-care';
}

export async function listUnowned(client: TeamworkClient, options: CallOptions): Promise<UnownedPatient[]> {
  const me = await client.people.myself(options);
  if (me?.role !== 'administrator')
    throw errorFor('not-permitted', { what: 'only an administrator can list these patients' });
  const ids = uniqueIds((await client.people.listedIds([me.home], ['patient'], options)).entries);
  const found: UnownedPatient[] = [];
  let done = 0;
  for (const batch of chunks(ids, BATCH_PATIENTS)) {
    const read = (get: Get, block: Moment): UnownedPatient[] => {
      // An idle network produces no blocks, so the clock decides whether care has expired.
      const now = { ...block, timeMs: Math.max(block.timeMs, nowOf(client)) };
      return batch.flatMap((patient) => {
        const reason = isCurrent(get, patient, me.home) && reasonFor(get, patient, now);
        return reason ? { patient, reason } : [];
      });
    };
    found.push(...(await followState(client, read, options)));
    options.onProgress?.({ what: 'read', done: (done += batch.length), total: ids.length });
  }
  return found.toSorted((a, b) => REASONS.indexOf(a.reason) - REASONS.indexOf(b.reason));
}

/** Whether she is still this institution's patient, with an open record. */
function isCurrent(get: Get, patient: Uint8Array, home: Uint8Array): boolean {
  const person = readPerson(get, patient);
  return (
    readCare(get, patient).closure === null &&
    (person?.status === 'active' || person?.status === 'suspended') &&
    equalBytes(person.home, home)
  );
}

function reasonFor(get: Get, patient: Uint8Array, now: Moment): UnownedPatient['reason'] | undefined {
  if (hasOwnDoctor(get, patient, now)) return undefined;
  if (hasKeyHolder(get, patient, now)) return 'no-doctor';
  if (caredUntilMs(get, patient, now) > 0) return 'no-keys';
  const hasTeam = runningPeriods(readCare(get, patient), now.timeMs).some(({ scope }) => scope === 'full');
  return hasTeam || readCustodians(get, patient).length > 0 ? 'inactive' : 'no-care';
}
