import { equalBytes } from '#crypto';
import { readRequest, stateKeys, type GrantRequest } from '#consensus/ledger';
import { ClientError, type CallOptions, type PhrClient } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import { transaction } from '../rpc/context.ts';

/** One request to the reader, by the id that the page has of it. @throws ClientError `not-found` */
export async function getIncomingRequest(
  client: PhrClient,
  id: string,
  options: CallOptions,
): Promise<GrantRequest> {
  const key = parseHexId(id);
  const { get } = await client.read([stateKeys.request(key)], options);
  const found = readRequest(get, key);
  if (found === undefined || !equalBytes(found.to, client.keys.id))
    throw new ClientError('not-found', { what: 'request' });
  return found;
}

export const refuseRequest = transaction(
  async ({ client, options }, input: { id: string; reason: string }) => {
    const found = await getIncomingRequest(client, input.id, options);
    if (input.reason.trim() === '') throw new ClientError('input-invalid', { what: 'reason' });
    return await client.sharing.refuseRequest(found, input.reason.trim(), options);
  },
);

/** What is still open behind so many newer requests is on their page, and not in its count. */
const REQUESTS_LOOKED_AT = 128;

/** How many of the newest requests to this person wait for an answer. */
export async function countOpenRequests(client: PhrClient, options: CallOptions): Promise<number> {
  const { entries } = await client.sharing.newestRequests('received', {
    ...options,
    limit: REQUESTS_LOOKED_AT,
  });
  return entries.filter(({ status }) => status === 'open').length;
}
