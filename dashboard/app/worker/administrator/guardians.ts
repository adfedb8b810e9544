import { equalBytes, toHex } from '#crypto';
import { RULES, rulesAt } from '#consensus/ledger';
import {
  ClientError,
  followState,
  listGuardianships as guardianshipsOf,
  mapConcurrently,
  type ListedGuardianship,
} from '#client/sdk';
import { displayName, isPresentPatient, lookUpPeople, parseHexId } from '../directory.ts';
import { guardianshipRows, type GuardianshipRow } from '../guardianships.ts';
import { peopleAt, peopleWithEvent } from './person-rows.ts';
import { ownInstitution } from './people.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';
import { blockTimesAt } from '../block-times.ts';

export interface InstitutionGuardianshipRow extends GuardianshipRow {
  changedMs: number;
  patientName: string;
  guardianName: string;
  /** Whether the user made the proposal, and therefore cannot cast the second vote. */
  isProposedByMe: boolean;
  /** The patient is unclaimed, and no consent has been given by card or by another institution. */
  needsConsent: boolean;
}

export interface InstitutionGuardianshipsView {
  rows: InstitutionGuardianshipRow[];
  /** Whether the current rules allow renewing an active guardianship. */
  canRenew: boolean;
  /**
   * The institution's patients, who may be wards or guardians. Patients of other institutions are entered by
   * number.
   */
  patients: { id: string; name: string }[];
}

/** Lists the guardianships of the institution's patients, checking every patient who has ever had one. */
export async function listGuardianships(context: WorkerContext): Promise<InstitutionGuardianshipsView> {
  const { client, options } = callerOf(context);
  const [home, head] = await Promise.all([ownInstitution(client, options), client.head(options)]);
  const [wards, { people: ours }] = await Promise.all([
    peopleWithEvent(client, home.id, 'guardianship', options),
    peopleAt(client, [home.id], ['patient'], options),
  ]);
  const isMine = (all: readonly ListedGuardianship[], row: GuardianshipRow): boolean =>
    all.some(
      (one) =>
        toHex(one.guardian) === row.guardian && equalBytes((one.renewal ?? one).createdBy, client.keys.id),
    );
  const { rows, canRenew } = await followState(
    client,
    (get) => ({
      canRenew: rulesAt(get, head.height + 1) >= RULES.oneModelOfCare,
      rows: wards.flatMap(({ id }) => {
        const all = guardianshipsOf(get, id, head.time);
        return guardianshipRows(id, all, head.time).map((row) => ({
          ...row,
          isProposedByMe: isMine(all, row),
        }));
      }),
    }),
    options,
  );
  const timeOf = await blockTimesAt(
    client,
    rows.map(({ changedHeight }) => changedHeight),
    options,
  );
  const who = await lookUpPeople(
    client,
    rows.flatMap(({ patient, guardian }) => [patient, guardian]),
    options,
  );
  const named = await mapConcurrently(rows, async (row) => ({
    ...row,
    needsConsent:
      row.state === 'proposed' &&
      (await client.cards.awaitedConsents(parseHexId(row.patient), options)).some(
        ({ subject }) => toHex(subject) === row.guardian,
      ),
    changedMs: timeOf(row.changedHeight),
    patientName: who(row.patient).name,
    guardianName: who(row.guardian).name,
  }));
  return {
    canRenew,
    rows: named.toSorted((a, b) => b.changedHeight - a.changedHeight),
    patients: await mapConcurrently(ours.filter(isPresentPatient), async (one) => ({
      id: toHex(one.id),
      name: await displayName(client, one, options),
    })),
  };
}

export type GuardianshipAction =
  | { act: 'propose'; patient: string; guardian: string; untilMs: number }
  | { act: 'confirm' | 'end'; patient: string; guardian: string };

/** @throws ClientError `not-found` for an unknown guardian */
export const actOnGuardian = transaction(async ({ client, options }, input: GuardianshipAction) => {
  const [patient, guardian] = [parseHexId(input.patient), parseHexId(input.guardian)];
  if (input.act !== 'propose') return await client.guardians[input.act](patient, guardian, options);
  // Check here, because the ledger's refusal would not say which of the two is unknown.
  if ((await client.people.find(guardian, options)) === undefined)
    throw new ClientError('not-found', { what: 'guardian' });
  return await client.guardians.propose({ patient, guardian, untilMs: input.untilMs }, options);
});
