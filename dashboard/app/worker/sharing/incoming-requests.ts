import { equalBytes } from '#crypto';
import { readRequest, stateKeys, type GrantRequest } from '#consensus/ledger';
import { ClientError, type CallOptions, type PhrClient } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import { transaction } from '../rpc/context.ts';

/** One request to the reader, or to a patient for whom she answers. @throws ClientError `not-found` */
export async function getIncomingRequest(
  client: PhrClient,
  id: string,
  options: CallOptions,
): Promise<GrantRequest> {
  const key = parseHexId(id);
  const { get } = await client.read([stateKeys.request(key)], options);
  const found = readRequest(get, key);
  if (found === undefined || !(await mayAnswer(client, found, options)))
    throw new ClientError('not-found', { what: 'request' });
  return found;
}

async function mayAnswer(
  client: PhrClient,
  { to, patient }: GrantRequest,
  options: CallOptions,
): Promise<boolean> {
  if (equalBytes(to, client.keys.id)) return true;
  return equalBytes(to, patient) && (await client.care.standing(patient, options)).acts.has('answer');
}

/** What the requester wrote. Null if the reader cannot open it: it was sealed to her ward, or to keys that she has lost. */
export async function readRequestMessage(
  client: PhrClient,
  request: GrantRequest,
  options: CallOptions,
): Promise<string | null> {
  return request.message === null ? '' : ((await client.sharing.message(request, options)) ?? null);
}

export const refuseRequest = transaction(
  async ({ client, options }, input: { id: string; reason: string }) => {
    const found = await getIncomingRequest(client, input.id, options);
    if (input.reason.trim() === '') throw new ClientError('input-invalid', { what: 'reason' });
    return await client.sharing.refuseRequest(found, input.reason.trim(), options);
  },
);

/** Only this many of the newest requests are counted. Older open ones still appear on their page. */
const REQUESTS_LOOKED_AT = 128;

/** Whether a request is for the patient's side to answer, as opposed to one of her doctors or another guardian. */
export const isForReader = (client: PhrClient, { to, patient }: GrantRequest): boolean =>
  equalBytes(to, patient) || equalBytes(to, client.keys.id);

export const countOpenRequests = async (...query: Parameters<typeof findOpenRequests>): Promise<number> =>
  (await findOpenRequests(...query)).length;

/** Those of the newest requests that wait for this person's answer: all that she got, or those about one `patient`. */
export async function findOpenRequests(
  client: PhrClient,
  options: CallOptions,
  patient?: Uint8Array,
): Promise<GrantRequest[]> {
  const isWard = patient !== undefined && !equalBytes(patient, client.keys.id);
  const { entries } = await client.sharing.newestRequests(isWard ? 'about' : 'received', {
    ...options,
    ...(isWard && { person: patient }),
    limit: REQUESTS_LOOKED_AT,
  });
  return entries.filter(
    (one) =>
      one.status === 'open' && isForReader(client, one) && equalBytes(one.patient, patient ?? one.patient),
  );
}
