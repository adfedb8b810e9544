import type { Clock } from '#node/services';
import type { TokenBucketRate } from '../options.ts';
import { networkKeys, RateLimiter, type RateLimitResult } from './rate-limits.ts';
import { networkMatcher } from './trusted-networks.ts';

const hourly = (perHour: number, burst: number): TokenBucketRate => ({ perSecond: perHour / 3600, burst });

/**
 * The quota of passphrase checks for each group. Other institutions allow this node HARDENINGS_PER_HOUR, and
 * the four quotas together stay within that in any hour, including bursts. No group can therefore use up
 * another's quota.
 */
export const PASSPHRASE_POOLS = {
  known: hourly(2000, 750),
  trusted: hourly(2000, 750),
  strangers: hourly(2000, 500),
  upgrades: hourly(1000, 1000),
} as const;

/**
 * The quota of one account within the `known` pool, and of one address or network (see `networkKeys`) within
 * the `strangers` pool.
 */
export const PASSPHRASE_SHARES = {
  account: hourly(30, 20),
  address: hourly(120, 60),
  site: hourly(300, 120),
  provider: hourly(600, 200),
} as const;

const LIMITS = { ...PASSPHRASE_POOLS, ...PASSPHRASE_SHARES };
const LOOPBACK = ['127.0.0.0/8', '::1'];

type Charge = readonly [limit: keyof typeof LIMITS, key?: string];

/** Divides this node's quota of passphrase checks at other institutions among its callers. */
export class PassphraseBudget {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #limiters = new Map<keyof typeof LIMITS, RateLimiter>();
  readonly #isTrusted: (ip: string) => boolean;

  /** @param trustedNetworks IP addresses or CIDR ranges; loopback addresses are always trusted */
  constructor(trustedNetworks: readonly string[], clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
    this.#isTrusted = networkMatcher([...LOOPBACK, ...trustedNetworks]);
  }

  /**
   * Takes one check from the first of the caller's pools that has quota left.
   * @param caller.account tag of the approved account whose session or browser cookie came with the request
   */
  take({ ip = '', account }: { ip?: string | undefined; account?: string | undefined }): RateLimitResult {
    const { address, site, provider } = networkKeys(ip);
    const choices: Charge[][] = [];
    if (account !== undefined) choices.push([['known'], ['account', account]]);
    if (this.#isTrusted(ip)) choices.push([['trusted']]);
    choices.push([['strangers'], ['address', address], ['site', site], ['provider', provider]]);
    return this.#takeFirst(choices);
  }

  /** Takes one check for the node's own upgrade of a passphrase that an earlier release stored. */
  takeForUpgrade(): boolean {
    return this.#takeFirst([[['upgrades']]]).admitted;
  }

  /** A refused request uses no tokens and creates no bucket, so a flood cannot fill the limiters' tables. */
  #takeFirst(choices: readonly (readonly Charge[])[]): RateLimitResult {
    const waits = choices.map((charges) =>
      Math.max(...charges.map(([limit, key = limit]) => this.#limiter(limit).waitMs(key))),
    );
    const charges = choices[waits.indexOf(0)];
    if (charges === undefined) return { admitted: false, retryAfterMs: Math.min(...waits) };
    for (const [limit, key = limit] of charges) this.#limiter(limit).take(key);
    return { admitted: true };
  }

  #limiter(limit: keyof typeof LIMITS): RateLimiter {
    const limiter = this.#limiters.get(limit) ?? new RateLimiter(LIMITS[limit], this.#clock);
    this.#limiters.set(limit, limiter);
    return limiter;
  }
}
