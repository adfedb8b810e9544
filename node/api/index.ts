/** The HTTP contract that a node's server and its clients share: routes, schemas, signed formats and proofs. Runs in browsers too. */
export * from './client-error.ts';
export * from './formats/directory-entries.ts';
export * from './formats/proxy-answer.ts';
export * from './formats/release-answer.ts';
export * from './formats/tag-table.ts';
export * from './proofs/assert-proof.ts';
export * from './proofs/committed-transaction.ts';
export * from './proofs/proof-file.ts';
export * from './proofs/state-evidence.ts';
export * from './proofs/validator-set-changes.ts';
export * from './routes.ts';
export * from './schemas/accounts.ts';
export * from './schemas/consults.ts';
export * from './schemas/directory.ts';
export * from './schemas/mail.ts';
export * from './schemas/record-log.ts';
export * from './schemas/records.ts';
