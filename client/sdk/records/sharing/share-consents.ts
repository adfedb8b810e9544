/** The shares of a record as readable FHIR Consents, for a full export. */
import { equalBytes, toHex, utf8 } from '#crypto';
import { consentOf, encodeResource, PERIOD_ALL, purposeOf, type ExportEntry } from '#client/clinical';
import type { RecordsClient } from '../records-client.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/** Yields one Consent for each share, with its status at `timeMs`. */
export async function* shareConsents(
  { client, patient, options }: { client: RecordsClient; patient: Uint8Array; options: CallOptions },
  timeMs: number,
): AsyncGenerator<ExportEntry> {
  for (const share of await client.sharing.given(patient, options)) {
    // Earlier releases may have kept the terms only on the issuer's device.
    const scope =
      share.terms?.scope ?? client.vault.grants.filter(({ grant }) => equalBytes(grant, share.grant));
    const facts = {
      grant: toHex(share.grant),
      parts: share.parts.slice(1).map(({ id }) => toHex(id)),
      patient: toHex(patient),
      issuer: toHex(share.issuer),
      delegate: toHex(share.delegate),
      categories: scope.flatMap(({ categories }) => categories),
      months: scope.flatMap(({ months }) => months),
      purpose: purposeOf(share.terms?.purpose ?? '')?.code ?? '',
      createdMs: share.timeMs,
      expiresAtMs: share.expiresAtMs,
      isRevoked: share.state === 'revoked' || share.state === 'keys-changed',
    };
    yield { bytes: encodeWithGaps(consentOf(facts, timeMs), facts.months), role: 'ledger' };
  }
}

/**
 * Encodes a Consent with a nested `deny` for each gap between its months, because a provision has only one
 * `dataPeriod`. The gaps are added after the schema's check, to keep them out of the pages' first load.
 */
function encodeWithGaps(consent: ReturnType<typeof consentOf>, shared: readonly string[]): Uint8Array {
  const checked = encodeResource(consent);
  const months = shared.filter((month) => month !== PERIOD_ALL).toSorted();
  const gaps = months.flatMap((month, i) => {
    const start = new Date(`${month}-01`);
    start.setUTCMonth(start.getUTCMonth() + 1);
    const end = new Date(`${months[i + 1] ?? month}-01`);
    end.setUTCDate(0);
    return start < end ? [{ type: 'deny', dataPeriod: { start: dayOf(start), end: dayOf(end) } }] : [];
  });
  if (gaps.length === 0) return checked;
  return utf8(JSON.stringify({ ...consent, provision: { ...consent.provision, provision: gaps } }));
}

const dayOf = (date: Date): string => date.toISOString().slice(0, 10);
