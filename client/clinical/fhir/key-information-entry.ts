import { at, codingsOf, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { dayOn } from '../datatypes/clock.ts';
import { conceptExtensions, conceptName, LATERALITY_URL } from '../datatypes/codeable-concept.ts';
import { withoutConceptExtensions } from './concept-extensions.ts';
import { dosageText } from '../datatypes/dosage.ts';
import { timingPhrases } from '../datatypes/timing.ts';
import { toR4 } from '../fhir-versions/to-r4.ts';
import { COURSE_END_URL, isRenderedDosage } from '../identity/clinical-change.ts';
import {
  allergyStanding,
  CERTAINTY_URL,
  conditionStanding,
  exposurePart,
  isExposureRisk,
} from '../meaning/standing.ts';
import { ENGLISH_DISPLAY_MESSAGES } from '../wording/english.ts';
import { renderPhraseInline, type Phrase } from '../wording/phrase.ts';
import { personReference } from './consent.ts';
import { withoutNarrative } from './outdated-narrative.ts';

/** The kinds of key information that users can enter by hand. */
export const KEY_INFORMATION_ENTRY_KINDS = ['allergy', 'condition', 'drug'] as const;
export type KeyInformationEntryKind = (typeof KEY_INFORMATION_ENTRY_KINDS)[number];

/** The values of the entry form; blank fields are empty strings. */
export interface KeyInformationEntry {
  readonly kind: KeyInformationEntryKind;
  /** The allergen, condition or drug. */
  readonly name: string;
  /** The reaction, or the dosage instructions. */
  readonly detail: string;
  readonly severity: '' | 'mild' | 'moderate' | 'severe';
  /** The start date, e.g. `2009`, `2009-03` or `2009-03-12`. */
  readonly since: string;
  /** The last day of a medicine's course. */
  readonly until?: string;
  /** Whether the entry has ended. */
  readonly isOver: boolean;
  readonly note: string;
  /** Set to state that the patient has none of this kind, instead of adding an entry. */
  readonly isNone: boolean;
  /**
   * An allergy's reactions if it has several, or a medicine's steps if their dates differ. Each is corrected by itself.
   * They are ignored if `detail` or `severity` is changed.
   */
  readonly parts?: readonly EntryPart[];
}

/** One reaction, or one step of a medicine's instructions. */
interface EntryPart extends Pick<KeyInformationEntry, 'detail' | 'severity'> {
  /** What tells the part from the others, and is kept: a step's dates, or a reaction's substance. */
  readonly about: Phrase;
}

const SEVERITIES = ['mild', 'moderate', 'severe'] as const;
/**
 * A placeholder manifestation. FHIR stores the severity on a reaction, and a reaction requires a
 * manifestation.
 */
const UNSPECIFIED_REACTION = 'Reaction not specified';
const HL7 = 'http://terminology.hl7.org/CodeSystem/';
const IPS = 'http://hl7.org/fhir/uv/ips/CodeSystem/absent-unknown-uv-ips';
const NONE: Readonly<Record<KeyInformationEntryKind, { code: string; display: string }>> = {
  allergy: { code: 'no-known-allergies', display: 'No known allergies' },
  condition: { code: 'no-known-problems', display: 'No known problems' },
  drug: { code: 'no-known-medications', display: 'No known medications' },
};
const TYPES: Readonly<Record<KeyInformationEntryKind, string>> = {
  allergy: 'AllergyIntolerance',
  condition: 'Condition',
  drug: 'MedicationStatement',
};

export interface KeyInformationAuthor {
  readonly id: string;
  /** The `Patient/…` reference of the subject. */
  readonly subject: string;
  /** Hex id of the author. An entry by a professional is marked as confirmed. */
  readonly author: string;
  readonly isProfessional: boolean;
  /** Date and time with zone. */
  readonly now: string;
}

const coded = (system: string, code: string) => ({ coding: [{ system: HL7 + system, code }] });

/**
 * Builds the FHIR resource for an entry. When correcting `stored`, members that the form does not cover are
 * preserved, and unchanged fields keep their codes.
 */
export function keyInformationResource(
  entry: KeyInformationEntry,
  by: KeyInformationAuthor,
  stored?: Resource,
): Resource {
  const before = stored && editable(stored);
  const was = before && toKeyInformationEntry(before);
  const isChanged = (...fields: (keyof KeyInformationEntry)[]): boolean =>
    was === undefined || fields.some((field) => (was[field] ?? '') !== (entry[field] ?? ''));
  const isResumed = entry.kind === 'drug' && was?.isOver === true && !entry.isOver;
  // The form clears the last day when a medicine is reopened, so any day that it then has was entered anew.
  const hasNewEnd =
    entry.kind === 'drug' &&
    entry.until !== undefined &&
    (isChanged('until') || (isResumed && entry.until !== ''));
  const end = hasNewEnd ? entry.until : isResumed ? '' : textOf(at(before, 'effectivePeriod', 'end'));
  const since = isChanged('since') ? entry.since : (textOf(startOf(before)) ?? '').slice(0, 10);
  const parts = before && correctedParts(entry, before);
  const extensions = objectsOf(before?.['extension']).filter(
    (one) => !(isRenderedDosage(one) && (isChanged('detail') || parts !== undefined)),
  );
  const extension = hasNewEnd ? withCourseEnd(extensions, end) : extensions;
  const changes: JsonObject = {
    ...(before === undefined ? firstWords(entry, by) : { meta: updated(before, by) }),
    ...(isChanged('name', 'isNone') ? named(entry, before) : {}),
    ...(isChanged('isOver') ? stated(entry, before) : {}),
    ...(isChanged('since') || hasNewEnd || isResumed ? begun({ ...entry, since }, end) : {}),
    extension: extension.length === 0 ? undefined : extension,
    ...(isChanged('detail', 'severity') ? detailed(entry, before, isChanged('detail')) : parts),
    ...(isChanged('note') ? { note: filled(entry.note, (text) => [{ text }]) } : {}),
  };
  const after: JsonObject = { ...before, ...changes, resourceType: TYPES[entry.kind] };
  return pruned({
    ...after,
    ...((hasNewEnd || isResumed) && withoutLastEnd(after)),
    ...(was?.isOver && !entry.isOver && withoutExclusion(entry, after)),
    ...(was && isChanged('name') && withoutSubstance(after, was.name)),
  }) as Resource;
}

/** Removes an extension that still rules out a reopened entry. */
function withoutExclusion({ kind }: KeyInformationEntry, finding: JsonObject): JsonObject {
  if (kind === 'drug' || findingStanding(kind, finding) !== 'excluded') return {};
  if (kind === 'condition') return { code: withoutConceptExtensions(finding['code'], CERTAINTY_URL) };
  const others = objectsOf(finding['extension']).filter((one) => !isExposureRisk(one));
  return {
    code: finding['code'] ?? exposurePart(finding, 'substance'),
    extension: others.length === 0 ? undefined : others,
  };
}

/** Removes a corrected allergen from the reactions that repeat it. */
function withoutSubstance({ reaction }: JsonObject, name: string): JsonObject {
  const kept = objectsOf(reaction).flatMap((one) =>
    nameIn(one['substance']).toLowerCase() === name.toLowerCase()
      ? (pruned({ ...one, substance: undefined }) ?? [])
      : one,
  );
  return { reaction: kept.length === 0 ? undefined : kept };
}

/** Removes the end of the instructions that last longest, which would contradict the medicine's new end. */
function withoutLastEnd({ dosage }: JsonObject): JsonObject {
  const ends = objectsOf(dosage).map((one) => textOf(boundsOf(one)['end']) ?? '');
  if (ends.includes('')) return {};
  const last = ends.toSorted().at(-1);
  const open = objectsOf(dosage).flatMap((one, i) =>
    ends[i] === last ? (pruned(withBounds(one, { ...boundsOf(one), end: undefined })) ?? []) : one,
  );
  return { dosage: open.length === 0 ? undefined : open };
}

const editable = (stored: Resource): Resource => withoutNarrative(toR4(stored));

/** Returning undefined removes the member. */
const filled = <T>(text: string, make: (text: string) => T): T | undefined =>
  text.trim() === '' ? undefined : make(text.trim());

const updated = (before: Resource, { now }: KeyInformationAuthor): JsonObject => ({
  ...objectsOf(before['meta'])[0],
  lastUpdated: now,
});

/** The members that are set only when the entry is first created. */
function firstWords(
  { kind }: KeyInformationEntry,
  { id, subject, author, isProfessional, now }: KeyInformationAuthor,
): JsonObject {
  const about = { reference: subject };
  const writer = personReference(author, isProfessional ? 'Practitioner' : 'Patient');
  if (kind === 'drug') return { id, subject: about, dateAsserted: now, informationSource: writer };
  const [system, member] =
    kind === 'allergy' ? ['allergyintolerance-verification', 'patient'] : ['condition-ver-status', 'subject'];
  return {
    id,
    [member]: about,
    recordedDate: now,
    recorder: writer,
    ...(isProfessional ? { verificationStatus: coded(system, 'confirmed') } : {}),
  };
}

function named({ kind, name, isNone }: KeyInformationEntry, before: JsonObject = {}): JsonObject {
  const extension = [CERTAINTY_URL, LATERALITY_URL].flatMap((url) => conceptExtensions(before['code'], url));
  const concept = isNone
    ? { coding: [{ system: IPS, ...NONE[kind] }] }
    : { text: name.trim(), ...(extension.length > 0 && { extension }) };
  return kind === 'drug'
    ? { medicationCodeableConcept: concept, medicationReference: undefined }
    : { code: concept };
}

function stated({ kind, isOver }: KeyInformationEntry, before: JsonObject = {}): JsonObject {
  if (kind === 'drug') return { status: isOver ? 'completed' : 'active', statusReason: undefined };
  const system = kind === 'allergy' ? 'allergyintolerance-clinical' : 'condition-clinical';
  const abatements = Object.keys(before).filter((name) => name.startsWith('abatement'));
  const refutation = findingStanding(kind, before) === 'excluded' ? ['verificationStatus'] : [];
  const ended = Object.fromEntries([...abatements, ...refutation].map((name) => [name, undefined]));
  return { clinicalStatus: coded(system, isOver ? 'resolved' : 'active'), ...(isOver ? {} : ended) };
}

/** Sets the onset and clears its other forms, since a resource may have only one. */
function begun({ kind, since }: KeyInformationEntry, end = ''): JsonObject {
  if (kind === 'drug') {
    const period = { ...filled(since, (start) => ({ start })), ...(end && { end }) };
    return { effectiveDateTime: undefined, effectivePeriod: filled(since + end, () => period) };
  }
  const others = {
    onsetAge: undefined,
    onsetPeriod: undefined,
    onsetRange: undefined,
    onsetString: undefined,
  };
  return { ...others, onsetDateTime: filled(since, (start) => start) };
}

function withCourseEnd(extensions: readonly JsonObject[], end = ''): JsonObject[] {
  const others = extensions.filter(({ url }) => url !== COURSE_END_URL);
  return end === '' ? others : [...others, { url: COURSE_END_URL, valueString: end }];
}

/** `detail` stands for all instructions of a medicine, but only for the first reaction of an allergy. */
function detailed(entry: KeyInformationEntry, before: Resource | undefined, isReworded: boolean): JsonObject {
  if (entry.kind === 'condition') return {};
  if (entry.kind === 'drug') {
    const dosages = objectsOf(before?.['dosage']);
    const sequence = dosages.length === 1 ? dosages[0]?.['sequence'] : undefined;
    const detail = separateLines(entry.detail, formDosages(dosages));
    return {
      dosage: filled(detail, (text) => [withBounds({ sequence, text }, commonBounds(dosages) ?? {})]),
    };
  }
  const [former = {}, ...others] = objectsOf(before?.['reaction']);
  const first = reactionOf(entry, former, isReworded);
  const all = first === undefined ? others : [first, ...others];
  return { reaction: all.length === 0 ? undefined : all };
}

/**
 * A medicine's line has no breaks, and "1" above "2 at night" must not become "1 2 at night". So a typed break becomes a
 * semicolon. One that `former` had beside the same word stays, because it may only wrap a sentence.
 */
function separateLines(text: string, former: string): string {
  const linesOf = (whole: string): string[] => whole.trim().split(/\s*\n\s*/);
  const [lines, formerLines] = [linesOf(text), linesOf(former)];
  const lastWord = (line = ''): string | undefined => line.split(/\s/).at(-1);
  const firstWord = (line = ''): string | undefined => line.split(/\s/)[0];
  const isFormer = (i: number): boolean =>
    formerLines.slice(1).some((next, k) => {
      const sides = [
        lastWord(formerLines[k]) === lastWord(lines[i]),
        firstWord(next) === firstWord(lines[i + 1]),
      ];
      // Once lines are added or removed, one word is too little to recognise a break by.
      return lines.length === formerLines.length && i === k ? sides.includes(true) : !sides.includes(false);
    });
  return lines
    .map((line, i) => {
      if (i === lines.length - 1) return line;
      return isFormer(i) ? `${line}\n` : `${line.replace(/[;,]$/, '')}; `;
    })
    .join('');
}

/** The reactions or steps after `entry.parts` has corrected them; undefined if it changes none. */
function correctedParts({ kind, parts = [] }: KeyInformationEntry, before: Resource): JsonObject | undefined {
  const stored = separateParts(kind, before);
  const corrected = stored.map((former, i) => {
    const was = partOf(kind, former);
    const { detail, severity } = parts[i] ?? was;
    if (detail === was.detail && severity === was.severity) return former;
    if (kind !== 'drug') return reactionOf({ detail, severity }, former, detail !== was.detail);
    const { sequence } = former;
    return filled(separateLines(detail, was.detail), (text) =>
      withBounds({ sequence, text }, boundsOf(former)),
    );
  });
  if (corrected.every((one, i) => one === stored[i])) return undefined;
  const kept = corrected.filter((one) => one !== undefined);
  return { [kind === 'drug' ? 'dosage' : 'reaction']: kept.length === 0 ? undefined : kept };
}

/** The reactions or steps that one field cannot stand for. */
function separateParts(kind: KeyInformationEntryKind, resource: Resource): JsonObject[] {
  const all = objectsOf(resource[kind === 'drug' ? 'dosage' : 'reaction']);
  return all.length < 2 || (kind === 'drug' && commonBounds(all)) ? [] : all;
}

function partOf(kind: KeyInformationEntryKind, part: JsonObject = {}): EntryPart {
  if (kind === 'drug') {
    const about = timingPhrases({ repeat: { boundsPeriod: boundsOf(part) } }, 'en');
    return { detail: formDosage(part), severity: '', about };
  }
  const signs = [...objectsOf(part['manifestation']).map(nameIn), textOf(part['description'])];
  return {
    detail: [...new Set(signs)].filter((name) => name && name !== UNSPECIFIED_REACTION).join(', '),
    severity: SEVERITIES.find((one) => one === part['severity']) ?? '',
    about: nameIn(part['substance']),
  };
}

function reactionOf(
  { detail, severity }: Omit<EntryPart, 'about'>,
  former: JsonObject,
  isReworded: boolean,
): JsonObject | undefined {
  const { manifestation, description, severity: _, ...unshown } = former;
  if (detail.trim() + severity === '' && Object.keys(unshown).length === 0) return undefined;
  const words =
    isReworded || manifestation === undefined
      ? { manifestation: [{ text: detail.trim() || UNSPECIFIED_REACTION }] }
      : { manifestation, ...(description !== undefined && { description }) };
  return { ...unshown, ...words, ...(severity !== '' && { severity }) };
}

/** Converts a stored resource to form values; undefined if its type has no form. */
export function toKeyInformationEntry(stored: Resource): KeyInformationEntry | undefined {
  const resource = editable(stored);
  const kind = KEY_INFORMATION_ENTRY_KINDS.find((one) => TYPES[one] === resource.resourceType);
  if (kind === undefined) return undefined;
  const concept = resource['code'] ?? resource['medicationCodeableConcept'];
  const [reaction] = objectsOf(resource['reaction']);
  const first = partOf('allergy', reaction);
  const parts = separateParts(kind, resource).map((one) => partOf(kind, one));
  const until = formDay(at(resource, 'effectivePeriod', 'end'));
  return {
    kind,
    name:
      nameIn(concept ?? exposurePart(resource, 'substance') ?? reaction?.['substance']) ||
      (textOf(at(resource, 'medicationReference', 'display')) ?? ''),
    detail: kind === 'drug' ? formDosages(objectsOf(resource['dosage'])) : first.detail,
    severity: first.severity,
    ...(parts.length > 0 && { parts }),
    since: formDay(startOf(resource)),
    ...(until && { until }),
    isOver:
      kind === 'drug'
        ? ['completed', 'stopped', 'not-taken'].includes(String(resource['status']))
        : findingStanding(kind, resource) !== 'current',
    note: objectsOf(resource['note'])
      .flatMap(({ text }) => textOf(text) ?? [])
      .join('\n'),
    isNone: codingsOf(concept).some(({ code }) => code === NONE[kind].code),
  };
}

/** All that an instruction says except its dates, because a corrected text replaces all of that. */
export function formDosage(dosage: JsonObject = {}): string {
  const [text, all] = [textOf(dosage['text']) ?? '', wordsOf(withBounds(dosage, {}))];
  return all === wordsOf({ text }) ? text : all;
}

/** Every instruction of a medicine. Dates that differ between them are part of the text, and are replaced with it. */
function formDosages(dosages: readonly JsonObject[]): string {
  if (dosages.length <= 1) return formDosage(dosages[0]);
  return wordsOf(commonBounds(dosages) ? dosages.map((one) => withBounds(one, {})) : dosages);
}

const wordsOf = (dosages: unknown): string =>
  renderPhraseInline(dosageText(dosages, 'en'), ENGLISH_DISPLAY_MESSAGES);

/** The dates that all instructions share; undefined if they differ. */
function commonBounds(dosages: readonly JsonObject[]): JsonObject | undefined {
  const [first = {}, ...others] = dosages.map(boundsOf);
  return others.every(({ start, end }) => start === first['start'] && end === first['end'])
    ? first
    : undefined;
}

const boundsOf = (dosage: JsonObject): JsonObject =>
  objectsOf(at(dosage, 'timing', 'repeat', 'boundsPeriod'))[0] ?? {};

function withBounds(dosage: JsonObject, period: JsonObject): JsonObject {
  const [timing] = objectsOf(dosage['timing']);
  const repeat = pruned({ ...objectsOf(timing?.['repeat'])[0], boundsPeriod: pruned(period) });
  return pruned({ ...dosage, timing: pruned({ ...timing, repeat }) }) ?? {};
}

/** FHIR has no empty elements. */
function pruned(element: JsonObject): JsonObject | undefined {
  const members = Object.entries(element).filter(([, value]) => value !== undefined);
  return members.length === 0 ? undefined : Object.fromEntries(members);
}

const findingStanding = (kind: 'allergy' | 'condition', finding: JsonObject) =>
  kind === 'allergy'
    ? allergyStanding(finding, 'en').standing
    : conditionStanding(finding, { language: 'en', nowMs: Date.now(), calendar: 'reader' }).standing;

const startOf = (resource: Resource | undefined): unknown =>
  at(resource, 'onsetDateTime') ??
  at(resource, 'effectivePeriod', 'start') ??
  at(resource, 'effectiveDateTime');

/** A form shows the same day as the entry's line. */
const formDay = (date: unknown): string => dayOn(textOf(date) ?? '', { calendar: 'reader' });

/** A code without a name reads as it does on the entry's line. */
const nameIn = (concept: unknown): string =>
  textOf(at(concept, 'text')) ??
  textOf(at(concept, 'coding', 'display')) ??
  renderPhraseInline(conceptName(concept, 'en'), ENGLISH_DISPLAY_MESSAGES);
