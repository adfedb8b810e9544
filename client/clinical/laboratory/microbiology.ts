/** Recognises the organisms and susceptibilities of a culture by their words, since most laboratories use local codes. */
import { at, codingsOf, objectsOf, textOf, type JsonObject } from '../resource.ts';

export const SUSCEPTIBILITY_TEXT =
  /^(?:[SRI]|SDD|NS|MS|VS|(?:non-?)?susceptible|sensitive|sensib(?:el|le)|r[eé]sist[ae]nt|interm[eé]di\p{L}+)$/iu;

const ORGANISM_TEST = /organism|isolat|[ck]ultur|ba[ck]teri|fung|pathogen|erreger|keim|germe|\borg ?\d*\b/i;
const OTHER_TEST =
  /\[presence\]|count|colon[yi]|zahl|quantit|comment|note|stain|gram\b|microscop|status|source|site|specimen|suscept|sensitiv|date|\bid$|number/i;
const ORGANISM =
  /cocc[iu]|bacill|bacter(?!ia\b)|monas\b|[a-z]{3}ella\b|escherichia|\bcoli|proteus|candida|serratia|clostrid|ha?emophilus|neisseria|staph|strep|aspergillus|listeria|\bMRSA\b/i;
const NO_ORGANISM =
  /^(?:no|not|none|nil|kein\w*|negativ\w*|see|pending|final|prelim\w*)\b|\bnot (?:done|tested|isolated|detected)|^(?:positive?|abnormal|detected|(?:\w+ )?growth)\W*$/i;
/** Maximum length of an organism's name. A longer text is treated as a report. */
const ORGANISM_LENGTH_MAX = 160;

export const testNameOf = ({ code }: JsonObject): string => textOf(at(code, 'text')) ?? '';

/** The value of a text result; '' for a number. */
export const findingOf = ({ valueString, valueCodeableConcept }: JsonObject): string =>
  textOf(valueString ?? at(valueCodeableConcept, 'text')) ?? '';

export const namesOrganismTest = (name: string): boolean =>
  ORGANISM_TEST.test(name) && !OTHER_TEST.test(name);

export const namesOrganism = (text: string): boolean =>
  text.length <= ORGANISM_LENGTH_MAX && ORGANISM.test(text) && !NO_ORGANISM.test(text);

export const isSusceptibility = (result: JsonObject): boolean =>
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
  if (OTHER_TEST.test(name) || isSusceptibility(result)) return false;
  const isName = /\p{L}{3}/u.test(finding) && finding.length <= ORGANISM_LENGTH_MAX;
  return namesOrganism(finding) || (ORGANISM_TEST.test(name) && isName && !NO_ORGANISM.test(finding));
}
