/** The shares of a record as readable FHIR Consents, for a full export. */
import { equalBytes, toHex } from '#crypto';
import { consentOf, encodeResource, purposeOf, type ExportEntry } from '#client/clinical';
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
    yield { bytes: encodeResource(consentOf(facts, timeMs)), role: 'ledger' };
  }
}
