import { toHex, utf8 } from '#crypto';
import { buildPatientBanner, type Resource } from '#client/clinical';
import { mapPerClient } from '../../reading/cache/per-client.ts';
import type { Chart } from '../../chart/chart.ts';
import { buildDisplayContext, currentRecords, parseRecordResource } from '../../records/store/versions.ts';
import { findListed } from '../../reading/checkpoint/lists.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { skippingUnreadable, type OpenedRecord } from '../../records/store/open-record.ts';
import { detailsOf } from './patient-details.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { isOwner, OWNER_RECORD } from '../../records/patient/owner-resource.ts';
import type { Profile } from '../../people/registration/profile.ts';

/** A patient's identity, as shown in lists. */
export interface PatientName {
  /** `KELLER, Maria`; empty if it is unknown. */
  name: string;
  /** `YYYY-MM-DD`, or a less precise date. */
  born: string;
  /** The patient number from the desk or from an imported record, if there is one. */
  number?: string;
  /** Her former surnames, separated by commas, if she has any. */
  former?: string;
}

/** Cached for the sign-in, keyed by the patient and the headers of the records that hold the identity. */
const identities = mapPerClient<PatientName>();

/** The identities that this sign-in has shown, by hex id, so that unsaved work can be named while offline. */
export const lastSeenIdentities = mapPerClient<PatientName>();

export const UNNAMED_PATIENT: PatientName = { name: '', born: '' };

/**
 * `KELLER, Maria`: the format for patients everywhere, and for everybody in a list that includes patients.
 */
export const listedName = ({ family, given }: Pick<Profile, 'family' | 'given'>): string =>
  `${family.trim().toUpperCase()}, ${given.trim()}`;

interface NameSource {
  /** Does not wait for the whole log. */
  readonly isFirstLook?: boolean;
  /** Returns a chart that the caller keeps open. */
  readonly chart?: () => Chart;
  /** Reads the name, for a caller who may also know the patient's account. */
  readonly nameIn?: (records: readonly OpenedRecord[]) => Promise<PatientName>;
}

/** The patient's identity from the account record or, if there is none, from the whole log. */
export async function readPatientName(
  client: TeamworkClient,
  patient: Uint8Array,
  options: CallOptions,
  { isFirstLook = false, chart = () => client.chart({ patient }), nameIn }: NameSource = {},
): Promise<PatientName> {
  const { hit } = await client.records.named({ patient, ...OWNER_RECORD }, options);
  if (hit === undefined && isFirstLook) return UNNAMED_PATIENT;
  const hits = hit === undefined ? (await findListed(chart().records, 'identity', options)).hits : [hit];
  const people = identities(client);
  const name = [toHex(patient), ...hits.map(({ header }) => header.toString())].join();
  const read = async (named: readonly OpenedRecord[]): Promise<Uint8Array> => {
    const isLost = hit !== undefined && !named.some(parseRecordResource);
    const records = isLost ? await openIdentities(chart().records, options) : named;
    return utf8(
      JSON.stringify((await nameIn?.(records)) ?? patientNameIn(records, ownerIn(records, patient))),
    );
  };
  const person =
    people.get(name) ??
    (JSON.parse(
      new TextDecoder().decode(
        await client.records.digest(hits, read, {
          ...skippingUnreadable(options),
          slot: `identity/${toHex(patient)}`,
        }),
      ),
    ) as PatientName);
  people.set(name, person);
  lastSeenIdentities(client).set(toHex(patient), person);
  return person;
}

/** Opens every version of every Patient resource, for when the newest account record is unreadable. */
async function openIdentities(chart: Chart['records'], options: CallOptions): Promise<OpenedRecord[]> {
  const query = { categories: ['demographics'], keywords: ['type:Patient'], isByPeople: true };
  return await chart.openReadable((await chart.find(query, options)).hits, options);
}

/** The copy of the patient's account details among these records. An older version counts only if there is no other. */
export function ownerIn(records: readonly OpenedRecord[], patient: Uint8Array): Resource | undefined {
  const copies = records.filter((record) => {
    const resource = parseRecordResource(record);
    return resource !== undefined && isOwner(resource, patient);
  });
  const owner = currentRecords(copies)[0] ?? copies[0];
  return owner && parseRecordResource(owner);
}

export function patientNameIn(records: readonly OpenedRecord[], owner: Resource | undefined): PatientName {
  const displayContext = buildDisplayContext(records, owner);
  const { details, birthDate: born = '' } = displayContext;
  const { number, former } = details ? detailsOf(details) : {};
  const { name } = buildPatientBanner(displayContext);
  return { name, born, ...(number && { number }), ...(former && { former }) };
}
