import { fromHex, toHex } from '#crypto';
import type { NodeServices } from '#node/services';
import { replyJson, type RouteHandlers } from '../api/handler-types.ts';

/** For who has the new code of a recovery, and no session yet: the hash of its keys is not to be guessed. */
export const recoveredHandler = (
  services: Pick<NodeServices, 'recoveredAccount'>,
): Pick<RouteHandlers, 'POST /unlock/recovered'> => ({
  'POST /unlock/recovered': ({ body }) => {
    const person = services.recoveredAccount(fromHex(body.keys));
    return replyJson({ person: person === undefined ? null : toHex(person) });
  },
});
