/**
 * Converts the patient's grants and accesses to the FHIR resources that a full export adds to the records.
 */
import { toHex } from '#crypto';
import { auditEventsOf, encodeResource, type ExportEntry } from '#client/clinical';
import { recordedBy, shareConsents, type NumberedAuditLine } from '#client/sdk';
import type { ExportRun } from './run.ts';

/** Yields the Consents and then the AuditEvents, and adds them up in `counts`. */
export async function* ledgerEntries(
  run: ExportRun,
  counts: { consents: number; auditEvents: number },
): AsyncGenerator<ExportEntry> {
  for await (const consent of shareConsents(run, run.timeMs)) {
    counts.consents += 1;
    yield consent;
  }
  const { client, patient } = run;
  const context = { patient: toHex(patient), chainId: toHex(client.chainId) };
  for await (const line of linesWithRecipients(run)) {
    for (const event of auditEventsOf({ ...line, recordedBy: recordedBy(line.kind) }, context)) {
      counts.auditEvents += 1;
      yield { bytes: encodeResource(event), role: 'ledger' };
    }
  }
}

/** The number of audit lines whose recipients are read in one request. */
const RECIPIENTS_TOGETHER = 256;

async function* linesWithRecipients({ client, patient, options }: ExportRun) {
  const lines: NumberedAuditLine[] = [];
  const flush = async () => {
    const recipients = await client.audit.recipients(patient, lines, options);
    return lines.splice(0).map((line, i) => ({ ...line, recipient: recipients[i] }));
  };
  for await (const line of client.audit.eachLine(patient, options))
    if (lines.push(line) === RECIPIENTS_TOGETHER) yield* await flush();
  yield* await flush();
}
