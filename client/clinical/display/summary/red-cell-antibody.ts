import type { JsonObject } from '../../resource.ts';
import { conceptCodes, conceptName, RED_CELL_ANTIBODIES } from '../datatypes/codeable-concept.ts';
import { isEmptyPhrase, type Phrase } from '../phrase.ts';
import type { ResourceDisplay } from '../types.ts';

const NAMED =
  /\b(red (blood )?cell|erythrocyte|blood group|irregular|allo-?|atypical)\W*antibod|^antibod(y|ies) (screen|identif)|\brai\b|indirect (coombs|antiglobulin)|(irreguläre|erythrozytäre) (anti|allo)|antikörpersuchtest|agglutinines? irr[ée]guli[èe]re|anticorps (anti-?[ée]rythrocytaire|irr[ée]gulier)|irregulaire (erytrocyten)?anti|anticuerpos irregulares/i;
/** Antibodies by the group that they attack: `Anti-K`, `anti-Fy(a)`. */
const BY_GROUP =
  /^anti[- ](D|C|Cw|E|K|Kell|Fy\s?\(?[ab]\)?|Duffy|Jk\s?\(?[ab]\)?|Kidd|Le\s?\(?[ab]\)?|Lu\s?\(?[ab]\)?|M|N)(?![\w-])/i;
/** The same as LOINC names them: `E Ab [Presence] in Serum`, `little c Ab`, `Fy sup(a) Ab`. */
const BY_LOINC_NAME = /^(little )?(D|C|E|K|M|N|S|Fy|Jk|Le|Lu|Kp|Js)( sup\(\w\))? Ab\b/i;
const NEGATIVE =
  /^\W*(neg|n[ée]g|not[- ](detected|found|present)|non?[- ]|none\b|nil\b|absen|kein|nicht|aucun|geen|no$|sin )/i;

export const namesRedCellAntibody = (name: string): boolean =>
  [NAMED, BY_GROUP, BY_LOINC_NAME].some((pattern) => pattern.test(name));

/** Whether an observation is about antibodies against the red cells of others. */
export function isRedCellAntibody({ code, valueCodeableConcept }: JsonObject): boolean {
  const names = [code, valueCodeableConcept].map((concept) => conceptName(concept, 'en'));
  return (
    conceptCodes(code).some((one) => RED_CELL_ANTIBODIES.includes(one)) ||
    names.some((name) => typeof name === 'string' && namesRedCellAntibody(name))
  );
}

/**
 * Whether it found some. Once found they count for life, also when a later search finds none: their amount falls under
 * what a test can see, and the next wrong unit of blood brings them back.
 */
export const hasAntibody = ({ value, parts }: ResourceDisplay): boolean =>
  [value, ...parts.map((part) => part.value)].some(
    (found) => !isEmptyPhrase(found) && !NEGATIVE.test(leadOf(found)),
  );

/** What a phrase begins with: written words, or the key of ours. */
const leadOf = (phrase: Phrase): string =>
  typeof phrase === 'string'
    ? phrase
    : 'word' in phrase
      ? phrase.word
      : 'date' in phrase
        ? phrase.date
        : leadOf(phrase.find((part) => !isEmptyPhrase(part)) ?? '');
