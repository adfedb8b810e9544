import type { DashboardLimits } from '../options.ts';

export type StreamLimits = Pick<DashboardLimits, 'streamsMax' | 'streamsPerAccountMax'>;

/** Identifies the quota that a stream uses. Anybody can register, so only approved accounts get their own. */
export interface StreamOwner {
  readonly approvedAccount: string | undefined;
  readonly address: string;
  /** Whether the address is in `api.trustedNetworks`. */
  readonly isTrusted: boolean;
}

/** Limits of the streams that have no approved account: sign-in pages, locked pages and strangers. */
export const anonymousStreamLimits = (streamsMax: number): { total: number; perAddress: number } => ({
  total: Math.ceil(streamsMax / 2),
  perAddress: Math.ceil(streamsMax / 8),
});

/**
 * Counts open event streams. Signed-in and anonymous streams have separate pools, so strangers cannot crowd out staff, and
 * signed-in streams count by account, because a whole hospital may share one address.
 */
export class StreamQuota {
  readonly #limits: StreamLimits;
  readonly #counts = new Map<string, number>();

  constructor(limits: StreamLimits) {
    this.#limits = limits;
  }

  /** Reserves one stream and returns the function that releases it, or undefined if a limit is reached. */
  take(owner: StreamOwner): (() => void) | undefined {
    const pools = this.#poolsOf(owner);
    if (pools.some(([key, max]) => (this.#counts.get(key) ?? 0) >= max)) return undefined;
    const add = (change: number): void => {
      for (const [key] of pools) {
        const count = (this.#counts.get(key) ?? 0) + change;
        if (count === 0) this.#counts.delete(key);
        else this.#counts.set(key, count);
      }
    };
    add(1);
    return () => add(-1);
  }

  #poolsOf({ approvedAccount, address, isTrusted }: StreamOwner): [key: string, max: number][] {
    const { streamsMax, streamsPerAccountMax } = this.#limits;
    if (approvedAccount !== undefined)
      return [
        ['signed-in', streamsMax],
        [`account ${approvedAccount}`, streamsPerAccountMax],
      ];
    const { total, perAddress } = anonymousStreamLimits(streamsMax);
    return [
      ['anonymous', total],
      [`address ${address}`, isTrusted ? total : perAddress],
    ];
  }
}
