/** Corrects an implant, an operation, a relative's condition, a next of kin or a patient's wishes, and keeps whatever its form does not show. */
import { contactPointsOf } from '../datatypes/person.ts';
import { ownWishesOf } from '../identity/own-statement.ts';
import { at, objectsOf, textOf, type Resource } from '../resource.ts';
import { chartEntryResource, type HistoryEntry } from './chart-entry.ts';
import type { KeyInformationAuthor } from './key-information-entry.ts';
import { BEFORE_CHANGE, withoutNarrative } from './outdated-narrative.ts';

/** The element that holds each field of a form. */
const ELEMENTS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  implant: { name: 'type', note: 'note' },
  operation: { name: 'code', date: 'performedDateTime' },
  family: { name: 'condition', relationship: 'relationship' },
  wishes: { will: 'provision', donation: 'provision' },
  contact: { name: 'name', relationship: 'relationship', phone: 'telecom' },
};

/** The values of a resource's form; undefined if its type has none. */
export function toHistoryEntry(resource: Resource): HistoryEntry | undefined {
  const text = (...path: string[]): string =>
    textOf(at(resource, ...path, 'text') ?? at(resource, ...path, 'coding', 'display')) ?? '';
  switch (resource.resourceType) {
    case 'Device':
      return { kind: 'implant', name: text('type'), note: text('note') };
    case 'Procedure':
      return {
        kind: 'operation',
        name: text('code'),
        date: textOf(resource['performedDateTime'])?.slice(0, 10) ?? '',
      };
    case 'FamilyMemberHistory':
      return { kind: 'family', name: text('condition', 'code'), relationship: text('relationship') };
    case 'RelatedPerson': {
      const { given, family } = objectsOf(resource['name'])[0] ?? {};
      const name =
        text('name') ||
        [given, family]
          .flat()
          .flatMap((part) => textOf(part) ?? [])
          .join(' ');
      return {
        kind: 'contact',
        name,
        relationship: text('relationship'),
        phone: textOf(phoneOf(resource)?.['value']) ?? '',
      };
    }
    case 'Consent': {
      const wishes = ownWishesOf(resource);
      return wishes && { kind: 'wishes', ...wishes };
    }
    default:
      return undefined;
  }
}

const phoneOf = (person: Resource) => contactPointsOf(person).find(({ system }) => system === 'phone');

/** Replaces the elements whose fields have changed. In a list, it replaces only the item that the form showed. */
export function correctHistoryEntry(
  before: Resource,
  entry: HistoryEntry,
  by: KeyInformationAuthor,
): Resource {
  const [was, built] = [toHistoryEntry(before), chartEntryResource(entry, by)];
  const changes: Record<string, unknown> = {};
  for (const [field, element] of Object.entries(ELEMENTS[entry.kind] ?? {})) {
    if (at(was, field) === at(entry, field)) continue;
    const stored = objectsOf(before[element]);
    const others = stored.filter((one) => one !== (field === 'phone' ? phoneOf(before) : stored[0]));
    changes[element] = others.length === 0 ? built[element] : [...objectsOf(built[element]), ...others];
    if (element === 'condition')
      changes[element] = [{ ...stored[0], ...objectsOf(built[element])[0] }, ...others];
    // A Procedure has only one form of its date.
    if (field === 'date')
      for (const form of ['Period', 'String', 'Age', 'Range']) changes[`performed${form}`] = undefined;
  }
  // Of several wishes, readers rely on the one with the latest date.
  if (entry.kind === 'wishes') changes['dateTime'] = by.now;
  const after = { ...before, ...changes, meta: { ...objectsOf(before['meta'])[0], lastUpdated: by.now } };
  // A RelatedPerson has no notes.
  return entry.kind === 'contact' ? { ...after, text: undefined } : withoutNarrative(after, BEFORE_CHANGE);
}
