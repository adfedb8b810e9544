import { enrolmentDirectory, enrolmentFileStamp, enrolmentNames } from './folders.ts';
import { GatewayError } from '../gateway-error.ts';
import type { GatewayEnrolment } from './enrolment-file.ts';

/** Stored instead of a file stamp for an enrolment that was left out because the gateway is full. */
const FULL = 'full';

export interface EnrolmentWatcherInit {
  /** The gateway's directory. */
  readonly directory: string;
  readonly enrolmentsMax: number;
  readonly open: (name: string) => Promise<GatewayEnrolment>;
  /** The names of the enrolments that the gateway serves. */
  readonly served: () => ReadonlySet<string>;
  /** @throws GatewayError if the enrolment is incompatible with the others */
  readonly take: (enrolment: GatewayEnrolment) => void;
  /** The enrolments that failed to open when the gateway started. */
  readonly leftOut: readonly string[];
  readonly onLeftOut: (name: string, error: unknown) => void;
}

/**
 * Picks up enrolments that are added while a gateway runs. One that fails to open is reported once, does not
 * block the others, and is tried again when its file changes.
 */
export class EnrolmentWatcher {
  readonly #init: EnrolmentWatcherInit;
  readonly #leftOut: Map<string, string | null>;
  #looking: Promise<void> | undefined;
  #isEnded = false;

  constructor(init: EnrolmentWatcherInit) {
    this.#init = init;
    this.#leftOut = new Map(init.leftOut.map((name) => [name, this.#stampOf(name)]));
  }

  /** The enrolments that exist on disk but are not served. */
  get leftOut(): readonly string[] {
    return [...this.#leftOut.keys()];
  }

  /** Scans once. Concurrent callers wait for the same scan. */
  async scan(): Promise<void> {
    this.#looking ??= this.#look().finally(() => {
      this.#looking = undefined;
    });
    await this.#looking;
  }

  /** Resolves when the current scan has ended. No enrolment is added afterwards. */
  async stop(): Promise<void> {
    this.#isEnded = true;
    await this.#looking;
  }

  async #look(): Promise<void> {
    const { directory, served } = this.#init;
    const names = enrolmentNames(directory);
    for (const name of this.#leftOut.keys()) if (!names.includes(name)) this.#leftOut.delete(name);
    for (const name of names) if (!this.#isEnded && !served().has(name)) await this.#tryOne(name);
  }

  async #tryOne(name: string): Promise<void> {
    const { enrolmentsMax, open, served, take, onLeftOut } = this.#init;
    const isFull = served().size >= enrolmentsMax;
    const stamp = isFull ? FULL : this.#stampOf(name);
    if (this.#leftOut.has(name) && this.#leftOut.get(name) === stamp) return;
    try {
      if (isFull) throw new GatewayError('sources-full', { enrolmentsMax });
      const enrolment = await open(name);
      if (this.#isEnded) return;
      take(enrolment);
      this.#leftOut.delete(name);
    } catch (error) {
      this.#leftOut.set(name, stamp);
      onLeftOut(name, error);
    }
  }

  #stampOf(name: string): string | null {
    return enrolmentFileStamp(enrolmentDirectory(this.#init.directory, name));
  }
}
