/**
 * Reads a query as a person means it, for the pages' search. The SDK's searches use `searchTermsOf` alone, and require
 * every word.
 */
import { ANALYTES } from '../laboratory/analyte-table.ts';
import { lookupOwn } from '../resource.ts';
import { MEASURED } from '../codes/vital-sign-codes.ts';
import { EQUIVALENT_TERMS, WIDER_TERMS } from '../codes/clinical-terms.ts';
import { rangeKeywordsOf } from './numeric-buckets.ts';
import { isQueryDate, monthsOfYear, splitQuery } from './query-dates.ts';
import { queryPhrases } from './query-expansion.ts';
import { rangeFaultOf } from './range-query.ts';
import { searchTermsOf, splitQueryWords } from './search-terms.ts';
import { synonymKeywords } from './synonyms.ts';
import { searchKeywordsOf, wordsOf } from '../wording/tokenizer.ts';

/** One exact search. */
export interface QueryLookup {
  readonly keywords: readonly string[];
  readonly anyOf?: readonly string[];
}

/** A word, a known term, or several of them joined by "or". */
export interface QueryPart {
  readonly typed: string;
  /** A record has this part if any of these finds it. */
  readonly lookups: readonly QueryLookup[];
  /** A partial match needs one of the query's heaviest parts, so "warfarin dose" never lists other drugs' doses. */
  readonly weight: number;
  /** False for abbreviations, negations and known terms. */
  readonly mayBeMisspelt: boolean;
}

export interface LooseQuery {
  /** Dates, ranges and codes, which even a partial match must have. */
  readonly required: string[];
  readonly parts: QueryPart[];
  /** Single letters and numbers, which the index lacks. */
  readonly ignored: string[];
  /** The meanings of the query's shorthand. */
  readonly spelledOut: string[];
  /** Whether leaving out a word could reverse the query's meaning. */
  readonly hasNegation: boolean;
}

const WEIGHTS = { filler: 0, flag: 1, kind: 2, subject: 3, code: 4 };
const OR = /^(?:or|أو)$/i;

const FILLERS = new Set(
  wordsOf(`all any current daily date dosage dose doses dosing function her his history last latest left level levels
  list mcg mg ml my new old past plasma previous reading readings recent right serum show status tablet tablets test
  tests trend value values was what when جرعة مستوى تحليل وظائف آخر`),
);

const NEGATIONS = new Set(
  wordsOf(`no not non none never nil neither nor without cannot dont denies denied absent absence free except exclude
  excluded excluding ruled refuted refused declined negative neg positive pos off kein keine nicht ohne
  لا لم لن ليس غير عدم دون بدون بلا سلبي إيجابي`),
);
const NEGATING_SIGN = /n['’]t\b|\b[wr]\/o\b|[-+]ve\b|(?:^|\s)[-!]\p{L}|\p{L}-(?:\s|$)/iu;

/** Shorthand and drug classes, without spaces, hyphens or a plural's "s". Each meaning is one word. */
const SHORTHAND: Readonly<Record<string, string>> = {
  'k+': 'Potassium',
  'ca2+': 'Calcium',
  'mg2+': 'Magnesium',
  'u&e': 'Urea Creatinine eGFR Sodium Potassium electrolytes',
  'u+e': 'Urea Creatinine eGFR Sodium Potassium electrolytes',
  'h&h': 'Haemoglobin Haematocrit',
  med: 'medicines',
  rx: 'medicines',
  lab: 'category:laboratory',
  bloods: 'category:laboratory',
  bloodtest: 'category:laboratory',
  bloodwork: 'category:laboratory',
  vitals: 'category:vital-signs',
  vitalsign: 'category:vital-signs',
  obs: 'category:vital-signs',
  jab: 'vaccinations',
  betablocker: 'atenolol bisoprolol carvedilol labetalol metoprolol nadolol nebivolol propranolol sotalol',
  aceinhibitor: 'benazepril captopril enalapril lisinopril perindopril ramipril',
  arb: 'candesartan irbesartan losartan olmesartan telmisartan valsartan',
  diuretic:
    'bendroflumethiazide bumetanide furosemide hydrochlorothiazide indapamide spironolactone torasemide',
  antiplatelet: 'aspirin clopidogrel prasugrel ticagrelor',
  nsaid: 'aspirin celecoxib diclofenac ibuprofen ketorolac meloxicam naproxen',
  opioid: 'buprenorphine codeine fentanyl hydrocodone methadone morphine oxycodone tramadol',
  ppi: 'esomeprazole lansoprazole omeprazole pantoprazole rabeprazole',
  ssri: 'citalopram escitalopram fluoxetine paroxetine sertraline',
};

/** Common words of past entries, which a chart's first screen does not open. */
const HISTORY_WORDS = `appendectomy appendicitis arthritis asthma biopsy bronchitis cataract cellulitis cholecystectomy
  colonoscopy concussion cystitis depression discharge diverticulitis endoscopy fracture gastroenteritis hernia
  hysterectomy mammography migraine otitis pancreatitis pharyngitis pneumonia pregnancy referral seizure sepsis
  sinusitis syncope tonsillitis amoxicillin azithromycin ciprofloxacin doxycycline penicillin prednisolone prednisone`;

export function parseLooseQuery(query: string): LooseQuery {
  const tokens = splitQuery(query);
  const hasNegation = NEGATING_SIGN.test(query) || wordsOf(query).some((word) => NEGATIONS.has(word));
  const read: LooseQuery = { required: [], parts: [], ignored: [], spelledOut: [], hasNegation };
  if (monthsOfYear(query)) return { ...read, required: [query] };
  const unknown = splitQueryWords(query).words;
  // In "vitamin K" or "penicillin K", the letter is not a test.
  const isLetterAlone = tokens.flatMap(wordsOf).every((word) => weightOf(word) < WEIGHTS.subject);
  const found: (QueryPart | 'or')[] = [];
  const run: string[] = [];
  const endRun = (): void => {
    for (const { words } of queryPhrases(run.splice(0))) found.push(wordPart(words.join(' '), unknown));
  };
  for (let token = tokens.shift(); token !== undefined; token = tokens.shift()) {
    const typed = tokens[0] && meaningsOf(token + tokens[0]) ? `${token} ${tokens.shift()}` : token;
    const meanings = meaningsOf(isLetterAlone && /^k$/i.test(typed) ? 'k+' : typed);
    const isAlternative = OR.test(tokens[0] ?? '') || (run.length === 0 && found.at(-1) === 'or');
    if (meanings || OR.test(typed)) {
      endRun();
      found.push(meanings ? shorthandPart(typed, meanings) : 'or');
      read.spelledOut.push(...(meanings ?? []).filter((name) => !name.includes(':')));
    } else if (isAlternative && isCode(typed) && !isDateOrRange(typed)) {
      endRun();
      found.push({ ...wordPart(typed, []), weight: WEIGHTS.code });
    } else if (isDateOrRange(typed) || isCode(typed)) read.required.push(typed);
    else if (wordsOf(typed).length > 0) {
      run.push(...wordsOf(typed));
      read.ignored.push(...(typed.match(/[<>=≤≥]+-?\d[\d.,]*/g) ?? []));
    } else if (/[\p{L}\p{N}]/u.test(typed) && !/\p{L}{2}/u.test(typed)) {
      read.ignored.push(typed);
      // In "type 1 or 2 diabetes", the "or" does not join the words.
      if (OR.test(tokens[0] ?? '') && /^(?:\p{L}|[\d.]+)$/u.test(tokens[1] ?? '')) tokens.shift();
    }
  }
  endRun();
  return { ...read, parts: joinAlternatives(found) };
}

/** The words that a typed word may be completed or corrected to, whether or not an opened record has them. */
export const clinicalWords = (): string[] =>
  wordsOf(
    [
      ...EQUIVALENT_TERMS,
      ...Object.entries(WIDER_TERMS).flat(),
      ...ANALYTES.map(({ name }) => name),
      ...Object.values(SHORTHAND),
      HISTORY_WORDS,
    ].join(' '),
  );

/** Whether a search is for something that a streaming device measures. */
export function namesVitalSign({ keywords, anyOf = [] }: QueryLookup): boolean {
  const signs = wordsOf(MEASURED.map(({ display, words = '' }) => `${display} ${words}`).join(' '));
  return [...keywords, ...anyOf].some(
    (text) => text === 'category:vital-signs' || text.split(' ').every((word) => signs.includes(word)),
  );
}

const isDateOrRange = (token: string): boolean =>
  isQueryDate(token) || (rangeKeywordsOf(token) ?? rangeFaultOf(token)) !== undefined;

const isCode = (token: string): boolean => searchKeywordsOf(token).some((keyword) => /[:*]/.test(keyword));

function meaningsOf(typed: string): string[] | undefined {
  const key = typed
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[\s,.?-]/g, '');
  return (lookupOwn(SHORTHAND, key) ?? lookupOwn(SHORTHAND, key.replace(/s$/, '')))?.split(' ');
}

function weightOf(word: string): number {
  if (FILLERS.has(word) || NEGATIONS.has(word)) return WEIGHTS.filler;
  const [meaning = word] = synonymKeywords(word);
  if (meaning.startsWith('flag:')) return WEIGHTS.flag;
  return /^(?:type|category):/.test(meaning) ? WEIGHTS.kind : WEIGHTS.subject;
}

function wordPart(typed: string, unknown: readonly string[]): QueryPart {
  const weight = weightOf(typed);
  const mayBeMisspelt = weight === WEIGHTS.subject && unknown.includes(typed);
  return { typed, lookups: [{ keywords: [typed] }], weight, mayBeMisspelt };
}

function shorthandPart(typed: string, meanings: readonly string[]): QueryPart {
  // A keyword that every term has is enough by itself; the others are single words of longer synonyms.
  const anyOf = meanings
    .map(searchTermsOf)
    .flatMap(([first = [], ...rest]) => first.filter((one) => rest.every((term) => term.includes(one))));
  const meant = meanings.length === 1 ? { keywords: meanings } : { keywords: [], anyOf };
  const lookups = wordsOf(typed).length === 0 ? [meant] : [meant, { keywords: [typed] }];
  return { typed, lookups, weight: Math.max(...meanings.map(weightOf)), mayBeMisspelt: false };
}

function joinAlternatives(found: readonly (QueryPart | 'or')[]): QueryPart[] {
  const parts: QueryPart[] = [];
  for (const [i, part] of found.entries()) {
    if (part === 'or') continue;
    const other = found[i - 1] === 'or' ? parts.pop() : undefined;
    parts.push(
      other === undefined
        ? part
        : {
            typed: `${other.typed} / ${part.typed}`,
            lookups: [...other.lookups, ...part.lookups],
            weight: Math.max(other.weight, part.weight),
            mayBeMisspelt: false,
          },
    );
  }
  return parts;
}
