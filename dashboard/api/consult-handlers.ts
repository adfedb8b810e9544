import { fromHex, toBase64Url, toHex } from '#crypto';
import type { NodeServices } from '#node/services';
import { bytesOf, json } from './handler-types.ts';
import type { Handlers } from './handler-types.ts';
import { ownId } from '../accounts/handlers.ts';

type AdviceRoutes = 'GET /advice' | 'POST /advice' | 'POST /advice/read';

/** Sealed notes under a grant. Who reads or writes is said by the session, never by the request. */
export const adviceHandlers = (services: Pick<NodeServices, 'advice'>): Pick<Handlers, AdviceRoutes> => ({
  'GET /advice': ({ actor }) =>
    json({
      threads: services.advice
        .threads(ownId(actor))
        .map((one) => ({ ...one, grant: toHex(one.grant), patient: toHex(one.patient) })),
    }),
  'POST /advice': async ({ actor, body, signal }) => {
    const boxes = { box: bytesOf(body.box, 'box'), copy: bytesOf(body.copy, 'copy') };
    const place = { writer: ownId(actor), grant: fromHex(body.grant), note: fromHex(body.note) };
    await services.advice.send({ ...place, ...boxes }, { signal });
    return { kind: 'none' };
  },
  'POST /advice/read': ({ actor, body }) =>
    json({
      notes: services.advice
        .read(ownId(actor), fromHex(body.grant))
        .map(({ note, isOwn, box }) => ({ note: toHex(note), isOwn, box: toBase64Url(box) })),
    }),
});
