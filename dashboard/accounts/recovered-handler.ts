import { fromHex, toHex } from '#crypto';
import type { NodeServices } from '#node/services';
import { json } from '../api/handler-types.ts';
import type { Handlers } from '../api/handler-types.ts';

/** For who has the new code of a recovery, and no session yet: the hash of its keys is not to be guessed. */
export const recoveredHandler = (
  services: Pick<NodeServices, 'recoveredAccount'>,
): Pick<Handlers, 'POST /unlock/recovered'> => ({
  'POST /unlock/recovered': ({ body }) => {
    const person = services.recoveredAccount(fromHex(body.keys));
    return json({ person: person === undefined ? null : toHex(person) });
  },
});
