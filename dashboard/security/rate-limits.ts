import { isIPv4, isIPv6 } from 'node:net';
import { ServiceError, type Clock } from '#node/services';
import type { TokenBucketRate } from '../options.ts';

export const BUCKETS_MAX = 10_000;
const OVERFLOW_KEY = '';

interface Bucket {
  tokens: number;
  atMs: number;
}

export type RateLimitResult = { admitted: true } | { admitted: false; retryAfterMs: number };

/**
 * Token buckets by key, in a bounded table. When the table is full, only buckets that have refilled
 * completely are evicted. Further keys share one bucket, so a flood of addresses can neither exhaust memory
 * nor reset anybody's bucket.
 */
export class RateLimiter {
  readonly #rate: TokenBucketRate;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #bucketsMax: number;
  readonly #buckets = new Map<string, Bucket>();
  #sweptAtMs = Number.NEGATIVE_INFINITY;

  constructor(rate: TokenBucketRate, clock: Pick<Clock, 'now'>, bucketsMax = BUCKETS_MAX) {
    this.#rate = rate;
    this.#clock = clock;
    this.#bucketsMax = bucketsMax;
  }

  /** Takes one token of the key's bucket. */
  take(key: string): RateLimitResult {
    const nowMs = this.#clock.now();
    const bucket = this.#bucketOf(key, nowMs);
    this.#refill(bucket, nowMs);
    if (bucket.tokens < 1) return { admitted: false, retryAfterMs: this.#waitMsOf(bucket) };
    bucket.tokens -= 1;
    return { admitted: true };
  }

  /**
   * Like `take`, but throws if the limit is reached.
   * @throws ServiceError `rate-limited`
   */
  enforce(key: string): void {
    const admission = this.take(key);
    if (!admission.admitted) throw new ServiceError('rate-limited', { retryAfterMs: admission.retryAfterMs });
  }

  /** How long the key must wait for a token; 0 when it has one. Takes no token and creates no bucket. */
  waitMs(key: string): number {
    const bucket = this.#buckets.get(key);
    if (bucket === undefined) return 0;
    this.#refill(bucket, this.#clock.now());
    return this.#waitMsOf(bucket);
  }

  get size(): number {
    return this.#buckets.size;
  }

  #waitMsOf({ tokens }: Bucket): number {
    return tokens >= 1 ? 0 : Math.ceil(((1 - tokens) / this.#rate.perSecond) * 1000);
  }

  #bucketOf(key: string, nowMs: number): Bucket {
    const known = this.#buckets.get(key);
    if (known !== undefined) return known;
    let place = key;
    if (this.#buckets.size >= this.#bucketsMax) {
      this.#sweep(nowMs);
      if (this.#buckets.size >= this.#bucketsMax) place = OVERFLOW_KEY;
    }
    const shared = this.#buckets.get(place);
    if (shared !== undefined) return shared;
    const bucket = { tokens: this.#rate.burst, atMs: nowMs };
    this.#buckets.set(place, bucket);
    return bucket;
  }

  #refill(bucket: Bucket, nowMs: number): void {
    const elapsedMs = Math.max(0, nowMs - bucket.atMs);
    bucket.tokens = Math.min(this.#rate.burst, bucket.tokens + (elapsedMs / 1000) * this.#rate.perSecond);
    bucket.atMs = nowMs;
  }

  /** Scans the table at most once a second, regardless of traffic. */
  #sweep(nowMs: number): void {
    if (Math.abs(nowMs - this.#sweptAtMs) < 1000) return;
    this.#sweptAtMs = nowMs;
    for (const [key, bucket] of this.#buckets) {
      this.#refill(bucket, nowMs);
      if (bucket.tokens >= this.#rate.burst) this.#buckets.delete(key);
    }
  }
}

/**
 * An address in `api.trustedNetworks` may represent a whole hospital, so its rate limits are multiplied by
 * this.
 */
export const TRUSTED_RATE_FACTOR = 20;

/** Token buckets by address. */
export class AddressRateLimiter {
  readonly #trusted: RateLimiter;
  readonly #others: RateLimiter;

  constructor({ perSecond, burst }: TokenBucketRate, clock: Pick<Clock, 'now'>) {
    const trusted = { perSecond: perSecond * TRUSTED_RATE_FACTOR, burst: burst * TRUSTED_RATE_FACTOR };
    this.#trusted = new RateLimiter(trusted, clock);
    this.#others = new RateLimiter({ perSecond, burst }, clock);
  }

  /** @throws ServiceError `rate-limited` */
  enforce({ address, isTrusted }: { address: string; isTrusted: boolean }): void {
    (isTrusted ? this.#trusted : this.#others).enforce(address);
  }
}

/** The rate-limit key of an address: the whole IPv4 address, or the /64 prefix for IPv6. */
export function addressKey(address: string | undefined): string {
  if (address === undefined) return 'unknown';
  if (!address.includes(':')) return address.slice(0, 64);
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(address)?.[1];
  if (mapped !== undefined) return mapped;
  if (!isIPv6(address)) return address.slice(0, 64);
  const [head = '', tail] = (address.split('%')[0] ?? '').toLowerCase().split('::');
  const left = head === '' ? [] : head.split(':');
  const right = tail === undefined || tail === '' ? [] : tail.split(':');
  const zeros = tail === undefined ? 0 : Math.max(0, 8 - left.length - right.length);
  const groups = [...left, ...Array.from({ length: zeros }, () => '0'), ...right];
  return `${groups
    .slice(0, 4)
    .map((group) => Number.parseInt(group, 16).toString(16))
    .join(':')}::/64`;
}

/**
 * The key of an address, and keys of the networks around it, since one party may own many addresses: a site is an IPv4 /24
 * or an IPv6 /48, and a provider is an IPv4 /16 or an IPv6 /32. Everything that is not an IP address shares one site.
 */
export function networkKeys(ip: string): { address: string; site: string; provider: string } {
  const address = addressKey(ip);
  const parts = isIPv4(address) || isIPv6(ip) ? address.split(/[.:]/) : [];
  const family = isIPv4(address) ? 'v4' : 'v6';
  const prefix = (length: number): string => [family, ...parts.slice(0, length)].join(' ');
  return { address, site: prefix(3), provider: prefix(2) };
}
