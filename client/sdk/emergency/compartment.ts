/** The compartment that holds a patient's emergency summary, and what a doctor gets from opening it. */
import type { ChartRecords } from '../chart/chart-records.ts';
import type { Connection } from '../connection.ts';
import type { Keyrings } from '../keyring/keyring.ts';
import type { OpenedRecord } from '../records/open-record.ts';
import type { Records } from '../records/records.ts';
import type { Uploader } from '../records/seal-and-upload.ts';
import type { FalseRelease } from '../threshold/collect-releases.ts';
import type { SummaryStatus } from './summary-status.ts';

/** Every patient has one emergency compartment; its generation is a label that no release tells. */
export const EMERGENCY_COMPARTMENT = { category: 'emergency', period: 'all' } as const;

/** The result of `emergencies.open`. */
export interface EmergencyOpening {
  /** The newest version of each record that the emergency opens. */
  readonly records: readonly OpenedRecord[];
  /** True when the summary is `current` and no keyword narrowed the search. Otherwise an allergy may be missing. */
  readonly complete: boolean;
  readonly summary: SummaryStatus;
  /** Receipt files, see `verifyEmergencyReceipt`: of the index first, then of every 64 records. None after `emergencies.allow`. */
  readonly receipts: readonly Uint8Array[];
  readonly liars: readonly FalseRelease[];
  /** Institutions that did not release, and the code that they gave. */
  readonly refusals: readonly { readonly node: string; readonly code: string }[];
}

/** The parts of a client that the emergency compartment is kept with. */
export interface EmergencyDependencies {
  readonly connection: Connection;
  readonly keyrings: Keyrings;
  readonly records: Pick<Records, 'search' | 'openAll'>;
  readonly chart: (patient: Uint8Array) => ChartRecords;
  /** Writes under the keys that are loaded, and sets off no further steps. */
  readonly uploader: Pick<Uploader, 'upload'>;
}
