/** Finds out which members refuse to store records, from their answers to real requests and to a probe. */
import { toHex } from '#crypto';
import { NetworkError } from '../network/network-error.ts';
import type { NodeId } from '../network/network.ts';
import { BackgroundTask } from '../runtime/background-task.ts';
import type { Clock } from '../runtime/clock.ts';

const INTERVAL_MS = 5_000;
/**
 * The number of successful probes needed to clear a refusal of a real request. One is not enough, because the
 * probe may not meet the same fault.
 */
const REAL_REFUSAL_PROBES = 6;
/**
 * Error codes that indicate a fault in the member. Others, such as `malformed` or `block-erased`, depend on
 * the request, which a user controls.
 */
const MEMBER_FAULTS: ReadonlySet<string> = new Set([
  'disk-full',
  'write-failed',
  'read-failed',
  'internal',
  'receipt-refused',
  'timeout',
]);

interface Refusal {
  readonly code: string;
  /** Whether the probe detects this fault, and so also shows when it ends. */
  readonly isProbed: boolean;
  passedProbes: number;
}

export interface HolderProbeInit {
  readonly connected: () => readonly NodeId[];
  /**
   * Sends a member an empty store request. Every release accepts it, and refuses it when its disk is full.
   */
  readonly ask: (node: NodeId, signal: AbortSignal) => Promise<unknown>;
  readonly clock: Pick<Clock, 'setTimeout'>;
}

export class HolderProbe {
  readonly #init: HolderProbeInit;
  readonly #task: BackgroundTask;
  /** Keyed by node id (hex). */
  readonly #refusals = new Map<string, Refusal>();
  /** Members that have stored a record since the last round of probes, and so need no probe. */
  readonly #working = new Set<string>();

  constructor(init: HolderProbeInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
  }

  /** The error code with which a member refuses; undefined if it stores records, or nothing is known. */
  refusalOf(node: NodeId): string | undefined {
    return this.#refusals.get(toHex(node))?.code;
  }

  /** Called with the outcome of each real request to a holder. */
  readonly observe = (node: NodeId, error?: unknown): void => {
    const [id, code] = [toHex(node), faultOf(error)];
    if (error === undefined) {
      this.#refusals.delete(id);
      this.#working.add(id);
    } else if (code !== undefined) {
      const isProbed = code === 'disk-full' || this.#refusals.get(id)?.isProbed === true;
      this.#refusals.set(id, { code, isProbed, passedProbes: 0 });
      this.#working.delete(id);
    }
  };

  start(): void {
    this.#task.schedule(INTERVAL_MS, async () => {
      await this.probe();
      this.start();
    });
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  async probe(): Promise<void> {
    const due = this.#init.connected().filter((node) => !this.#working.has(toHex(node)));
    this.#working.clear();
    await Promise.all(due.map((node) => this.#probe(node)));
  }

  async #probe(node: NodeId): Promise<void> {
    const id = toHex(node);
    const before = this.#refusals.get(id);
    try {
      await this.#init.ask(node, this.#task.deadline(INTERVAL_MS));
      if (before === undefined || this.#refusals.get(id) !== before) return;
      if (before.isProbed || ++before.passedProbes > REAL_REFUSAL_PROBES) this.#refusals.delete(id);
    } catch (error) {
      const code = faultOf(error);
      // A slow answer is not a refusal, and consensus notices a member that has stopped answering.
      if (code !== undefined && code !== 'timeout')
        this.#refusals.set(id, { code, isProbed: true, passedProbes: 0 });
    }
  }
}

function faultOf(error: unknown): string | undefined {
  const code = error instanceof NetworkError ? (error.remoteCode ?? error.code) : undefined;
  return code !== undefined && MEMBER_FAULTS.has(code) ? code : undefined;
}
