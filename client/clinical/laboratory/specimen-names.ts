/**
 * Tells the name of a specimen from a mere mention of one, as in "cold sweat" or "fluid overload". Another specimen lifts
 * the urgent limits for blood, so a mention is not enough.
 */
import { analyteByName, analyteByPrintedName, nameKey, namesBlood } from './analytes.ts';

export const OTHER_SPECIMEN =
  /\b(urin\w*|harn|orina|csf|cerebrospinal|liquor|pleura\w*|ascit\w*|peritone\w*|synovial|dialysate|drain|fluid|stool|sweat|saliva|arterial|cord)\b/gi;
/** The codes of HL7 tables 0070 and 0487 for the same specimens, which many senders give without a text. */
export const OTHER_SPECIMEN_CODE = /^(?:UR|URC|URT|URNS|PLR|PRT|SNV|DIAF|DRN|FLU|STL|SWT|SAL|BLDCO)$/;

/**
 * Further whole names of urine and spinal fluid. They count only as a stated specimen, and stay apart from the names above,
 * on which the bytes of conversions depend.
 */
export const OTHER_SPECIMEN_NAME =
  /^(?:(?:[\w-]+ )?(?:\w+(?:urin|harn)|midstream)|[mc]su|lc[rs]|nervenwasser|lumbal\w*|lumbar puncture|l[ií]quid[eo] c[eé](?:f|ph)alo.?ra\S+|(?:ال)?بول)$/i;

/** A fluid or a drain as part of the patient's care. */
export const FLUID_IN_CARE =
  /\b(?:iv|intravenous|pre|post|before|after)[ -](?:fluid|drain)\b|\b(?:fluid|drain) (?:bolus|challenge|overload|balance|restrict|resus|removal)/gi;

/** Words that are a specimen in any title. */
const PLAINLY_OTHER =
  /\b(?:urin(?:es?|alysis|status)?|harn|orina|(?<!\bgm?[- ])csf|cerebrospinal|liquor|dialysate|stool|saliva|cord blood|(?:body|pleural|ascitic|peritoneal|synovial|drain) fluid|\w+(?<!\b(?:iv|intravenous|maintenance|excess|pre|post|before|after)) (?:fluid|drain)$)\b/i;
/** A title that covers blood tests too, such as "Renal panel with urinalysis". */
const ALSO_BLOOD =
  /\b(?:serum|plasma|bloods|(?:blut|sangre)(?= (?:und|y) |\/)|(?<= (?:und|y) |\/)(?:blut|sangre)|blutbild|hba1c|fluid ?[&+] ?electrolytes|[cf]bc|[bc]mp|(?<!cord |occult )blood(?! cell))\b|(?:\b(?:and|und|with|mit|plus|in[ck]l\w*\.?)|[&+]) (?:urin|csf|stool)/i;
/** Orders that name their own specimen, unlike "urine" in "Electrolytes, urine". */
const WHOLE_ORDER = /urinalysis|urinstatus|urine acr|(?:urine|stool|csf) culture/i;
const BLOOD_PANEL =
  /\b(?:renal|liver|metabolic) (?:panel|profile|function)|\b(?:u ?& ?e|lft|electrolyte|lipid)s?\b|ha?ematology|chemistry ?[,/]|(?:and|[&+]) (?:bio)?chemistry/i;
/** Words that say how a specimen was taken or what was ordered. */
const LABEL_WORD =
  /^(?:\d*(?:h|hrs?|hours?)?|samples?|specimens?|spot|random|timed|first|morning|midstream|clean|catch|catheter|collection|body|tap|aspirate|effusion|tests?|results?|labs?|panel|profile|studies|analysis|(?:bio)?chemistry|electrolytes|dipstick|cell|count|gas(?:es)?|[ct]sv|xlsx)$/;
const BLOOD_TUBE_WORD =
  /^(?:samples?|specimens?|tube|peripheral|li|lithium|hep|heparin\w*|edta|citrated?|fluoride|gel|sst)$/;
const TUBE_NUMBER = /^[\w#./-]*\d{3}[\d./-]*[A-Z]?$/;
/** Words that make a name another test, such as "Calcium (free)". */
const OTHER_FRACTION =
  /ioni[sz]|\b(?:free|frei\w*|(?:in)?dire[ck]t|(?:un)?conjugated|rbc|clearance|ratio|24 ?h\w*(?! (?:after|post))|u(?! ?[&+] ?e))\b|urine?\b|(?<!\d ?)%/i;

const mentionsOtherSpecimen = (text: string): boolean =>
  mentionsSpecimen(text.replace(/urinat\w*|arterial/gi, ''));

export const mentionsSpecimen = (text: string): boolean => text.search(OTHER_SPECIMEN) >= 0;

/** Whether a remark beside a test's name makes it another test, as "urine/24h" and "free/total" do. */
export const namesOtherTest = (remark: string): boolean =>
  !namesBlood(remark) && (mentionsOtherSpecimen(remark) || OTHER_FRACTION.test(remark));

/** Whether a text says nothing but another specimen and what was ordered, as "Spot urine" and "Sweat chloride" do. */
const isSpecimenLabel = (text: string): boolean =>
  mentionsOtherSpecimen(text) &&
  nameKey(text.replaceAll(OTHER_SPECIMEN, ' '))
    .split(' ')
    .every((word) => LABEL_WORD.test(word) || analyteByName(word) !== undefined);

/** Whether the title of a panel, report or table says that all of its results are of another specimen. */
export const titlesOtherSpecimen = (title: string): boolean =>
  (isSpecimenLabel(title) || PLAINLY_OTHER.test(title)) &&
  !ALSO_BLOOD.test(title) &&
  !(WHOLE_ORDER.test(title) && BLOOD_PANEL.test(title)) &&
  !/\b(?:output|leak|infection|review)\b/i.test(title);

/** Whether a title names blood, or a panel that is usually measured in blood. */
export const mayTitleBlood = (title: string): boolean => ALSO_BLOOD.test(title) || BLOOD_PANEL.test(title);

/** Whether a text is another specimen wherever it stands. "Ascites" and "Sweat" may also be findings. */
export const isOtherSpecimen = (text: string): boolean => PLAINLY_OTHER.test(text) && isSpecimenLabel(text);

/** Whether a test's own name says that it was measured in blood. Blood cells are also counted in other fluids. */
export const isNamedAsBloodTest = (name: string): boolean =>
  /\b(?:serum|plasma|blood (?:glucose|sugar)|blutzucker)\b/i.test(name) ||
  (namesBlood(name) && analyteByName(name) !== undefined && !/cell/i.test(name));

/**
 * Finds the blood test in a name such as "Potassium (Heparin plasma)", to which the import of a table added a cell.
 * Undefined if that cell makes it another test, and a guess if the cell is not understood.
 */
export function bloodTestIn(whole: string): { readonly name: string; readonly isGuess: boolean } | undefined {
  if (!whole.endsWith(')') || analyteByPrintedName(whole) !== undefined) return undefined;
  for (const index of [whole.lastIndexOf(' ('), whole.indexOf(' (')]) {
    const [name, cell] = [whole.slice(0, index), whole.slice(index + 2, -1)];
    if (index < 0 || analyteByPrintedName(name, cell) === undefined) continue;
    if (isNamedAsBloodTest(name) && mentionsSpecimen(cell) && !isOtherSpecimen(cell))
      return { name, isGuess: false };
    if (titlesOtherSpecimen(cell) || OTHER_SPECIMEN_CODE.test(cell) || OTHER_FRACTION.test(cell))
      return undefined;
    const isBlood = nameKey(cell)
      .split(' ')
      .every((word) => BLOOD_TUBE_WORD.test(word));
    return { name, isGuess: !isBlood && !TUBE_NUMBER.test(cell) };
  }
  return undefined;
}
