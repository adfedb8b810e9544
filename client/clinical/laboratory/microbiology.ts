/** Recognises the organisms and susceptibilities of a culture by their words, since most laboratories use local codes. */
import { at, codingsOf, objectsOf, textOf, type JsonObject } from '../resource.ts';

export const SUSCEPTIBILITY_TEXT =
  /^(?:[SRI]|SDD|NS|MS|VS|(?:non-?)?susceptible|sensitive|sensib(?:el|le)|r[eé]sist[ae]nt|interm[eé]di\p{L}+)$/iu;

const ORGANISM_TEST = /organism|isolat|[ck]ultur|ba[ck]teri|fung|pathogen|erreger|keim|germe|\borg ?\d*\b/i;
/** Tests that may mention an organism, but do not identify an isolate. */
const REMARK_TEST = /\[presence\]|count|colon[yi]|zahl|quantit|comment|note|stain|gram\b|microscop/i;
const DETAIL_TEST = /status|source|site|specimen|suscept|sensitiv|date|\bid$|number/i;
const IDENTIFYING_TEST =
  /^(?:micro-?)?(?:organism|isolate)\W*\d*$|\bidentified\b|(?:organism|bacteri\w+)\W*\d* id$/i;
const ORGANISM =
  /cocc[iu]|bacill|bacter(?!ia\b)|monas\b|[a-z]{3}ella\b|myces\b|escherichia|\bcoli|proteus|candida|serratia|clostrid|ha?emophilus|neisseria|staph|strep|aspergillus|listeria|providencia|yersinia|vibrio|hafnia|pantoea|burkholderia|nocardia|\bspp?\b|\bMRSA\b/i;
/** The shape of a Latin binomial, without the endings of English pairs such as "Numerous colonies". */
const SPECIES =
  /\b[A-Z](?:[a-z]{2,24}(?:a|(?<!o)us|um|es|as|o)|\.) [a-z]{2,24}(?:a|ae|i|is|us|um|[ae]ns|(?<!i)es)\b/;
const NO_FINDING =
  /^\W*(?:see|pending|final|prelim\w*)\b|^\W*(?:positive?|abnormal|detected|(?:\w+ )?growth)\W*$/i;
/** Kinds of organism that a laboratory reports before, or instead of, a species. */
const GROUP =
  /yeast|mou?ld|fung(?:us|i)\b|\brods\b|gram\b|coliform|cocci|bacilli|diphtheroid|anaerobe\b|hefe/i;
/** Words that only tell how far a culture has got. A finding of nothing else names no organism. */
const PROGRESS_WORD =
  /\b(?:st[eé]rile?|follows?|folgt|pending|await\w*|(?:re-?)?incubat\w+|progress|process|continu\w+|cancell?ed|[ck]ultur\w*|identification|results?|report|further|final|prelim\w*|remains?|still|will|after|hours?|hrs|days?|date|far)\b/gi;
/** Says that an organism was found, but not named. */
const UNNAMED =
  /\bnot (?:(?:further|fully|yet) identified|identified (?:further|to\b.*))|(?<=[,(-] ?)not identified/i;
/** Names the organisms that a test looks for. Its outcome may follow a colon. */
const SOUGHT = /\w+ (?:stain|culture|screen)|(?<!positive) for\b(?:[^:]+:(?=.*(?:isolated|grown))|.*)/gi;
const STAGE = /^(?:final|prelim\w*)(?: report| result)?\s?[:-]/i;
const SENTENCE_END = /;|(?<=isolated|grown),|(?<=[\w)]{3})(?<!\b(?:spp|staph|strep|coag|neg))\.\s/i;

const TRAIT = String.raw`(?:MRSA|ESBL|VRE|C[PR][EO]|AmpC|PVL|mec[AC]|van[AB]|KPC|NDM|VIM|OXA-?\d+|coag\.?|PBP2a?|gram|indole|lactose|(?:beta.)?[a-z]{3,16}ase)`;
const ABSENT = String.raw`(?:neg(?:ativ\w*)?|absent|undetected|not (?:(?!\w*typed|speciated)\w+ed|done|seen|found|present|grown)|nicht nach\w+)`;
/** The denial of an organism's trait, as in "ESBL not detected" or "coagulase-negative", which leaves the organism. */
const DENIED_TRAIT = new RegExp(
  String.raw`\b(?:(?:not?|non|negative for)[ -]${TRAIT}(?: detected| isolated)?(?=\s?(?:[,.;)]|$))|${TRAIT}(?: screen| test| gene| production| PCR)?[ :-]{1,3}${ABSENT}\b)`,
  'gi',
);
const DENIES_NEXT = /\b(?:no|none|nil|without|kein\w*|negative for)\b/i;
const DENIES = new RegExp(String.raw`\b${ABSENT}\b|^\W*not\b|[:-]\s?(?:no growth|none|nil)\b`, 'i');
/** Maximum length of an organism's name. A longer text is treated as a report. */
const ORGANISM_LENGTH_MAX = 160;

export const testNameOf = ({ code }: JsonObject): string => textOf(at(code, 'text')) ?? '';

/** The value of a text result; '' for a number. */
export const findingOf = ({ valueString, valueCodeableConcept }: JsonObject): string =>
  textOf(valueString ?? at(valueCodeableConcept, 'text')) ?? '';

const isOtherTest = (name: string): boolean =>
  REMARK_TEST.test(name) || (DETAIL_TEST.test(name) && !IDENTIFYING_TEST.test(name));

export const namesOrganismTest = (name: string): boolean => ORGANISM_TEST.test(name) && !isOtherTest(name);

/** A finding without what it denies. */
function affirmedIn(finding: string): string {
  const found = GROUP.test(finding) ? finding.replace(UNNAMED, '') : finding;
  const text = ORGANISM.test(found) || GROUP.test(found) ? found.replace(STAGE, '') : found;
  if (NO_FINDING.test(text)) return '';
  const [first = '', ...rest] = text.split(SENTENCE_END).map(withoutDeniedTraits).map(affirmedInSentence);
  // What follows "No growth" is a remark, unless it names an organism.
  return [
    first,
    ...rest.filter((one) => ORGANISM.test(one) || SPECIES.test(one) || /yeast|gram\b/i.test(one)),
  ].join(' ');
}

const withoutDeniedTraits = (sentence: string): string =>
  sentence.replaceAll(DENIED_TRAIT, (trait: string, start: number) => {
    // "Gram-negative rods" have no other name.
    if (/^gram/i.test(trait)) return 'gram';
    // A denial that opens a sentence is a trait only as an adjective, unlike "No MRSA, VRE or Candida".
    const isAdjective = /^\.? (?!(?:by|on|in|at|for|after)\b)\p{L}/iu.test(
      sentence.slice(start + trait.length),
    );
    return isAdjective || /\p{L}/u.test(sentence.slice(0, start)) ? '' : trait;
  });

function affirmedInSentence(sentence: string): string {
  const [start = ''] = sentence.split(DENIES_NEXT);
  const denial = sentence.search(DENIES);
  if (denial < 0 || denial >= start.length) return start;
  const clauses = sentence.slice(0, denial).split(/[,(]| - /);
  const subject = clauses.pop() ?? '';
  // In "Salmonella, Shigella not isolated", the denial covers the whole list.
  const isOwn =
    /^[^)]*\w[^)]*$/.test(subject) &&
    !ORGANISM.test(subject) &&
    !/antigen|[DR]NA|PCR|culture|group|resistant/i.test(subject);
  return isOwn ? clauses.join() : '';
}

export const namesOrganism = (text: string): boolean =>
  text.length <= ORGANISM_LENGTH_MAX && ORGANISM.test(affirmedIn(text));

/** Some laboratories flag a resistant organism itself with R. */
export const isSusceptibility = (result: JsonObject): boolean =>
  isMarkedAsSusceptibility(result) && !isOrganism(result);

const isMarkedAsSusceptibility = (result: JsonObject): boolean =>
  /\[susceptibility\]|\bIslt (?:MIC|KB|Grad strip)\b/i.test(testNameOf(result)) ||
  [
    findingOf(result),
    ...[result['valueCodeableConcept'], ...objectsOf(result['interpretation'])].flatMap((concept) => [
      textOf(at(concept, 'text')) ?? '',
      ...codingsOf(concept).map(({ code }) => code),
    ]),
  ].some((text) => SUSCEPTIBILITY_TEXT.test(text));

/** Whether a result names an organism that was found. */
export function isOrganism(result: JsonObject): boolean {
  const [name, finding] = [testNameOf(result), findingOf(result)];
  if (finding === '' || REMARK_TEST.test(name) || SUSCEPTIBILITY_TEXT.test(finding)) return false;
  if (!ORGANISM_TEST.test(name))
    return !isOtherTest(name) && !isMarkedAsSusceptibility(result) && namesOrganism(finding);
  if (namesOrganism(finding)) return true;
  const isIdentifying = IDENTIFYING_TEST.test(name);
  if (isOtherTest(name) || (!isIdentifying && isMarkedAsSusceptibility(result))) return false;
  const isReport = finding.length > ORGANISM_LENGTH_MAX && (!isIdentifying || finding.includes('\n'));
  return !isReport && hasName(finding);
}

/** Whether a result's own words report an organism, or a kind of organism that a culture grew. */
export function reportsGrowth(result: JsonObject): boolean {
  const finding = findingOf(result).replaceAll(/\s+/g, ' ').trim();
  if (namesOrganism(finding)) return true;
  if (finding.length > ORGANISM_LENGTH_MAX || !isOrganism(result)) return false;
  const affirmed = affirmedIn(finding).replaceAll(SOUGHT, '');
  return GROUP.test(affirmed) || SPECIES.test(affirmed);
}

/** Whether a text only announces a result, unlike "Reactive, confirmation pending". */
export const isPlaceholder = (text: string): boolean =>
  !/[\p{L}\d+]/u.test(
    text
      .replaceAll(/\b(?:negative|no(?: \w+){1,3}) to date|\bno growth/gi, '')
      .replaceAll(PROGRESS_WORD, '')
      .replaceAll(/\b(?:to|in|is|and|interim|status|studies|test\w*|sensitivit\w+|susceptibilit\w+)\b/gi, ''),
  );

/** Whether a finding affirms any word. One that runs into a digit is the number of an isolate. */
const hasName = (finding: string): boolean =>
  /\p{L}{3}(?![\p{L}\d]|-\d)/u.test(
    affirmedIn(finding.slice(0, 4 * ORGANISM_LENGTH_MAX)).replaceAll(PROGRESS_WORD, ''),
  );

/** Whether a result that `isOrganism` does not recognise may still name one, such as a rare species under "Result 2". */
export function mayBeOrganism(result: JsonObject): boolean {
  const [name, finding] = [testNameOf(result), findingOf(result)];
  if (isOtherTest(name)) return false;
  // An isolate that has no name yet may still have susceptibilities.
  if (!hasName(finding))
    return (
      !DENIES_NEXT.test(finding) &&
      ((ORGANISM_TEST.test(name) && /identif/i.test(finding)) ||
        (IDENTIFYING_TEST.test(name) && /follow|folgt|pending|await|progress/i.test(finding)))
    );
  return (
    (/^result\b/i.test(name) && GROUP.test(finding)) ||
    SPECIES.test(finding) ||
    (finding.length > ORGANISM_LENGTH_MAX && namesOrganism(finding.slice(0, ORGANISM_LENGTH_MAX)))
  );
}

/** Words that only say how much has grown. */
const AMOUNT_WORD =
  /\b(?:heavy|moderate|light|scant|growth|of|colon(?:y|ies)|[ck][fb][ue]|ml|l|x|to|(?:greater|less|more) than)\b/gi;

/**
 * Whether a whole result is known to name no organism: a number, an amount of growth, a denial or an announcement. Any
 * other text may be an organism under a name that no pattern knows, such as "VRE".
 */
export function namesNothing(result: JsonObject): boolean {
  const finding = findingOf(result).trim();
  if (finding.length > ORGANISM_LENGTH_MAX || mayBeOrganism(result)) return false;
  return finding
    .split(SENTENCE_END)
    .map((sentence) => affirmedInSentence(withoutDeniedTraits(sentence)).replaceAll(AMOUNT_WORD, ''))
    .every((affirmed) => isPlaceholder(affirmed.replaceAll(/(?<!\p{L})\d+|\+/gu, '')));
}

/** Whether a stain or a comment reports a kind of organism, such as "Gram negative rods". */
export const mentionsOrganism = (result: JsonObject): boolean =>
  reportsGrowth(result) ||
  GROUP.test(
    affirmedIn(findingOf(result).slice(0, ORGANISM_LENGTH_MAX))
      .replaceAll(SOUGHT, '')
      .replace(/^gram\W*$/i, ''),
  );
