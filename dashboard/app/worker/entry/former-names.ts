/** The former surnames by which other institutions find a patient. An empty id means the caller. */
import { parseHexId } from '../directory.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';

/** Whether there are any, and the caller is the patient, a guardian or an administrator, who may remove them. */
export async function mayForgetFormerNames(
  context: WorkerContext,
  { patient }: { patient: string },
): Promise<boolean> {
  const { client, options } = callerOf(context);
  if (!['patient', 'administrator'].includes(context.signedIn().person.role)) return false;
  return (await client.details.status(patient ? parseHexId(patient) : client.keys.id, options))
    .hasFormerNames;
}

export const forgetFormerNames = transaction(
  async ({ client, options }, { patient }: { patient: string }) => {
    await client.details.forgetFormerNames(patient ? parseHexId(patient) : client.keys.id, options);
    return await client.head(options);
  },
);
