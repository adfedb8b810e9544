import { fromHex, toBase64Url, toHex } from '#crypto';
import type { NodeServices } from '#node/services';
import { accountOf, decodeBase64Field, replyJson, type RouteHandlers } from './handler-types.ts';

/**
 * Handlers for encrypted notes under a grant. The reader or writer is taken from the session, never from the
 * request.
 */
export function consultHandlers(services: Pick<NodeServices, 'consults'>) {
  return {
    'GET /advice': ({ actor }) =>
      replyJson({
        threads: services.consults
          .threads(accountOf(actor).id)
          .map((one) => ({ ...one, grant: toHex(one.grant), patient: toHex(one.patient) })),
      }),
    'POST /advice': async ({ actor, body, signal }) => {
      const boxes = { box: decodeBase64Field(body.box, 'box'), copy: decodeBase64Field(body.copy, 'copy') };
      const place = { writer: accountOf(actor).id, grant: fromHex(body.grant), note: fromHex(body.note) };
      await services.consults.send({ ...place, ...boxes }, { signal });
      return { kind: 'none' };
    },
    'POST /advice/read': ({ actor, body }) =>
      replyJson({
        notes: services.consults
          .read(accountOf(actor).id, fromHex(body.grant))
          .map(({ note, isOwn, box }) => ({ note: toHex(note), isOwn, box: toBase64Url(box) })),
      }),
  } satisfies Partial<RouteHandlers>;
}
