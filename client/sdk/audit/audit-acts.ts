/** The real act behind an audit line that carries the nearest kind which release 0.3.0 knows. */
import { mayHaveDetail, STATE, type AuditLine, type Get } from '#consensus/ledger';

/** An audit line. `act` is present where `kind` is only the nearest older kind, such as `care.wake` for `care.extend`. */
export type DetailedAuditLine = AuditLine & { readonly act?: string };

/** The state keys under which the acts of these lines may be. */
export const auditActKeys = (lines: readonly AuditLine[]): Uint8Array[] =>
  lines
    .filter(({ kind }) => mayHaveDetail(kind))
    .map(({ transaction }) => STATE.auditDetail.key(transaction));

export function withAct<Line extends AuditLine>(line: Line, get: Get): Line & DetailedAuditLine {
  const act = mayHaveDetail(line.kind) ? STATE.auditDetail.read(get, line.transaction)?.act : undefined;
  return act === undefined ? line : { ...line, act };
}
