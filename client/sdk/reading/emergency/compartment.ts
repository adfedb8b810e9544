/** The compartment that holds a patient's emergency summary, and what a doctor gets from opening it. */
import type { ChartRecords } from '../entries/chart-records.ts';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { Records } from '../../records/store/records.ts';
import type { Hit } from '../../records/search/search.ts';
import type { Uploader } from '../../records/store/seal-and-upload.ts';
import type { FalseRelease } from '../../keys/threshold/collect-releases.ts';
import type { SummaryStatus } from './summary-status.ts';

/** Every patient has one emergency compartment. A release does not reveal its generation. */
export const EMERGENCY_COMPARTMENT = { category: 'emergency', period: 'all' } as const;

/** The result of `emergencies.open`. */
export interface EmergencyOpening {
  /** The newest version of each record that the emergency opens. */
  readonly records: readonly OpenedRecord[];
  /** The records that the node cannot fetch now. */
  readonly unavailable: readonly Hit[];
  /** Whether the chart has an entry that cannot be read and that no clinician has set aside. */
  readonly hasUnreadable: boolean;
  /**
   * True when the summary is `current`, every record opened, and no keyword narrowed the search. Otherwise an allergy may
   * be missing.
   */
  readonly complete: boolean;
  readonly summary: SummaryStatus;
  /**
   * True if the summary was outdated, and `records` has the chart's own details, allergies, medicines and conditions
   * instead. The summary is then cut down to the rest, such as implants and quotes from documents.
   * @internal
   */
  readonly isLive: boolean;
  /**
   * Receipt files for `verifyEmergencyReceipt`: one for the index, then one for every 64 records. Empty after
   * `emergencies.allow`.
   */
  readonly receipts: readonly Uint8Array[];
  readonly liars: readonly FalseRelease[];
  /** The institutions that refused to release their part, with their error codes. */
  readonly refusals: readonly { readonly node: string; readonly code: string }[];
}

/** The parts of a client that are needed to maintain the emergency compartment. */
export interface EmergencyDependencies {
  readonly connection: Connection;
  readonly keyrings: Keyrings;
  readonly records: Pick<Records, 'search' | 'openAll'>;
  readonly chart: (patient: Uint8Array) => ChartRecords;
  /** Writes with the loaded keys, without triggering follow-up steps. */
  readonly uploader: Pick<Uploader, 'upload'>;
}
