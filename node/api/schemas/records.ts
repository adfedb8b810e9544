import * as z from 'zod/mini';
import { base64Url, boundedBase64Url, cidText, hex32, integer } from './fields.ts';

export const STORE_REQUEST_BYTES_MAX = 4 * 1024 * 1024;
export const STORE_CONTENT_TYPE = 'application/vnd.ipld.dag-cbor';
/** Maximum blocks in one read request, and the size after which no more are added to the answer. */
export const STORE_READ_LINKS_MAX = 128;
export const STORE_READ_BYTES_MAX = 1024 * 1024;

/** Body of `POST /store`, DAG-CBOR: `{ blocks: [{ codec: 'raw'|'dag-cbor', bytes }] }`. */
export const storedSchema = z.object({ cids: z.array(cidText) });

/**
 * The answer is a DAG-CBOR list in the same order, with null for each block that is not readily available.
 */
export const storeReadRequestSchema = z.strictObject({
  cids: z.array(cidText).check(z.minLength(1), z.maxLength(STORE_READ_LINKS_MAX)),
});

export const receiptsRequestSchema = z.strictObject({
  patient: hex32,
  headers: z.array(cidText).check(z.minLength(1), z.maxLength(64)),
});
export const receiptsSchema = z.object({
  receipts: z.array(z.object({ node: hex32, signature: base64Url })),
  /** A `CopyOffer` in CBOR, if the client asks for one and a team of the writer has an archive. */
  offer: z.optional(z.string()),
});

/** `without` lists the nodes to skip because they have already answered, validly or not. */
export const conversionsRequestSchema = z.strictObject({
  access: hex32,
  without: z.optional(z.array(hex32).check(z.maxLength(64))),
});
/** Each answer is a signed DAG-CBOR proxy answer, see proxy-answer.ts. */
export const conversionsSchema = z.object({
  answers: z.array(base64Url),
  refusals: z.array(z.object({ node: hex32, code: z.string() })),
});

/**
 * Whether somebody is viewing the record, in which case readings should be sent promptly. The result carries
 * no proof.
 */
export const watchedSchema = z.object({ watched: z.boolean() });

/** See node/backup/block-request.ts. The answer is a DAG-CBOR list of bytes or null. */
export const backupBlocksRequestSchema = z.strictObject({ request: boundedBase64Url(1, 16_384) });

/**
 * This node's backups and their verification results, newest first, as its operator's commands recorded them.
 */
export const backupsSchema = z.object({
  backups: z
    .array(
      z.object({
        createdAtMs: integer,
        height: integer,
        bytes: integer,
        verifiedAtMs: z.nullable(integer),
        isWhole: z.nullable(z.boolean()),
      }),
    )
    .check(z.maxLength(32)),
});
/** A node's report on one of its backups. */
export type NodeBackup = z.infer<typeof backupsSchema>['backups'][number];

/**
 * The grounds on which a node may release its part of a deposit: an open emergency or a finished recovery.
 */
export const RELEASE_GROUNDS = ['emergency', 'recovery'] as const;
export type ReleaseGround = (typeof RELEASE_GROUNDS)[number];

/**
 * `id` names the emergency, or the person whose account is being recovered. `items` lists the records to
 * open, and is empty if only the deposited bytes are wanted.
 */
export const releasesRequestSchema = z.strictObject({
  ground: z.enum(RELEASE_GROUNDS),
  id: hex32,
  items: z
    .array(z.strictObject({ record: hex32, slot: integer.check(z.gte(0), z.lte(255)) }))
    .check(z.maxLength(64)),
  without: z.optional(z.array(hex32).check(z.maxLength(64))),
});

/** `request`: the hash of a committed key request. */
export const keyAnswersRequestSchema = z.strictObject({
  request: hex32,
  without: z.optional(z.array(hex32).check(z.maxLength(64))),
});

/**
 * Recent refusals by the node's own proxy, with the times of the first and last attempt. The list carries no
 * proof.
 */
export const refusalsSchema = z.object({
  refusals: z.array(
    z.object({
      access: hex32,
      code: z.string(),
      about: z.nullable(z.object({ grant: hex32, patient: hex32, delegate: hex32 })),
      firstMs: integer,
      lastMs: integer,
      count: integer,
    }),
  ),
});
/** A request that a node refused, as that node reports it. */
export type NodeRefusal = z.infer<typeof refusalsSchema>['refusals'][number];
