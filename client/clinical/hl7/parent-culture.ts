/** Finds the stored culture to which a panel of susceptibilities belongs. */
import { isOrganism } from '../laboratory/microbiology.ts';
import { objectsOf, type JsonObject, type Resource } from '../resource.ts';
import type { ChartDraft } from './chart-draft.ts';
import type { Order } from './orders.ts';
import {
  COLLECTION_SHIFT_MS_MAX,
  hasNumber,
  storedResults,
  timeOf,
  type StoredResult,
} from './stored-report.ts';

/**
 * Returns the results of the panel's parent culture. If several cultures match, the closest in time are used.
 * @param earlierReports the keys of the reports already applied from the same message
 */
export function parentCultureResults(
  draft: ChartDraft,
  panel: Order,
  earlierReports: readonly string[],
): StoredResult[] {
  const inMessage = earlierReports.flatMap((key) => draft.get(key) ?? []);
  const cultures = narrowByFiller(candidateCultures(draft, panel, inMessage), panel, inMessage);
  const closestMs = Math.min(...cultures.map((culture) => distanceMs(culture, panel)));
  return cultures
    .filter((culture) => distanceMs(culture, panel) === closestMs)
    .flatMap((culture) => storedResults(draft, culture));
}

/**
 * The cultures with one of the parent's order numbers. Failing that, a culture in the same message counts if the panel
 * has OBR-26 or the same collection time.
 */
function candidateCultures(draft: ChartDraft, panel: Order, inMessage: readonly Resource[]): Resource[] {
  const isCulture = (report: Resource): boolean =>
    storedResults(draft, report).some(
      ({ test, resource }) => isOrganism(resource) || test === panel.parent?.test,
    );
  const byNumber = draft
    .all('DiagnosticReport')
    .filter(
      (report) =>
        hasNumber(report, panel.parentNumbers) && distanceMs(report, panel) <= COLLECTION_SHIFT_MS_MAX,
    )
    .filter(isCulture);
  if (byNumber.length > 0) return byNumber;
  return inMessage
    .filter((report) => panel.parent !== undefined || distanceMs(report, panel) === 0)
    .filter(isCulture);
}

/**
 * Keeps the cultures with the filler number in OBR-29. Senders misspell it, so if none has it, a culture still counts
 * if it has the panel's time, and is in the same message or has no other filler number than the panel's own.
 */
function narrowByFiller(
  cultures: readonly Resource[],
  panel: Order,
  inMessage: readonly Resource[],
): readonly Resource[] {
  const [filler] = panel.parentFiller;
  if (filler === undefined) return cultures;
  const byFiller = cultures.filter((culture) => hasNumber(culture, panel.parentFiller));
  if (byFiller.length > 0) return byFiller;
  const fillerOf = ({ identifier }: JsonObject): unknown =>
    objectsOf(identifier).find(({ system }) => system === filler['system'])?.['value'];
  const hasOtherFiller = (culture: Resource): boolean =>
    fillerOf(culture) !== undefined && fillerOf(culture) !== fillerOf(panel.elements);
  return cultures.filter(
    (culture) =>
      distanceMs(culture, panel) === 0 && (inMessage.includes(culture) || !hasOtherFiller(culture)),
  );
}

/** The time between two collections; 0 if either is unknown. */
const distanceMs = (report: Resource, { collected }: Order): number =>
  Math.abs(timeOf(report) - Date.parse(collected ?? '')) || 0;
