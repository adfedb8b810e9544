/** A patient's surname, phone and address, as the desk and her administrators change them. */
import type { DetailsChange } from '#client/clinical';
import { parseHexId } from '../directory.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';

export function getDetailsStatus(context: WorkerContext, { patient }: { patient: string }) {
  const { client, options } = callerOf(context);
  return client.details.status(parseHexId(patient), options);
}

export const changeDetails = transaction(
  async ({ client, options }, { patient, change }: { patient: string; change: DetailsChange }) => {
    await client.details.change(parseHexId(patient), change, options);
    return await client.head(options);
  },
);

export const confirmSurname = transaction(
  async ({ client, options }, { patient, family }: { patient: string; family: string }) => {
    await client.details.confirm(parseHexId(patient), family, options);
    return await client.head(options);
  },
);
