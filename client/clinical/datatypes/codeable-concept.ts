import { at, isObject, lookupOwn, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { LOINC, vitalSignOf } from '../codes/vital-sign-codes.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../wording/phrase.ts';
import { commonCodeName } from './code-names.ts';
import type { DisplayMessageKey } from '../wording/english.ts';
import { HL7_SYSTEM } from '../codes/hl7-names.ts';

const TRANSLATION = 'http://hl7.org/fhir/StructureDefinition/translation';

/** Display names of code systems. A code without a display name is meaningless unless its system is shown. */
const SYSTEMS: readonly (readonly [RegExp, string])[] = [
  // Matched by URL, or by the OID that older systems send.
  [/loinc\.org|113883\.6\.1$/, 'LOINC'],
  [/snomed\.info\/sct|113883\.6\.96$/, 'SNOMED CT'],
  [/rxnorm|113883\.6\.88$/i, 'RxNorm'],
  [/icd-?10-?cm|113883\.6\.90$/i, 'ICD-10-CM'],
  [/icd-?10-?pcs/i, 'ICD-10-PCS'],
  [/icd-?10-?gm/i, 'ICD-10-GM'],
  [/icd-?10|2\.16\.840\.1\.113883\.6\.3$/i, 'ICD-10'],
  [/icd-?11|id\.who\.int\/icd/i, 'ICD-11'],
  [/icd-?9|113883\.6\.10[34]$/i, 'ICD-9'],
  [/icd-?o/i, 'ICD-O'],
  [/\batc\b|whocc|113883\.6\.73$/i, 'ATC'],
  [/sid\/cvx|113883\.12\.292$/, 'CVX'],
  [/sid\/ndc|113883\.6\.69$/, 'NDC'],
  [/icpc/i, 'ICPC'],
  [/fdasis|unii|113883\.4\.9$/i, 'UNII'],
  [/ama-assn\.org\/go\/cpt/, 'CPT'],
  [/hcpcs/i, 'HCPCS'],
  [/dicom/i, 'DICOM'],
  [/orpha/i, 'ORPHA'],
  [/human-phenotype|purl\.obolibrary\.org\/obo\/hp/i, 'HPO'],
  [/edqm/i, 'EDQM'],
  [/ndfrt/i, 'NDF-RT'],
  [/pzn/i, 'PZN'],
  [/dmd|dm\+d/i, 'dm+d'],
  [/ccam|250\.1\.213\.2\.5$/i, 'CCAM'],
  [/ucd(?![a-z.])|250\.1\.213\.2\.3\.4$/i, 'UCD'],
];

/** Code systems of FHIR, HL7 and this network, whose codes are readable hyphenated words. */
const SELF_DESCRIBING_SYSTEMS =
  /^https?:\/\/(hl7\.org\/fhir|terminology\.hl7\.org)\/|^urn:phr-mesh:category$/;

/** SNOMED CT laterality codes, which are often the only content of a body site. */
const SIDES: Readonly<Record<string, DisplayMessageKey>> = {
  '7771000': 'left',
  '24028007': 'right',
  '51440002': 'both-sides',
  '419161000': 'left',
  '419465000': 'right',
};

/** Result codes that many laboratories send without a display name. */
const RESULTS: Readonly<Record<string, DisplayMessageKey>> = {
  POS: 'positive',
  NEG: 'negative',
  DET: 'detected',
  ND: 'not-detected',
  IND: 'indeterminate',
  R: 'resistant',
  S: 'susceptible',
  I: 'intermediate',
};

/** HL7 encounter class codes, which most systems send without a display name. */
const VISITS: Readonly<Record<string, DisplayMessageKey>> = {
  AMB: 'visit.AMB',
  IMP: 'visit.IMP',
  ACUTE: 'visit.IMP',
  NONAC: 'visit.IMP',
  EMER: 'visit.EMER',
  HH: 'visit.HH',
  VR: 'visit.VR',
};

const PANELS: Readonly<Record<string, DisplayMessageKey>> = {
  '85354-9': 'sign.85354-9',
  '82810-3': 'section.pregnancy',
  '882-1': 'section.blood-group',
  '59284-0': 'consent',
};

/** LOINC codes for red cell alloantibody screening and identification. */
export const RED_CELL_ANTIBODIES: readonly string[] = ['890-4', '888-8'];

const DIRECTIVES: Readonly<Record<string, DisplayMessageKey>> = {
  dnr: 'no-resuscitation',
  acd: 'advance-directive',
  hcd: 'advance-directive',
  adr: 'advance-directive',
};

/** Message keys for codes that are often sent without a display name, by code system. */
const OWN_WORDS: readonly (readonly [RegExp, Readonly<Record<string, DisplayMessageKey>>])[] = [
  [/loinc\.org$/, PANELS],
  [/^$|ObservationInterpretation|v2[-/]0078/, RESULTS],
  [/^$|consentcategorycodes|consentscope/, DIRECTIVES],
  [/v3-ActCode$/, VISITS],
  [/snomed\.info\/sct$/, SIDES],
];

/** The text of a primitive in another language (FHIR's translation extension). */
function translationOf(primitive: unknown, language: string): string | undefined {
  for (const { extension } of objectsOf(primitive)) {
    for (const translation of objectsOf(extension).filter(({ url }) => url === TRANSLATION)) {
      const parts = objectsOf(translation['extension']);
      const tag = parts.find(({ url }) => url === 'lang');
      const content = parts.find(({ url }) => url === 'content');
      if (textOf(tag?.['valueCode'] ?? tag?.['valueString'])?.slice(0, 2) === language)
        return nonEmptyText(content?.['valueString'] ?? content?.['valueMarkdown']);
    }
  }
  return undefined;
}

/**
 * The original CDA text for a code that the converter could not name. A value such as `#med1` is only a
 * pointer and is ignored.
 */
function originalText(concept: JsonObject, codings: readonly JsonObject[]): string | undefined {
  return extensionOriginalText([
    concept,
    ...codings,
    concept['_text'],
    ...codings.flatMap((coding) => [coding['_display'], coding['_code']]),
  ]);
}

/** The original text stored in the extensions of these elements. */
export function extensionOriginalText(texts: readonly unknown[]): string | undefined {
  const extensions = texts.flatMap((one) => objectsOf(at(one, 'extension')));
  const isText = (one: JsonObject): boolean =>
    /originalText$|rendered-value$/i.test(textOf(one['url']) ?? '') || one['url'] === 'content';
  return [...extensions, ...extensions.flatMap(({ extension }) => objectsOf(extension))]
    .filter(isText)
    .map((one) => nonEmptyText(one['valueString'] ?? one['valueMarkdown']))
    .find((text) => text !== undefined && !text.startsWith('#'));
}

/** The text with white space collapsed, or undefined if it is blank. */
export const nonEmptyText = (value: unknown): string | undefined => {
  const text = textOf(value)?.replaceAll(/\s+/g, ' ').trim();
  return text === '' ? undefined : text;
};

/** The semantic tag that SNOMED CT appends to a fully specified name. */
const TAG =
  / \((disorder|finding|procedure|situation|substance|event|organism|person|attribute|specimen|product|observable entity|qualifier value|severity modifier|body structure|morphologic abnormality|medicinal product( form)?|clinical drug|physical object|regime\/therapy|record artifact|unit of presentation|dose form|assessment scale|tumor staging|occupation|environment|specialty|cell|navigational concept)\)$/i;

/** Removes the semantic tag from a term such as `Hypertensive disorder (disorder)`. */
export function stripSemanticTag(term: string): string {
  // Without their markup, struck-out words would look valid.
  if (term.includes('line-through')) return term;
  // `213020009 | Allergy to egg protein |` is how SNOMED CT writes a code with its name.
  const plain = term
    .replace(/^\d{6,18}\s*\|\s*([^|]+?)\s*\|?$/, '$1')
    .replace(TAG, '')
    // Some systems leave HTML markup in the term.
    .replaceAll(/(?:\s*<\/?(?:span|br|p|b|i|u|div|font|strong|em|li|ul)\b[^<>]*>)+\s*/gi, ' ')
    .trim();
  return plain === term || plain === '' ? term : stripSemanticTag(plain);
}

/** Formats a code so that a reader can look it up. */
function codeName({ system, code }: JsonObject): Phrase {
  const value = nonEmptyText(code);
  if (value === undefined) return '';
  const url = textOf(system) ?? '';
  const sign = url === LOINC ? vitalSignOf(value) : undefined;
  if (sign !== undefined) return keyedPhrase(`sign.${sign.code}` as DisplayMessageKey);
  if (url === LOINC && RED_CELL_ANTIBODIES.includes(value)) return keyedPhrase('red-cell-antibodies');
  const word = OWN_WORDS.flatMap(([systems, words]) =>
    systems.test(url) ? (lookupOwn(words, value) ?? []) : [],
  )[0];
  // One or two letters without a code system are ambiguous: ND also means "not done".
  if (word !== undefined && (url !== '' || value.length > 2)) return keyedPhrase(word);
  const common = commonCodeName(url, value);
  if (common !== undefined) return common;
  const known = SYSTEMS.find(([pattern]) => pattern.test(url));
  if (known !== undefined) return `${known[1]} ${value}`;
  // `L` only says that an HL7 code is local, and beside a number it would read as "low".
  if (url.startsWith(HL7_SYSTEM) && url.endsWith(':L')) return value;
  // A code that is a readable word needs no system name.
  const isWord =
    /^[a-z]{4,}(-[a-z]+)*$/.test(value) ||
    (SELF_DESCRIBING_SYSTEMS.test(url) && /^[a-z][a-z-]+$/.test(value));
  if (url === '' || isWord) return value.replaceAll(/(?<=\p{L})-(?=\p{L})/gu, ' ');
  return `${value} (${url.replace(/^.*[/:](?=[^/:]+$)/, '')})`;
}

/**
 * The display name of a CodeableConcept, a Coding, or the bare string that some systems send. In order of
 * preference: a translation into the reader's language, the original text, the display of any coding, then
 * system and code. Returns '' if there is none.
 */
export function conceptName(value: unknown, language: string): Phrase {
  if (typeof value === 'string') return nonEmptyText(value) ?? '';
  const [concept] = objectsOf(value);
  if (concept === undefined) return '';
  if (isObject(concept['concept'])) return conceptName(concept['concept'], language);
  const codings = objectsOf(concept['coding'] ?? (concept['code'] === undefined ? undefined : concept));
  const text = nonEmptyText(concept['text']);
  const translated =
    translationOf(concept['_text'], language) ??
    codings.map((coding) => translationOf(coding['_display'], language)).find((name) => name !== undefined);
  // Some systems repeat the code as the text; prefer a display name in that case.
  const isCode = codings.some(({ code }) => code === text);
  const preferred = codings.toSorted(
    (a, b) => Number(b['userSelected'] === true) - Number(a['userSelected'] === true),
  );
  const display = preferred
    .map((coding) => nonEmptyText(coding['display']))
    .find((name) => name !== undefined);
  const written = isCode ? undefined : text;
  const name = translated ?? written ?? display ?? originalText(concept, codings);
  if (name !== undefined) return stripSemanticTag(name);
  // An Encounter's class is a bare Coding, which often lacks its system.
  const visit = concept['system'] === undefined && lookupOwn(VISITS, textOf(concept['code']) ?? '');
  if (visit) return keyedPhrase(visit);
  if (codings[0] !== undefined) return firstName(preferred);
  // National profiles keep some codes in an extension of an empty concept.
  return (
    text ??
    joinPhrases(objectsOf(concept['extension']).map((extension) => extensionText(extension, language)))
  );
}

const extensionText = (extension: JsonObject, language: string): Phrase =>
  conceptName(
    extension['valueCodeableConcept'] ??
      extension['valueCoding'] ??
      extension['valueCode'] ??
      extension['valueString'],
    language,
  );

function firstName(codings: readonly JsonObject[]): Phrase {
  const names = codings.map(codeName).filter((name) => name !== '');
  const standard = codings.find(
    ({ system, code }) => code && SYSTEMS.some(([url]) => url.test(textOf(system) ?? '')),
  );
  const named = codings.map(({ system, code }) => commonCodeName(textOf(system) ?? '', textOf(code) ?? ''));
  return (
    names.find((name) => typeof name !== 'string') ??
    named.find((name) => name !== undefined) ??
    // A standard code can be looked up, unlike a local one. A code that is a word needs no lookup.
    (typeof names[0] === 'string' && /\d/.test(names[0]) && standard ? codeName(standard) : undefined) ??
    names[0] ??
    ''
  );
}

/** Whether a name is only a system and a code, such as `RxNorm 1191`. The source's own `T4 (free)` is not. */
export const isBareCode = (name: Phrase, source: JsonObject): boolean =>
  typeof name === 'string' &&
  (SYSTEMS.some(
    ([, system]) => name.startsWith(`${system} `) && /^[\w.-]*\d[\w.-]*$/.test(name.slice(system.length + 1)),
  ) ||
    (/^\S*\d\S* \([^ ]+\)$/.test(name) && !isWrittenIn(source, name)));

/** A test's name, such as `HbA1c`, may be followed by its local code or its specimen. */
function isWrittenIn(source: JsonObject, name: string): boolean {
  const json = JSON.stringify(source);
  return (
    json.includes(JSON.stringify(name)) || json.includes(`"display":${JSON.stringify(name.split(' ')[0])}`)
  );
}

/** The names of all concepts in a list. */
export const conceptNames = (value: unknown, language: string): Phrase[] =>
  (Array.isArray(value) ? value : [value])
    .map((one) => conceptName(one, language))
    .filter((name) => !isEmptyPhrase(name));

const SIDE_LETTERS: Readonly<Record<string, DisplayMessageKey>> = { L: 'left', R: 'right', B: 'both-sides' };

/**
 * The matching extensions of a concept or its codings. National profiles use them for qualifiers that change
 * a code's meaning.
 */
export const conceptExtensions = (concept: unknown, url: RegExp): JsonObject[] =>
  (isObject(concept) ? [concept, ...objectsOf(concept['coding'])] : [])
    .flatMap(({ extension }) => objectsOf(extension))
    .filter((extension) => url.test(textOf(extension['url']) ?? ''));

export const LATERALITY_URL = /(?:lateral|side|seite|BodySite-Qualifier)[^/]*$/i;

/** The laterality given in a concept's extensions. */
export const lateralityPhrase = (concept: unknown, language: string): Phrase =>
  joinPhrases(
    conceptExtensions(concept, LATERALITY_URL).map((extension) => {
      const code = firstConceptCode(extension['valueCoding']);
      const side = lookupOwn(SIDE_LETTERS, code);
      return side === undefined ? extensionText(extension, language) : keyedPhrase(side);
    }),
  );

/** A body site with its laterality, which some systems send as a second code or as an extension. */
export function bodySitePhrase(value: unknown, language: string): Phrase {
  const sites = (Array.isArray(value) ? value : [value]).map((site: unknown) => {
    const codings = objectsOf(isObject(site) ? site['coding'] : undefined);
    const sides = codings.flatMap(({ code }) => {
      const side = lookupOwn(SIDES, textOf(code) ?? '');
      return side === undefined || codings.length < 2 ? [] : [keyedPhrase(side)];
    });
    const coding = codings.filter(({ code }) => lookupOwn(SIDES, textOf(code) ?? '') === undefined);
    const organ = isObject(site) && coding.length > 0 ? { ...site, coding } : site;
    return joinPhrases([conceptName(organ, language), ...sides, lateralityPhrase(site, language)]);
  });
  return joinPhrases(sites);
}

/** The codes of a concept, which may also be a bare string. */
export function conceptCodes(value: unknown): string[] {
  if (typeof value === 'string') return [value.trim()];
  if (Array.isArray(value)) return value.flatMap(conceptCodes);
  if (!isObject(value)) return [];
  const codes = objectsOf(value['coding'] ?? (value['code'] === undefined ? undefined : value));
  const found = codes.flatMap(({ code }) => textOf(code)?.trim() ?? []);
  return found.length > 0
    ? found
    : [textOf(value['text'])?.trim().toLowerCase() ?? ''].filter((text) => text !== '');
}

const isHl7Coding = ({ system }: JsonObject): boolean => SELF_DESCRIBING_SYSTEMS.test(textOf(system) ?? '');

/**
 * The code that represents a concept. HL7's own code is preferred, since the order of codings has no meaning.
 */
export const firstConceptCode = (value: unknown): string =>
  conceptCodes(objectsOf(at(value, 'coding')).filter(isHl7Coding))[0] ?? conceptCodes(value)[0] ?? '';
