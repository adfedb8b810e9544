/** Reads a patient's committed generations and supplements from the ledger, and opens them for this client. */
import {
  equalBytes,
  fitsCommitment,
  openKeyBox,
  toHex,
  type CID,
  type Scope,
  type SealKeyPair,
} from '#crypto';
import {
  coversBox,
  isPersonalBox,
  KEYRING_PLACES,
  mayUnlockOwnBox,
  readGeneration,
  readGenerations,
  readKeyringEntries,
  readKitSerial,
  readLockedBoxes,
  readPerson,
  readRestartHeight,
  stateKeys,
  type Generations,
  type Get,
  type LockedBox,
  type UnlockRight,
} from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { viewOf } from '../../network/ledger/proven-view.ts';
import type { BoxUnlocker } from '../team-keys/box-unlocker.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { openGenerationChain, type GenerationChain, type LedgerGeneration } from './generation-chain.ts';
import { decryptSupplement, type AuthoredSupplement } from './supplements.ts';
import { fetchIfStored } from './stored-block.ts';
import type { KeyringCache } from '../../network/offline/offline-store.ts';

export interface LoadedGenerations extends GenerationChain {
  readonly generations: Generations;
  /** The serials of the generations since the patient's last key restart that could not be opened. */
  readonly lacking: readonly number[];
  readonly supplements: readonly AuthoredSupplement[];
  /** The errors for boxes or supplements that could not be used. */
  readonly faults: readonly ClientError[];
  /** True if this reader is suspended, and may be able to open more after reinstatement. */
  readonly isSuspended: boolean;
}

interface LoadInit {
  readonly patient: Uint8Array;
  readonly generations: Generations;
  /** Proves `keyringKeys` and `generationKeys`. */
  readonly get: Get;
  readonly seal: SealKeyPair;
  readonly scope: Scope;
  /** The boxes with two locks to open where this person has no personal box. */
  readonly rights: readonly UnlockRight[];
  readonly unlocker: BoxUnlocker;
  /** Secrets that this client has already, by serial. */
  readonly known: ReadonlyMap<number, Uint8Array>;
}

function serialsOf(get: Get, patient: Uint8Array, { firstSerial }: Generations): number[] {
  return Array.from({ length: readKitSerial(get, patient) - firstSerial + 1 }, (_, i) => firstSerial + i);
}

/** The state keys that loading reads after `keyringKeys`, which `get` proves. */
export function generationKeys(get: Get, patient: Uint8Array, holder: Uint8Array): Uint8Array[] {
  const generations = readGenerations(get, patient);
  if (generations === undefined) return [];
  return [
    ...serialsOf(get, patient, generations).map((serial) => stateKeys.generation(patient, serial)),
    ...(generations.firstSerial > 0 ? KEYRING_PLACES : []).map((place) =>
      stateKeys.earlierKeyring(patient, holder, place),
    ),
  ];
}

/** The boxes of one generation for one reader: later ones first, then the starter's. Boxes from before a restart do not count. */
export function boxLinks(get: Get, generation: LedgerGeneration, reader: Uint8Array): CID[] {
  const { patient, serial, entries, height } = generation;
  const boxes = [
    ...readKeyringEntries(get, patient, reader).filter(({ kitSerial }) => kitSerial === serial),
    ...entries.flatMap(({ recipient, box }) => (equalBytes(recipient, reader) ? { box, height } : [])),
  ];
  const counted = boxes.filter((box) => box.height >= readRestartHeight(get, patient));
  return [...new Map(counted.map(({ box }) => [box.toString(), box])).values()];
}

export async function loadGenerations(
  connection: Connection,
  { patient, generations, get, seal, known, scope, rights, unlocker }: LoadInit,
  options: CallOptions,
): Promise<LoadedGenerations> {
  const { chainId, keys, state } = connection;
  const faults: ClientError[] = [];
  // A doctor's device caches opened keys, because a doctor has hundreds of patients.
  const cache = equalBytes(patient, keys.id) ? undefined : await connection.keptKeyrings?.();

  const openOwn = async (
    generation: LedgerGeneration,
    links: readonly CID[],
  ): Promise<Uint8Array | undefined> => {
    for (const link of links) {
      const box = await fetchIfStored(connection, link, options);
      const secret =
        box instanceof ClientError ? undefined : await openKeyBox(generation, { id: keys.id, seal }, box);
      if (secret !== undefined) return secret;
      faults.push(box instanceof ClientError ? box : errorFor('keyring-shut'));
    }
    return undefined;
  };
  const openLocked = async (
    generation: LedgerGeneration,
    isAllowed: (box: LockedBox) => boolean,
  ): Promise<Uint8Array | undefined> => {
    const proven = await state.read([stateKeys.lockedBoxes(patient, generation.serial)], options);
    const { boxes, requesters } = readLockedBoxes(proven.get, patient, generation.serial);
    for (const [position, box] of [...boxes.entries()].toReversed()) {
      const secret = isAllowed(box) && (await unlocker.open(generation, box, position, options));
      if (secret instanceof ClientError) faults.push(secret);
      else if (secret) {
        // A first opening adds a requester. A write that learned this from its next proof would need that proof twice.
        if (viewOf(options)?.writesFor && !requesters.some(({ person }) => equalBytes(person, keys.id)))
          state.views.invalidate(patient);
        return secret;
      }
    }
    return undefined;
  };
  const isCovered = (box: LockedBox): boolean =>
    !isPersonalBox(box, patient) && rights.some((right) => coversBox(right, box));
  const wasEverReader = scope === 'full' && readKeyringEntries(get, patient, keys.id).length > 0;
  let own: { mayUnlock: boolean; isSuspended: boolean } | undefined;
  /** A generation that began while this reader was suspended has a box with two locks for the reader. */
  const openSuspended = async (generation: LedgerGeneration): Promise<Uint8Array | undefined> => {
    own ??= await followState(
      state,
      (more, moment) => ({
        mayUnlock: mayUnlockOwnBox(more, patient, keys.id, moment),
        isSuspended: readPerson(more, keys.id)?.status === 'suspended',
      }),
      options,
    );
    if (!own.mayUnlock) return undefined;
    try {
      return await openLocked(generation, (box) => isPersonalBox(box, keys.id));
    } catch (error) {
      // Personal boxes need no node, so they must still open when too few nodes respond.
      if (!(error instanceof ClientError) || error.code === 'aborted') throw error;
      faults.push(error);
      return undefined;
    }
  };
  const openBox = async (generation: LedgerGeneration): Promise<Uint8Array | undefined> => {
    const links = scope === 'full' ? boxLinks(get, generation, keys.id) : [];
    const isSinceRestart = generation.height >= readRestartHeight(get, patient);
    const mayUnlock = isSinceRestart && rights.length > 0;
    const wasOmitted = isSinceRestart && wasEverReader && links.length === 0;
    if (links.length === 0 && !mayUnlock && !wasOmitted) return undefined;
    const name = `generation/${toHex(generation.commitments[scope])}`;
    const cached = await cache?.get(name, { patient, scope });
    if (cached !== undefined && fitsCommitment(generation, scope, cached)) return cached;
    const secret =
      (await openOwn(generation, links)) ??
      (mayUnlock ? await openLocked(generation, isCovered) : undefined) ??
      (wasOmitted ? await openSuspended(generation) : undefined);
    if (secret !== undefined) void cache?.keep(name, secret.slice(), { patient, scope });
    return secret;
  };
  const all = serialsOf(get, patient, generations).flatMap((serial) => {
    const entry = readGeneration(get, patient, serial);
    return entry ? { ...entry, chainId, patient, serial } : [];
  });
  const chain = await openGenerationChain(all, scope, known, openBox);

  const supplements = await loadSupplements(connection, { generations, held: chain.held, cache }, options);
  const held = new Set(chain.held.map(({ serial }) => serial));
  const lacking = all.flatMap(({ serial, height }) =>
    held.has(serial) || height < readRestartHeight(get, patient) ? [] : serial,
  );
  return {
    ...chain,
    generations,
    lacking,
    supplements: supplements.opened,
    faults: [...faults, ...supplements.faults],
    isSuspended: own?.isSuspended === true,
  };
}

async function loadSupplements(
  connection: Connection,
  {
    generations,
    held,
    cache,
  }: Pick<LoadedGenerations, 'generations' | 'held'> & { readonly cache: KeyringCache | undefined },
  options: CallOptions,
): Promise<{ opened: AuthoredSupplement[]; faults: ClientError[] }> {
  const faults: ClientError[] = [];
  const supplements = await Promise.all(
    generations.supplements.map(async ({ author, serial, block: link }): Promise<AuthoredSupplement[]> => {
      const generation = held.find((one) => one.serial === serial);
      if (generation === undefined) return [];
      const cached = await cache?.get(link.toString());
      const block = cached ?? (await fetchIfStored(connection, link, options));
      if (block instanceof ClientError) {
        faults.push(block);
        return [];
      }
      if (cached === undefined) void cache?.keep(link.toString(), block);
      const supplement = decryptSupplement(generation, block);
      return supplement ? [{ ...supplement, author }] : [];
    }),
  );
  return { opened: supplements.flat(), faults };
}
