import { toBase64Url } from '#crypto';
import type { NodeServices } from '#node/services';
import { accountOf, decodeBase64Field, replyJson, type RouteHandlers } from './handler-types.ts';

/**
 * Handlers for encrypted arrival notes between an HL7 server and a team's desk. The reader or writer is taken
 * from the session.
 */
export function arrivalHandlers(services: Pick<NodeServices, 'arrivals'>) {
  return {
    'POST /arrivals': ({ actor, body: { kind, box, ...place } }) => {
      services.arrivals.post(accountOf(actor).id, kind, { ...place, box: decodeBase64Field(box, 'box') });
      return { kind: 'none' };
    },
    'POST /arrivals/read': ({ actor, body: { kind, teams } }) =>
      replyJson({
        notes: services.arrivals
          .read(accountOf(actor).id, kind, teams)
          .map((one) => ({ ...one, box: toBase64Url(one.box) })),
      }),
  } satisfies Partial<RouteHandlers>;
}
