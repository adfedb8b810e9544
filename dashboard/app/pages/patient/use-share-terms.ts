import { useCall } from '../../state/use-call.ts';
import type { AuditEntryView } from '../../worker/patient/audit-entries.ts';

const isAboutShare = ({ kind }: AuditEntryView): boolean =>
  kind === 'grant.create' || kind === 'grant.revoke';

/** Files the entries of an extension under its original share. The ledger has it as a share of its own. */
export function useShareTerms(patient: string, rows: readonly AuditEntryView[]): AuditEntryView[] {
  const shares = useCall('patient.listGrants', { patient }, rows.some(isAboutShare));
  const originals = new Map(
    (shares.kind === 'ready' ? shares.value : []).map((one) => [one.id, one.lengthens]),
  );
  return rows.map((row) => {
    const original = isAboutShare(row) ? originals.get(row.grant) : undefined;
    if (original === undefined) return row;
    return { ...row, grant: original, ...(row.kind === 'grant.create' && { act: 'grant.lengthen' }) };
  });
}
