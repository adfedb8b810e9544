/** Entries as a chart returns them: a resource with its author and time. */
import { fromHex, toHex } from '#crypto';
import { readPerson, stateKeys, type Person } from '#consensus/ledger';
import {
  authorshipOf,
  mayBeOtherPatient,
  versionKeyOf,
  withholdingOf,
  type AuthorKind,
  type Resource,
} from '#client/clinical';
import { uniqueIds } from '../../network/collections.ts';
import { readableProfile } from '../../people/registration/readable-profile.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import { isWithheld } from '../../records/marks/marks.ts';
import type { ChartContext } from './context.ts';
import { isQuoted } from './emergency-reading.ts';
import { authorKindOf, findCorrections, parseRecordResource } from '../../records/store/versions.ts';
import { entryIdOf, originalOf } from '../../records/store/refiled.ts';

/** The account that signed a record. The ledger proves its id and role, whatever the resource claims. */
export interface ChartAuthor {
  readonly id: Uint8Array;
  readonly role: Person['role'];
  /** The author's relation to the patient. */
  readonly kind: AuthorKind;
  /** Undefined if the reader may not open the author's profile. */
  readonly name: string | undefined;
}

/** A sentence in which a search found its words. */
export interface MatchedSentence {
  readonly text: string;
  /** The start and end of each match in `text`, for `slice`. */
  readonly marks: readonly (readonly [start: number, end: number])[];
}

/** One version of a FHIR resource in a chart. */
export interface ChartEntry {
  /** The id of its record. Each version has its own. */
  readonly id: Uint8Array;
  /** The resource as FHIR R4. It is the caller's own copy. */
  readonly resource: Resource;
  /**
   * Undefined for an entry that is quoted from the emergency summary. Such an entry has the summary's id and
   * time.
   */
  readonly author: ChartAuthor | undefined;
  /** Whether the author imported the entry from a file or another server. */
  readonly isImported: boolean;
  /** Whether the entry is kept out of all shares; see `chart.withhold`. */
  readonly isWithheld: boolean;
  /**
   * For the patient's or a guardian's correction: the id of the clinician's entry that it corrects. Both
   * entries stay current.
   */
  readonly corrects?: Uint8Array;
  /**
   * For a delegate: who refiled the author's record so that the share covers it. That person vouches for its content.
   * It equals `author` if that person only labelled or restored somebody else's entry.
   */
  readonly refiledBy?: ChartAuthor;
  /**
   * The clinician who copied the entry from a merged duplicate. The ledger proves that `author` wrote a record there at
   * `timeMs`, but only this clinician vouches that it had this content.
   */
  readonly copiedBy?: ChartAuthor;
  /**
   * Set if the entry came from a duplicate whose merge was undone. A doctor keeps it with `chart.update`, or marks it as
   * entered in error.
   */
  readonly mayBeOtherPatient?: true;
  /** After a search with `fullText`: up to three sentences with the words. Show them, because one may say "no stroke". */
  readonly sentences?: readonly MatchedSentence[];
  /** When the network committed it. */
  readonly timeMs: number;
  /** The underlying record, for the methods of `client.records` and `client.files`. */
  readonly hit: Hit;
}

/** Returns a function that looks up the author of any of these records. */
export async function readAuthors(
  { client, records: { share } }: Pick<ChartContext, 'client' | 'records'>,
  hits: readonly Hit[],
  options: CallOptions,
): Promise<(hit: Hit) => ChartAuthor | undefined> {
  const writers = uniqueIds(hits.flatMap((hit) => [hit.writer, originalOf(hit).writer]));
  const { get } = await client.read(writers.map(stateKeys.person), options);
  const people = writers.flatMap((id) => readPerson(get, id) ?? []);
  const authors = new Map(
    await mapConcurrently(people, async (person) => {
      const { id, role } = person;
      // A delegate cannot open these profiles, although the viewer of a preview may.
      const isPrivate = share?.isPreview === true && (role === 'patient' || role === 'device');
      const profile = isPrivate ? null : await readableProfile(client, person, options);
      return [
        toHex(id),
        { id, role, name: profile ? `${profile.given} ${profile.family}` : undefined },
      ] as const;
    }),
  );
  return (hit) => {
    const author = authors.get(toHex(hit.writer));
    return author && { ...author, kind: authorKindOf(hit, author.role) };
  };
}

/** The hit that names a record's author and time. For the copy of a duplicate's record, they are the original's. */
export function authoredHit({ hit, origin }: OpenedRecord): Hit {
  const copy = origin?.copy;
  const { writer, timeMs } = originalOf(hit);
  return copy
    ? { ...hit, patient: fromHex(copy.patient), writer: fromHex(copy.writer), timeMs: copy.timeMs }
    : { ...hit, writer, timeMs };
}

/** The other opened records that the patient's imports among these may correct. A narrow search does not return them. */
function cachedNamesakes(
  { records: chart }: Pick<ChartContext, 'records'>,
  records: readonly OpenedRecord[],
): OpenedRecord[] {
  const keyOf = (record: OpenedRecord): string | undefined => {
    const resource = parseRecordResource(record);
    return resource && versionKeyOf(resource);
  };
  const imports = records.filter(({ writerRole, origin }) => writerRole === 'patient' && origin);
  const keys = new Set(imports.flatMap((one) => keyOf(one) ?? []));
  if (keys.size === 0) return [];
  const ids = new Set(records.map(({ hit }) => entryIdOf(hit)));
  return [...chart.opened.values()].filter(
    (one) => keys.has(keyOf(one) ?? '') && !ids.has(entryIdOf(one.hit)),
  );
}

/** Makes an entry of each record that holds a FHIR resource, keyed by the resource that `parseRecordResource` returns. */
export async function entriesOf(
  context: Pick<ChartContext, 'client' | 'records'>,
  records: readonly OpenedRecord[],
  options: CallOptions,
): Promise<Map<Resource, ChartEntry>> {
  const hits = records.map(({ hit }) => hit);
  // The drug of an erased prescription has the same mark as evidence.
  const withEvidence = records
    .map(parseRecordResource)
    .some((one) => withholdingOf(one) === 'evidence' || one?.resourceType === 'Medication');
  const [authorOf, marks] = await Promise.all([
    readAuthors(context, [...hits, ...records.map(authoredHit)], options),
    hits[0] && context.client.records.marks({ patient: hits[0].patient, withEvidence }, options),
  ]);
  const corrections = findCorrections([...records, ...cachedNamesakes(context, records)]);
  return new Map(
    records.flatMap((record) => {
      const [{ hit }, resource] = [record, parseRecordResource(record)];
      if (resource === undefined) return [];
      const corrects = corrections.get(record)?.hit.recordId ?? hit.corrects;
      const authored = authoredHit(record);
      const copiedBy = record.origin?.copy && authorOf({ ...hit, writer: originalOf(hit).writer });
      const refiledBy = !isQuoted(record) && authorshipOf(resource)?.refiledBy && authorOf(hit);
      const entry: ChartEntry = {
        id: hit.recordId,
        resource: structuredClone(resource),
        author: isQuoted(record) ? undefined : authorOf(authored),
        isImported: authorshipOf(resource)?.isImported ?? false,
        isWithheld: marks !== undefined && !isQuoted(record) && isWithheld(marks, hit.recordId),
        ...(corrects && { corrects }),
        ...(refiledBy && { refiledBy }),
        ...(copiedBy && { copiedBy }),
        ...(mayBeOtherPatient(resource) && { mayBeOtherPatient: true }),
        timeMs: authored.timeMs,
        hit,
      };
      return [[resource, entry]];
    }),
  );
}
