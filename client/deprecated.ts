/** Names of earlier releases. They keep working, but new programs should not use them. */
export {
  /** @deprecated Use `ERASURE_LANE`. */
  ERASURE_LANE as ERASURES,
} from '#client/sdk';
export {
  /** @deprecated Use `EMPTY_LIST_HEAD`. */
  EMPTY_LIST_HEAD as NO_LINES,
} from '#client/sdk';
export {
  /** @deprecated Use `encodeDeviceAnswer`. */
  encodeDeviceAnswer as answerOf,
} from '#client/sdk';
export {
  /** @deprecated Use `verifyPartialAudit`. */
  verifyPartialAudit as auditBegun,
} from '#client/sdk';
export {
  /** @deprecated Use `verifyAuditSegments`. */
  verifyAuditSegments as auditStretches,
} from '#client/sdk';
export {
  /** @deprecated Use `setChangesField`. */
  setChangesField as changesField,
} from '#client/sdk';
export {
  /** @deprecated Use `parseSetChanges`. */
  parseSetChanges as changesFrom,
} from '#client/sdk';
export {
  /** @deprecated Use `committedTransactionFields`. */
  committedTransactionFields as committedFields,
} from '#client/sdk';
export {
  /** @deprecated Use `parseCommittedTransaction`. */
  parseCommittedTransaction as committedFrom,
} from '#client/sdk';
export {
  /** @deprecated Use `decodeCertifiedTransaction`. */
  decodeCertifiedTransaction as decodeCertified,
} from '#client/sdk';
export {
  /** @deprecated Use `decodeListHead`. */
  decodeListHead as decodeEnd,
} from '#client/sdk';
export {
  /** @deprecated Use `encodeListHead`. */
  encodeListHead as encodeEnd,
} from '#client/sdk';
export {
  /** @deprecated Use `erasurePosition`. */
  erasurePosition as erasurePlace,
} from '#client/sdk';
export {
  /** @deprecated Use `listAttachedFiles`. */
  listAttachedFiles as filesIn,
} from '#client/sdk';
export {
  /** @deprecated Use `genesisRoster`. */
  genesisRoster as firstRoster,
} from '#client/sdk';
export {
  /** @deprecated Use `resolveHeightRange`. */
  resolveHeightRange as heightsIn,
} from '#client/sdk';
export {
  /** @deprecated Use `isSecureOrigin`. */
  isSecureOrigin as isPrivateWay,
} from '#client/sdk';
export {
  /** @deprecated Use `parseCoveringLetter`. */
  parseCoveringLetter as letterIn,
} from '#client/sdk';
export {
  /** @deprecated Use `auditLinesInRange`. */
  auditLinesInRange as linesIn,
} from '#client/sdk';
export {
  /** @deprecated Use `deriveDirectoryEntries`. */
  deriveDirectoryEntries as linesOf,
} from '#client/sdk';
export {
  /** @deprecated Use `readDeviceAnswer`. */
  readDeviceAnswer as readAnswer,
} from '#client/sdk';
export {
  /** @deprecated Use `restoreWithdrawn`. */
  restoreWithdrawn as restore,
} from '#client/sdk';
export {
  /** @deprecated Use `buildNextVersion`. */
  buildNextVersion as versionOf,
} from '#client/sdk';
export {
  /** @deprecated Use `advanceListHead`. */
  advanceListHead as withLine,
} from '#client/sdk';
export {
  /** @deprecated Use `withdrawImported`. */
  withdrawImported as withdraw,
} from '#client/sdk';
