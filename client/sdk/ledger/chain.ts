import { Directory } from '../directory/directory.ts';
import type { EventRange, EventStretch } from '../directory/event-pages.ts';
import type { LedgerLine } from '../directory/ledger-events.ts';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { CertifiedBlocks } from './certified-blocks.ts';
import type { Newest, NewestOptions } from './newest-items.ts';

/** The ledger's certified blocks, and the events that `Directory` finds in them. */
export class Chain extends CertifiedBlocks {
  readonly #directory: Directory;

  constructor(connection: Connection) {
    super(connection);
    this.#directory = new Directory(connection);
  }

  /** The newest events of the ledger, see `Directory.events`. */
  async events(options: NewestOptions = {}): Promise<Newest<LedgerLine>> {
    return await this.#directory.events(options);
  }

  /** Events of any time, a stretch at a time, see `Directory.eventsIn`. */
  async eventsIn(range: EventRange, options: CallOptions = {}): Promise<EventStretch> {
    return await this.#directory.eventsIn(range, options);
  }
}
