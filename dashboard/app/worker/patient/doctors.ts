import { toHex } from '#crypto';
import { institutionDisplayName, parseHexId, readableProfile } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { blockTimeAt } from '../block-times.ts';
import { ownChartAccess } from '../record/chart-access.ts';

/** A doctor in charge, proposed or former. */
export interface DoctorRow {
  id: string;
  name: string;
  speciality: string;
  home: string;
  status: 'requested' | 'proposed' | 'active' | 'ended';
  /** Her keys changed since: what lies there for her does not open. */
  isOutdated: boolean;
  changedMs: number;
}

export async function listDoctors(context: WorkerContext): Promise<DoctorRow[]> {
  const { client, patient, options } = ownChartAccess(context);
  const all = await client.care.assignments(patient, options);
  const people = await Promise.all(all.map(({ doctor }) => client.people.find(doctor, options)));
  const profiles = await Promise.all(
    people.map(async (person) =>
      person === undefined ? null : await readableProfile(client, person, options),
    ),
  );
  const outdated = await client.recoveries.outdated(
    all.map(({ doctor: holder }) => ({ patient, holder })),
    options,
  );
  const changedMs = await Promise.all(
    all.map(({ changedHeight }) => blockTimeAt(client, changedHeight, options)),
  );
  return all.map(({ doctor, status }, i) => {
    const [person, profile] = [people[i], profiles[i]];
    return {
      id: toHex(doctor),
      name: profile === null || profile === undefined ? '' : `${profile.given} ${profile.family}`,
      speciality: profile?.speciality ?? '',
      home: person === undefined ? '' : institutionDisplayName(client, person.home),
      status,
      isOutdated: status === 'active' && outdated[i] === true,
      changedMs: changedMs[i] ?? 0,
    };
  });
}

/** Hands the keys to a doctor. What she then opens begins with who the patient is. */
export async function acceptDoctor(
  context: WorkerContext,
  input: { doctor: string },
): Promise<{ height: number }> {
  const { client, options } = ownChartAccess(context);
  const { height } = await client.care.acceptAssignment(parseHexId(input.doctor), options);
  return { height };
}

export async function endDoctor(
  context: WorkerContext,
  input: { doctor: string },
): Promise<{ height: number }> {
  const { client, patient, options } = ownChartAccess(context);
  const { height } = await client.care.endAssignment(patient, parseHexId(input.doctor), options);
  return { height };
}
