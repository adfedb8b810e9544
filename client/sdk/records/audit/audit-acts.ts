/**
 * Resolves the actual action of an audit line whose kind was mapped to the closest one that release 0.3.0
 * knows.
 */
import { mayHaveDetail, STATE, type AuditLine, type Get } from '#consensus/ledger';

/**
 * An audit line. If `kind` is a fallback for older clients, such as `care.wake` for `care.extend`, `act`
 * holds the actual action.
 */
export type DetailedAuditLine = AuditLine & { readonly act?: string };

/** The state keys that may hold the actual actions of these lines. */
export const auditActKeys = (lines: readonly AuditLine[]): Uint8Array[] =>
  lines
    .filter(({ kind }) => mayHaveDetail(kind))
    .map(({ transaction }) => STATE.auditDetail.key(transaction));

export function withAct<Line extends AuditLine>(line: Line, get: Get): Line & DetailedAuditLine {
  const act = mayHaveDetail(line.kind) ? STATE.auditDetail.read(get, line.transaction)?.act : undefined;
  return act === undefined ? line : { ...line, act };
}
