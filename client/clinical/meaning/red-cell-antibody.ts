import { textOf, type JsonObject } from '../resource.ts';
import { conceptCodes, conceptName, RED_CELL_ANTIBODIES } from '../datatypes/codeable-concept.ts';

const NAMED =
  /\b(red (blood )?cell|erythrocyte|blood group|irregular|allo-?|atypical)\W*antibod|^(antibod(y|ies)|ab) (screen|identif|id\b)|\brai\b(?![ -](sta[gd]|class|score|uptake|therap|dose))|indirect (coombs|antiglobulin)|(irreguläre|erythrozytäre) (anti|allo)|antikörpersuchtest|agglutinines? irr[ée]guli[èe]re|anticorps (anti-?[ée]rythrocytaire|irr[ée]gulier)|irregulaire (erytrocyten)?anti|anticuerpos irregulares/i;
/** Antibodies named by their target antigen, e.g. `Anti-K` or `anti-Fy(a)`. */
const BY_GROUP = /^anti[- ](D|C|Cw|E|K|Kell|Duffy|Kidd|(Fy|Jk|Le|Lu|Kp|Js)\s?\(?[ab]\)?|M|N|S$)(?![\w-])/i;
/** The LOINC names of these antibodies: `E Ab [Presence] in Serum`, `little c Ab`, `Fy sup(a) Ab`. */
const BY_LOINC_NAME = /^(little )?(D|C|E|K|M|N|S|Fy|Jk|Le|Lu|Kp|Js)( sup\(\w\))? Ab\b/i;

/** The other antibodies that a transfusion or an anticoagulant must allow for. */
const DIRECT_OR_HEPARIN =
  /^direct (anti-?globulin|coombs)|^(anti\W?)?(heparin|pf-?4)\W+((heparin|pf-?4|induced|platelet|igg)\W+)*(antibod|ab\b)/i;

/** "DAT" alone may be a test for drugs and alcohol, so it needs its reagent or a grade of agglutination. */
const DAT = /^(DAT|DCT)\W+(pos\w*\W+)?(anti\W?)?(poly|igg|c3|complement|coombs|[1-4]\+)/i;

export const namesRedCellAntibody = (name: string): boolean =>
  [NAMED, BY_GROUP, BY_LOINC_NAME, DIRECT_OR_HEPARIN, DAT].some((pattern) => pattern.test(name));

/** Whether an observation concerns antibodies against red cells, or against heparin. */
export function isRedCellAntibody({ code, valueCodeableConcept, valueString }: JsonObject): boolean {
  const answer = textOf(valueString)?.trim() ?? '';
  // Only a bare answer counts, as prose must not join a share of results. "Anti-D" is also a medicine.
  if (BY_GROUP.exec(answer)?.[0] === answer && !/^anti.d$/i.test(answer)) return true;
  const [name = '', coded = ''] = [code, valueCodeableConcept].map((concept) =>
    textOf(conceptName(concept, 'en')),
  );
  return (
    conceptCodes(code).some((one) => RED_CELL_ANTIBODIES.includes(one)) ||
    [name, coded].some(namesRedCellAntibody) ||
    DAT.test(`${name} ${coded || answer}`)
  );
}
