import { BASE64URL, int, list, object, optional, text } from '../wire-shape.ts';
import { base64Url, hex32 } from './fields.ts';

export const STATE_KEYS_MAX = 512;
/** Changes of the validators that a client follows; each puts or takes one institution. */
export const SET_CHANGES_MAX = 1024;
/** As the ledger's: institutions that ever belonged. */
const INSTITUTIONS_LISTED_MAX = 255;

/** Largest block that a registration may bring along. */
export const PROFILE_BYTES_MAX = 24 * 1024;
/** `profile`: the block that a `person.register` links. Whoever registers can not store anything yet. */
export const submitRequestSchema = object({
  transaction: base64Url,
  profile: optional(text({ pattern: BASE64URL, max: Math.ceil((PROFILE_BYTES_MAX * 4) / 3) })),
});
export const submittedSchema = object({ hash: hex32, height: int() });

export const certifiedHeadSchema = object({ header: base64Url, certificate: base64Url });
/** Changes of the validators since the genesis, oldest first: each with the last header that the old ones certified. */
export const setChangesSchema = object({
  changes: list(
    object({
      ...certifiedHeadSchema.fields,
      validators: list(object({ id: hex32, publicKey: hex32 }), { min: 1, max: 64 }),
    }),
    { max: SET_CHANGES_MAX },
  ),
});
export const genesisSchema = object({ genesis: base64Url });
export const stateRequestSchema = object({
  keys: list(hex32, { min: 1, max: STATE_KEYS_MAX }),
});
/** `proof` holds the values and covers every key of the request, present or proven absent. */
export const provenStateSchema = object({
  ...certifiedHeadSchema.fields,
  proof: base64Url,
});

/** Every institution that ever belonged, the proposals that admitted some, and the proof of `rosterKeys` of both. */
export const institutionsSchema = object({
  ...provenStateSchema.fields,
  institutions: list(hex32, { max: INSTITUTIONS_LISTED_MAX }),
  admissions: list(hex32, { max: INSTITUTIONS_LISTED_MAX }),
});

export const ledgerBlockSchema = object({ block: base64Url, certificate: base64Url });
/** Blocks in one answer, and bytes of them: the first comes whatever its size. */
export const CHAIN_BLOCKS_MAX = 64;
export const CHAIN_BYTES_MAX = 4 * 1024 * 1024;
/** In order, without a hole, the first of the height that was asked for. */
export const ledgerBlocksSchema = object({
  blocks: list(ledgerBlockSchema, { min: 1, max: CHAIN_BLOCKS_MAX }),
});
