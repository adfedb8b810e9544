import { monthsBetween } from '../clinical-month.ts';
import { at, objectsOf, textOf, type Resource } from '../resource.ts';
import { toBase64 } from './attachment.ts';
import { encodeAs } from './encode-as.ts';
import type { Authored } from './encode-resource.ts';
import { consentSchema } from './schemas/consent-audit.ts';

const PURPOSES: Readonly<Record<string, string>> = {
  TREAT: 'treatment',
  ETREAT: 'Emergency Treatment',
  BTG: 'break the glass',
  HRESCH: 'healthcare research',
  PATRQT: 'patient requested',
  FAMRQT: 'family requested',
  HTEST: 'test health data',
};
const ACT_REASON = 'http://terminology.hl7.org/CodeSystem/v3-ActReason';
export const PERSON_SYSTEM = 'urn:phr-mesh:person';
export const GRANT_SYSTEM = 'urn:phr-mesh:grant';
const CATEGORY_SYSTEM = 'urn:phr-mesh:category';
const PRIVACY_CONSENT = {
  scope: {
    coding: [{ system: 'http://terminology.hl7.org/CodeSystem/consentscope', code: 'patient-privacy' }],
  },
  category: [{ coding: [{ system: 'http://loinc.org', code: '59284-0', display: 'Consent Document' }] }],
};
const OPT_IN = { coding: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-ActCode', code: 'OPTIN' }] };

/** The purpose as a v3-ActReason coding if it is one of those codes, and as text otherwise. */
export const purposeConcept = (purpose: string) =>
  Object.hasOwn(PURPOSES, purpose)
    ? { coding: [{ system: ACT_REASON, code: purpose, display: PURPOSES[purpose] ?? purpose }] }
    : { text: purpose };

/** A grant as its parties know it: the ledger entry and the decrypted terms. */
export interface GrantFacts {
  /** The grant's id in hex. */
  readonly grant: string;
  /** Additional grants, if the share was too large for a single grant. */
  readonly parts?: readonly string[];
  readonly patient: string;
  readonly delegate: string;
  /** The issuer, if it is not the patient. */
  readonly issuer?: string;
  /**
   * The shared categories. Empty if the exporter does not know them, since the ledger holds only a
   * commitment.
   */
  readonly categories: readonly string[];
  /** The shared periods: `YYYY-MM` or `all`. */
  readonly months: readonly string[];
  /** A v3-ActReason code, if the exporter knows it. The ledger holds only a commitment. */
  readonly purpose?: string;
  readonly createdMs: number;
  readonly expiresAtMs: number;
  readonly isRevoked: boolean;
}

const iso = (timeMs: number): string => new Date(timeMs).toISOString();
export const personReference = (id: string, type?: string) => ({
  ...(type === undefined ? {} : { type }),
  identifier: { system: PERSON_SYSTEM, value: id },
});

function lastDayOf(month: string): string {
  const [year = 0, number = 1] = month.split('-').map(Number);
  return `${month}-${String(new Date(Date.UTC(year, number, 0)).getUTCDate()).padStart(2, '0')}`;
}

/**
 * Converts a grant to a FHIR Consent (http://hl7.org/fhir/R4/consent.html) that says who may read which
 * categories and months, for what purpose and until when. It is a copy for other systems; the grant on the
 * ledger is authoritative.
 */
export function consentOf(facts: GrantFacts, nowMs: number): Authored<'Consent'> {
  const months = facts.months.filter((month) => month !== 'all').toSorted();
  const [first, last] = [months[0], months.at(-1)];
  const isOver = facts.isRevoked || facts.expiresAtMs <= nowMs;
  const purposes = facts.purpose === undefined ? undefined : purposeConcept(facts.purpose);
  return {
    resourceType: 'Consent',
    id: `grant-${facts.grant.slice(0, 32)}`,
    identifier: [facts.grant, ...(facts.parts ?? [])].map((value) => ({ system: GRANT_SYSTEM, value })),
    status: isOver ? 'inactive' : 'active',
    ...PRIVACY_CONSENT,
    patient: personReference(facts.patient, 'Patient'),
    dateTime: iso(facts.createdMs),
    performer: [
      facts.issuer === undefined || facts.issuer === facts.patient
        ? personReference(facts.patient, 'Patient')
        : personReference(facts.issuer),
    ],
    policyRule: OPT_IN,
    provision: {
      type: 'permit',
      period: { start: iso(facts.createdMs), end: iso(facts.expiresAtMs) },
      actor: [
        {
          role: {
            coding: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-ParticipationType', code: 'IRCP' }],
          },
          reference: personReference(facts.delegate, 'Practitioner'),
        },
      ],
      action: [
        { coding: [{ system: 'http://terminology.hl7.org/CodeSystem/consentaction', code: 'access' }] },
      ],
      ...(purposes && 'coding' in purposes ? { purpose: purposes.coding } : {}),
      ...(facts.categories.length === 0
        ? {}
        : { code: facts.categories.map((code) => ({ coding: [{ system: CATEGORY_SYSTEM, code }] })) }),
      ...(first === undefined || last === undefined
        ? {}
        : { dataPeriod: { start: `${first}-01`, end: lastDayOf(last) } }),
    },
  };
}

/** The category in which copies of sharing terms are filed. */
export const CONSENT_CATEGORY = 'administrative';

interface ConsentRecord {
  resource: Uint8Array;
  category: string;
  month: string;
  keywords: string[];
}

const recordOf = (grant: string, resource: Uint8Array): ConsentRecord => ({
  resource,
  category: CONSENT_CATEGORY,
  month: 'all',
  keywords: ['type:consent', `grant:${grant.slice(0, 32)}`],
});

/**
 * A grant's terms as a record that every delegate of its category can read. The dashboard wrote these records
 * up to release 0.3.0.
 */
export const consentRecord = (facts: GrantFacts, nowMs: number): ConsentRecord =>
  recordOf(facts.grant, encodeAs(consentSchema, consentOf(facts, nowMs)));

/** A grant's sealed terms as a record. It is written before the grant, so it is only `proposed` and permits nothing. */
export function sealedConsentRecord(patient: string, grant: string, sealed: Uint8Array): ConsentRecord {
  const consent = {
    resourceType: 'Consent',
    identifier: [{ system: GRANT_SYSTEM, value: grant }],
    status: 'proposed',
    ...PRIVACY_CONSENT,
    patient: personReference(patient, 'Patient'),
    sourceAttachment: {
      contentType: 'application/octet-stream',
      title: 'Encrypted terms of a share',
      data: toBase64(sealed),
    },
    policyRule: OPT_IN,
  };
  return recordOf(grant, new TextEncoder().encode(JSON.stringify(consent)));
}

/** The content of a `consentRecord` or a `sealedConsentRecord`. */
export interface RecordedConsent extends Required<Pick<GrantFacts, 'categories' | 'months' | 'purpose'>> {
  /** Hex ids, beginning with the grant that names the share. */
  readonly grants: readonly string[];
  readonly sealed: Uint8Array | undefined;
}

/** Parses a consent record. Returns undefined if the dates or the attachment are malformed. */
export function readConsent(consent: Resource | undefined): RecordedConsent | undefined {
  const [provision] = objectsOf(consent?.['provision']);
  const [first, last] = ['start', 'end'].map((side) =>
    textOf(at(provision, 'dataPeriod', side))?.slice(0, 7),
  );
  const data = textOf(at(consent, 'sourceAttachment', 'data'));
  try {
    return {
      grants: objectsOf(consent?.['identifier']).flatMap(({ value }) => textOf(value) ?? []),
      categories: objectsOf(provision?.['code']).flatMap((code) => textOf(at(code, 'coding', 'code')) ?? []),
      months: first === undefined || last === undefined ? ['all'] : monthsBetween(first, last),
      purpose: textOf(at(provision, 'purpose', 'code')) ?? '',
      sealed:
        data === undefined ? undefined : Uint8Array.from(atob(data), (byte) => byte.codePointAt(0) ?? 0),
    };
  } catch {
    return undefined;
  }
}
