/**
 * How clients declare the version of the ledger rules that they support, and how nodes report outdated
 * clients.
 */
import * as z from 'zod/mini';
import { INSTITUTIONS_MAX, RULES_KNOWN } from '#consensus/ledger';
import { hex32 } from './fields.ts';

/** Sent in `Accept`, which every release of the node tolerates and which needs no CORS permission. */
export const RULES_MEDIA_TYPE = `application/vnd.phr.rules-${RULES_KNOWN}`;
/**
 * The rules version assumed for a client that does not declare one. Such clients support at most this
 * version.
 */
const UNNAMED_RULES = 3;
/** Clients that support this version (release 0.3.0) keep working under all later versions. */
export const LASTING_CLIENT_RULES = 4;

export const rulesOfClient = (accept: string | undefined): number =>
  Math.max(UNNAMED_RULES, Number(/\bapplication\/vnd\.phr\.rules-(\d{1,5})\b/.exec(accept ?? '')?.[1] ?? 0));

const count = z.int().check(z.gte(0), z.lte(2 ** 48));

export const clientReportSchema = z.object({
  /** Start of the period that was counted. */
  sinceMs: count,
  clients: z
    .array(
      z.object({
        /** The newest rules version that these clients can support. */
        rules: count,
        by: z.enum(['people', 'devices']),
        signIns: count,
        /** Start of the last day (UTC) with such a sign-in. */
        lastDayMs: count,
      }),
    )
    .check(z.maxLength(64)),
});
export type ClientReport = z.infer<typeof clientReportSchema>;

export const olderClientsSchema = z.object({
  members: z
    .array(
      z.object({
        node: hex32,
        name: z.string().check(z.maxLength(128)),
        report: z.nullable(clientReportSchema),
      }),
    )
    .check(z.maxLength(INSTITUTIONS_MAX)),
});
/** One member's unproven report on its clients. `report` is null if its node did not answer. */
export type OlderClients = z.infer<typeof olderClientsSchema>['members'][number];
