import { decode, encode } from '#crypto';
import { asArray, asInteger } from '#consensus';
import { outlineOf, type LedgerState, type Outline, type SetChange } from '#consensus/ledger';
import { setChangesField } from '#node/api';
import type { Clock } from '../runtime/clock.ts';

export const SNAPSHOT_PROTOCOL = '/phr/state/1.0.0';
export const SNAPSHOT_REQUEST_BYTES_MAX = 32;
/** What a piece weighs at most, which is about its bytes: it is made and checked in some hundredths of a second. */
export const SNAPSHOT_PIECE_WEIGHT_MAX = 256 * 1024;
export const SNAPSHOT_PIECES_MAX = 200_000;
export const SNAPSHOT_RESPONSE_BYTES_MAX = 16 * 1024 * 1024;
/** A younger and smaller ledger is had from its blocks within seconds. */
const HEIGHT_MIN = 4_096;
const WEIGHT_MIN = 4 * 1024 * 1024;
/** Whoever asks next within this time gets the same state. */
const OFFERED_MS = 60_000;
/** Each that is kept holds the disk back from what changed since. */
const OFFERS_MAX = 3;
/** Kept so long after it was last asked for. */
const KEPT_MS = 60_000;

interface ServedSnapshot {
  /** In memory, and with it its pages on the disk. */
  readonly state: LedgerState;
  readonly rows: Outline['rows'];
  readonly bytes: Uint8Array;
  readonly atMs: number;
  askedAtMs: number;
}

export interface SnapshotServerInit {
  readonly application: {
    readonly state: LedgerState;
    readonly height: number;
    blockAt(height: number): { block: Uint8Array; certificate: Uint8Array } | undefined;
    changes(): readonly SetChange[];
  };
  readonly clock: Clock;
  readonly limits?: {
    readonly heightMin: number;
    readonly weightMin: number;
    readonly pieceWeightMax: number;
  };
}

const LIMITS = { heightMin: HEIGHT_MIN, weightMin: WEIGHT_MIN, pieceWeightMax: SNAPSHOT_PIECE_WEIGHT_MAX };

/** Gives members that have no ledger, or an old one, the state after the newest block, piece by piece, while blocks go on. */
export class SnapshotServer {
  readonly #init: SnapshotServerInit;
  readonly #limits: typeof LIMITS;
  /** By height. */
  readonly #offers = new Map<number, ServedSnapshot>();
  #cancel: (() => void) | undefined;

  constructor(init: SnapshotServerInit) {
    this.#init = init;
    this.#limits = init.limits ?? LIMITS;
  }

  stop(): void {
    this.#cancel?.();
    this.#offers.clear();
  }

  /**
   * To `[]` block, certificate, changes of the validators, and outline of the state after it, or null from a small ledger; to
   * height and number of a piece its rows, or null when that state is not kept any more. @throws ConsensusError, CryptoError
   */
  answer(request: Uint8Array): Uint8Array {
    const asked = asArray(decode(request, SNAPSHOT_REQUEST_BYTES_MAX), 0, 2, 'state request');
    if (asked.length === 0) return this.#offer()?.bytes ?? encode(null);
    const [height, piece] = asked.map((one) => asInteger(one, 0, Number.MAX_SAFE_INTEGER, 'state piece'));
    const offer = this.#offers.get(height ?? 0);
    const rows = offer?.rows[piece ?? 0];
    if (offer === undefined || rows === undefined) return encode(null);
    offer.askedAtMs = this.#init.clock.now();
    return encode(rows().flat());
  }

  #offer(): ServedSnapshot | undefined {
    const { application, clock } = this.#init;
    const nowMs = clock.now();
    const newest = [...this.#offers.values()].at(-1);
    if (newest && (this.#offers.size >= OFFERS_MAX || nowMs < newest.atMs + OFFERED_MS)) return newest;
    const { state, height } = application;
    const isSmall = height < this.#limits.heightMin && (state.tree?.weight ?? 0) < this.#limits.weightMin;
    const head = isSmall ? undefined : application.blockAt(height);
    if (head === undefined) return undefined;
    const { nodes, rows } = outlineOf(state, this.#limits.pieceWeightMax);
    const bytes = encode([head.block, head.certificate, setChangesField(application.changes()), nodes]);
    const offer = { state, rows, bytes, atMs: nowMs, askedAtMs: nowMs };
    this.#offers.set(height, offer);
    this.#cancel ??= clock.setTimeout(() => this.#forget(), KEPT_MS);
    return offer;
  }

  #forget(): void {
    const { clock } = this.#init;
    for (const [height, { askedAtMs }] of this.#offers)
      if (clock.now() >= askedAtMs + KEPT_MS) this.#offers.delete(height);
    this.#cancel = this.#offers.size === 0 ? undefined : clock.setTimeout(() => this.#forget(), KEPT_MS);
  }
}
