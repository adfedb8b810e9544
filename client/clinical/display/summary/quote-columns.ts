/** Recognises the column headings of quoted tables. A cell is a heading only if every word of it is known. */

export type Column =
  | 'code'
  | 'person'
  | 'end'
  | 'start'
  | 'recorded'
  | 'reaction'
  | 'severity'
  | 'status'
  | 'type'
  | 'dose'
  | 'other';

const HEADING_WORDS = new Set(
  `adverse agent allergen allergenic allergic allergies allergy causative criticality event intolerance
  manifestation reaction sensitivity severity substance susceptibility symptom
  brand component day direction dispense dosage dose drug duration fill filled form frequency generic indication
  instruction material medication medicine ordered prescribed product qty quantity reason refill route rx schedule sig
  signature strength timing unit
  chronicity concern condition diagnosed diagnoses diagnosis health medical priority problem treatment directive
  category class clinical comment description detail group info information location name note status type verification verified
  code concept ct icd id ndc norm rxnorm snomed system
  begin created date documentation documented effective end entered first identified last modification modified noted onset
  recorded reported set since start started time update updated
  author clinician informant ordering physician prescriber provider source treating
  and at by of on or s to`.split(/\s+/),
);
/** These words would qualify every row, unless they only name a date, as in "Inactive date". */
const END_DATE =
  /^(?:date )?(?:end(?:ed)?|stop(?:ped)?|until|upto|inactive|resol(?:ved|ution)|recovered|discontinued?)(?: date| on)?$/;
/** The headings of the column that names an entry, best first. */
const NAMES = [
  /^(?:allergy |allergenic |causative )?(?:substance|allergen|agent)s?(?: name)?$/,
  /^(?:(?:ordered|medical|medication|drug) )?(?:allerg(?:y|ies|ic to)|medication|medicine|drug|product|problem|condition|diagnos[ei]s)s?(?: name| description| intolerance| substance| allergen)?$/,
  /^(?:generic |brand )?name$/,
  /^(?:code )?description$/,
];
/** The first match counts. */
const COLUMNS: readonly (readonly [RegExp, Column])[] = [
  [/(?:status|severity|criticality) code/, 'other'],
  [/code|system|rx ?norm|snomed|icd|ndc/, 'code'],
  [/\bby$|author|clinician|informant|physician|prescriber|provider|source|location/, 'person'],
  [END_DATE, 'end'],
  [/^(?:effective|date) (?:to|end)(?: date)?$/, 'end'],
  [/\b(?:end|to)\b/, 'other'],
  [/on ?set|start|begin|since|diagnosed|effective|reaction date/, 'start'],
  [/document|identif|record|report|enter|noted|creat|updat|modif|^dates?(?: and)?(?: time)?$/, 'recorded'],
  [/date|time$/, 'other'],
  [/^reaction severity$|^severity/, 'severity'],
  [/reaction|manifestation|symptom/, 'reaction'],
  [/status/, 'status'],
  [/type|category/, 'type'],
  [/^(?:dos|direction|instruction|sig|strength|route|frequency|schedule|timing|unit|duration)/, 'dose'],
];

const wordsOf = (cell: string): string[] =>
  cell
    .replaceAll('(s)', '')
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
    .toLowerCase()
    .match(/[\p{L}\d]+/gu) ?? [];

export function isHeadingCell(cell: string): boolean {
  const words = wordsOf(cell);
  const isKnown = (word: string): boolean =>
    HEADING_WORDS.has(word) || HEADING_WORDS.has(word.replace(/s$/, ''));
  return (
    words.length > 0 &&
    (words.every(isKnown) || END_DATE.test(words.join(' ')) || /^current medication\?$/i.test(cell))
  );
}

/** The index of the column that names each entry, or -1. A first heading such as "Inactive" is the table's caption. */
export function nameColumn(headings: readonly string[]): number {
  const texts = headings.map((one) => wordsOf(one).join(' '));
  if (END_DATE.test(texts[0] ?? '')) return -1;
  return NAMES.map((name) => texts.findIndex((one) => name.test(one))).find((at) => at !== -1) ?? -1;
}

export function columnOf(heading: string): Column {
  // "Reaction (Severity)" holds both.
  const text = wordsOf(heading.replace(/(?<=reactions?) ?[(/] ?severity/i, '')).join(' ');
  return COLUMNS.find(([pattern]) => pattern.test(text))?.[1] ?? 'other';
}
