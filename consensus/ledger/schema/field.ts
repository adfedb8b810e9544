import { GRANT_REKEYS_MAX, SEAL_PUBLIC_KEY_BYTES, type Rekey } from '#crypto';
import {
  ADMINISTRATORS_MAX,
  HEIGHT_MAX,
  INSTITUTIONS_MAX,
  NONCE_MAX,
  SEATS_MAX,
  SIGNATURE_BYTES,
  TIME_MS_MAX,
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
  textShape,
} from '../shape.ts';

/** 32 bytes: of a person, device, node, record or grant, or the hash of a transaction. */
export type Id = Uint8Array;

/** Bytes of an entry that holds no long list. */
export const SMALL = 4096;

export const heightShape = integerShape(0, HEIGHT_MAX);
export const heightOrNull = orNull(heightShape);
/** Block time, Unix milliseconds. */
export const timeShape = integerShape(0, TIME_MS_MAX);
export const countShape = integerShape(0, NONCE_MAX);
export const booleanShape = oneOf([true, false]);
export const scopeShape = oneOf(['full', 'summary']);
export const idOrNull = orNull(idShape);
/** A link to a sealed block, where a person may have nothing to say. */
export const linkOrNull = orNull(linkShape);
export const signatureShape = bytesShape(SIGNATURE_BYTES);

/** An institution's share index: 1..n in the genesis, then one more for each that joins; never given again. */
export const seatShape = integerShape(1, SEATS_MAX);
export const thresholdShape = integerShape(1, INSTITUTIONS_MAX);
/** As many as the threshold, 32 bytes each. */
export const commitmentsShape = listShape(idShape, 1, INSTITUTIONS_MAX);
export const rekeysShape = listShape(
  objectShape<Rekey>({ X: idShape, commitments: commitmentsShape }),
  1,
  GRANT_REKEYS_MAX,
);
/** One sealed box for each member, sorted by node. */
export const boxesShape = listShape(objectShape({ node: idShape, box: linkShape }), 1, INSTITUTIONS_MAX);

/** Who holds the shares of a grant or deposit now. A re-sharing changes these with threshold and commitments. */
export const holderFields = {
  /** A holder's boxes: one of the issuer, or after a re-sharing one of each dealer. */
  shares: listShape(
    objectShape({ node: idShape, boxes: listShape(linkShape, 1, INSTITUTIONS_MAX) }),
    1,
    INSTITUTIONS_MAX,
  ),
  /** Who shared this again, as many as the threshold before, in order; none while the issuer's own shares count. */
  dealers: listShape(objectShape({ node: idShape, index: seatShape }), 0, INSTITUTIONS_MAX),
  /** The epoch whose members the holders are. */
  epoch: countShape,
  /** The block since which these shares count: an access that is older is converted no more. */
  sharesHeight: heightShape,
};

/** How an institution and its node are known. */
export const nodeFields = {
  name: textShape(1, 128),
  /** Ed25519, 32 bytes. */
  validatorKey: idShape,
  /** X-Wing, 1216 bytes. */
  sealKey: bytesShape(SEAL_PUBLIC_KEY_BYTES),
  peerId: textShape(1, 128),
  addresses: listShape(textShape(1, 256), 0, 8),
};

/** The first height that a proposal is to change; a later one when the decision comes too late for that. */
export const fromHeightShape = integerShape(1, HEIGHT_MAX);
export const BALLOT_BYTES_MAX = INSTITUTIONS_MAX * ADMINISTRATORS_MAX * 128;

/** How something stands that the members were asked. */
export const ballotFields = {
  fromHeight: heightShape,
  proposedBy: idShape,
  height: heightShape,
  /** Block time at which it is void unless decided. */
  openUntilMs: timeShape,
  voices: listShape(
    objectShape({ institution: idShape, administrator: idShape }),
    1,
    INSTITUTIONS_MAX * ADMINISTRATORS_MAX,
  ),
  status: oneOf(['open', 'decided']),
  decidedHeight: heightOrNull,
  /** The first height that it changed. */
  effectiveHeight: heightOrNull,
};
