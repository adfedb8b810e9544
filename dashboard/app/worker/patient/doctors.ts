import { toHex } from '#crypto';
import { describeProfessional, parseHexId, type Professional } from '../directory.ts';
import { transaction, type WorkerContext } from '../rpc/context.ts';
import { blockTimeAt } from '../block-times.ts';
import { ownChartAccess } from '../record/chart-access.ts';

/** A doctor in charge, proposed or former. */
export interface DoctorRow extends Professional {
  status: 'requested' | 'proposed' | 'active' | 'ended';
  /** Her keys changed since: what lies there for her does not open. */
  isOutdated: boolean;
  changedMs: number;
}

export async function listDoctors(context: WorkerContext): Promise<DoctorRow[]> {
  const { client, patient, options } = ownChartAccess(context);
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

/** Hands the keys to a doctor. What she then opens begins with who the patient is. */
export const acceptDoctor = transaction(({ client, options }, { doctor }: { doctor: string }) =>
  client.care.acceptAssignment(parseHexId(doctor), { ...options, writeName: true }),
);

export const endDoctor = transaction(({ client, options }, { doctor }: { doctor: string }) =>
  client.care.endAssignment(client.keys.id, parseHexId(doctor), options),
);
