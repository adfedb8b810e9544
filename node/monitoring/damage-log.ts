import { join } from 'node:path';
import * as z from 'zod/mini';
import { DAY_MS, MINUTE_MS } from '#base';
import { DAMAGED_PARTS, type Damage } from '#storage';
import { tryReadJson, writeJson } from '../runtime/json-file.ts';
import type { Logger } from '../runtime/logger.ts';

const FILE = 'damage.json';
const ENTRIES_PER_PART_MAX = 16;
/** How long damage is still reported after its repair: a disk that has damaged one file will probably damage more. */
const REPORTED_MS = 7 * DAY_MS;
/** A node that needs more repairs than this within the window stops instead of restarting. */
const RESTARTS_MAX = 8;
const RESTART_WINDOW_MS = 10 * MINUTE_MS;

const entrySchema = z.object({
  part: z.enum(DAMAGED_PARTS),
  file: z.string(),
  place: z.string(),
  foundAtMs: z.int(),
  /** Whether the part was rebuilt, or set aside to be fetched from the other members. */
  isHandled: z.boolean(),
});
export type DamageEntry = z.infer<typeof entrySchema>;

const isRepairedAtStart = ({ part }: Damage): boolean => part !== 'chain' && part !== 'records';

/**
 * A persistent log of the damage that a node has found on its disk. It tells the next start what to rebuild.
 */
export class DamageLog {
  readonly #file: string;
  readonly #now: () => number;
  readonly #logger: Logger | undefined;
  #entries: DamageEntry[];
  #isSaved = true;
  #onRebuildNeeded: ((damage: Damage) => void) | undefined;

  constructor(dataDir: string, logger?: Logger, now: () => number = Date.now) {
    this.#file = join(dataDir, FILE);
    this.#now = now;
    this.#logger = logger;
    this.#entries = tryReadJson(this.#file, z.array(entrySchema)) ?? [];
  }

  /** Damage that is unhandled or recent, newest first. */
  entries(): DamageEntry[] {
    const sinceMs = this.#now() - REPORTED_MS;
    return this.#entries.filter(({ isHandled, foundAtMs }) => !isHandled || foundAtMs > sinceMs);
  }

  isPending(part: Damage['part']): boolean {
    return this.#entries.some((entry) => entry.part === part && !entry.isHandled);
  }

  /**
   * Whether a restart would repair something. False if the log could not be saved or keeps growing, since the
   * node would then restart forever.
   */
  get isRestartUseful(): boolean {
    const sinceMs = this.#now() - RESTART_WINDOW_MS;
    const recent = this.#entries.filter((entry) => isRepairedAtStart(entry) && entry.foundAtMs > sinceMs);
    return this.#isSaved && recent.length <= RESTARTS_MAX && recent.some(({ isHandled }) => !isHandled);
  }

  onRebuildNeeded(listener: (damage: Damage) => void): void {
    this.#onRebuildNeeded = listener;
  }

  /** Never throws. Further damage to a part that awaits its repair is not recorded. */
  readonly report = (damage: Damage): void => {
    const { part } = damage;
    if (this.isPending(part)) return;
    const logger = this.#logger;
    if (logger) logger.error({ ...damage }, 'damage-found');
    const isHandled = part === 'records';
    // Replace any earlier entry for the same pack, because every read of a damaged pack reports it again.
    const others = this.entries().filter(({ file }) => part !== 'records' || file !== damage.file);
    const all = [{ ...damage, foundAtMs: this.#now(), isHandled }, ...others];
    const oldest = all.filter((entry) => entry.part === part)[ENTRIES_PER_PART_MAX];
    this.#save(all.filter((entry) => entry !== oldest));
    if (isRepairedAtStart(damage)) this.#onRebuildNeeded?.(damage);
  };

  repaired(part: Damage['part']): void {
    if (!this.isPending(part)) return;
    const logger = this.#logger;
    if (logger) logger.warn({ part }, 'damage-repaired');
    this.#save(this.#entries.map((entry) => (entry.part === part ? { ...entry, isHandled: true } : entry)));
  }

  #save(entries: DamageEntry[]): void {
    this.#entries = entries;
    try {
      writeJson(this.#file, entries);
      this.#isSaved = true;
    } catch {
      this.#isSaved = false;
    }
  }
}
