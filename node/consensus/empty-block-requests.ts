import { isWithin } from '#consensus/pbft';
import type { ConsensusPorts } from './ports.ts';

/** A wish is heard this often from one member: nobody keeps the others busy with empty blocks. */
const REQUEST_INTERVAL_MS = 60_000;
/** No node has to wait for more than this many blocks above the others' head (`DoubleSignGuard`). */
const AHEAD_MAX = 2;

/**
 * Blocks that a member without its old votes waits for, since it votes again only above them. They are made at once and
 * not at the next heartbeats: until it votes, the network can not spare anybody else.
 */
export class EmptyBlockRequests {
  readonly #ports: ConsensusPorts;
  readonly #heardAtMs = new Map<number, number>();
  #through = 0;

  constructor(ports: ConsensusPorts) {
    this.#ports = ports;
  }

  wish(peer: number, height: number): void {
    const { application, clock } = this.#ports;
    const { height: head } = application.head();
    const [heardAtMs, nowMs] = [this.#heardAtMs.get(peer), clock.now()];
    if (height <= head || height > head + AHEAD_MAX) return;
    if (heardAtMs !== undefined && isWithin(REQUEST_INTERVAL_MS, heardAtMs, nowMs)) return;
    this.#heardAtMs.set(peer, nowMs);
    this.#through = Math.max(this.#through, height);
  }

  /** Is there something to decide, be it an empty block that somebody waits for? */
  hasWork(): boolean {
    const { application } = this.#ports;
    return application.hasWork() || application.head().height < this.#through;
  }
}
