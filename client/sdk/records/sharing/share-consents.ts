/** The shares of a record as readable FHIR Consents, for a full export. */
import { equalBytes, toHex, utf8 } from '#crypto';
import { consentOf, encodeResource, PERIOD_ALL, purposeOf, type ExportEntry } from '#client/clinical';
import type { RecordsClient } from '../records-client.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

type Scope = readonly { readonly categories: readonly string[]; readonly months: readonly string[] }[];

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
      categories: [...new Set(scope.flatMap(({ categories }) => categories))],
      months: scope.flatMap(({ months }) => months),
      purpose: purposeOf(share.terms?.purpose ?? '')?.code ?? '',
      createdMs: share.timeMs,
      expiresAtMs: share.expiresAtMs,
      isRevoked: share.state === 'revoked' || share.state === 'keys-changed',
    };
    yield { bytes: encodeWithGaps(consentOf(facts, timeMs), scope), role: 'ledger' };
  }
}

/**
 * Encodes a Consent with a nested `deny` for the months in its `dataPeriod` that no category has, and for those that a
 * category lacks. They are added after the schema's check, to keep them out of the pages' first load.
 */
function encodeWithGaps(consent: ReturnType<typeof consentOf>, scope: Scope): Uint8Array {
  const checked = encodeResource(consent);
  const months = datedMonths(scope);
  const gaps = months.flatMap((month, i) => denial(firstDayOf(month, 1), firstDayOf(months[i + 1] ?? month)));
  for (const code of consent.provision?.code ?? []) {
    const category = code.coding?.[0]?.code ?? '';
    const own = new Set(datedMonths(scope.filter(({ categories }) => categories.includes(category))));
    const isLacking = months.map((month) => !own.has(month));
    const ends = months.filter((_, i) => isLacking[i] && !isLacking[i + 1]);
    for (const [i, start] of months.filter((_, j) => isLacking[j] && !isLacking[j - 1]).entries())
      gaps.push(...denial(firstDayOf(start), firstDayOf(ends[i] ?? start, 1), { code: [code] }));
  }
  if (gaps.length === 0) return checked;
  return utf8(JSON.stringify({ ...consent, provision: { ...consent.provision, provision: gaps } }));
}

const datedMonths = (scope: Scope): string[] =>
  [...new Set(scope.flatMap(({ months }) => months))].filter((month) => month !== PERIOD_ALL).toSorted();

/** A provision that denies the days from `startMs` until before `endMs`, if there are any. */
const denial = (startMs: number, endMs: number, more = {}): object[] =>
  startMs < endMs
    ? [{ type: 'deny', ...more, dataPeriod: { start: dayOf(startMs), end: dayOf(endMs - 1) } }]
    : [];

function firstDayOf(month: string, monthsLater = 0): number {
  const date = new Date(`${month}-01`);
  return date.setUTCMonth(date.getUTCMonth() + monthsLater);
}

const dayOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10);
