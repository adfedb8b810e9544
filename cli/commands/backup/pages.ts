/** A continuous backup keeps the state's pages, so that a restore need not rebuild them from the whole chain. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes } from '#crypto';
import { decodeBlock } from '#consensus';
import { StoredStates, type Get } from '#consensus/ledger';
import { StateStore } from '#node/ledger/state-store.ts';
import { createTimeSlicer, systemClock } from '#node/runtime/clock.ts';
import {
  damageBehind,
  DamageError,
  openLedgerReader,
  openStatePages,
  PAGES_FILE,
  StorageError,
  type Damage,
  type LedgerReader,
} from '#storage';
import type { ProgressContext } from '../../terminal/progress.ts';
import { pageSteps, runSteps } from '../check/damage.ts';

/** A backup without pages gains them over many updates, so that none of them is late. */
const UPDATE_MS_MAX = 30_000;

export const discardPages = (directory: string): void => rmSync(join(directory, PAGES_FILE), { force: true });

/**
 * Advances the pages of a closed ledger. If it meets damage, it discards them and returns the damage.
 * @param read called with the state that the pages have reached
 */
export async function advancePages(
  directory: string,
  { signal }: ProgressContext,
  read: (ledger: LedgerReader, get: Get) => void,
): Promise<Damage | undefined> {
  try {
    using resources = new DisposableStack();
    const store = resources.use(openLedgerReader(directory, { isAtRest: true }));
    const pages = resources.adopt(openStatePages(directory), (it) => it.close());
    const [endMs, pause] = [performance.now() + UPDATE_MS_MAX, createTimeSlicer(systemClock)];
    let { saved } = pages;
    const states = new StateStore({ store, pages, limits: { heldBytesMax: 0 } });
    for (const _ of states.storeAll()) {
      // Stop only after a save, since unsaved work would be repeated.
      if (pages.saved !== saved && performance.now() > endMs) break;
      ({ saved } = pages);
      await pause();
      signal?.throwIfAborted();
    }
    const { stored } = states;
    read(store, (key) => stored.get(key));
    return undefined;
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    // This includes a full disk, whose space the records need more.
    discardPages(directory);
    return damageBehind(error);
  }
}

/** Reads every page of a closed ledger, and discards them all if one is damaged or their root is not the chain's. */
export async function discardDamagedPages(
  directory: string,
  work: ProgressContext,
): Promise<Damage | undefined> {
  if (!existsSync(join(directory, PAGES_FILE))) return undefined;
  const damage = await runSteps(verificationSteps(directory), work);
  if (damage) discardPages(directory);
  return damage;
}

function* verificationSteps(directory: string): Generator<string> {
  yield* pageSteps(directory);
  using resources = new DisposableStack();
  const pages = resources.adopt(openStatePages(directory, PAGES_FILE, { isReadOnly: true }), (it) =>
    it.close(),
  );
  const { height, name } = pages.saved;
  if (height === 0) return;
  const found = resources.use(openLedgerReader(directory, { isAtRest: true })).blockAt(height);
  const { root } = new StoredStates(pages, name, 0).stored;
  if (!found || !equalBytes(root, decodeBlock(found.block).header.stateRoot))
    throw new DamageError({ part: 'state', file: join(directory, PAGES_FILE), place: 'root' });
}
