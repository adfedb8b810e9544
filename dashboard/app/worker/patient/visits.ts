import { MINUTE_MS } from '#base';
import type { AuditEntryView } from './audit-entries.ts';

/**
 * One person's actions within this time are grouped into one visit, since reading a record takes many steps.
 */
const VISIT_MS = 30 * MINUTE_MS;

/** A page reports its view after the readings that it needs, which take at most about this long. */
const LOADING_MS = 2 * MINUTE_MS;

const isOpening = ({ kind, action }: AuditEntryView): boolean =>
  /^access\.(request|reportopen)$/.test(kind + action);
const isSearch = ({ kind, action }: AuditEntryView): boolean =>
  /^access\.(search|reportsearch)$/.test(kind + action);

/**
 * Groups one person's searches and openings into visits, newest first. Every other act, such as printing, has a row of its
 * own. The readings around a person's view stay apart from those that her app made by itself. One team's `checks` form a group until another entry comes between them.
 */
export function groupIntoVisits(
  rows: readonly AuditEntryView[],
  checks: ReadonlySet<number> = new Set(),
): AuditEntryView[][] {
  const visits: AuditEntryView[][] = [];
  const latest = new Map<string, AuditEntryView[]>();
  const runs = new Map<string, AuditEntryView[]>();
  const views = rows.filter(({ isView }) => isView);
  const isViewed = ({ actor, timeMs }: AuditEntryView): boolean =>
    views.some(
      (one) => one.actor === actor && timeMs >= one.timeMs - LOADING_MS && timeMs < one.timeMs + VISIT_MS,
    );
  for (const row of rows) {
    if (checks.has(row.position)) {
      const run = runs.get(row.subject) ?? [];
      if (run.push(row) === 1) visits.push(run);
      runs.set(row.subject, run);
      continue;
    }
    runs.clear();
    if (!isOpening(row) && !isSearch(row)) {
      visits.push([row]);
      continue;
    }
    const key = `${row.actor}/${isViewed(row)}/${JSON.stringify(row.recipient)}`;
    const visit = latest.get(key);
    const sinceMs = (visit?.at(-1)?.timeMs ?? Number.POSITIVE_INFINITY) - row.timeMs;
    if (visit !== undefined && sinceMs < VISIT_MS) visit.push(row);
    else {
      const begun = [row];
      visits.push(begun);
      latest.set(key, begun);
    }
  }
  return visits;
}

/**
 * Whether a care team member requested the keys, which the worklist does automatically for every new record.
 */
const isTeamKeyRequest = ({ kind, action, team }: AuditEntryView): boolean =>
  kind === 'key.request' && action === '' && team !== null;

/**
 * The positions of the entries that look like automatic checks: a team member got the keys and did nothing
 * else within the visit window. No other kind of entry is ever included.
 */
export function automaticChecks(rows: readonly AuditEntryView[]): Set<number> {
  const acts = Map.groupBy(
    rows.filter((row) => !isTeamKeyRequest(row)),
    ({ actor }) => actor,
  );
  const isAlone = ({ actor, timeMs, position }: AuditEntryView): boolean =>
    !acts.get(actor)?.some((act) => act.position > position && act.timeMs - timeMs < VISIT_MS);
  return new Set(rows.filter((row) => isTeamKeyRequest(row) && isAlone(row)).map(({ position }) => position));
}

/** The records that a visit opened, without duplicates, and whether it also searched. */
export const summarizeVisit = (
  visit: readonly AuditEntryView[],
): { records: string[]; hasSearch: boolean } => ({
  records: [...new Set(visit.filter(isOpening).flatMap(({ records }) => records))],
  hasSearch: visit.some(isSearch),
});
