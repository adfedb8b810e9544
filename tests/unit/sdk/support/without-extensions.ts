import type { PersonKeys } from '#crypto';
import type { PhrClient } from '#client/sdk';
import type { FakeNetwork } from './fake-network.ts';
import { fetchUrl, refusalResponse } from './fake-responses.ts';

/**
 * A client whose grant extensions are all refused by its node, as if the client had crashed before sending
 * them.
 */
export function withoutExtensions(network: FakeNetwork, keys: PersonKeys): PhrClient {
  return network.clientOver(keys, async (input, init) => {
    const isExtension =
      fetchUrl(input).endsWith('/transactions') &&
      Buffer.from(JSON.parse(init.body).transaction, 'base64url').includes('grant.extend');
    return isExtension ? refusalResponse(400, 'bad-request') : await network.fetchOf(0)(input, init);
  });
}
