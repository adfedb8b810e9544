import { equalBytes, toHex } from '#crypto';
import { peopleWith, readPerson } from '#consensus/ledger';
import { followState, mapConcurrently } from '#client/sdk';
import { describeProfessional, parseHexId, type Professional } from '../directory.ts';
import { departure, transaction, type WorkerContext } from '../rpc/context.ts';
import { blockTimeAt } from '../block-times.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';

/** A doctor in charge, a proposed or former one, or (`other`) a doctor of her home team or a covering one. */
export interface DoctorRow extends Professional {
  status: 'requested' | 'proposed' | 'active' | 'other' | 'ended';
  /** Her keys changed since: what lies there for her does not open. */
  isOutdated: boolean;
  changedMs: number;
}

export async function listDoctors(context: WorkerContext, whose?: WriteTarget): Promise<DoctorRow[]> {
  const { client, patient, options } = await requireWriteAccess(context, whose?.patient);
  const [assignments, reachable] = await Promise.all([
    client.care.assignments(patient, options),
    followState(
      client,
      (get, block) => peopleWith(get, patient, 'message', block).flatMap((id) => readPerson(get, id) ?? []),
      options,
    ),
  ]);
  const isAssigned = (id: Uint8Array): boolean =>
    assignments.some(({ doctor, status }) => status === 'active' && equalBytes(doctor, id));
  const others = reachable.filter(({ id, role }) => role === 'doctor' && !isAssigned(id));
  // A doctor who still looks after her is not listed as a former one.
  const all = assignments.filter(
    ({ doctor, status }) => status !== 'ended' || !others.some(({ id }) => equalBytes(id, doctor)),
  );
  const outdated = await client.recoveries.outdated(
    all.map(({ doctor: holder }) => ({ patient, holder })),
    options,
  );
  const assigned = await Promise.all(
    all.map(async ({ doctor, status, changedHeight }, i) => {
      const person = await client.people.find(doctor, options);
      const unknown = { id: toHex(doctor), name: '', speciality: '', home: '' };
      return {
        ...(person === undefined ? unknown : await describeProfessional(client, person, options)),
        status,
        isOutdated: status === 'active' && outdated[i] === true,
        changedMs: await blockTimeAt(client, changedHeight, options),
      };
    }),
  );
  const otherRows = await mapConcurrently(others, async (person) => ({
    ...(await describeProfessional(client, person, options)),
    status: 'other' as const,
    isOutdated: false,
    changedMs: 0,
  }));
  return [...assigned, ...otherRows];
}

type DoctorInput = WriteTarget & { doctor: string };

/** Hands the keys to a doctor. What she then opens begins with who the patient is. */
export const acceptDoctor = transaction(({ client, options }, { doctor, patient }: DoctorInput) =>
  client.care.acceptAssignment(parseHexId(doctor), {
    ...options,
    writeName: true,
    patient: patient ? parseHexId(patient) : client.keys.id,
  }),
);

export const endDoctor = departure(async ({ client, options }, { doctor, patient }: DoctorInput) => {
  if (!patient) return await client.care.endAssignment(client.keys.id, parseHexId(doctor), options);
  await client.care.endAssignment(parseHexId(patient), parseHexId(doctor), options);
  // The SDK changes the keys at once only for the patient herself.
  return await client.care.startGeneration(parseHexId(patient), undefined, options);
});
