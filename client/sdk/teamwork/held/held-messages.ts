import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { RosterEntries } from '../teams/roster-entries.ts';
import type { HeldNotes, HeldNotesInit } from './held-notes.ts';

/** The messages that one HL7 server could not file, and that may be about the reader's patients. */
export interface HeldQueue {
  /** The hex id that `heldMessages.forget` takes. */
  readonly server: string;
  /**
   * `silent`: the server has stopped or cannot reach the node, so the counts are only those of `heardMs`. `unreadable`: the
   * reader lacks a team's key, so the counts are too low.
   */
  readonly state: 'current' | 'silent' | 'unreadable';
  /** When the node last heard from the server. */
  readonly heardMs: number;
  readonly messages: number;
  /** How many of the `messages` have an urgent result. */
  readonly urgent: number;
  /** When the oldest of the `messages` arrived. */
  readonly oldestMs: number | null;
  /** The address of the page on which staff file or discard them. */
  readonly url: string | null;
  /** Whether the reader may call `heldMessages.forget`. */
  readonly mayForget: boolean;
}

/** Held messages are in no record, so their results are on no worklist. */
export interface HeldSummary {
  /** Those with urgent messages first, then those that are not `current`. */
  readonly queues: readonly HeldQueue[];
  /** The number of urgent messages in all `queues`. */
  readonly urgent: number;
  /** False if more may be held, because a queue is not `current` or there is a `gap`. */
  readonly complete: boolean;
  /** Why a queue may be missing: the node did not answer, or a server reports to another node, as at a stand-in. */
  readonly gap?: 'failed' | 'elsewhere';
}

/** Tells care teams about the messages that an HL7 server holds. Only counts pass through the node, and they are sealed. */
export class HeldMessages {
  /** Only staff need this code, so a patient's browser does not load it. */
  readonly #load: () => Promise<HeldNotes>;
  #isReported = false;

  constructor(connection: Connection, roster: RosterEntries) {
    let notes: HeldNotes | undefined;
    this.#load = async () => {
      const module = await import('./held-notes.ts').catch(throwUnreachable);
      return (notes ??= new module.HeldNotes(connection, roster));
    };
  }

  /**
   * Counts the held messages that may be about the caller's patients, as in `worklist.list`. Undefined if no server has
   * reported to the caller or her teams.
   */
  async list(options: CallOptions = {}): Promise<HeldSummary | undefined> {
    const summary = await (await this.#load()).list(options);
    this.#isReported = summary !== undefined;
    return summary;
  }

  /**
   * Removes a silent server that is no longer in use from the worklists of the teams that the caller leads. It returns if it
   * reports again.
   * @throws ClientError `refused` unless the queue has `mayForget`
   */
  async forget(server: string, options: CallOptions = {}): Promise<void> {
    await (await this.#load()).forget(server, options);
  }

  /** Replaces a server's reports. @internal */
  async post(init: HeldNotesInit, options: CallOptions = {}): Promise<void> {
    await (await this.#load()).post(init, options);
  }

  /** Changes with the result of `list`. It costs no request unless the last `list` found a server. @internal */
  async mark(options: CallOptions = {}): Promise<string | undefined> {
    const summary = this.#isReported ? await this.list(options) : undefined;
    return summary && JSON.stringify(summary, (name, value: unknown) => (name === 'heardMs' ? 0 : value));
  }
}
