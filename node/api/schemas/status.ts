import { bool, choice, int, list, nullable, object, optional, text, type ShapeOf } from '../wire-shape.ts';
import { base64Url, hex32 } from './fields.ts';

/** How the records are held: numbers of records. */
const copiesSchema = object({
  /** Records that are to be kept. */
  records: int(),
  /** With fewer copies than there are to be; those that are away or lost are among them. */
  short: int(),
  /** Held by no institution in reach, while some are away. */
  away: int(),
  /** Held by nobody: every institution was asked. */
  lost: int(),
  /** Until all copies are there, at the present pace; null while it is not known. */
  secondsLeft: nullable(int()),
  /** Sealed blocks beside records (keyrings, shares of keys) that this node still lacks, counted to 1,000. */
  attachments: optional(int()),
});
export type CopyStatus = ShapeOf<typeof copiesSchema>;

const LOST_PARTS = ['ledger', 'journal', 'accounts', 'blocks'] as const;
export type LostPart = (typeof LOST_PARTS)[number];

const basicValidatorSchema = object({
  id: hex32,
  name: text(),
  self: bool(),
  connected: bool(),
  /** Height of the newest signed head statement heard from it, or null. */
  height: nullable(int()),
});

/** The answer of `GET /status`. It must not gain a field: clients of release 0.1.0 reject fields that they do not know. */
export const basicStatusSchema = object({
  node: hex32,
  name: text(),
  version: text(),
  chainId: hex32,
  network: text(),
  devnet: bool(),
  height: int(),
  hash: hex32,
  stateRoot: hex32,
  timeMs: int(),
  round: int(),
  phase: text(),
  /** `working`: a quorum is in reach; `stopped`: it is not, nothing is lost; `syncing`: this node catches up. */
  condition: choice(['working', 'stopped', 'syncing']),
  quorum: int(),
  reachable: int(),
  validators: list(basicValidatorSchema),
  mempool: int(),
  startedAtMs: int(),
  /** Present once two certified blocks of one height were seen: `evidence` proves it to anybody with the genesis. */
  fork: optional(object({ height: int(), evidence: base64Url })),
});

/** The answer of `GET /status/details`. New fields of the status go here. */
export const statusSchema = object({
  ...basicStatusSchema.fields,
  validators: list(
    object({
      ...basicValidatorSchema.fields,
      /** The newest version of the ledger's rules that its node says it knows, and its release; null: it has not said. */
      rules: optional(nullable(int())),
      release: optional(nullable(text())),
    }),
  ),
  /** How far the others' clocks are ahead of this node's. */
  othersAheadMs: optional(int()),
  /** Versions of the ledger's rules: of the next block, the newest that this node knows, and a change to come. */
  rules: optional(
    object({
      inForce: int(),
      known: int(),
      next: nullable(object({ version: int(), fromHeight: int() })),
      /** What follows those in force: as decided, else the newest that any member's node knows; null when there is none. */
      coming: nullable(int()),
    }),
  ),
  /** Once this node has counted. */
  copies: optional(copiesSchema),
  /** What was missing on this node's disk when it started, and is not there again. */
  lost: optional(list(choice(LOST_PARTS))),
  /** What a node that began without a ledger still takes from others: parts of the state, then the older blocks. */
  joining: optional(object({ part: choice(['state', 'blocks']), done: int(), all: int() })),
  /** The end of the certificate for TLS, where the node itself serves one. */
  certificateExpiresAtMs: optional(int()),
});
export type NodeStatus = ShapeOf<typeof statusSchema>;

/**
 * Server-sent events of `GET /events`: `event: block|status|peer`, data as below, and `event: session` with
 * `{"state":"ended"}` when the session that the view was opened with is over: whoever sees it locks; `"closed"` when the
 * account, or the key that opened it, may hold none any more: then nothing of it stays in the window.
 */
export const blockEventSchema = object({
  height: int(),
  hash: hex32,
  timeMs: int(),
  round: int(),
  proposer: hex32,
  transactions: int(),
  signers: int(),
});
export type BlockEvent = ShapeOf<typeof blockEventSchema>;
