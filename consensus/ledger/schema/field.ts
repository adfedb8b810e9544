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

/** The 32-byte id of a person, device, node, record or grant, or the hash of a transaction. */
export type Id = Uint8Array;

/** Size limit, in bytes, of an entry that holds no long list. */
export const SMALL = 4096;

export const heightShape = integerShape(0, HEIGHT_MAX);
export const heightOrNull = orNull(heightShape);
/** Block time, Unix milliseconds. */
export const timeShape = integerShape(0, TIME_MS_MAX);
export const countShape = integerShape(0, NONCE_MAX);
export const booleanShape = oneOf([true, false]);
export const scopeShape = oneOf(['full', 'summary']);
export const idOrNull = orNull(idShape);
/** An optional link to a sealed block. */
export const linkOrNull = orNull(linkShape);
export const signatureShape = bytesShape(SIGNATURE_BYTES);

/**
 * An institution's share index: 1..n in the genesis, and the next number for each that joins. Indices are never reused.
 */
export const seatShape = integerShape(1, SEATS_MAX);
export const thresholdShape = integerShape(1, INSTITUTIONS_MAX);
/** Polynomial commitments of 32 bytes each. Their number equals the threshold. */
export const commitmentsShape = listShape(idShape, 1, INSTITUTIONS_MAX);
export const rekeysShape = listShape(
  objectShape<Rekey>({ X: idShape, commitments: commitmentsShape }),
  1,
  GRANT_REKEYS_MAX,
);
/** One sealed box for each member, sorted by node. */
export const boxesShape = listShape(objectShape({ node: idShape, box: linkShape }), 1, INSTITUTIONS_MAX);

/**
 * The current holders of a grant's or deposit's shares. A re-sharing changes these fields, the threshold and the
 * commitments.
 */
export const holderFields = {
  /** Each holder's boxes: one from the issuer or, after a re-sharing, one from each dealer. */
  shares: listShape(
    objectShape({ node: idShape, boxes: listShape(linkShape, 1, INSTITUTIONS_MAX) }),
    1,
    INSTITUTIONS_MAX,
  ),
  /**
   * The dealers of the last re-sharing, in order and as many as the previous threshold. Empty before the first
   * re-sharing.
   */
  dealers: listShape(objectShape({ node: idShape, index: seatShape }), 0, INSTITUTIONS_MAX),
  /** The epoch whose members hold the shares. */
  epoch: countShape,
  /** The block from which these shares are valid. Access requests from earlier blocks are no longer converted. */
  sharesHeight: heightShape,
};

/** The name, keys and addresses of an institution's node. */
export const nodeFields = {
  name: textShape(1, 128),
  /** Ed25519, 32 bytes. */
  validatorKey: idShape,
  /** X-Wing, 1216 bytes. */
  sealKey: bytesShape(SEAL_PUBLIC_KEY_BYTES),
  peerId: textShape(1, 128),
  addresses: listShape(textShape(1, 256), 0, 8),
};

/** The height at which a proposal should take effect. It takes effect later if the decision comes too late. */
export const fromHeightShape = integerShape(1, HEIGHT_MAX);
export const BALLOT_BYTES_MAX = INSTITUTIONS_MAX * ADMINISTRATORS_MAX * 128;

/** The state of a vote among the members. */
export const ballotFields = {
  fromHeight: heightShape,
  proposedBy: idShape,
  height: heightShape,
  /** The block time at which the ballot expires if it is still undecided. */
  openUntilMs: timeShape,
  voices: listShape(
    objectShape({ institution: idShape, administrator: idShape }),
    1,
    INSTITUTIONS_MAX * ADMINISTRATORS_MAX,
  ),
  status: oneOf(['open', 'decided']),
  decidedHeight: heightOrNull,
  /** The height at which the change takes effect, once decided. */
  effectiveHeight: heightOrNull,
};
