import * as z from 'zod/mini';
import { base64Url, boundedBase64Url, hex32, integer } from './fields.ts';

/** Maximum reports in one request. */
export const HELD_REPORTS_MAX = 128;
/** Maximum servers that report to one team or doctor. */
export const HELD_SERVERS_MAX = 8;
const BOX_CHARACTERS_MAX = 3072;

/**
 * An HL7 server's reports of its held messages. `audience` is a team, whose roster key `keyNumber` seals the box, or
 * else the sender's own id. Each report replaces the last one from that sender and `server` to that audience.
 */
export const heldPostSchema = z.strictObject({
  server: hex32,
  isStopping: z.boolean(),
  reports: z
    .array(
      z.strictObject({
        audience: hex32,
        keyNumber: z.uint32(),
        box: boundedBase64Url(1, BOX_CHARACTERS_MAX),
      }),
    )
    .check(z.maxLength(HELD_REPORTS_MAX)),
});
export const heldRemovalSchema = z.strictObject({ server: hex32 });
/**
 * `heardMs` is the time of the report, by the node's clock. `isElsewhere` says that a server of the reader's institution may
 * report to another node.
 */
export const heldReportsSchema = z.object({
  reports: z
    .array(
      z.object({
        audience: hex32,
        writer: hex32,
        server: hex32,
        keyNumber: z.uint32(),
        box: base64Url,
        heardMs: integer.check(z.minimum(0), z.maximum(8e15)),
        isSilent: z.boolean(),
        mayForget: z.boolean(),
      }),
    )
    .check(z.maxLength(HELD_SERVERS_MAX * 512)),
  isElsewhere: z.boolean(),
});
export type HeldPost = z.infer<typeof heldPostSchema>;
export type HeldReport = z.infer<typeof heldReportsSchema>['reports'][number];
