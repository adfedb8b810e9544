import * as z from 'zod/mini';
import { base64Url, boundedBase64Url, hex32, integer } from './fields.ts';

/** Maximum hardened wraps of one passphrase: one for each institution except the account's own. */
export const HARDENED_WRAPS_MAX = 255;

/** Maximum length of a credential's label. */
export const LABEL_LENGTH_MAX = 80;
/** The kinds of credential that can wrap a root key. Any one credential is enough to unlock the account. */
export const WRAP_KINDS = ['passphrase', 'passkey', 'recovery-code'] as const;
export type WrapKind = (typeof WRAP_KINDS)[number];
/** A sealed box of at most ACCOUNT_BOX_BYTES_MAX bytes. */
const accountBox = boundedBase64Url(1, 1366);

/** The account's signature over a change of credentials and a challenge from `POST /session/challenge`. */
const credentialProof = z.strictObject({
  challenge: boundedBase64Url(1, 86),
  signature: boundedBase64Url(86, 86),
});
export type CredentialProof = z.infer<typeof credentialProof>;

/**
 * `box` holds the root key and `label` the person's name for this credential; the node can open neither.
 * `doors` has a hardened wrap of the root key for each institution that evaluated the passphrase, including
 * the wrap under `lookup`. `by` is that institution.
 */
export const wrapRequestSchema = z.strictObject({
  lookup: hex32,
  kind: z.enum(WRAP_KINDS),
  box: accountBox,
  label: accountBox,
  doors: z.optional(
    z
      .array(z.strictObject({ lookup: hex32, box: accountBox, by: z.optional(hex32) }))
      .check(z.maxLength(HARDENED_WRAPS_MAX)),
  ),
  proof: z.optional(credentialProof),
});
export const wrapRemovalRequestSchema = z.strictObject({
  lookup: hex32,
  /** The same passphrase has just been stored anew, so this removal is no change of it. */
  isRenewal: z.optional(z.boolean()),
  proof: z.optional(credentialProof),
});
/** A request that adds or removes a credential, without its proof. */
export type CredentialChange =
  | Omit<z.infer<typeof wrapRequestSchema>, 'proof'>
  | Omit<z.infer<typeof wrapRemovalRequestSchema>, 'proof'>;
export const wrapsSchema = z.object({
  wraps: z.array(
    z.object({
      lookup: hex32,
      kind: z.enum(WRAP_KINDS),
      label: base64Url,
      createdAtMs: integer,
      isTemporary: z.optional(z.boolean()),
    }),
  ),
});
/** With `asksMembers`, a signed-in patient also gets a box of former keys that she left at another member. */
export const unlockRequestSchema = z.strictObject({
  lookup: hex32,
  asksMembers: z.optional(z.literal(true)),
});
/**
 * An unknown id gets a decoy box that no key opens. `isFormer` means that the passphrase should be set
 * again, because it dates from the first release or from a pilot, or because the stand-in cannot be given it.
 */
export const unlockedSchema = z.object({ box: base64Url, isFormer: z.optional(z.boolean()) });

/** `keys` is the hash of the public keys that a recovery installed, computed like a person's id. */
export const recoveredRequestSchema = z.strictObject({ keys: hex32 });
export const recoveredSchema = z.object({ person: z.nullable(hex32) });

/**
 * A blinded value derived from a passphrase, for other institutions to evaluate. With `isNew`, every
 * institution is asked. With `waitsForAll`, the node also waits for those that answer late.
 */
export const hardeningRequestSchema = z.strictObject({
  blinded: hex32,
  isNew: z.boolean(),
  waitsForAll: z.optional(z.boolean()),
});
/**
 * `hasFormer` means that the node has passphrases, from the first release or a pilot, that these answers may not open.
 * `hostSignature` is the node's signature over the host name that the request was sent to. `wantsEvaluators` means
 * that the node accepts `by` in a new passphrase.
 */
export const hardeningSchema = z.object({
  answers: z.array(
    z.object({ node: hex32, evaluated: hex32, proof: base64Url, publicKey: hex32, signature: base64Url }),
  ),
  hasFormer: z.boolean(),
  wantsEvaluators: z.optional(z.boolean()),
  hostSignature: z.optional(base64Url),
});

/** Maximum size of a cached view before it is sealed. */
export const VIEW_BYTES_MAX = 256 * 1024;
/** A page's cached content, sealed by its reader. `view` identifies it without revealing which page it is. */
export const viewRequestSchema = z.strictObject({
  view: hex32,
  box: boundedBase64Url(1, Math.ceil(((VIEW_BYTES_MAX + 512) * 4) / 3)),
});
export const keptViewSchema = z.object({ box: z.nullable(base64Url) });
