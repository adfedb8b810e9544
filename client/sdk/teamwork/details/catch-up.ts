/** Finds the patients with new notes about their details, for a started client. Loaded on demand. */
import { HOUR_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { standing, STATE } from '#consensus/ledger';
import { chunks } from '../../network/collections.ts';
import { nowOf } from '../../network/environment.ts';
import type { ChangeCursor } from '../../network/ledger/changes.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import { loadCachedView, saveCachedView } from '../../reading/cache/view-cache.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { currentCareIndex } from '../worklist/care-index.ts';

const VIEW = 'details 1';
const BATCH_PATIENTS = 256;

/** How far this person's clients have looked. It is saved, so that a change on Friday evening is found on Monday. */
interface Position {
  cursor?: ChangeCursor;
  /** The notes up to this block were seen. */
  height: number;
  /** The hex ids of the patients to try again. */
  unfinished: string[];
  savedMs: number;
}

/**
 * Runs `details.sync` for each patient who needs it, and returns whether all are done.
 * @param watchers the doctor and her teams; `family` are a patient and her wards
 */
export async function catchUpDetails(
  client: TeamworkClient,
  { watchers, family }: Record<'watchers' | 'family', readonly Uint8Array[]>,
  height: number,
  options: CallOptions,
): Promise<boolean> {
  if (watchers.length === 0) return (await syncAll(client, family, 0, options)).length === 0;
  const position = (await loadCachedView<Position>(client, VIEW)) ?? {
    height: 0,
    unfinished: [],
    savedMs: 0,
  };
  const { patients, cursor } = await client.changes.patients({ watchers, since: position.cursor }, options);
  const listed = patients ?? (await currentCareIndex(client, options)).patients.map(({ id }) => fromHex(id));
  const unfinished = new Set([
    ...(await syncAll(
      client,
      position.unfinished.map((id) => fromHex(id)),
      0,
      options,
    )),
    ...(await syncAll(client, listed, patients ? position.height : 0, options)),
  ]);
  Object.assign(position, { cursor, height, unfinished: [...unfinished] });
  if (nowOf(client) >= position.savedMs + HOUR_MS) {
    position.savedMs = nowOf(client);
    saveCachedView(client, VIEW, position, { isOnDevice: true });
  }
  return unfinished.size === 0;
}

/** Returns the hex ids of the patients who are not done. */
async function syncAll(
  client: TeamworkClient,
  patients: readonly Uint8Array[],
  afterHeight: number,
  options: CallOptions,
): Promise<string[]> {
  const unfinished: string[] = [];
  for (const batch of chunks(patients, BATCH_PATIENTS)) {
    const due = await followState(
      client,
      (get, block) =>
        batch.filter(
          (patient) =>
            (STATE.details.read(get, patient)?.notes.at(-1)?.height ?? 0) > afterHeight &&
            standing(get, patient, client.keys.id, block).acts.has('read'),
        ),
      options,
    );
    for (const patient of due) {
      const outcome = await client.details.sync(patient, options).catch(tolerateFailure(options));
      if (outcome === undefined || !client.details.isSynced(patient)) unfinished.push(toHex(patient));
    }
  }
  return unfinished;
}
