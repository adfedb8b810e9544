import { at, isObject, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { HL7_REPLACED_URL } from '../codes/hl7-names.ts';
import { isStaffEntry } from '../staff-entry.ts';
import { authorshipOf, hasCorrectionTag } from '../identity/authorship.ts';
import { changePhrase, notAtSourcePhrase, refilingPhrase } from './authorship.ts';
import { toR4 } from '../fhir-versions/to-r4.ts';
import { resultsOf } from '../meaning/specimen.ts';
import { extensionOriginalText, isBareCode, nonEmptyText } from '../datatypes/codeable-concept.ts';
import { resourceTypeText } from '../meaning/element.ts';
import type { DisplayMessageKey } from '../wording/english.ts';
import { identityWarnings } from './identity-warnings.ts';
import { otherSubject, unknownFocus } from './other-subject.ts';
import { narrativeText } from '../datatypes/narrative.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../wording/phrase.ts';
import type { ResourceDisplay } from './types.ts';
import { createRecordContext, isEnteredInError, type RecordContext } from '../meaning/record-context.ts';
import { hasOnlyKnownModifiers, isDoNotPerform, statusRuleOf } from '../meaning/status.ts';
import { selfReportWarning } from '../meaning/self-reported.ts';
import { lacksSubstance } from './resources/allergy.ts';
import { needsNarrative } from './resources/rule.ts';
import { displayRuleFor } from './resources/rules-by-type.ts';
import { choiceText, notesPhrase } from '../datatypes/value.ts';
import { rowKeywordOf } from '../fhir/unread-columns.ts';

/**
 * The original text of an unnamed code, which converters of older documents put in an extension of the
 * element.
 */
const besideOf = (resource: JsonObject): string | undefined =>
  extensionOriginalText(
    ['_code', '_type', '_medicationCodeableConcept', '_vaccineCode', '_title'].map(
      (member) => resource[member],
    ),
  );

/** Dutch profiles keep comments, reasons and the ingredients of a compounded drug in extensions. */
const REMARK =
  /^http:\/\/nictiz\.nl\/.*(Comment|Description|AdditionalInformation|ReasonForDeviation|ReasonModificationOrDiscontinuation)$/;
const remarksOf = ({ extension }: JsonObject, language: string): Phrase[] =>
  objectsOf(extension)
    .filter(({ url }) => REMARK.test(textOf(url) ?? ''))
    .map((one) => choiceText(one, 'value', language));

/** The other cells of an imported reading's row, if the reader has them. */
const unreadColumnsOf = (reading: JsonObject, context: RecordContext): string[] =>
  reading['resourceType'] === 'Observation' && rowKeywordOf(reading) !== undefined
    ? context.candidatesFor(`Basic/${String(reading['id'])}`, reading).map(({ text }) => narrativeText(text))
    : [];

/**
 * Labels that name a kind of resource. The statement may repeat such a label, as in `Consent: Consent
 * Document`.
 */
const KINDS: ReadonlySet<string> = new Set<DisplayMessageKey>([
  'allergy',
  'intolerance',
  'care-plan',
  'care-team',
  'goal',
  'alert',
  'directive',
  'message',
  'consent',
  'medication',
  'risk',
  'adverse-event',
  'specimen',
  'coverage',
  'task',
]);
const isKind = (label: Phrase): boolean =>
  typeof label === 'string' || ('word' in label && KINDS.has(label.word));
/** The text of a simple phrase. For our own messages the key is used, which matches the English text. */
const plainOf = (phrase: Phrase): string =>
  typeof phrase === 'string' ? phrase : 'word' in phrase ? phrase.word : '';
/** The phrase as lower-case words padded with spaces. */
const spaced = (phrase: Phrase): string =>
  ` ${plainOf(phrase)
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]+/gu, ' ')} `;
/** A text without case and punctuation. Signs stay, because they may be the result, as in `Rh(D)-`. */
const bare = (text: string): string =>
  text
    .toLowerCase()
    .replaceAll(/(?:[\s.,:;()_]|\b-(?=\p{L}))+/gu, ' ')
    .trim();
const isSaidBy = (statement: Phrase, label: Phrase): boolean =>
  isKind(label) && spaced(statement).includes(spaced(label));

/** Whether an entry was withdrawn. A result that a laboratory has replaced has the same status, but is an older version. */
export const isMistake = (resource: JsonObject): boolean =>
  isEnteredInError(resource) && at(resource, 'extension', 'url') !== HL7_REPLACED_URL;

function correctionPhrase(resource: JsonObject, context: RecordContext): Phrase {
  if (context.correctedEntry(resource) === undefined && !hasCorrectionTag(resource)) return '';
  return keyedPhrase(
    authorshipOf(resource)?.kind === 'guardian' ? 'guardian-correction' : 'patient-correction',
  );
}

/**
 * Builds the display form of a resource. Without a record context, other versions and the patient's age and
 * sex are unknown.
 */
// oxlint-disable-next-line complexity -- split `displayResource` before adding a branch
export function displayResource(
  resource: unknown,
  context: RecordContext = createRecordContext([resource], { nowMs: Date.now() }),
): ResourceDisplay {
  const json: JsonObject = isObject(resource) ? toR4(resource) : {};
  const isVoid = isEnteredInError(json) || context.isSuperseded(json);
  const draft = displayRuleFor(json)(json, context);
  const focus = unknownFocus(json, context);
  const about = focus ?? otherSubject(json, context);
  const warnings = isVoid || about !== null ? [] : identityWarnings(json, context);
  const safe = hasOnlyKnownModifiers(json);
  // Flags describe the patient, so they are not set on void or implausible values, or on other people's
  // values.
  const isUsed =
    !isVoid &&
    safe &&
    (about === null || focus !== undefined) &&
    draft.isBelieved !== false &&
    draft.standing !== 'not-done';
  const valueFlags = isUsed ? (draft.valueFlags ?? []) : [];
  const isStandIn = (name: Phrase): boolean => plainOf(name) === 'unnamed' || isBareCode(name, json);
  const isNameless = isEmptyPhrase(draft.statement) || isStandIn(draft.statement);
  const named = (isNameless ? besideOf(json) : undefined) ?? draft.statement;
  const more =
    (needsNarrative(json) && !(isEmptyPhrase(draft.statement) && isEmptyPhrase(draft.value))) ||
    isStandIn(named) ||
    (draft.kind === 'allergy' && lacksSubstance(named))
      ? narrativeText(json['text'])
      : '';
  const statement = isEmptyPhrase(named) ? (nonEmptyText(resourceTypeText(json)) ?? '') : named;
  // The display rules for requests render `doNotPerform` themselves; for every other type it is added here.
  const isForbidden =
    isDoNotPerform(json) && !JSON.stringify([draft.labels, draft.qualifiers]).includes('"do-not');
  const labels = [...(draft.labels ?? []), isForbidden ? keyedPhrase('do-not') : ''].filter(
    (label) => !isEmptyPhrase(label) && !isSaidBy(statement, label),
  );
  // A bare code is meaningless, so name the type too: `Observation (LOINC 48018-6)`.
  const isAlone = isBareCode(statement, json) && !labels.some(isKind);
  const word = draft.kind === 'drug' ? keyedPhrase('medication') : resourceTypeText(json);
  const isSaid = more !== '' && JSON.stringify(draft.value ?? '').includes(JSON.stringify(more).slice(1, -1));
  const unsaid = (text: Phrase = ''): Phrase =>
    typeof text === 'string' && bare(text) === bare(plainOf(statement)) ? '' : text;
  // A report's parts have the names of its results.
  const isUnnamed = (name: Phrase): boolean =>
    isBareCode(name, json) && resultsOf(json, context).every((result) => isBareCode(name, result));
  const parts = (draft.parts ?? []).map(({ name, value, flags, rangeNote }) => ({
    name: unsaid(isUnnamed(name) ? [keyedPhrase('unnamed'), ' (', name, ')'] : name),
    value,
    flags: isUsed ? flags : [],
    ...(isUsed && rangeNote && { rangeNote }),
  }));
  return {
    type: textOf(json['resourceType']) ?? '',
    kind: draft.kind,
    standing: isVoid ? 'void' : (draft.standing ?? 'current'),
    about,
    labels: isVoid ? [keyedPhrase(isMistake(json) ? 'entered-in-error' : 'older-version')] : labels,
    statement: isAlone ? [word, ' (', statement, ')'] : statement,
    qualifiers: [
      isVoid ? '' : statusRuleOf(json).aside,
      isStaffEntry(json) ? keyedPhrase('staff-entry') : '',
      ...(draft.qualifiers ?? []),
      correctionPhrase(json, context),
      selfReportWarning(json),
      refilingPhrase(json),
      notAtSourcePhrase(json),
      ...warnings,
    ].filter((one): one is Phrase => !isEmptyPhrase(one)),
    value: unsaid(
      isEmptyPhrase(draft.statement) && isEmptyPhrase(draft.value)
        ? narrativeText(json['text'])
        : draft.value,
    ),
    parts,
    note: unsaid(
      joinPhrases(
        [
          changePhrase(json),
          ...unreadColumnsOf(json, context),
          notesPhrase(json['note']),
          ...remarksOf(json, context.language),
          isSaid ? '' : more,
        ],
        '; ',
      ),
    ),
    valueFlags,
    flags: [...new Set([...valueFlags, ...parts.flatMap(({ flags }) => flags)])],
    ...(isUsed && draft.unchecked && { unchecked: draft.unchecked }),
    ...(isUsed && draft.rangeNote && { rangeNote: draft.rangeNote }),
    time: draft.time ?? null,
    isBelieved: draft.isBelieved ?? true,
    isSafe: safe,
  };
}

/**
 * The other people whom the resources are about, with a count for each. Used to check resources before they
 * are added to a record.
 */
export function otherSubjects(context: RecordContext): { readonly who: Phrase; readonly count: number }[] {
  const found = new Map<string, { who: Phrase; count: number }>();
  for (const resource of context.resources) {
    const who = context.isSuperseded(resource) ? null : otherSubject(resource, context);
    if (who === null) continue;
    const key = JSON.stringify(who);
    found.set(key, { who, count: (found.get(key)?.count ?? 0) + 1 });
  }
  return [...found.values()].toSorted((a, b) => b.count - a.count);
}
