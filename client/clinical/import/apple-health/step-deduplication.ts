const MINUTE_MS = 60_000;
const DAY_MINUTES = 1440;
/** Longer ones are sums by hand or of other apps: the steps in them may stand anywhere. */
const WALK_MINUTES_MAX = 60;

/**
 * Who counted in each minute. A phone in the pocket and a watch on the wrist both write the steps of one walk: they are
 * taken from the one that comes first in the export. A byte a minute, only for days with steps.
 */
export class StepSourceByMinute {
  readonly #days = new Map<number, Uint8Array>();
  readonly #sources = new Map<string, number>();

  isCountedBy(source: string, startMs: number, endMs: number): boolean {
    const own = this.#sources.get(source) ?? Math.min(this.#sources.size + 1, 255);
    this.#sources.set(source, own);
    const first = Math.floor(startMs / MINUTE_MS);
    const last = Math.min(Math.floor(endMs / MINUTE_MS), first + DAY_MINUTES);
    const minutes = Array.from({ length: last - first + 1 }, (_, i) => first + i);
    const isOthers = (minute: number): boolean => ![0, own].includes(this.#counterOf(minute));
    const isWalk = minutes.length <= WALK_MINUTES_MAX;
    // Two devices never begin and end together: the middle says whether it is the same walk.
    if (isWalk ? isOthers(Math.floor((first + last) / 2)) : minutes.some(isOthers)) return false;
    for (const minute of minutes) if (this.#counterOf(minute) === 0) this.#mark(minute, own);
    return true;
  }

  #counterOf(minute: number): number {
    return this.#days.get(Math.floor(minute / DAY_MINUTES))?.[minute % DAY_MINUTES] ?? 0;
  }

  #mark(minute: number, source: number): void {
    const day = Math.floor(minute / DAY_MINUTES);
    const minutes = this.#days.get(day) ?? new Uint8Array(DAY_MINUTES);
    minutes[minute % DAY_MINUTES] = source;
    this.#days.set(day, minutes);
  }
}
