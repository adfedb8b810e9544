import { Directory } from '../directory/directory.ts';
import type { EventRange, LedgerEventPage } from '../directory/event-pages.ts';
import type { LedgerEventSummary } from '../directory/ledger-events.ts';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { CertifiedBlocks } from './certified-blocks.ts';
import type { NewestItems, NewestOptions } from './counted-list.ts';

/** The ledger's certified blocks, and the events that `Directory` finds in them. */
export class Chain extends CertifiedBlocks {
  readonly #directory: Directory;

  constructor(connection: Connection) {
    super(connection);
    this.#directory = new Directory(connection);
  }

  /** Lists the ledger's newest events. */
  async events(options: NewestOptions = {}): Promise<NewestItems<LedgerEventSummary>> {
    return await this.#directory.events(options);
  }

  /** Lists the ledger's events in a range, one page at a time. */
  async eventsIn(range: EventRange, options: CallOptions = {}): Promise<LedgerEventPage> {
    return await this.#directory.eventsIn(range, options);
  }
}
