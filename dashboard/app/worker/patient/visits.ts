import type { AuditEntryView } from './audit-entries.ts';

/** Acts of one visit of one person: a doctor who reads a record opens it in many steps. */
const VISIT_MS = 30 * 60_000;
const IN_STEPS = /^access\.(request|search|report(open|search))$/;

/** Groups consecutive audit entries that belong to one visit, newest first. */
export function groupIntoVisits(rows: readonly AuditEntryView[]): AuditEntryView[][] {
  const visits: AuditEntryView[][] = [];
  const latest = new Map<string, AuditEntryView[]>();
  for (const row of rows) {
    const act = `${row.kind}${row.action}`;
    const key = `${row.actor}/${act}/${row.grant}/${JSON.stringify(row.recipient)}`;
    const visit = latest.get(key);
    const sinceMs = (visit?.at(-1)?.timeMs ?? Number.POSITIVE_INFINITY) - row.timeMs;
    if (visit !== undefined && IN_STEPS.test(act) && sinceMs < VISIT_MS) visit.push(row);
    else {
      const begun = [row];
      visits.push(begun);
      latest.set(key, begun);
    }
  }
  return visits;
}

/** Each once. */
export const distinctRecords = (visit: readonly AuditEntryView[]): string[] => [
  ...new Set(visit.flatMap(({ records }) => records)),
];
