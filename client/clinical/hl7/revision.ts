/** Decides which of two versions of a result is the later one. Messages can arrive in any order. */
import { objectsOf, textOf, type JsonObject } from '../resource.ts';
import { HL7_REVISION_URL } from '../codes/hl7-names.ts';

/** The order in which a result normally passes through its statuses. */
const STAGES = [
  'registered',
  'preliminary',
  'unknown',
  'final',
  'corrected',
  'cancelled',
  'entered-in-error',
] as const;
export type ResultStatus = (typeof STAGES)[number];

/** An addendum is stored as `amended`. */
export const stageOf = (status: unknown): number =>
  STAGES.indexOf(status === 'amended' ? 'corrected' : (status as ResultStatus));
export const isWithdrawn = (status: unknown): boolean => stageOf(status) >= stageOf('cancelled');

export interface Revision {
  readonly status: string;
  /** MSH-7. This is weak evidence, because an interface engine may set it again when it resends. */
  readonly sent: string;
  /** OBR-22. */
  readonly issued: string | undefined;
}

/**
 * Compares two versions of a result. `unclear` means that the times and the statuses disagree. On a complete
 * tie, the later arrival wins.
 */
export function compareRevisions(
  incoming: Revision,
  stored: Revision | undefined,
): 'newer' | 'older' | 'unclear' {
  if (stored === undefined) return 'newer';
  const byStage = stageOf(incoming.status) - stageOf(stored.status);
  const bySending = Date.parse(incoming.sent) - Date.parse(stored.sent);
  // This is NaN unless both versions have an issue time.
  const byIssue = Date.parse(incoming.issued ?? '') - Date.parse(stored.issued ?? '');
  if (byIssue < 0) return byStage > 0 ? 'unclear' : 'older';
  if (byStage < 0 && incoming.status === 'registered') return 'older';
  if (byIssue > 0) return 'newer';
  if (byStage === 0) return bySending < 0 ? 'older' : 'newer';
  if (byStage > 0) return bySending < 0 && isWithdrawn(incoming.status) ? 'unclear' : 'newer';
  return bySending > 0 ? 'unclear' : 'older';
}

export const revisionExtension = ({ status, sent, issued }: Revision): JsonObject[] => [
  { url: HL7_REVISION_URL, valueString: [status, sent, issued].join(' ').trim() },
];

export function revisionOf(element: JsonObject | undefined): Revision | undefined {
  const extension = objectsOf(element?.['extension']).find(({ url }) => url === HL7_REVISION_URL);
  const [status, sent, issued] = textOf(extension?.['valueString'])?.split(' ') ?? [];
  return status === undefined || sent === undefined ? undefined : { status, sent, issued };
}
