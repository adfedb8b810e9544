import type { NodeServices } from '#node/services';
import { accountOf, replyJson, type RouteHandlers } from './handler-types.ts';

/** Handlers for an HL7 server's encrypted reports of its held messages. The reader or writer is taken from the session. */
export function heldHandlers(services: Pick<NodeServices, 'heldReports' | 'holdsElsewhere'>) {
  return {
    'GET /held': ({ actor }) => {
      const { id, home } = accountOf(actor);
      return replyJson({
        reports: services.heldReports.read(id),
        isElsewhere: services.holdsElsewhere(home),
      });
    },
    'POST /held': ({ actor, body }) => {
      services.heldReports.post(accountOf(actor).id, body);
      return { kind: 'none' };
    },
    'POST /held/removal': ({ actor, body }) => {
      services.heldReports.forget(accountOf(actor).id, body.server);
      return { kind: 'none' };
    },
  } satisfies Partial<RouteHandlers>;
}
