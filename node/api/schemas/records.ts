import { base64Url, cidText, hex32 } from './fields.ts';
import { bool, choice, int, list, nullable, object, optional, text, type ShapeOf } from '../wire-shape.ts';

export const STORE_REQUEST_BYTES_MAX = 4 * 1024 * 1024;
export const STORE_CONTENT_TYPE = 'application/vnd.ipld.dag-cbor';
/** Blocks that one request reads, and bytes after which no further one is added to the answer. */
export const STORE_READ_LINKS_MAX = 128;
export const STORE_READ_BYTES_MAX = 1024 * 1024;

/** Body of `POST /store`, DAG-CBOR: `{ blocks: [{ codec: 'raw'|'dag-cbor', bytes }] }`. */
export const storedSchema = object({ cids: list(cidText) });

/** The answer is a DAG-CBOR list in the same order: bytes, or null for what the node does not have at hand. */
export const storeReadRequestSchema = object({ cids: list(cidText, { min: 1, max: STORE_READ_LINKS_MAX }) });

export const receiptsRequestSchema = object({
  patient: hex32,
  headers: list(cidText, { min: 1, max: 64 }),
});
export const receiptsSchema = object({
  receipts: list(object({ node: hex32, signature: base64Url })),
});

/** `without`: nodes that are not asked (again), because they have answered, honestly or not. */
export const conversionsRequestSchema = object({
  access: hex32,
  without: optional(list(hex32, { max: 64 })),
});
/** Each answer is a signed DAG-CBOR proxy answer, see proxy-answer.ts. */
export const conversionsSchema = object({
  answers: list(base64Url),
  refusals: list(object({ node: hex32, code: text() })),
});

/** Points of `blinded` are inputs that only the asking client can name. */
export const identitiesRequestSchema = object({
  applicant: hex32,
  blinded: list(hex32, { min: 1, max: 2 }),
});
/** Whether readings are wanted soon, because somebody looks at them: the node's word. */
export const watchedSchema = object({ watched: bool() });

/** What was backed up of this node and whether a check found it whole: its operator's word, newest first. */
export const backupsSchema = object({
  backups: list(
    object({
      createdAtMs: int(),
      height: int(),
      bytes: int(),
      verifiedAtMs: nullable(int()),
      isWhole: nullable(bool()),
    }),
    { max: 32 },
  ),
});
export type NodeBackup = ShapeOf<typeof backupsSchema>['backups'][number];

/** Not judged by the node: a client checks each proof against the published key. */
export const identitiesSchema = object({
  answers: list(object({ node: hex32, evaluated: list(hex32, { max: 2 }), proof: base64Url })),
  refusals: list(object({ node: hex32, code: text() })),
});
export const identityKeySchema = object({ publicKey: hex32, signature: base64Url });
/** On what the ledger lets a node give out its part of a shared key: an open emergency, a finished recovery. */
export const RELEASE_GROUNDS = ['emergency', 'recovery'] as const;
export type ReleaseGround = (typeof RELEASE_GROUNDS)[number];

/** `items`: the records to open, none for the shared bytes alone; `id`: an emergency, or the person who recovers. */
export const releasesRequestSchema = object({
  ground: choice(RELEASE_GROUNDS),
  id: hex32,
  items: list(object({ record: hex32, slot: int({ min: 0, max: 255 }) }), { max: 64 }),
  without: optional(list(hex32, { max: 64 })),
});

/** What the node's own proxy refused, the newest of it: the node's word, not proven. Times of the first and last try. */
export const refusalsSchema = object({
  refusals: list(
    object({
      access: hex32,
      code: text(),
      about: nullable(object({ grant: hex32, patient: hex32, delegate: hex32 })),
      firstMs: int(),
      lastMs: int(),
      count: int(),
    }),
  ),
});
export type NodeRefusal = ShapeOf<typeof refusalsSchema>['refusals'][number];
