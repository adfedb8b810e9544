/**
 * Sizes and counts that several parts of the scheme and the ledger share (SCHEME 2 to 5). They have their own
 * module, so that code which only reads the ledger does not load the code for grants and records.
 */
export const ROOT_BYTES = 32;
export const GRANT_NONCE_BYTES = 16;
/** The maximum number of re-encryption keys in a grant, one for each compartment and generation. */
export const GRANT_REKEYS_MAX = 64;
/** The maximum number of compartments that can open one record. */
export const RECORD_SLOTS_MAX = 8;
export const SEARCH_TAG_BYTES = 16;
/** The length to which an anchor truncates a search tag that has no entry in the ledger's state. */
export const SHORT_TAG_BYTES = 8;
