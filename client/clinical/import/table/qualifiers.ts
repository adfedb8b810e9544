/**
 * Qualifiers in the heading of a vital sign. Only the words listed as neutral keep its meaning; with any
 * other word, the column is reported and not stored. The other lists catch tables whose heading is
 * unqualified but whose context changes its meaning.
 */
import { HEART_RATE, HEIGHT, GLUCOSE, TEMPERATURE, WEIGHT } from '../../codes/vital-sign-codes.ts';
import { phraseRole, type VitalRole } from './column-names.ts';

const wordSet = (words: string): ReadonlySet<string> => new Set(words.trim().split(/\s+/));

const EVENING = wordSet('evening abend abends soir tarde sera avond kvall wieczor');
const DAY_PARTS = new Set([
  ...EVENING,
  ...wordSet(`am pm morning noon midday afternoon night bedtime morgen morgens fruh mittag mittags nacht nachts matin midi
    nuit manana noche mattina mattino notte manha noite ochtend middag morgon rano`),
]);

/** Words for the time, method or order of a measurement, and JSON member names that only group values. */
const NEUTRAL = new Set([
  ...DAY_PARTS,
  ...wordSet(`fasting fasted nuchtern ayunas jeun digiuno before after pre post prandial postprandial meal meals breakfast
    lunch dinner supper vor nach essen random 1st 2nd 3rd first second third no nr
    oral ear forehead rectal axillary armpit tympanic temporal core capillary fingerstick meter manual home optional
    body blood my your s value values level wert valor valeur waarde actual daily
    data vitals vital signs metrics health summary activity stats fields properties attributes payload result details`),
]);

/**
 * Words that are neutral only for a blood pressure or a pulse. For example, "left" is an arm there, but
 * changes the meaning of "steps left".
 */
const CUFF =
  wordSet(`left right arm upper wrist sitting seated standing lying supine cuff nibp links rechts sitzend stehend
  liegend pression presion pressao arterial arterielle arteriosa sanguinea druck`);

const PLANNED =
  wordSet(`goal goals target targets ideal desired plan planned example examples template demo forecast predicted
  limit limits threshold thresholds alarm alarms alert alerts settings ziel ziele zielwert soll beispiel beispiele vorlage
  objectif objectifs cible exemple objetivo objetivos ejemplo obiettivo doel`);

const NOT_BODY_TEMPERATURE =
  wordSet(`skin wrist room ambient air water indoor outdoor outside inside weather device battery
  fridge haut raum zimmer luft außen wasser peau piel ambiente pelle huid`);

export const isDayPart = (words: string): boolean => DAY_PARTS.has(words);
export const isEvening = (word: string): boolean => EVENING.has(word);

export function isNeutralWord(word: string, role?: VitalRole): boolean {
  const isCuff = role === 'pressure' || role === HEART_RATE || role?.ucum === 'mm[Hg]';
  if (role === TEMPERATURE && word === 'degrees') return true;
  return NEUTRAL.has(word) || /^\d{1,2}h?$/.test(word) || (isCuff && CUFF.has(word));
}

/** Whether a word marks a value as a setting or an example rather than a measurement. */
export const isPlannedWord = (word: string): boolean => PLANNED.has(word);

/** Whether a word marks a temperature as something other than body temperature. */
export const isPlaceWord = (word: string): boolean => NOT_BODY_TEMPERATURE.has(word);

const LIFTING =
  /\b(?:reps?|repetitions?|sets|set (?:order|index|number|type)|rpe|wiederholungen|wdh|satze|repeticiones)\b/;
const WEIGHED =
  /^(?:exercise|lift|ubung|ejercicio|exercice|food|ingredient|item|product|pet|animal)(?: name| title)?$/;
const SURROUNDINGS =
  /\b(?:humidity|dew ?point|wind|rain|precipitation|co2|altitude|elevation|latitude|lat|longitude|cadence|speed|watts|luftfeuchtigkeit|luftfeuchte|feuchtigkeit|humidite|humedad)\b/;
const NUTRIENT =
  /(?:^| )(?:carbs?|carbohydrates?|protein|fat|fats|fiber|fibre|calories|kohlenhydrate|eiweiss|eiweiß|fett|glucides|proteines|lipides|carbohidratos|proteinas|grasas)(?: |$)/;
const SUGAR = /^(?:sugars?|zucker|azucar|sucre|cukier)(?: |$)/;
const OF_THE_BODY = /body|korper|corpor|lichaam|kropp|ciala|core|oral|ear|forehead|rectal|axillary/;

/** Headings with a second meaning, and the neighbours that show it: a systolic pressure, an ECG interval and a waist. */
const HOMONYMS = new Map([
  ['pas', /^pad\b/],
  ['pr', /^(?:qrs|qtc?)\b/],
  ['taille', /^(?:datum|gewicht|hufte|heup|hanches?)\b/],
]);

const IRON_TEST = /\b(?:iron|[tu]ibc|transferrin)\b/;
/** Hours after a meal, which are not a heart rate. */
const HOURS = /(?<=^|(?:after|post|prandial|meal|breakfast|lunch|dinner) )[\d ]+ hr\b(?! (?:hr|pulse|heart))/;

/** The words that show that a name only looks like a vital sign's. */
export function homonymQualifier(words: string, neighbours: readonly string[]): string | undefined {
  const pattern = words === 'saturation' ? IRON_TEST : HOMONYMS.get(words.split(' ')[0] ?? '');
  return HOURS.exec(words)?.[0] ?? (pattern && neighbours.find((other) => pattern.test(other)));
}

/** A column's context, as normalised words. */
export interface TableContext {
  readonly headings: readonly string[];
  /** The names of the file and of the sheet or list. */
  readonly title: string;
}

export const isFoodDiary = ({ headings }: TableContext): boolean =>
  headings.filter((words) => NUTRIENT.test(words) && !/reactive|total protein/.test(words)).length > 1;

/**
 * The heading or title that changes the meaning of an unqualified name. Weight next to repetitions is a
 * lifted weight, temperature next to humidity is air temperature, and sugar next to protein is dietary sugar.
 */
export function contextQualifier(
  role: VitalRole,
  words: string,
  index: number,
  context: TableContext,
): string | undefined {
  const { headings, title } = context;
  const beside = (pattern: RegExp): string | undefined => headings.find((other) => pattern.test(other));
  const neighbour = homonymQualifier(words, headings);
  if (neighbour !== undefined) return neighbour;
  if (role === GLUCOSE) return SUGAR.test(words) && isFoodDiary(context) ? beside(NUTRIENT) : undefined;
  if (/^(?:(?:upp|low)er value|(?:ob|unt)erer wert|massima|minima)$/.test(words))
    return headings.find((other) => phraseRole(other) === 'test' || other.startsWith('param'));
  // Beside a saturation, "Oxygen" is the oxygen that was given.
  if (/^(?:o2|oxygen|sauerstoff)$/.test(words))
    return beside(/^(?:s[pa] ?o2|(?:o2 |oxygen )?sat(?:s|uration)?)$/);
  if (OF_THE_BODY.test(words)) return undefined;
  if (role === WEIGHT)
    return beside(LIFTING) ?? headings.slice(0, index).find((other) => WEIGHED.test(other));
  if (role === TEMPERATURE) return beside(SURROUNDINGS) ?? title.split(' ').find(isPlaceWord);
  return role === HEIGHT ? beside(SURROUNDINGS) : undefined;
}
