/** Which of a chart's entries are kept out of shares. A share shows no such entry, so it has no marks to read. */
import { RULES, rulesAt, STATE, stateKeys, withholds } from '#consensus/ledger';
import type { ChartAccess, ClinicianRights } from './chart-access.ts';

export interface WithholdingView {
  isWithheld: boolean;
  /** Whether the reader can change that. A doctor cannot lift the patient's own mark. */
  canChange: boolean;
}

/** The hex ids of the withheld entries. */
export async function withheldEntries({
  client,
  patient,
  share,
  options,
}: ChartAccess): Promise<Set<string>> {
  if (share) return new Set();
  const { all } = await client.records.marks({ patient, withEvidence: false }, options);
  return new Set([...all].flatMap(([id, mark]) => (withholds(mark) ? [id] : [])));
}

export async function withholdingView(
  { client, patient, share, acts, options }: ChartAccess & Partial<ClinicianRights>,
  record: Uint8Array,
): Promise<WithholdingView> {
  if (share) return { isWithheld: false, canChange: false };
  const { get, height } = await client.read(
    [stateKeys.rules(), stateKeys.mark(patient, patient, record)],
    options,
  );
  const { mark, isByPatient = false } = STATE.mark.read(get, patient, patient, record) ?? {};
  const hasRight = acts === undefined || (acts.includes('share') && !isByPatient);
  return {
    isWithheld: withholds(mark),
    canChange: hasRight && rulesAt(get, height + 1) >= RULES.withholding,
  };
}
