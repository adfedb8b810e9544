import { equalBytes, toHex } from '#crypto';
import type { Grant } from '#consensus/ledger';
import { at, CONSENT_CATEGORY, objectsOf, textOf } from '#client/clinical';
import { parseRecordJson } from '../record/resource-view.ts';
import { findAndOpenRecords } from '../record/find-and-open.ts';
import type { ChartAccess } from '../record/chart-access.ts';
import { parseHexId, type Directory } from '../directory.ts';

/** A share as whoever gave it sees it. */
export interface GivenShare {
  id: string;
  issuer: string;
  delegate: string;
  delegateName: string;
  createdMs: number;
  expiresAtMs: number;
  state: ShareState;
  /** It is kept up to date with new records. */
  includesNew: boolean;
  /** Empty when the patient's record has no copy of the terms. */
  categories: string[];
  months: string[];
  purpose: string;
}

export type ShareState = 'running' | 'over' | 'revoked';

/** Of these grants those that stand for a share. `running`: see `Sharing.running`. */
export const groupGrantsIntoShares = (
  grants: readonly Grant[],
  terms: ReadonlyMap<string, RecordedShareTerms>,
  who: Directory,
  running: readonly Uint8Array[],
): GivenShare[] =>
  grants
    .filter(({ id }) => shareOf(terms, id) === toHex(id))
    .map((grant) => {
      const { categories = [], months = [], purpose = '' } = terms.get(toHex(grant.id)) ?? {};
      return {
        id: toHex(grant.id),
        issuer: toHex(grant.issuer),
        delegate: toHex(grant.delegate),
        delegateName: who(grant.delegate).name,
        createdMs: grant.timeMs,
        expiresAtMs: grant.expiresAtMs,
        state: shareState(grant),
        includesNew: running.some((id) => equalBytes(id, grant.id)),
        categories,
        months,
        purpose,
      };
    });

export const shareState = ({ revokedHeight, expiresAtMs }: Grant, nowMs = Date.now()): ShareState =>
  revokedHeight !== null ? 'revoked' : expiresAtMs <= nowMs ? 'over' : 'running';

export interface RecordedShareTerms {
  /** The grants of the share, in hex: several when it was too large for one. */
  grants: string[];
  categories: string[];
  months: string[];
  purpose: string;
}

/** Copies of the terms that this app put into the patient's own record when she signed. */
export async function loadRecordedTerms(chart: ChartAccess): Promise<Map<string, RecordedShareTerms>> {
  const init = { categories: [CONSENT_CATEGORY], months: ['all'], keywords: ['type:Consent'] };
  const { records } = await findAndOpenRecords(chart, init);
  const found = new Map<string, RecordedShareTerms>();
  for (const { resource } of records) {
    const json = parseRecordJson(resource);
    const grants = objectsOf(json?.['identifier']).flatMap(({ value }) => textOf(value) ?? []);
    const codes = objectsOf(at(json, 'provision'))[0]?.['code'];
    const terms = {
      grants,
      categories: objectsOf(codes).flatMap((code) => textOf(at(code, 'coding', 'code')) ?? []),
      months: ['start', 'end'].flatMap(
        (side) => textOf(at(json, 'provision', 'dataPeriod', side))?.slice(0, 7) ?? [],
      ),
      purpose: textOf(at(json, 'provision', 'purpose', 'code')) ?? '',
    };
    for (const grant of grants) found.set(grant, terms);
  }
  return found;
}

/** The first grant of the share to which this one belongs, which stands for all of them. */
const shareOf = (terms: ReadonlyMap<string, RecordedShareTerms>, grant: Uint8Array): string =>
  terms.get(toHex(grant))?.grants[0] ?? toHex(grant);

/** Ends a share, in however many grants it was given. */
export async function revokeShare(chart: ChartAccess, grant: string): Promise<{ height: number }> {
  const { client, patient, options } = chart;
  const [all, terms] = await Promise.all([
    client.sharing.grantsOf(patient, options),
    // Taking back does not wait for a record that can not be read.
    loadRecordedTerms(chart).catch(() => undefined),
  ]);
  const head = all.find(({ id }) => toHex(id) === grant);
  const isPart = (one: Grant): boolean =>
    terms === undefined
      ? one.expiresAtMs === head?.expiresAtMs && equalBytes(one.delegate, head.delegate)
      : shareOf(terms, one.id) === grant;
  const others = all
    .filter((one) => one !== head && shareState(one) === 'running' && isPart(one))
    .map(({ id }) => id);
  const { height } = await client.sharing.revoke(parseHexId(grant), { ...options, others });
  return { height };
}
