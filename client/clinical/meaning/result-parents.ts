/** Finds the panels and the report around a result. */
import { objectsOf, type JsonObject } from '../resource.ts';
import type { RecordContext } from './record-context.ts';

/** Maximum nesting depth: report, organism and susceptibility panel, plus one spare level. */
const PARENTS_MAX = 4;
const parentsByContext = new WeakMap<RecordContext['resources'], Map<unknown, JsonObject>>();

/** The panels and the report that contain a result, nearest first. */
export function parentsOf(resource: JsonObject, context: RecordContext): JsonObject[] {
  const index = parentsByContext.get(context.resources) ?? indexParents(context);
  parentsByContext.set(context.resources, index);
  const parents: JsonObject[] = [];
  for (let next = index.get(resource); next !== undefined; next = index.get(next)) {
    if (next === resource || parents.length === PARENTS_MAX) break;
    parents.push(next);
  }
  return parents;
}

function indexParents(context: RecordContext): Map<unknown, JsonObject> {
  const index = new Map<unknown, JsonObject>();
  for (const parent of context.resources)
    for (const contained of objectsOf(parent['contained'])) index.set(contained, parent);
  const olderFirst = context.resources
    .filter((one) => (one['result'] ?? one['hasMember'] ?? one['contained']) !== undefined)
    .toSorted((a, b) => Number(context.isSuperseded(b)) - Number(context.isSuperseded(a)))
    .flatMap((one): JsonObject[] => [one, ...objectsOf(one['contained'])]);
  // A report may also list the members of its panels. Panels are indexed last, so that the panel wins as the
  // nearest parent.
  for (const member of ['result', 'hasMember'])
    for (const parent of olderFirst)
      for (const reference of objectsOf(parent[member]))
        index.set(context.resolve(reference, parent), parent);
  return index;
}
