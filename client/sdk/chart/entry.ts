/** Entries as a chart returns them: a resource with its author and time. */
import { toHex } from '#crypto';
import { readPerson, stateKeys, type Person } from '#consensus/ledger';
import type { Resource } from '#client/clinical';
import type { PhrClient } from '../client.ts';
import { uniqueIds } from '../collections.ts';
import { readableProfile } from '../people/readable-profile.ts';
import type { OpenedRecord } from '../records/open-record.ts';
import type { Hit } from '../search/search.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { mapConcurrently } from '../transport/concurrency.ts';
import { isQuoted } from './emergency-reading.ts';
import { parseRecordResource } from './versions.ts';

/** The account that signed a record. The ledger proves its id and role, whatever the resource claims. */
export interface ChartAuthor {
  readonly id: Uint8Array;
  readonly role: Person['role'];
  /** Undefined if the reader may not open the author's profile. */
  readonly name: string | undefined;
}

/** One version of a FHIR resource in a chart. */
export interface ChartEntry {
  /** The id of its record. Each version has its own. */
  readonly id: Uint8Array;
  /** The resource as FHIR R4. It is the caller's own copy. */
  readonly resource: Resource;
  /** Undefined for an entry that is quoted from the emergency summary, whose id and time it then has. */
  readonly author: ChartAuthor | undefined;
  /** When the network committed it. */
  readonly timeMs: number;
  /** Its record, for the calls of `client.records` and `client.files`. */
  readonly hit: Hit;
}

/** Makes an entry of each record that holds a FHIR resource, keyed by the resource that `parseRecordResource` returns. */
export async function entriesOf(
  client: PhrClient,
  records: readonly OpenedRecord[],
  options: CallOptions,
): Promise<Map<Resource, ChartEntry>> {
  const writers = uniqueIds(records.map(({ hit }) => hit.writer));
  const { get } = await client.read(writers.map(stateKeys.person), options);
  const people = writers.flatMap((id) => readPerson(get, id) ?? []);
  const authors = new Map(
    await mapConcurrently(people, async (person): Promise<[string, ChartAuthor]> => {
      const { id, role } = person;
      const profile = await readableProfile(client, person, options);
      return [toHex(id), { id, role, name: profile ? `${profile.given} ${profile.family}` : undefined }];
    }),
  );
  return new Map(
    records.flatMap((record) => {
      const [{ hit }, resource] = [record, parseRecordResource(record)];
      if (resource === undefined) return [];
      const author = isQuoted(record) ? undefined : authors.get(toHex(hit.writer));
      return [
        [
          resource,
          { id: hit.recordId, resource: structuredClone(resource), author, timeMs: hit.timeMs, hit },
        ],
      ];
    }),
  );
}
