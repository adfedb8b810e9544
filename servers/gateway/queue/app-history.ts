import { DAY_MS } from '#base';
import { READING_BEHIND_MS_MAX, type FlaggedReading } from '../intake/device-reading.ts';
import { SPARSE_READINGS_MAX } from '../intake/thinning.ts';
import type { QueueDatabase } from './database.ts';
import type { DiskCipher } from './disk-encryption.ts';

/** Maximum readings of one source for one day. As many again are reserved for urgent values and sparse measures. */
const DAY_READINGS_MAX = 100_000;
const ACTIVITY = 'activity';

/** The outcome of a lane's uploads from apps, for the patient's page. */
export interface AppActivity {
  readonly lastReadingMs: number | null;
  readonly skipped: number;
  readonly refusal: string | null;
  /** The readings that were left out of the last upload that had too many, and when it arrived. */
  readonly thinned?: { readonly count: number; readonly timeMs: number };
}

const sentMs = ({ claimedMs, timeMs }: FlaggedReading): number => claimedMs ?? timeMs;
const dayOf = (reading: FlaggedReading): number => Math.floor(sentMs(reading) / DAY_MS);
/**
 * The value is part of a reading's identity, because an app may round two measurements to the same minute. It
 * is rounded, so that a change of the app's units repeats nothing.
 */
const identityOf = (reading: FlaggedReading): string =>
  [reading.code, sentMs(reading) % DAY_MS, ...reading.values.map((value) => value.toFixed(1))].join();

/** Decides whether a reading still fits among a day's `known` identities. */
function roomIn(
  known: ReadonlySet<string>,
  arriving: readonly FlaggedReading[],
  isUrgent: (reading: FlaggedReading) => boolean,
): (reading: FlaggedReading) => boolean {
  if (known.size + arriving.length <= DAY_READINGS_MAX) return () => true;
  const all = new Set([...known, ...arriving.map(identityOf)]);
  const byCode = Map.groupBy(all, (identity) => identity.split(',', 1)[0]);
  const isSparse = ({ code }: FlaggedReading): boolean =>
    (byCode.get(code)?.length ?? 0) <= SPARSE_READINGS_MAX;
  return (reading) => known.size < DAY_READINGS_MAX * (isSparse(reading) || isUrgent(reading) ? 2 : 1);
}

/**
 * Remembers what a lane's apps have sent. Apps have no counters and resend whole days, so there is one sealed
 * row for each source and day, for as long as readings of that day are accepted. Write within a transaction.
 */
export class AppHistory {
  readonly #file: QueueDatabase;
  readonly #lane: string;
  readonly #cipher: DiskCipher;

  constructor(file: QueueDatabase, lane: string, cipher: DiskCipher) {
    this.#file = file;
    this.#lane = lane;
    this.#cipher = cipher;
  }

  /** Remembers these readings. @returns those that are new, and how many found no room */
  add(
    source: string,
    readings: readonly FlaggedReading[],
    nowMs: number,
    isUrgent: (reading: FlaggedReading) => boolean,
  ): { fresh: FlaggedReading[]; overflow: number } {
    this.#file.run('DELETE FROM app_history WHERE lane = ? AND expires < ?', this.#lane, nowMs);
    const fresh: FlaggedReading[] = [];
    let overflow = 0;
    for (const [day, ofDay] of Map.groupBy(readings, dayOf)) {
      const name = `${source}/${day}`;
      const known = new Set(this.#read(name)?.split(' '));
      const before = known.size;
      const hasRoom = roomIn(known, ofDay, isUrgent);
      for (const reading of ofDay) {
        const identity = identityOf(reading);
        if (known.has(identity)) continue;
        if (!hasRoom(reading)) overflow += 1;
        else {
          known.add(identity);
          fresh.push(reading);
        }
      }
      if (known.size > before)
        this.#write(name, [...known].join(' '), (day + 2) * DAY_MS + READING_BEHIND_MS_MAX);
    }
    return { fresh, overflow };
  }

  /** The readings that were never added. */
  unknown(source: string, readings: readonly FlaggedReading[]): FlaggedReading[] {
    return [...Map.groupBy(readings, dayOf)].flatMap(([day, ofDay]) => {
      const known = new Set(this.#read(`${source}/${day}`)?.split(' '));
      return ofDay.filter((reading) => !known.has(identityOf(reading)));
    });
  }

  get activity(): AppActivity {
    const text = this.#read(ACTIVITY);
    return text === undefined
      ? { lastReadingMs: null, skipped: 0, refusal: null }
      : (JSON.parse(text) as AppActivity);
  }

  note(change: Partial<AppActivity>): void {
    const { activity } = this;
    const text = JSON.stringify({ ...activity, ...change });
    if (text !== JSON.stringify(activity)) this.#write(ACTIVITY, text, Number.MAX_SAFE_INTEGER);
  }

  #read(name: string): string | undefined {
    const sql = 'SELECT box FROM app_history WHERE lane = ? AND name = ?';
    const box = this.#file.get(sql, this.#lane, this.#cipher.pseudonym(name))?.['box'];
    // Without a damaged row, an app's repeated readings are taken once more.
    const text = box instanceof Uint8Array ? this.#cipher.tryOpen(`history:${name}`, box) : undefined;
    return typeof text === 'string' ? text : undefined;
  }

  #write(name: string, text: string, expiresMs: number): void {
    const [pseudonym, box] = [this.#cipher.pseudonym(name), this.#cipher.seal(`history:${name}`, text)];
    this.#file.run(
      'INSERT OR REPLACE INTO app_history VALUES (?, ?, ?, ?)',
      this.#lane,
      pseudonym,
      expiresMs,
      box,
    );
  }
}
