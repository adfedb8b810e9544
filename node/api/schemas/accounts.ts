import { base64Url, hex32 } from './fields.ts';
import {
  BASE64URL,
  bool,
  choice,
  int,
  list,
  nullable,
  object,
  optional,
  text,
  type ShapeOf,
} from '../wire-shape.ts';

/** Doors of one passphrase: one for each institution but the account's own. */
const HARDENED_WRAPS_MAX = 255;

/** Of what a person calls a way into her account. */
export const LABEL_LENGTH_MAX = 80;
/** How a root is wrapped; every kind opens the account alone. */
export const WRAP_KINDS = ['passphrase', 'passkey', 'recovery-code'] as const;
export type WrapKind = (typeof WRAP_KINDS)[number];
/** A sealed box of at most ACCOUNT_BOX_BYTES_MAX bytes. */
const accountBox = text({ pattern: BASE64URL, min: 1, max: 1366 });

/** The account's signature over a change of credentials and a challenge from `POST /session/challenge`. */
const credentialProof = object({
  challenge: text({ pattern: BASE64URL, min: 1, max: 86 }),
  signature: text({ pattern: BASE64URL, min: 86, max: 86 }),
});
export type CredentialProof = ShapeOf<typeof credentialProof>;

/**
 * `box` holds the root, `label` what the person calls this way in; the node opens neither. `doors`: the same under the
 * evaluation of each institution that took part, the one of `lookup` among them.
 */
export const wrapRequestSchema = object({
  lookup: hex32,
  kind: choice(WRAP_KINDS),
  box: accountBox,
  label: accountBox,
  doors: optional(list(object({ lookup: hex32, box: accountBox }), { max: HARDENED_WRAPS_MAX })),
  proof: optional(credentialProof),
});
export const wrapRemovalRequestSchema = object({ lookup: hex32, proof: optional(credentialProof) });
/** A request that adds or removes a credential, without its proof. */
export type CredentialChange = Omit<ShapeOf<typeof wrapRequestSchema>, 'proof'> | { lookup: string };
export const wrapsSchema = object({
  wraps: list(
    object({
      lookup: hex32,
      kind: choice(WRAP_KINDS),
      label: base64Url,
      createdAtMs: int(),
    }),
  ),
});
export const unlockRequestSchema = object({ lookup: hex32 });
/**
 * An unknown id gets a box too, which nothing opens. `isFormer`: this door leads to a wrap that was made with a passphrase
 * alone and should be replaced.
 */
export const unlockedSchema = object({ box: base64Url, isFormer: optional(bool()) });

/** `keys`: the hash of the public keys that a recovery gave, made as an id is. */
export const recoveredRequestSchema = object({ keys: hex32 });
export const recoveredSchema = object({ person: nullable(hex32) });

/** What a passphrase gives, blinded, for other institutions to evaluate; all of them for a new passphrase. */
export const hardeningRequestSchema = object({ blinded: hex32, isNew: bool() });
/**
 * `hasFormer`: the node has passphrases of an earlier release that it has not upgraded yet. `hostSignature`: the node's
 * signature over the host name that the request was sent to.
 */
export const hardeningSchema = object({
  answers: list(
    object({ node: hex32, evaluated: hex32, proof: base64Url, publicKey: hex32, signature: base64Url }),
  ),
  hasFormer: bool(),
  hostSignature: optional(base64Url),
});

/** Of what a page said last, before it is sealed. */
export const VIEW_BYTES_MAX = 256 * 1024;
/** What a page said last, sealed by who read it. `view` names it without saying which page it is. */
export const viewRequestSchema = object({
  view: hex32,
  box: text({ pattern: BASE64URL, min: 1, max: Math.ceil(((VIEW_BYTES_MAX + 512) * 4) / 3) }),
});
export const keptViewSchema = object({ box: nullable(base64Url) });
