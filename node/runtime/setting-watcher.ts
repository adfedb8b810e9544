/**
 * Applies the settings that name a file or a port which a node can vote without. One that cannot be used never
 * stops the node: it is reported, and tried again until it works.
 */
import { MINUTE_MS } from '#base';
import type { NodeStatus } from '#node/api';
import type { Clock } from './clock.ts';
import { errorCode, type Logger } from './logger.ts';

/** A setting that works is applied again at this interval, which picks up a renewed file. */
const REFRESH_MS = MINUTE_MS;
const RETRY_MS = 5_000;

export const WATCHED_SETTINGS = [
  'api.tls',
  'monitor.port',
  'openid.clientSecretFile',
  'bucket.secretKeyFile',
] as const;
export type WatchedSetting = (typeof WATCHED_SETTINGS)[number];

export class SettingWatcher {
  readonly #clock: Pick<Clock, 'setTimeout'>;
  readonly #logger: Pick<Logger, 'info' | 'error'>;
  /** The error code of each setting whose last attempt failed. */
  readonly #faults = new Map<WatchedSetting, string>();

  constructor({
    clock,
    logger,
  }: {
    clock: Pick<Clock, 'setTimeout'>;
    logger: Pick<Logger, 'info' | 'error'>;
  }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  get status(): Pick<NodeStatus, 'unusableSettings'> {
    if (this.#faults.size === 0) return {};
    return { unusableSettings: [...this.#faults].map(([setting, code]) => ({ setting, code })) };
  }

  /**
   * Calls `apply` until the result is disposed of, which also aborts its signal. Resolves after the first
   * attempt, whether or not it succeeded.
   */
  async watch(setting: WatchedSetting, apply: (signal: AbortSignal) => Promise<void>): Promise<Disposable> {
    const stopping = new AbortController();
    let cancel: (() => void) | undefined;
    const attempt = async (): Promise<void> => {
      const code = await apply(stopping.signal).then(() => undefined, errorCode);
      if (stopping.signal.aborted) return;
      this.#record(setting, code);
      cancel = this.#clock.setTimeout(() => void attempt(), code === undefined ? REFRESH_MS : RETRY_MS);
    };
    await attempt();
    return {
      [Symbol.dispose]: () => {
        stopping.abort();
        cancel?.();
        this.#faults.delete(setting);
      },
    };
  }

  #record(setting: WatchedSetting, code: string | undefined): void {
    if (code === this.#faults.get(setting)) return;
    if (code === undefined) {
      this.#faults.delete(setting);
      this.#logger.info({ setting }, 'setting-usable');
    } else {
      this.#faults.set(setting, code);
      this.#logger.error({ setting, code }, 'setting-unusable');
    }
  }
}
