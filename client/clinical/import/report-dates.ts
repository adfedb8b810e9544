/** Gives imported results that have no time of their own the date of their report, so that they are filed under it. */
import { createRecordContext } from '../meaning/record-context.ts';
import { toR4 } from '../fhir-versions/to-r4.ts';
import { withOrigin } from '../identity/origin.ts';
import { effectiveOf, measuredDateOf } from '../measurement/interpret.ts';
import type { Resource } from '../resource.ts';
import type { ParsedItem } from './import-item.ts';

type RecordItem = Extract<ParsedItem, { kind: 'record' }>;

/** Maximum number of results waiting for their report, and of cached reports. */
const HELD_MAX = 10_000;
/** The members needed to find a report, panel or specimen and to date its results. */
const DATING_MEMBER =
  /^(resourceType|id|identifier|meta|result|hasMember|specimen|collection|issued|effective\w+)$/;

/**
 * Adds report dates to undated results. Those results are yielded last, because their report may come later
 * or in another file.
 */
export async function* addReportDates(items: AsyncIterable<ParsedItem>): AsyncGenerator<ParsedItem> {
  const held: RecordItem[] = [];
  const parents: Resource[] = [];
  try {
    for await (const item of items) {
      if (item.kind !== 'record' || item.origin === undefined) {
        yield item;
        continue;
      }
      const resource = toR4(item.resource);
      const isUndated = resource.resourceType === 'Observation' && effectiveOf(resource) === undefined;
      if (isUndated && item.origin.date === undefined) held.push(item);
      else {
        if (
          mayDateOthers(resource) &&
          parents.push(withOrigin(datingPart(resource), item.origin)) > 2 * HELD_MAX
        )
          parents.splice(0, HELD_MAX);
        yield item;
      }
      if (held.length >= HELD_MAX) yield* dated(held.splice(0), parents);
    }
  } catch (error) {
    // Results read before the error are still imported.
    yield* dated(held, parents);
    throw error;
  }
  yield* dated(held, parents);
}

const mayDateOthers = ({ resourceType, result, hasMember }: Resource): boolean =>
  resourceType === 'Specimen' || (result ?? hasMember) !== undefined;

const datingPart = (resource: Resource): Resource =>
  Object.fromEntries(Object.entries(resource).filter(([name]) => DATING_MEMBER.test(name))) as Resource;

function dated(held: readonly RecordItem[], parents: readonly Resource[]): readonly RecordItem[] {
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
