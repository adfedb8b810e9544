import { MINUTE_MS } from '#base';
import type { AuditEntryView } from './audit-entries.ts';

/**
 * One person's actions within this time are grouped into one visit, since reading a record takes many steps.
 */
export const VISIT_MS = 30 * MINUTE_MS;

/** A page reports its view after the readings that it needs, which take at most about this long. */
const LOADING_MS = 2 * MINUTE_MS;

/** What a visit needs of an entry. An auditor, who cannot read the sealed fields, has no `part` or `recipient`. */
export type VisitLine = Pick<AuditEntryView, 'position' | 'timeMs' | 'actor' | 'kind' | 'action' | 'isView'> &
  Partial<Pick<AuditEntryView, 'part' | 'recipient' | 'subject' | 'grant'>>;

type Act = Pick<VisitLine, 'kind' | 'action'>;

const isOpening = ({ kind, action }: Act): boolean => /^access\.(request|reportopen)$/.test(kind + action);
const isSearch = ({ kind, action }: Act): boolean => /^access\.(search|reportsearch)$/.test(kind + action);
export const isReading = (line: Act): boolean => isOpening(line) || isSearch(line);
/** A key request that used a card is an act of its own. */
const isUnlocking = ({ kind, action }: Act): boolean => kind === 'key.request' && action === '';

/**
 * Groups one person's key requests, searches and openings into visits, newest first. Every other act, such as printing, has
 * a row of its own. The readings around a person's view stay apart from those that her app made by itself, and from a
 * recall. Stopping a share and its extensions is one act. One team's `checks` form a group until another entry comes between them.
 */
export function groupIntoVisits<Line extends VisitLine>(
  rows: readonly Line[],
  checks: ReadonlySet<number> = new Set(),
): Line[][] {
  const visits: Line[][] = [];
  const latest = new Map<string, Line[]>();
  const runs = new Map<string | undefined, Line[]>();
  const views = Map.groupBy(
    rows.filter(({ isView, part }) => isView || part),
    ({ actor }) => actor,
  );
  const occasionOf = (row: Line): 'recall' | 'view' | 'app' => {
    const near = (views.get(row.actor) ?? []).filter(
      ({ timeMs }) => row.timeMs >= timeMs - LOADING_MS && row.timeMs < timeMs + VISIT_MS,
    );
    if (row.part === 'recall') return 'recall';
    if (near.some(({ part }) => part !== 'recall')) return 'view';
    return isUnlocking(row) && near.some(({ position }) => position > row.position) ? 'recall' : 'app';
  };
  for (const row of rows) {
    if (checks.has(row.position)) {
      const run = runs.get(row.subject) ?? [];
      if (run.push(row) === 1) visits.push(run);
      runs.set(row.subject, run);
      continue;
    }
    runs.clear();
    const isStop = row.kind === 'grant.revoke' && Boolean(row.grant);
    if (!isReading(row) && !isUnlocking(row) && !isStop) {
      visits.push([row]);
      continue;
    }
    const key = `${row.actor}/${isStop ? row.grant : occasionOf(row)}/${JSON.stringify(row.recipient ?? null)}`;
    const visit = latest.get(key);
    const sinceMs = (visit?.at(-1)?.timeMs ?? Number.POSITIVE_INFINITY) - row.timeMs;
    if (visit !== undefined && sinceMs < VISIT_MS) visit.push(row);
    else {
      const begun = [row];
      visits.push(begun);
      latest.set(key, begun);
    }
  }
  // A visit is listed at the time that it shows.
  const positionOf = (visit: readonly Line[]): number => leadOf(visit)?.position ?? 0;
  return visits.toSorted((a, b) => positionOf(b) - positionOf(a));
}

/** The tests for the entry that says most about a visit, in order. */
const LEADS: readonly ((line: VisitLine) => unknown)[] = [
  ({ part }) => part === 'emergency',
  ({ isView, part }) => isView && !part,
  ({ isView }) => isView,
  ({ part }) => part,
  isOpening,
  isSearch,
];

/** The entry that names a visit. */
export const leadOf = <Line extends VisitLine>(visit: readonly Line[]): Line | undefined =>
  LEADS.map((test) => visit.find(test)).find(Boolean) ?? visit[0];

/**
 * Whether a care team member requested the keys, which the worklist does automatically for every new record.
 */
const isTeamKeyRequest = (row: AuditEntryView): boolean => isUnlocking(row) && row.team !== null;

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
