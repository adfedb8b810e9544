import { session } from '../state/session.ts';
import { call } from '../worker/rpc/call.ts';

const RECORD_PAGE =
  /^\/(?:doctor\/patients|patient\/wards)\/([0-9a-f]{64})(?:\/sharing\/preview\/\w+)?(?:\/records\/([0-9a-f]{64})(\/node)?|\/|$)/;

/**
 * The patient and record that a doctor's or guardian's page shows; undefined for pages without record
 * content.
 */
export function printedRecord(path: string): { patient: string; records: string[] } | undefined {
  const [, patient, record, node] = RECORD_PAGE.exec(path) ?? [];
  // The encrypted view shows no content.
  if (patient === undefined || node !== undefined) return undefined;
  return { patient, records: record === undefined ? [] : [record] };
}

/**
 * Records on the ledger that a doctor in charge or a guardian printed from a patient's record, however
 * printing was started. It relies only on the URL path, so individual pages do not need to opt in.
 */
export function auditPrinting(): void {
  window.addEventListener('beforeprint', () => {
    const printed = session.value.kind === 'signed-in' ? printedRecord(location.pathname) : undefined;
    // If the network is stopped, the report is sent later. No failure may block printing.
    if (printed !== undefined && !showsOnlyRefusal())
      void call('record.reportPrinted', printed).catch(() => undefined);
  });
}

/** Such a page prints nothing of the record. The ledger would refuse its line, which would then stay queued for good. */
const showsOnlyRefusal = (): boolean =>
  document.querySelector('main [data-code=no-access]') !== null &&
  document.querySelector('main :is(.patient-banner, .panel)') === null;
