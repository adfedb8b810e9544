/** The interface through which a workflow puts items on the worklist. */
import { fromHex } from '#crypto';
import type { TeamworkClient } from '../teamwork-client.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { CareIndex } from './care-index.ts';
import type { WorkItem, Worklist, WorkSubject } from './items.ts';
import type { WatchedChart } from './scan-chart.ts';
import type { Candidate } from './watched-charts.ts';

export interface FoundWork extends Pick<Worklist, 'items' | 'unchecked'> {
  /** Open work that may be a colleague's item, or become one. The team's check does not pass it either. */
  readonly pending?: readonly Pick<WorkItem, 'patient' | 'timeMs'>[];
  /** The hex ids of the patients whose history is left for a later round; see backlog.ts. */
  readonly postponed?: readonly string[];
}

/** One round of a refresh of the worklist. */
export interface WorkRun {
  readonly client: TeamworkClient;
  readonly index: CareIndex;
  readonly charts: readonly Candidate[];
  readonly options: CallOptions;
  /** The hex id of the only patient who is wanted. Her whole history is then searched. */
  readonly patient?: string | undefined;
  /** Also lists her appointments of later months. */
  readonly hasLaterMonths?: boolean | undefined;
  readonly isFirstRound: boolean;
  /** Announces that the result can change at this time, even if nothing is committed. */
  readonly wakeAt: (timeMs: number) => void;
  readonly onPartial?: ((found: FoundWork) => void) | undefined;
}

/**
 * A source sends no request while the charts' facts are unchanged. Whatever it stores is only a cache, so a new device
 * finds the same items. One patient's failure goes into `unchecked`. It is run again until it postpones nobody.
 */
export interface WorkSource {
  find(run: WorkRun): Promise<FoundWork>;
}

export function subjectOf({
  patient,
  person,
  grant,
  isCarer,
  isCovering,
  isUnowned,
}: WatchedChart & Pick<Candidate, 'isUnowned'>): WorkSubject {
  const named = { patient: fromHex(patient), person };
  if (grant !== null)
    return { ...named, via: 'share', grant: fromHex(grant), ...(isUnowned && { isUnowned }) };
  return { ...named, via: isCarer ? 'team' : isCovering ? 'cover' : 'doctor' };
}
