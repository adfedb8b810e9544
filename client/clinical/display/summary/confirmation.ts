/**
 * A clinician's confirmation of the medication list: a FHIR List that refers to the confirmed records by id.
 * It copies none of their content, so an erased medicine leaves no text behind.
 */
import { utf8 } from '#crypto';
import { CONFIRMATION_CODE, isMedicationConfirmation } from '../../category.ts';
import { authorshipOf, isByClinician } from '../../identity/authorship.ts';
import { versionKeyOf } from '../../identity/versions.ts';
import { digest64, digestHex } from '../../identity/digest-set.ts';
import { at, objectsOf, textOf, type Resource } from '../../resource.ts';
import { dayOf } from '../authorship.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { isEnteredInError, type RecordContext } from '../../meaning/record-context.ts';
import { distinctPhrases, type Item } from './entry.ts';

const ENTRY_SYSTEM = 'urn:phr-mesh:confirmed-entry';

/** The newest confirmation, and how the current list differs from it. */
export interface ListConfirmation {
  readonly resource: Resource;
  readonly timeMs: number;
  /** The lines with an entry that was added, changed, stopped or corrected after the confirmation. */
  readonly changed: readonly Item[];
  /**
   * The number of confirmed entries that are no longer listed, because they were erased or entered in error.
   */
  readonly goneCount: number;
}

/** A key that stays the same across versions of an entry, unlike its record id. */
function entryKeyOf(resource: Resource): string | undefined {
  const key = versionKeyOf(resource);
  return key && digestHex(digest64(utf8(key)));
}

/** @param entries the entries of the lines that are being confirmed, as read from a chart */
export function confirmationResource(
  entries: readonly Resource[],
  { subject, now }: { readonly subject: string; readonly now: string },
): Resource {
  const entry = entries.map((one) => {
    const value = [authorshipOf(one)?.record, entryKeyOf(one)].filter(Boolean).join(' ');
    return { item: { identifier: { system: ENTRY_SYSTEM, value } } };
  });
  return {
    resourceType: 'List',
    id: crypto.randomUUID(),
    status: 'current',
    mode: 'snapshot',
    code: { coding: [CONFIRMATION_CODE], text: 'Confirmed medication list' },
    subject: { reference: subject },
    date: now,
    ...(entry.length > 0 && { entry }),
  };
}

/**
 * Finds the newest confirmation written by a clinician. Imported confirmations are ignored, because they
 * refer to the list in another chart.
 */
export function findConfirmation(
  context: RecordContext,
  { open, ended }: { readonly open: readonly Item[]; readonly ended: readonly Item[] },
): ListConfirmation | undefined {
  const timeOf = (one: Resource): number => authorshipOf(one)?.timeMs ?? 0;
  const [resource] = context.resources
    .filter((one) => isMedicationConfirmation(one) && isByClinician(one) && !isEnteredInError(one))
    .filter((one) => authorshipOf(one)?.isImported === false && !authorshipOf(one)?.copiedBy)
    .filter((one) => !authorshipOf(one)?.repeats)
    .toSorted((a, b) => timeOf(b) - timeOf(a));
  if (resource === undefined) return undefined;
  const confirmed = objectsOf(resource['entry']).map((one) =>
    (textOf(at(one, 'item', 'identifier', 'value')) ?? '').split(' '),
  );
  const known = new Set<string | undefined>(confirmed.flat());
  const namesOf = ({ entries }: Item): string[] =>
    entries.flatMap(({ resource: one }) => {
      const { record, previous } = authorshipOf(one) ?? {};
      return [record, previous, entryKeyOf(one)].filter((name) => name !== undefined);
    });
  const isChanged = ({ entries }: Item): boolean =>
    entries.some((one) => !known.has(authorshipOf(one.resource)?.record));
  // Medicines that had already ended are not part of the confirmed list.
  const hasEndedSince = (item: Item): boolean =>
    namesOf(item).some((name) => known.has(name)) ||
    item.entries.some((one) => timeOf(one.resource) > timeOf(resource));
  const listed = new Set([...open, ...ended].flatMap(namesOf));
  return {
    resource,
    timeMs: timeOf(resource),
    changed: [...open.filter(isChanged), ...ended.filter(hasEndedSince)],
    goneCount: confirmed.filter((names) => !names.some((name) => listed.has(name))).length,
  };
}

/** Describes a confirmation, e.g. `medication list reviewed on 29-Dec-2026; changed since: Warfarin`. */
export function confirmationPhrase({ timeMs, changed, goneCount }: ListConfirmation): Phrase {
  const changes = joinPhrases([
    ...distinctPhrases(changed.map(({ display }) => display.statement)),
    goneCount === 0 ? '' : keyedPhrase('no-longer-listed', { count: goneCount }),
  ]);
  return [
    keyedPhrase('list-confirmed', { date: dayOf(new Date(timeMs).toISOString()) }),
    '; ',
    isEmptyPhrase(changes) ? keyedPhrase('unchanged-since') : keyedPhrase('changed-since', { changes }),
  ];
}
