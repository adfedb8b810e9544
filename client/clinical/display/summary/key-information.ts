import {
  at,
  codingsOf,
  isObject,
  objectsOf,
  resourceTypeOf,
  type JsonObject,
  type Resource,
} from '../../resource.ts';
import { absenceStatement, type AbsenceStatement } from './absence.ts';
import { allergyRiskRank } from '../resources/allergy.ts';
import {
  conceptCodes,
  conceptName,
  firstConceptCode,
  RED_CELL_ANTIBODIES,
} from '../datatypes/codeable-concept.ts';
import { fhirDateStartMs } from '../datatypes/date.ts';
import type { DisplayMessageKey } from '../english.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../phrase.ts';
import { displayResource, otherSubject } from '../display-resource.ts';
import type { ResourceDisplay } from '../types.ts';
import { isEnteredInError, type RecordContext } from '../record-context.ts';
import { hasAntibody, isRedCellAntibody } from './red-cell-antibody.ts';
import { hasKnownOwnModifiers, hasOnlyKnownModifiers } from '../status.ts';
import { headPhrase, timePhrase, valuePhrase } from '../line.ts';
import { CATEGORIES } from '../../category.ts';

/** The key information of a person: what holds whatever its date, in the order in which a doctor in a hurry needs it. */
export const KEY_INFORMATION_SECTIONS = [
  'directives',
  'allergies',
  'alerts',
  'conditions',
  'drugs',
  'devices',
  'pregnancy',
  'blood-group',
  'procedures',
  'immunizations',
  'family',
] as const;
export type KeyInformationSectionId = (typeof KEY_INFORMATION_SECTIONS)[number];

export interface KeyInformationGroup {
  readonly section: KeyInformationSectionId;
  /** The worst or newest first. */
  readonly items: readonly { readonly display: ResourceDisplay; readonly resource: Resource }[];
  /** What the record says when there is no item: that there is none, that nobody knows; null when it says nothing. */
  readonly absence: AbsenceStatement | null;
  /**
   * Entries that a modifier makes unreadable: not shown, and no reason to say "none". A drug of which only the dosage has
   * one is an item, with a warning: that she takes it is certain.
   */
  readonly unread: number;
}

/** Sections whose silence would be taken for "none". */
export const REQUIRED_SECTIONS: ReadonlySet<KeyInformationSectionId> = new Set([
  'allergies',
  'conditions',
  'drugs',
]);

const PREGNANCY = ['82810-3', '11778-8', '11779-6', '11780-4', '11449-6'];
const BLOOD_GROUPS = ['882-1', '883-9', '10331-7', '34530-6', '77397-8', '365636006', '112143006'];
const DIRECTIVES = [
  'dnr',
  'hcd',
  'acd',
  'adr',
  'polst',
  '42348-3',
  '75320-2',
  '81334-5',
  '93037-0',
  '304253006',
  '439569004',
  // Orders on a form such as POLST: resuscitation, first treatment, other instructions, nutrition.
  '100822-6',
  '100823-4',
  '100824-2',
  '100825-9',
];
/** LOINC and SNOMED CT codes of findings that belong to the key information. */
export const KEY_INFORMATION_CODES: readonly string[] = [
  ...PREGNANCY,
  ...BLOOD_GROUPS,
  ...RED_CELL_ANTIBODIES,
  ...DIRECTIVES.filter((code) => /^\d/.test(code)),
];

const typesOf = (types: string): string[] => types.split(' ').map((type) => `type:${type}`);

/**
 * Keywords that find the records with key information: types, and codes or words where a type would match half of the
 * record. Extra matches do no harm: `buildKeyInformation` decides.
 */
export const KEY_INFORMATION_KEYWORDS: readonly string[] = [
  ...typesOf('Patient AllergyIntolerance Condition MedicationStatement MedicationRequest Medication List'),
  ...typesOf(
    'Device DeviceUseStatement Procedure Immunization FamilyMemberHistory Flag DetectedIssue ServiceRequest Consent',
  ),
  ...KEY_INFORMATION_CODES.map((code) => `${code.includes('-') ? 'loinc' : 'snomed'}:${code}`),
  ...'resuscitation resuscitate reanimation réanimation réanimer lata dnr dnacpr directive directives patientenverfügung'.split(
    ' ',
  ),
  // A newer code status takes a directive back. `status` alone would be every answer on smoking.
  ...'code cpr reanimatie reanimationsstatus'.split(' '),
  ...'group groupage abo blutgruppe bloedgroep sanguin sanguineo sanguíneo'.split(' '),
  ...'antibody antibodies anti antiglobulin coombs antikörper antikörpersuchtest anticorps agglutinines rai'.split(
    ' ',
  ),
  ...'pregnancy pregnant schwangerschaft schwanger grossesse enceinte embarazo embarazada zwanger'.split(' '),
];

/** Copies of what is shared lie in `administrative`. */
export const KEY_INFORMATION_CATEGORIES: readonly string[] = CATEGORIES.filter(
  (category) => !['administrative', 'emergency'].includes(category),
);

/** Pregnancy is often written without a code. */
const PREGNANT =
  /pregnan|gravid|schwanger|grossesse|enceinte|embaraz|zwanger|gravidanza|[ée]tat gestationnel/i;
/** A pregnancy ends; what was said of one longer ago holds no more. */
const PREGNANCY_MS = 300 * 86_400_000;

const RESUSCITATION = /resuscit|r[ée]anim|\bcpr\b|\bdna?r\b|dnacpr|intubat|\bhlw\b|wiederbelebung/i;
const DIRECTIVE_WORDS =
  /advance (care |health ?care )?(directive|decision)|living will|patientenverfügung|directives? anticip|\blata\b|limitation .*th[ée]rapeuti|allow natural death|full code|attempt (cpr|resuscitation)/i;
/** A finding under such a name takes the place of the one before, also when it says the opposite. */
const CODE_STATUS = /\b(code|resuscitation|cpr) status\b|reanimationsstatus|reanimatie/i;
const BLOOD_GROUP =
  /\bblood (group|type)|\babo\b|blutgruppe|group(e sanguin|age)|grupo sangu[ií]neo|bloedgroep/i;

const isCoded = (concept: unknown, codes: readonly string[]): boolean =>
  conceptCodes(concept).some((code) => codes.includes(code.toLowerCase()));

const writtenNames = (concepts: readonly unknown[]): string[] =>
  concepts.map((concept) => conceptName(concept, 'en')).filter((name) => typeof name === 'string');
const isNamed = (concepts: readonly unknown[], pattern: RegExp): boolean =>
  writtenNames(concepts).some((name) => pattern.test(name));

/** Whether the text of a concept speaks of resuscitation or of an advance directive. */
const isDirective = (concepts: readonly unknown[]): boolean =>
  writtenNames(concepts).some(
    (name) =>
      DIRECTIVE_WORDS.test(name) ||
      (RESUSCITATION.test(name) && /\b(not|no|dna?r|dnacpr|nicht|kein\w*|pas|refus)\b/i.test(name)),
  );

const isForbidding = (resource: JsonObject): boolean => resource['doNotPerform'] === true;

/** The section that a resource belongs to, its state aside. */
export function keyInformationSectionFor(
  resource: Resource,
  context: RecordContext,
): KeyInformationSectionId | undefined {
  const { code, category, type, scope, provision } = resource;
  switch (resource.resourceType) {
    case 'AllergyIntolerance':
      return 'allergies';
    case 'Condition':
      return isCoded(code, DIRECTIVES) || isDirective([code]) ? 'directives' : 'conditions';
    case 'MedicationStatement':
    case 'MedicationRequest':
      return isForbidding(resource) ? 'alerts' : 'drugs';
    case 'Device':
      return isObject(resource['patient']) ? 'devices' : undefined;
    case 'DeviceUseStatement':
      return 'devices';
    case 'Procedure':
      return 'procedures';
    case 'Immunization':
      return 'immunizations';
    case 'FamilyMemberHistory':
      return 'family';
    case 'Flag':
      return isCoded(code, DIRECTIVES) || isDirective([code]) ? 'directives' : 'alerts';
    case 'DetectedIssue':
      return 'alerts';
    case 'ServiceRequest':
      return isForbidding(resource) || isCoded(category, DIRECTIVES) || isDirective([code])
        ? 'directives'
        : undefined;
    case 'Consent':
      return isCoded([scope, category].flat(), DIRECTIVES) ||
        isDirective([category, at(provision, 'code')].flat())
        ? 'directives'
        : undefined;
    case 'DocumentReference':
      return isCoded(type, DIRECTIVES) || isDirective([type]) ? 'directives' : undefined;
    case 'Observation':
      if (isCoded(code, BLOOD_GROUPS) || isNamed([code], BLOOD_GROUP) || isRedCellAntibody(resource))
        return 'blood-group';
      if (
        isCoded(code, DIRECTIVES) ||
        isNamed([code], CODE_STATUS) ||
        isDirective([code, resource['valueCodeableConcept']])
      )
        return 'directives';
      return (isCoded(code, PREGNANCY) || isNamed([code, resource['valueCodeableConcept']], PREGNANT)) &&
        isRecent(resource, context)
        ? 'pregnancy'
        : undefined;
    default:
      return undefined;
  }
}

const isRecent = (observation: JsonObject, { nowMs }: RecordContext): boolean => {
  const timeMs = fhirDateStartMs(readTime(observation));
  return timeMs === undefined || nowMs - timeMs < PREGNANCY_MS;
};
const readTime = (observation: JsonObject): string =>
  ['effectiveDateTime', 'effectiveInstant', 'issued']
    .map((member) => observation[member])
    .find((one) => typeof one === 'string') as string;

/** An empty section of a document, or an empty list, that says why it is empty. */
const SECTION_CODES: Readonly<Record<string, KeyInformationSectionId>> = {
  '48765-2': 'allergies',
  '52472-8': 'allergies',
  '10160-0': 'drugs',
  '10183-2': 'drugs',
  '11450-4': 'conditions',
};
const NONE_KNOWN: Readonly<Partial<Record<KeyInformationSectionId, DisplayMessageKey>>> = {
  allergies: 'none-known-allergy',
  drugs: 'none-known-drug',
  conditions: 'none-known-condition',
};

function emptySections(resource: JsonObject): [KeyInformationSectionId, AbsenceStatement][] {
  const isList = resourceTypeOf(resource) === 'List';
  if (!isList && resourceTypeOf(resource) !== 'Composition') return [];
  return (isList ? [resource] : objectsOf(resource['section'])).flatMap(
    (section): [KeyInformationSectionId, AbsenceStatement][] => {
      const found = codingsOf(section['code'])
        .map(({ code }) => SECTION_CODES[code])
        .find((one) => one !== undefined);
      const word = found && NONE_KNOWN[found];
      return found === undefined ||
        word === undefined ||
        firstConceptCode(section['emptyReason']) !== 'nilknown'
        ? []
        : [[found, { kind: 'none', isWhole: true, text: keyedPhrase(word) }]];
    },
  );
}

const startMs = ({ time }: ResourceDisplay): number => fhirDateStartMs(time?.start ?? time?.end) ?? 0;

/**
 * The key information, from a whole record: current, hers, readable. Never "none" unless that was stated and nothing
 * contradicts it. Sections without an item and without a word are left out, but for those whose silence would mislead.
 */
export function buildKeyInformation(context: RecordContext): KeyInformationGroup[] {
  const items = new Map<KeyInformationSectionId, { display: ResourceDisplay; resource: Resource }[]>();
  const absences = new Map<KeyInformationSectionId, AbsenceStatement>();
  const unread = new Map<KeyInformationSectionId, number>();
  for (const resource of context.resources) {
    if (context.isSuperseded(resource) || isEnteredInError(resource)) continue;
    for (const [section, absence] of emptySections(resource)) absences.set(section, absence);
    const section = keyInformationSectionFor(resource, context);
    if (section === undefined || otherSubject(resource, context) !== null) continue;
    const absence = absenceStatement(resource);
    if (!(section === 'drugs' ? hasKnownOwnModifiers(resource) : hasOnlyKnownModifiers(resource)))
      unread.set(section, (unread.get(section) ?? 0) + 1);
    else if (absence !== undefined) absences.set(section, stronger(absences.get(section), absence));
    else {
      const display = displayResource(resource, context);
      const isFound = !isRedCellAntibody(resource) || hasAntibody(display);
      if (display.standing === 'current' && isFound)
        items.set(section, [...(items.get(section) ?? []), { display, resource }]);
    }
  }
  return KEY_INFORMATION_SECTIONS.flatMap((section): KeyInformationGroup[] => {
    const found = sortAndDeduplicate(section, items.get(section) ?? []);
    const skipped = unread.get(section) ?? 0;
    const absence = found.length > 0 || skipped > 0 ? null : (absences.get(section) ?? null);
    const isSilent = found.length === 0 && skipped === 0 && absence === null;
    return isSilent && !REQUIRED_SECTIONS.has(section)
      ? []
      : [{ section, items: found, absence, unread: skipped }];
  });
}

/** "No known allergies" says more than "no known food allergies", and that more than "no information". */
function stronger(before: AbsenceStatement | undefined, next: AbsenceStatement): AbsenceStatement {
  const rank = ({ kind, isWhole }: AbsenceStatement): number => (kind === 'none' ? (isWhole ? 2 : 1) : 0);
  return before === undefined || rank(next) > rank(before) ? next : before;
}

/** Worst or newest first; the same line from two visits once. */
function sortAndDeduplicate(
  section: KeyInformationSectionId,
  items: readonly { display: ResourceDisplay; resource: Resource }[],
) {
  const sorted = items.toSorted((a, b) =>
    section === 'allergies'
      ? allergyRiskRank(b.resource) - allergyRiskRank(a.resource)
      : startMs(b.display) - startMs(a.display),
  );
  const seen = new Set<string>();
  return sorted.filter(({ display: { type, statement, qualifiers, value }, resource }) => {
    // Of a procedure, a vaccine or a finding the newest stands for all; of a drug every dose counts.
    const isRepeated =
      section === 'procedures' ||
      section === 'immunizations' ||
      (type === 'Observation' && !isRedCellAntibody(resource));
    const key = JSON.stringify(isRepeated ? [statement, qualifiers] : [statement, qualifiers, value]);
    return !seen.has(key) && seen.add(key);
  });
}

/** What stands in a section without items: that there is none, or that nothing is known. */
export const absencePhrase = ({ absence, items }: KeyInformationGroup): Phrase =>
  items.length > 0
    ? ''
    : absence === null || isEmptyPhrase(absence.text) || absence.kind === 'no-information'
      ? keyedPhrase('no-information')
      : absence.kind === 'none' && absence.isWhole
        ? keyedPhrase('none-known')
        : absence.text;

/** Words that say what a section says already. */
const OF_SECTION: ReadonlySet<DisplayMessageKey> = new Set([
  'allergy',
  'prescribed',
  'family',
  'alert',
  'directive',
]);

/** What must not seem to be of today when nobody said when it was. */
const DATED: ReadonlySet<KeyInformationSectionId> = new Set(['conditions', 'procedures']);

/** `A+`, `Blood group 0 Rh(D) negative`: says by itself what it is. */
const SELF_EXPLANATORY_BLOOD_GROUP = /^(blood )?(group |type )?(A|B|AB|O|0)\s?([+−-]|$|\s*\(?(rh|pos|neg))/i;

/** `2026-11-22`: what holds for years needs no hour. */
const DAY = 10;

function itemPhrase(display: ResourceDisplay, section: KeyInformationSectionId): Phrase {
  if (
    section === 'blood-group' &&
    typeof display.value === 'string' &&
    SELF_EXPLANATORY_BLOOD_GROUP.test(display.value)
  )
    return joinPhrases([display.value, timePhrase(display.time, DAY)]);
  const labels = display.labels.filter(
    (label) => !(typeof label === 'object' && 'word' in label && OF_SECTION.has(label.word)),
  );
  const value = valuePhrase(display);
  const time = timePhrase(display.time, DAY);
  return joinPhrases([
    joinPhrases([headPhrase({ ...display, labels }), value], ': '),
    isEmptyPhrase(time) && DATED.has(section) ? keyedPhrase('no-date') : time,
  ]);
}

/** The lines of one section of the key information; one at least. */
export function keyInformationPhrases(group: KeyInformationGroup): Phrase[] {
  const { section, items, unread } = group;
  return [
    ...items.map(({ display }) => itemPhrase(display, section)),
    unread === 0 ? absencePhrase(group) : keyedPhrase('unread', { count: unread }),
  ].filter((phrase) => !isEmptyPhrase(phrase));
}
