/** Makes stored susceptibilities follow the correction or withdrawal of their isolate. */
import { isOrganism, isSusceptibility } from '../laboratory/microbiology.ts';
import { at, textOf, type Resource } from '../resource.ts';
import { keyOf, type ChartDraft } from './chart-draft.ts';
import { organismName } from './isolates.ts';
import { orderKey, type Order } from './orders.ts';
import { isWithdrawn } from './revision.ts';
import {
  COLLECTION_SHIFT_MS_MAX,
  hasNumber,
  hasOrderKey,
  storedResults,
  storedTest,
  timeOf,
  type StoredResult,
} from './stored-report.ts';

/** The end of "E. coli #2". */
const STRAIN_NUMBER = / #\d+$/;
/** A stored result has only a digest of its sub-id, so these are tried beside those of the message. */
const USUAL_SUB_IDS = ['1', '2', '3', '4', '5', '6', '7', '8', '9'];

/** A susceptibility's key, and the status that it takes from its isolate. */
type Withdrawal = [key: string, status: unknown];

/** Updates susceptibilities with their isolate's current name, and withdraws them if the isolate is withdrawn. */
export function followIsolates(draft: ChartDraft, orders: readonly Order[]): void {
  if (![...draft.changes.values()].some(mayConcernIsolate)) return;
  const withdrawals = new Map(orders.flatMap((order) => legacyWithdrawals(draft, order)));
  for (const result of draft.all('Observation')) {
    const reference = textOf(at(result, 'derivedFrom', 'reference')) ?? '';
    const isolate = draft.get(reference);
    const hasChanged = draft.changes.has(reference) || draft.changes.has(keyOf(result));
    if (isolate === undefined || !hasChanged || isWithdrawn(result['status'])) continue;
    const linkedName = textOf(at(result, 'derivedFrom', 'display'))?.replace(STRAIN_NUMBER, '');
    if (isWithdrawn(isolate['status'])) withdrawals.set(keyOf(result), isolate['status']);
    else if (isOrganism(isolate) && linkedName !== organismName(isolate))
      draft.put({ ...result, derivedFrom: [{ reference, display: organismName(isolate) }] });
  }
  if (withdrawals.size === 0) return;
  for (const report of draft.all('DiagnosticReport')) withdrawResults(draft, report, withdrawals);
}

/** An isolate is no number, and a susceptibility that is one has a link. */
const mayConcernIsolate = ({ resourceType, valueQuantity, derivedFrom }: Resource): boolean =>
  resourceType === 'Observation' && (valueQuantity === undefined || derivedFrom !== undefined);

/** Withdraws a report's affected results, and the report itself if none is left. */
function withdrawResults(
  draft: ChartDraft,
  report: Resource,
  withdrawals: ReadonlyMap<string, unknown>,
): void {
  const results = storedResults(draft, report).map(({ resource }) => resource);
  const affected = results.filter(
    (result) => withdrawals.has(keyOf(result)) && !isWithdrawn(result['status']),
  );
  if (affected.length === 0) return;
  for (const result of affected) {
    const status = withdrawals.get(keyOf(result));
    draft.put({ ...(status === 'cancelled' ? result : withoutValue(result)), status });
  }
  const statuses = results.map((result) => draft.get(keyOf(result))?.['status']);
  if (statuses.every(isWithdrawn))
    draft.put({ ...report, status: statuses.includes('cancelled') ? 'cancelled' : 'entered-in-error' });
}

function withoutValue(result: Resource): Resource {
  const { resourceType, id, meta, subject, effectiveDateTime, issued, category, code, derivedFrom } = result;
  return { resourceType, id, meta, subject, effectiveDateTime, issued, category, code, derivedFrom };
}

/** The susceptibilities of the isolates that an order withdraws, among those that release 0.3.0 stored without a link. */
function legacyWithdrawals(draft: ChartDraft, order: Order): Withdrawal[] {
  if (![order, ...order.results].some(({ status }) => isWithdrawn(status))) return [];
  const reports = draft.all('DiagnosticReport').filter((report) => hasNumber(report, order.parentNumbers));
  const isNewlyWithdrawn = ({ resource }: StoredResult): boolean =>
    isWithdrawn(resource['status']) && draft.changes.has(keyOf(resource));
  const withdrawals: Withdrawal[] = [];
  for (const culture of reports.filter((report) => hasOrderKey(report, order.key))) {
    for (const isolate of storedResults(draft, culture).filter(isNewlyWithdrawn)) {
      const results = legacyPanels(reports, order, culture, isolate).flatMap((panel) =>
        storedResults(draft, panel),
      );
      for (const { isLegacy, resource } of results)
        if (isLegacy && isSusceptibility(resource))
          withdrawals.push([keyOf(resource), isolate.resource['status']]);
    }
  }
  return withdrawals;
}

/** Finds an isolate's panels by their keys, which derive from its sub-id. */
function legacyPanels(
  reports: readonly Resource[],
  order: Order,
  culture: Resource,
  isolate: StoredResult,
): Resource[] {
  const subIds = [...USUAL_SUB_IDS, ...order.results.map(({ subId }) => subId)];
  const isolateSubId = subIds.find((subId) => subId !== '' && isolate.hasSubId(subId));
  if (isolateSubId === undefined) return [];
  const reusesNumber = (report: Resource): boolean =>
    Math.abs(timeOf(report) - timeOf(culture)) > COLLECTION_SHIFT_MS_MAX;
  return reports.filter(
    (report) =>
      report !== culture &&
      hasOrderKey(report, orderKey(order.source, storedTest(report), isolateSubId)) &&
      !reusesNumber(report),
  );
}
