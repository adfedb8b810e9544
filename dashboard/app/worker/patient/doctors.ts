import { toHex } from '#crypto';
import { describeProfessional, parseHexId, type Professional } from '../directory.ts';
import { transaction, type WorkerContext } from '../rpc/context.ts';
import { blockTimeAt } from '../block-times.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';

/** A doctor in charge, proposed or former. */
export interface DoctorRow extends Professional {
  status: 'requested' | 'proposed' | 'active' | 'ended';
  /** Her keys changed since: what lies there for her does not open. */
  isOutdated: boolean;
  changedMs: number;
}

export async function listDoctors(context: WorkerContext, whose?: WriteTarget): Promise<DoctorRow[]> {
  const { client, patient, options } = await requireWriteAccess(context, whose?.patient);
  const all = await client.care.assignments(patient, options);
  const outdated = await client.recoveries.outdated(
    all.map(({ doctor: holder }) => ({ patient, holder })),
    options,
  );
  return await Promise.all(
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

export const endDoctor = transaction(async ({ client, options }, { doctor, patient }: DoctorInput) => {
  if (!patient) return await client.care.endAssignment(client.keys.id, parseHexId(doctor), options);
  await client.care.endAssignment(parseHexId(patient), parseHexId(doctor), options);
  // The SDK changes the keys at once only for the patient herself.
  return await client.care.startGeneration(parseHexId(patient), undefined, options);
});
