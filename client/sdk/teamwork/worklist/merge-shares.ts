/** Lists each finding once, however many of a doctor's shares contain it. */
import type { ChartScan } from './scan-chart.ts';
import type { Candidate } from './watched-charts.ts';

/** A scan with the clinician's present rights, which are never stored. `reviewGrants` are the shares that hold its results. */
export type ListedScan = ChartScan &
  Pick<Candidate, 'mayAcknowledge' | 'isUnowned'> & { reviewGrants: string[] };

/** A finding stays with the first share that has it, and treating shares come first. */
export function mergeShares(scans: readonly ChartScan[], charts: readonly Candidate[]): ListedScan[] {
  const byKey = new Map(scans.map((scan) => [scan.grant ?? scan.patient, scan]));
  const listed = charts
    .toSorted((a, b) => Number(b.chart.mayTreat ?? false) - Number(a.chart.mayTreat ?? false))
    .flatMap(({ chart, mayAcknowledge, isUnowned = false }): ListedScan | [] => {
      const scan = byKey.get(chart.grant ?? chart.patient);
      return scan
        ? { ...scan, mayAcknowledge, isUnowned, reviewGrants: scan.grant === null ? [] : [scan.grant] }
        : [];
    });
  for (const hers of Map.groupBy(listed, ({ patient }) => patient).values()) {
    if (hers.length === 1) continue;
    // The stored scans must stay as they are, because a share can end.
    for (const scan of hers) scan.alerts = scan.alerts.map((alert) => ({ ...alert }));
    for (const [i, scan] of hers.entries()) for (const earlier of hers.slice(0, i)) absorb(earlier, scan);
  }
  return listed;
}

const union = (a: readonly string[], b: readonly string[]): string[] => [...new Set([...a, ...b])];

/** Moves what both scans list from `later` into `first`. */
function absorb(first: ListedScan, later: ListedScan): void {
  later.alerts = later.alerts.filter((alert) => {
    const same = first.alerts.find(({ id, json }) => id === alert.id && json === alert.json);
    if (same === undefined) return true;
    same.records = union(same.records, alert.records);
    // The row must show every episode that its records close.
    const added = alert.episodes.filter(
      ({ worstMs }) => !same.episodes.some((one) => one.worstMs === worstMs),
    );
    same.episodes = [...same.episodes, ...added];
    same.isSettled &&= alert.isSettled;
    same.firstMs = Math.min(same.firstMs, alert.firstMs);
    same.lastMs = Math.max(same.lastMs, alert.lastMs);
    return false;
  });
  later.silent = later.silent.filter(({ device }) => !first.silent.some((one) => one.device === device));
  const [a, b] = [first.review, later.review];
  if (a === null || b === null) return;
  first.review = {
    records: union(a.records, b.records),
    marked: union(a.marked, b.marked),
    letters: union(a.letters, b.letters),
    categories: union(a.categories, b.categories),
    oldestMs: Math.min(a.oldestMs, b.oldestMs),
    newestMs: Math.max(a.newestMs, b.newestMs),
  };
  if (first.review.records.length > a.records.length) first.reviewGrants.push(...later.reviewGrants);
  later.review = null;
}
