/** Decides whether a patient has a condition. Only a code or a whole name is certain, and any other sign of it is a doubt. */
import { CONDITION_GROUPS, type ConditionGroup } from '../codes/condition-groups.ts';
import { terminologyOf } from '../codes/standard-codes.ts';
import { conceptName, isBareCode, stripSemanticTag } from '../datatypes/codeable-concept.ts';
import { displayResource } from '../display/display-resource.ts';
import { buildKeyInformation } from '../display/summary/key-information.ts';
import { ROW_BREAK } from '../display/summary/quote-rows.ts';
import { mayBeOtherPatient } from '../identity/undone-merge.ts';
import type { RecordContext } from '../meaning/record-context.ts';
import { conditionStanding } from '../meaning/standing.ts';
import { at, codingsOf, objectsOf, textOf, type Resource } from '../resource.ts';
import { ownTextOf } from '../wording/phrase.ts';
import { wordsOf } from '../wording/tokenizer.ts';
import { icdCodesOf, isWithinIcd, parseIcdCode } from './icd-codes.ts';
import { queryPhrases } from './query-expansion.ts';

/**
 * Why a diagnosis may not be the condition that was asked for.
 * - `wording`: its name or code only resembles it.
 * - `code-only`: it is a code without a name, whose meaning is not known.
 * - `unconfirmed`: it is suspected or past, or it may be somebody else's.
 * - `letter`: only a letter's list of problems names it.
 */
export type ConditionDoubt = 'wording' | 'code-only' | 'unconfirmed' | 'letter';

/** A current diagnosis that is, or may be, the condition that was asked for. */
export interface ConditionMatch {
  /** The diagnosis as the record names it. */
  readonly name: string;
  readonly doubt?: ConditionDoubt;
}

/** One name or code that was typed. `near` is the register that a code belongs to. */
export interface WantedCondition extends ConditionGroup {
  readonly near?: ConditionGroup | undefined;
}

const DOUBTS = [undefined, 'unconfirmed', 'wording', 'letter', 'code-only'] as const;
const NOTHING: ConditionGroup = { names: [], icd: [], snomed: [], hints: [], relatedIcd: [], unlike: [] };
/** Shorter hints are abbreviations, and must be whole words. */
const STEM_LENGTH_MIN = 5;
const NAME_LENGTH_MAX = 200;

/** Lower-case words without accents, separated by single spaces. */
const keyOf = (text: string): string =>
  text
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}?]+/gu, ' ')
    .trim();

/** Reads names and codes that are separated by commas or semicolons, any of which may match. Empty if there is none. */
export function parseConditions(text: string): WantedCondition[] {
  const whole = groupNamed(text);
  if (whole) return [whole];
  const parts = text.split(/[,;،]/).flatMap((part) => {
    const words = part.trim().split(/\s+/);
    return words.every((word) => parseIcdCode(word) ?? snomedCodeIn(word)) ? words : [part];
  });
  return parts.filter((part) => keyOf(part) !== '').map(parseCondition);
}

const snomedCodeIn = (text: string): string | undefined => /^(?:snomed:)?(\d{6,18})$/i.exec(text)?.[1];

/** The general group has the names of the narrower ones that follow it. */
const groupNamed = (text: string): ConditionGroup | undefined =>
  CONDITION_GROUPS.findLast(({ names }) => names.some((name) => keyOf(name) === keyOf(text)));

function parseCondition(text: string): WantedCondition {
  const code = parseIcdCode(text);
  if (code !== undefined)
    return {
      ...NOTHING,
      icd: [code],
      near: CONDITION_GROUPS.findLast(({ icd }) => isWithinIcd([code], icd)),
    };
  const concept = snomedCodeIn(text);
  if (concept !== undefined)
    return {
      ...NOTHING,
      snomed: [concept],
      near: CONDITION_GROUPS.findLast(({ snomed }) => snomed.includes(concept)),
    };
  const [phrase, ...more] = queryPhrases(wordsOf(text));
  const names = [text, ...((more.length === 0 && phrase?.names) || [])];
  return groupNamed(text) ?? { ...NOTHING, names: [text], hints: names };
}

/** The most certain match among the patient's current Conditions. */
export function findCondition(
  wanted: readonly WantedCondition[],
  context: RecordContext,
): ConditionMatch | undefined {
  return context.resources
    .filter((one) => one.resourceType === 'Condition' && !context.isSuperseded(one))
    .flatMap((condition) => wanted.flatMap((one) => matchCondition(condition, one, context) ?? []))
    .toSorted((a, b) => DOUBTS.indexOf(a.doubt) - DOUBTS.indexOf(b.doubt))[0];
}

/** The first row that suggests the condition, among the problem lists that the key information quotes from letters. */
export function findQuotedCondition(
  wanted: readonly WantedCondition[],
  context: RecordContext,
): ConditionMatch | undefined {
  const quotes = buildKeyInformation(context).find(({ section }) => section === 'conditions')?.quotes ?? [];
  const row = quotes
    .flatMap(({ text }) => ownTextOf(text).split(ROW_BREAK))
    .find((text) =>
      wanted.some((one) => isSuggested(text, one) || (one.near && isSuggested(text, one.near))),
    );
  return row === undefined ? undefined : { name: row.slice(0, NAME_LENGTH_MAX), doubt: 'letter' };
}

function matchCondition(
  condition: Resource,
  wanted: WantedCondition,
  context: RecordContext,
): ConditionMatch | undefined {
  const { standing, about, isSafe } = displayResource(condition, context);
  if (standing !== 'current' || (about !== null && !context.doubtsAbout(condition).isSubjectUnsure))
    return undefined;
  const name = ownTextOf(conceptName(condition['code'], 'en'));
  const certainty = certaintyOf(condition, wanted) ?? codeOnly(condition, wanted);
  if (certainty === undefined) return undefined;
  if (certainty !== 'certain') return { name, doubt: certainty };
  const { verification, isHistory } = conditionStanding(condition, context);
  const isConfirmed = ['', 'confirmed'].includes(verification.code) && !isHistory;
  return isConfirmed && isSafe && about === null && !mayBeOtherPatient(condition)
    ? { name }
    : { name, doubt: 'unconfirmed' };
}

const snomedCodesOf = (concept: unknown): string[] =>
  codingsOf(concept).flatMap(({ system, code }) => (terminologyOf(system) === 'snomed' ? code.trim() : []));

const namesOf = ({ code }: Resource): string[] =>
  [conceptName(code, 'en'), at(code, 'text'), ...objectsOf(at(code, 'coding')).map(({ display }) => display)]
    .flatMap((one) => textOf(one) ?? [])
    .map(stripSemanticTag);

function certaintyOf(condition: Resource, wanted: WantedCondition): 'certain' | 'wording' | undefined {
  const icd = icdCodesOf(condition['code']);
  if (
    isWithinIcd(icd, wanted.icd) ||
    snomedCodesOf(condition['code']).some((one) => wanted.snomed.includes(one))
  )
    return 'certain';
  const names = namesOf(condition);
  const isNamed = names.some((name) => wanted.names.some((one) => keyOf(one) === keyOf(name)));
  // A name is not certain against an ICD-10 code that says something else.
  if (isNamed && (icd.length === 0 || wanted.icd.length === 0)) return 'certain';
  const isDecided = icd.length > 0 && wanted.icd.length > 0;
  const isAlike =
    isWithinIcd(icd, wanted.relatedIcd) ||
    isWithinIcd(wanted.icd, icd) ||
    names.some((name) => isSuggested(name, wanted)) ||
    (wanted.near !== undefined && !isDecided && certaintyOf(condition, wanted.near) !== undefined);
  return isAlike ? 'wording' : undefined;
}

/** A diagnosis without a name can be anything, unless its code can be compared with the condition's. */
function codeOnly(condition: Resource, wanted: WantedCondition): 'code-only' | undefined {
  const { code } = condition;
  const name = conceptName(code, 'en');
  const isCode = isBareCode(name, condition) || codingsOf(code).some((one) => one.code === name);
  const isKnown = (one: string): boolean => CONDITION_GROUPS.some(({ snomed }) => snomed.includes(one));
  const isCompared =
    (wanted.near ?? wanted).icd.length > 0 &&
    (icdCodesOf(code).length > 0 || snomedCodesOf(code).some(isKnown));
  return isCode && !isCompared ? 'code-only' : undefined;
}

/** Whether a text has a hint or a code of the condition, outside the names of other conditions. */
function isSuggested(text: string, { hints, unlike, icd }: ConditionGroup): boolean {
  const rest = unlike.reduce(
    (left, name) => left.replaceAll(` ${keyOf(name)} `, ' '),
    ` ${keyOf(text).replaceAll('?', ' ')} `,
  );
  const codes = text.split(/[^\w.]+/).flatMap((word) => parseIcdCode(word) ?? []);
  return (
    isWithinIcd(codes, icd) ||
    hints.some((hint) =>
      keyOf(hint)
        .split(' ')
        .every((word) =>
          rest.includes(word.length < STEM_LENGTH_MIN && !hint.includes(' ') ? ` ${word} ` : ` ${word}`),
        ),
    )
  );
}
