/** Records, the lanes of their writers, and the index of their tags. */
import { RECORD_NONCE_BYTES, SEARCH_TAG_BYTES, SHORT_TAG_BYTES } from '#crypto';
import {
  ANCHOR_RECORDS_MAX,
  ERASE_RECORDS_MAX,
  INSTITUTIONS_MAX,
  PROVISIONAL_RECORDS_MAX,
  RECORD_TAGS_MAX,
  STATE_VALUE_BYTES_MAX,
  WRITERS_MAX,
} from '../bounds.ts';
import {
  bytesShape,
  idShape,
  integerShape,
  linkShape,
  listShape,
  objectShape,
  oneOf,
  orNull,
  type Shape,
} from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import {
  countShape,
  heightOrNull,
  heightShape,
  idOrNull,
  signatureShape,
  SMALL,
  timeShape,
  type Id,
} from './field.ts';
import { kind, type BodyOf } from './kind.ts';

const wholeTagShape = bytesShape(SEARCH_TAG_BYTES);
const tagShape: Shape<Uint8Array> = (value, field) =>
  value instanceof Uint8Array && value.length === SHORT_TAG_BYTES ? value : wholeTagShape(value, field);

const recordShape = objectShape({
  /** The id is `recordIdOf(patient, sender, nonce)`, so nobody else can use it. */
  nonce: bytesShape(RECORD_NONCE_BYTES),
  header: linkShape,
  /** Counts from 0 in the lane (patient, sender). */
  sequence: countShape,
  /** The record that this one amends. */
  previous: idOrNull,
  /** Full tags (16 bytes) get an index entry. Short tags (8 bytes) do not. */
  tags: listShape(tagShape, 0, RECORD_TAGS_MAX),
});

export const RECORD_KINDS = {
  'record.anchor': kind({
    by: ['patient', 'doctor', 'staff', 'device'],
    body: {
      patient: idShape,
      records: listShape(recordShape, 1, ANCHOR_RECORDS_MAX),
      receipts: listShape(objectShape({ node: idShape, signature: signatureShape }), 1, INSTITUTIONS_MAX),
      /** The serial of the writer kits that sealed these records; 0 before the first renewal. */
      kitSerial: countShape,
    },
    orWith: {
      /** Marks a device's records as provisional: its next regular anchor may replace them. */
      provisional: oneOf([true]),
      /**
       * All provisional records of this lane, each with the full tag under which it is indexed. This anchor's
       * records replace them and contain their readings. If the field is absent, the provisional records
       * become permanent.
       */
      replaces: listShape(objectShape({ record: idShape, tag: wholeTagShape }), 1, PROVISIONAL_RECORDS_MAX),
      /** Positions in `records` of those with an urgent value. Clients send it only with the patient's consent. */
      urgent: listShape(integerShape(0, ANCHOR_RECORDS_MAX - 1), 1, ANCHOR_RECORDS_MAX),
    },
    // Headers are not attachments: the nodes that signed the receipts store them, and each is erased with its own
    // record.
    about: null,
  }),
  'record.erase': kind({
    by: ['patient'],
    body: { patient: idShape, records: listShape(idShape, 1, ERASE_RECORDS_MAX) },
  }),
};
export type AnchorBody = BodyOf<(typeof RECORD_KINDS)['record.anchor']>;
export type AnchoredRecord = AnchorBody['records'][number];
export type Receipt = AnchorBody['receipts'][number];
export type ReplacedRecord = NonNullable<AnchorBody['replaces']>[number];

type OfLane = [patient: Id, writer: Id];

export const RECORD_STATE = {
  /** The id is derived from the patient and the writer (see `recordIdOf`), so nobody else can claim it first. */
  record: at<[id: Id]>('record', 1).holds(SMALL, {
    id: idShape,
    patient: idShape,
    /** Signer of the anchor; the header must name the same writer. */
    writer: idShape,
    header: linkShape,
    sequence: countShape,
    previous: idOrNull,
    /** The record that amends this one. */
    amendedBy: idOrNull,
    /** The block that erased the record. An erased record must not be opened, converted or served. */
    erasedHeight: heightOrNull,
    height: heightShape,
    timeMs: timeShape,
  }),
  lane: at<OfLane>('lane', 2).holds(SMALL, {
    /** The sequence number of the lane's next record, which is also the number of records anchored so far. */
    next: countShape,
    lastRecord: idShape,
  }),
  /** Where a device's provisional records start, and how many were replaced. Their sequence numbers are not reused. */
  provisional: at<OfLane>('provisional', 2).holds(32, {
    /** The sequence number of the first provisional record; null if there is none. */
    from: orNull(countShape),
    replaced: countShape,
  }),
  writers: at<[patient: Id]>('writers', 1).holds(STATE_VALUE_BYTES_MAX, {
    ids: listShape(idShape, 0, WRITERS_MAX),
  }),
  wordsSince: at<OfLane>('words-since', 2).holds(16, { height: heightShape }),
  /** The record with this full search tag. The signer is part of the key, so no writer can take another's tag. */
  index: at<[patient: Id, signer: Id, tag: Uint8Array]>('index', 3).holdsId(),
  /** Never written. A client reads this key to signal that it wants the patient's newest device readings. */
  look: at<[patient: Id]>('look', 1),
};
export type RecordEntry = EntryOf<typeof RECORD_STATE.record>;
export type Lane = EntryOf<typeof RECORD_STATE.lane>;
export type Provisional = EntryOf<typeof RECORD_STATE.provisional>;
/** Decodes the entry `stateKeys.record(id)`. Returns undefined if there is none. */
export const readRecord = RECORD_STATE.record.read;
export const readLane = RECORD_STATE.lane.read;
export const readIndex = RECORD_STATE.index.read;

/** The sequence that the writer's next record for this patient must have. */
export const readNextSequence = (get: Get, patient: Id, writer: Id): number =>
  readLane(get, patient, writer)?.next ?? 0;

export const readProvisional = (get: Get, patient: Id, writer: Id): Provisional =>
  RECORD_STATE.provisional.read(get, patient, writer) ?? { from: null, replaced: 0 };

/** The number of records in a lane, not counting provisional ones that were replaced. */
export const readStanding = (get: Get, patient: Id, writer: Id): number =>
  readNextSequence(get, patient, writer) - readProvisional(get, patient, writer).replaced;

/** Everyone who ever anchored a record for the patient, in order of first appearance. */
export const readWriters = (get: Get, patient: Id): Id[] =>
  RECORD_STATE.writers.read(get, patient)?.ids ?? [];

/**
 * The height from which this writer's keyword tags are only in anchors; undefined while the index has all of
 * them.
 */
export const readWordsSince = (get: Get, patient: Id, writer: Id): number | undefined =>
  RECORD_STATE.wordsSince.read(get, patient, writer)?.height;
