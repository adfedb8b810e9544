/** What the simulator checks. */
export type Property =
  | 'agreement'
  | 'votes-once'
  | 'blocks-stay'
  | 'stays-up'
  | 'no-false-damage'
  | 'true-advice'
  | 'saves-again'
  | 'calls-end'
  | 'healthy-again'
  | 'commands-work'
  | 'readable'
  | 'records-stay'
  | 'copies-restored'
  | 'erased-stays-gone'
  | 'revoked-stays-closed'
  | 'credentials-stay'
  | 'removed-stays-gone'
  | 'notes-stay'
  | 'refusals-stay'
  | 'backup-verifies'
  | 'files-verify'
  | 'no-leftovers'
  /** The simulator itself has failed. */
  | 'simulator';

export interface Failure {
  readonly property: Property;
  readonly detail: string;
}

/** Faults that took effect, recoveries that ran, acknowledged work, and checks that the manual excused. */
export type Topic = 'faults' | 'recoveries' | 'work' | 'exceptions';
export type Counts = Record<Topic, Record<string, number>>;

export const noCounts = (): Counts => ({ faults: {}, recoveries: {}, work: {}, exceptions: {} });

export interface Outcome {
  /** The first failure, which ends a schedule. */
  readonly failure?: Failure;
  readonly counts: Counts;
  readonly simulatedSeconds: number;
  /** A hash of the whole trace and of the network's traffic. */
  readonly digest: string;
}
