import { institutionDisplayName, lookUpPeople } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** The institutions and doctors, of any member, that opened an unusual number of emergencies. */
export async function listUnusualEmergencies(context: WorkerContext) {
  const { client, options } = callerOf(context);
  const { findings, incomplete } = await client.emergencies.unusual(options);
  const doctors = findings.map(({ doctor }) => doctor);
  const who = await lookUpPeople(client, doctors, options);
  return {
    rows: findings.map(({ institution, doctor, emergencies, ...numbers }) => ({
      ...numbers,
      institution: institutionDisplayName(client, institution),
      doctor: doctor && who(doctor),
      count: emergencies.length,
    })),
    incomplete: incomplete.map((id) => institutionDisplayName(client, id)),
  };
}
