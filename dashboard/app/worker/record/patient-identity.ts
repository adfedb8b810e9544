import { utf8 } from '#crypto';
import { ClientError, OWNER_RECORD } from '#client/sdk';
import type { OpenedRecord, PhrClient } from '#client/sdk';
import { bannerOf } from '#client/clinical';
import type { Self } from './chart-access.ts';
import { hitsOf } from './find-and-open.ts';
import { ownerOf } from './key-information.ts';
import type { BannerView } from './key-information.ts';
import { groundOf } from './resource-view.ts';

/** By which a list names a patient. */
export interface PersonView {
  /** `KELLER, Maria`; empty when nobody said. */
  name: string;
  /** `YYYY-MM-DD`, or less of it. */
  born: string;
}

/** Looked up once in the life of a sign-in, by the headers of the records that say it. */
const known = new WeakMap<PhrClient, Map<string, PersonView>>();

/** Who she is by her account, or without a record of that by all that her whole log has. */
export async function personFor(self: Self): Promise<PersonView> {
  const { client, patient, options } = self;
  const { hit } = await client.records.named({ patient, ...OWNER_RECORD }, options);
  const init = { categories: ['demographics'], keywords: ['type:Patient'], isByPeople: true };
  const hits = hit === undefined ? (await hitsOf(self, init)).hits : [hit];
  const people = known.get(client) ?? new Map<string, PersonView>();
  known.set(client, people);
  const name = hits.map(({ header }) => header.toString()).join();
  const read = async (records: readonly OpenedRecord[]): Promise<Uint8Array> =>
    utf8(JSON.stringify(await personIn(self, records)));
  const person =
    people.get(name) ??
    (JSON.parse(new TextDecoder().decode(await client.records.digest(hits, read, options))) as PersonView);
  people.set(name, person);
  return person;
}

/** Of somebody of whom nothing else is known yet. */
export function bannerFor({ name, born }: PersonView): BannerView {
  const known = { resourceType: 'Patient', ...(born === '' ? {} : { birthDate: born }) };
  return { ...bannerOf(groundOf([], known)), name, gap: 'coming' };
}

export const UNNAMED: PersonView = { name: '', born: '' };

/** A list must not fail for one patient whose record can not be read just now. */
export async function personOrNothing(self: Self): Promise<PersonView> {
  try {
    return await personFor(self);
  } catch (error) {
    if (error instanceof ClientError && !self.options.signal.aborted) return UNNAMED;
    throw error;
  }
}

async function personIn(self: Self, records: readonly OpenedRecord[]): Promise<PersonView> {
  const ground = groundOf(records, await ownerOf(self, records));
  const born = ground.patient?.['birthDate'];
  return { name: bannerOf(ground).name, born: typeof born === 'string' ? born : '' };
}
