/** Gives imported results that have no time of their own the date of their report, so that they are filed under it. */
import { createRecordContext } from '../meaning/record-context.ts';
import { toR4 } from '../fhir-versions/to-r4.ts';
import { withOrigin } from '../identity/origin.ts';
import { effectiveOf, measuredDateOf } from '../measurement/interpret.ts';
import type { Resource } from '../resource.ts';
import type { ParsedItem, ParsedRecord } from './import-item.ts';

/** Maximum number of results waiting for their report, and of cached reports. */
const HELD_MAX = 10_000;
/** The members needed to find a report, panel or specimen and to date its results. */
const DATING_MEMBER =
  /^(resourceType|id|identifier|meta|result|hasMember|specimen|collection|issued|effective\w+)$/;

/** The most recent reports, panels and specimens of an import, with what they need to date their results. */
export class ReportDates {
  readonly parents: Resource[] = [];

  add({ resource, origin }: ParsedRecord): void {
    const parent = origin && toR4(resource);
    if (!parent || (parent.resourceType !== 'Specimen' && !(parent['result'] ?? parent['hasMember']))) return;
    const members = Object.entries(parent).filter(([name]) => DATING_MEMBER.test(name));
    if (this.parents.push(withOrigin(Object.fromEntries(members) as Resource, origin)) > 2 * HELD_MAX)
      this.parents.splice(0, HELD_MAX);
  }
}

/**
 * Adds report dates to undated results. Those results are yielded last, because their report may come later
 * or in another file.
 * @param elsewhere the reports of files that belong to the same import, but are opened separately
 */
export async function* addReportDates(
  items: AsyncIterable<ParsedItem>,
  elsewhere: readonly Resource[],
): AsyncGenerator<ParsedItem> {
  const held: ParsedRecord[] = [];
  const reports = new ReportDates();
  const release = (): readonly ParsedRecord[] => dated(held.splice(0), [...elsewhere, ...reports.parents]);
  try {
    for await (const item of items) {
      if (item.kind === 'record' && isUndated(item)) held.push(item);
      else {
        if (item.kind === 'record') reports.add(item);
        yield item;
      }
      if (held.length >= HELD_MAX) yield* release();
    }
  } catch (error) {
    // Results read before the error are still imported.
    yield* release();
    throw error;
  }
  yield* release();
}

const isUndated = ({ resource, origin }: ParsedRecord): boolean =>
  resource.resourceType === 'Observation' && !!origin && !origin.date && !effectiveOf(toR4(resource));

function dated(held: readonly ParsedRecord[], parents: readonly Resource[]): readonly ParsedRecord[] {
  if (held.length === 0) return held;
  const results = held.map(({ resource, origin }) => withOrigin(toR4(resource), origin));
  const context = createRecordContext([...results, ...parents], { nowMs: 0 });
  return held.map((item, i) => {
    const date = measuredDateOf(context.resources[i] ?? {}, context);
    return date === undefined || date === item.resource['issued']
      ? item
      : { ...item, origin: { ...item.origin, date } };
  });
}
