/** Applies a message's version of a resource, which has only the data that its sender knows. */
import { hash } from 'node:crypto';
import {
  at,
  elementsOf,
  isObject,
  objectsOf,
  textOf,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import { canonicalJson, listReferences, mapReferences } from '../format/exact-json.ts';

/** Keeps the elements and extensions that were not sent, and other systems' identifiers, labels and tags. */
export function mergeUpdate(current: Resource, message: JsonObject): JsonObject {
  const sent = withoutImplied(current, message);
  const stored = withSeparateContained(withoutCancelledDischarge(current, sent), sent);
  // The members of a choice, such as `deceased[x]`, end in their type and replace each other.
  const elementOf = (name: string): string => {
    const type = elementsOf(current.resourceType)?.get(name)?.type;
    const suffix = type && type.charAt(0).toUpperCase() + type.slice(1);
    return suffix && name.endsWith(suffix) ? `${name.slice(0, -suffix.length)}[x]` : name;
  };
  const replaced = new Set(['id', 'text', ...Object.keys(sent).map(elementOf)]);
  // A primitive's extensions, such as the reason for its absence, describe the earlier value.
  const isChanged = (name: string): boolean =>
    replaced.has(elementOf(name)) && (sent[name] === undefined || sent[name] !== stored[name]);
  const kept = Object.entries(stored).filter(([name]) =>
    name.startsWith('_') ? !isChanged(name.slice(1)) : !replaced.has(elementOf(name)),
  );
  const { meta, period } = sent;
  const [storedMeta = {}] = objectsOf(stored['meta']);
  // The end is not kept, because a cancelled discharge sends only the start.
  const start = textOf(at(stored, 'period', 'start'));
  const merged: JsonObject = {
    ...Object.fromEntries(kept),
    ...mergeLists(stored, withMergedNumbers(stored, sent), { identifier: 'system', extension: 'url' }),
    ...(isObject(meta) && { meta: mergeLists(storedMeta, meta, { security: 'system', tag: 'system' }) }),
    ...(isObject(period) && start !== undefined && { period: { start, ...period } }),
  };
  const candidates = containedIn(stored);
  const needed = listReferences(merged);
  for (const name of needed) for (const next of listReferences(candidates.get(name))) needed.add(next);
  const contained = [...needed].flatMap((name) => candidates.get(name) ?? []);
  return mergeLists({ contained }, merged, { contained: 'id' });
}

const ONGOING_VISIT = /^(?:planned|arrived|triaged|in-progress|onleave)$/;

/** Removes all that a visit says about its discharge, if the message says that the visit goes on. */
function withoutCancelledDischarge(stored: JsonObject, sent: JsonObject): JsonObject {
  const status = textOf(sent['status']) ?? '';
  const losesEnd =
    at(stored, 'period', 'end') !== undefined &&
    isObject(sent['period']) &&
    sent['period']['end'] === undefined;
  const isReopened =
    status !== 'finished' && (losesEnd || (stored['status'] === 'finished' && ONGOING_VISIT.test(status)));
  if (stored['resourceType'] !== 'Encounter' || !isReopened) return stored;
  const { length: _length, period, hospitalization, ...visit } = stored;
  const [{ end: _end, _end: _endExtras, ...since } = {}] = objectsOf(period);
  const [{ dischargeDisposition: _how, destination: _where, ...stay } = {}] = objectsOf(hospitalization);
  return {
    ...visit,
    ...(Object.keys(since).length > 0 && { period: since }),
    ...(Object.keys(stay).length > 0 && { hospitalization: stay }),
  };
}

/** A plain yes must not replace the date of death or the birth order that implies it. */
function withoutImplied(stored: JsonObject, sent: JsonObject): JsonObject {
  const details: JsonObject = {
    deceasedBoolean: stored['deceasedDateTime'],
    multipleBirthBoolean: stored['multipleBirthInteger'],
  };
  return Object.fromEntries(
    Object.entries(sent).filter(([name, value]) => value !== true || details[name] === undefined),
  );
}

const isSameNumber = (a: JsonObject, b: JsonObject): boolean =>
  a['system'] === b['system'] && a['value'] === b['value'];

/**
 * Adds the old numbers of a known number's system, and the surviving number beside an old one. An unknown number gains
 * none, so that it is still seen to conflict with the stored ones.
 */
function withMergedNumbers(stored: JsonObject, sent: JsonObject): JsonObject {
  const own = objectsOf(sent['identifier']);
  const { known = [], unsent = [] } = Object.groupBy(objectsOf(stored['identifier']), (number) =>
    own.some((one) => isSameNumber(one, number)) ? 'known' : 'unsent',
  );
  const kept = unsent.filter(({ system, use }) =>
    known.some((one) => one['system'] === system && (use === 'old' || one['use'] === 'old')),
  );
  // A sender that omits the surviving number has missed the merge, so its number stays old.
  const retired = known.filter(
    ({ system, use }) =>
      use === 'old' && kept.some((one) => one['system'] === system && one['use'] !== 'old'),
  );
  const numbers = own.map((one) => retired.find((old) => isSameNumber(one, old)) ?? one);
  return kept.length === 0 ? sent : { ...sent, identifier: [...numbers, ...kept] };
}

/** @param keys for each list, the member by which a sent item replaces stored ones */
function mergeLists(stored: JsonObject, sent: JsonObject, keys: Record<string, string>): JsonObject {
  const merged: Record<string, unknown> = { ...sent };
  for (const [list, key] of Object.entries(keys)) {
    const own = objectsOf(sent[list]);
    const others = objectsOf(stored[list]).filter((other) => !own.some((one) => one[key] === other[key]));
    if (others.length > 0) merged[list] = [...own, ...others];
  }
  return merged;
}

const containedIn = ({ contained }: JsonObject): Map<string, JsonObject> =>
  new Map(objectsOf(contained).map((one) => [`#${textOf(one['id'])}`, one]));

/** Renames the contained resources whose ids the message uses too, since each message numbers its own. */
function withSeparateContained(stored: JsonObject, sent: JsonObject): JsonObject {
  const [earlier, taken] = [containedIn(stored), containedIn(sent)];
  if (earlier.size === 0 || taken.size === 0) return stored;
  const rename = (name: string): string =>
    earlier.has(name) && taken.has(name)
      ? `#${hash('sha256', canonicalJson(earlier.get(name))).slice(0, 16)}`
      : name;
  const contained = Array.from(earlier, ([name, one]) => ({ ...one, id: rename(name).slice(1) }));
  return mapReferences({ ...stored, contained }, rename) as JsonObject;
}
