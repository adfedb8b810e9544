/**
 * The confidentiality codes that restrict nothing: those of HL7 v3, of HL7 v2 tables 0177 and 0272, and "normal"
 * in SNOMED CT, which Swiss documents use.
 */
const USUAL = /^(?:[ULMN]|UC|NO|NONE|NORMAL|USUAL(?: CONTROL)?|UNRESTRICTED|17621005|1051000195109|)$/i;

/** Whether a source's confidentiality code is a restriction. An unknown code counts as one. */
export const restricts = (code: string): boolean => !USUAL.test(code.trim());

const CONFIDENTIALITY_OID = '2.16.840.1.113883.5.25';

/** A CDA entry has no confidentialityCode, and is labelled by an observation's value instead (HL7 DS4P). */
export const isRestrictingElement = (name: string, said: (attribute: string) => string): boolean =>
  (name === 'confidentialityCode' || said('codeSystem') === CONFIDENTIALITY_OID) && restricts(said('code'));

export const RESTRICTED_LABEL = {
  system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality',
  code: 'R',
} as const;
