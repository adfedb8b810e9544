/** Decides the order in which a batch's entries, and its groups of linked entries, run. */
import { isObject, isSharedType, type Resource } from '#client/clinical';
import { canonicalJson } from '../format/exact-json.ts';
import { unstoredPredicate } from '../write/conditions.ts';
import { entryType, isReadEntry, tryParseWriteEntry, type BundleEntry } from './bundle-entries.ts';

/** After every write of `rankOf`, and before the reads. */
const LATE_DELETION_RANK = 6.9;

type Group = readonly BundleEntry[];

interface Write {
  readonly entry: BundleEntry;
  readonly group: Group;
  readonly isConditional: boolean;
  /** Whether its id or condition selects the resource that another entry writes. */
  readonly selects: (other: BundleEntry) => boolean;
}

/**
 * Orders the groups by rank, except that writes to one resource keep the order in which they were sent. If two groups
 * each need the other to go first, an update that would overwrite a later one is left out as `overtaken`.
 */
export function orderGroups(
  entries: readonly BundleEntry[],
  groups: readonly Group[],
): { ordered: Group[]; overtaken: ReadonlySet<BundleEntry> } {
  const groupOf = new Map(groups.flatMap((group) => group.map((entry) => [entry, group] as const)));
  const writes = entries.flatMap((entry) => writeOf(entry, groupOf.get(entry) ?? []) ?? []);
  const [begun, done, overtaken] = [new Set<Group>(), new Set<Group>(), new Set<BundleEntry>()];
  const visit = (group: Group): void => {
    if (begun.has(group)) return;
    begun.add(group);
    for (const [i, write] of writes.entries())
      for (const earlier of write.group === group ? writes.slice(0, i) : []) {
        if (earlier.group === group || done.has(earlier.group) || !compete(earlier, write)) continue;
        if (begun.has(earlier.group) && earlier.entry.call.method !== 'POST') overtaken.add(earlier.entry);
        visit(earlier.group);
      }
    done.add(group);
  };
  // A deletion that must follow a write waits for all writes, so that it draws none ahead of what that refers to.
  const waiting = new Set(
    writes.flatMap((write, i) =>
      isDeletion(write) && writes.slice(0, i).some((earlier) => compete(earlier, write)) ? [write.group] : [],
    ),
  );
  const rank = (group: Group): number => (waiting.has(group) ? LATE_DELETION_RANK : groupRank(group));
  for (const group of groups.toSorted((a, b) => rank(a) - rank(b))) visit(group);
  return { ordered: [...done].map((group) => group.filter((entry) => !overtaken.has(entry))), overtaken };
}

/**
 * Orders the entries, because HL7 v2 converters send batches of updates that refer to each other by id.
 * Patients and visits go first, then the resources about them. Shared resources go last, when the records
 * that need them are known.
 */
export function rankOf(entry: BundleEntry): number {
  const type = entryType(entry);
  if (isReadEntry(entry)) return 7;
  if (entry.call.method === 'DELETE') return 0;
  if (type === 'Patient') return 1;
  if (type === 'Encounter') return 2;
  if (type === 'Provenance' || type === 'MessageHeader') return 4;
  if (type === 'PractitionerRole') return 5;
  return isSharedType(type) || type === 'Binary' ? 6 : 3;
}

/** A group runs after the single entries of its rank, which may create what it refers to. */
const groupRank = (group: Group): number => Math.min(...group.map(rankOf)) + (group.length > 1 ? 0.5 : 0);

function writeOf(entry: BundleEntry, group: Group): Write | undefined {
  const asked = tryParseWriteEntry(entry);
  if (asked === undefined) return undefined;
  const { id, condition } = asked;
  const matches = condition && unstoredPredicate(condition);
  const query = entry.call.query.toString();
  const selects = ({ call, value }: BundleEntry): boolean =>
    matches === undefined
      ? id !== undefined && call.path === entry.call.path
      : (query !== '' && call.query.toString() === query) || (isObject(value) && matches(value as Resource));
  return { entry, group, selects, isConditional: condition !== undefined };
}

const isDeletion = ({ entry }: Write): boolean => entry.call.method === 'DELETE';

/** Only the stored resources show whether an earlier condition selects what is deleted, so it is assumed to. */
const compete = (earlier: Write, later: Write): boolean =>
  entryType(earlier.entry) === entryType(later.entry) &&
  (earlier.selects(later.entry) ||
    later.selects(earlier.entry) ||
    (earlier.isConditional && isDeletion(later))) &&
  canonicalJson(earlier.entry.value) !== canonicalJson(later.entry.value);
