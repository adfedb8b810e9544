import { at, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { bodySitePhrase, conceptCodes, conceptName, conceptNames, nonEmptyText } from './codeable-concept.ts';
import { decimalOf } from './decimal.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../phrase.ts';
import { timingText } from './timing.ts';
import { choiceText, quantityText, ratioText } from './value.ts';

/** How much of it at a time, and how fast. */
function amountText(dosage: JsonObject, language: string): Phrase {
  const doses = objectsOf(dosage['doseAndRate'] ?? dosage).map((one) => {
    const amount = joinPhrases([choiceText(one, 'dose', language), quantityText(one['dose'])]);
    // "1 twice a day" is read as twelve.
    const dose =
      typeof amount === 'string' && /^[\d.,]+$/.test(amount) ? keyedPhrase('dose', { dose: amount }) : amount;
    const rate = choiceText(one, 'rate', language);
    return joinPhrases([dose, isEmptyPhrase(rate) ? '' : keyedPhrase('at-rate', { rate })], ' ');
  });
  return joinPhrases(doses, ' / ');
}

function asNeededText(dosage: JsonObject, language: string): Phrase {
  const reason = conceptName(dosage['asNeededCodeableConcept'] ?? dosage['asNeededFor'], language);
  if (!isEmptyPhrase(reason)) return keyedPhrase('as-needed-for', { reason });
  return dosage['asNeededBoolean'] === true || dosage['asNeeded'] === true ? keyedPhrase('as-needed') : '';
}

function maxDoseText(dosage: JsonObject): Phrase {
  const period = joinPhrases(objectsOf(dosage['maxDosePerPeriod']).map(ratioText));
  const atOnce = quantityText(dosage['maxDosePerAdministration']);
  const ever = quantityText(dosage['maxDosePerLifetime']);
  return joinPhrases([
    isEmptyPhrase(period) ? '' : keyedPhrase('at-most', { amount: period }),
    isEmptyPhrase(atOnce) ? '' : keyedPhrase('at-most-at-once', { amount: atOnce }),
    isEmptyPhrase(ever) ? '' : keyedPhrase('at-most-ever', { amount: ever }),
  ]);
}

/** A written instruction that tells how often: `1 tablet weekly`, `1-0-1`, `every 8 h`, `BID`, `2 x tägl.`. */
const RHYTHM =
  /\d\s*-\s*\d\s*-\s*\d|\d:\d\d|\b(q\d|qd|qid|qod|bid|tid|hs|am|pm|once|twice|times|every|each|per|hr?s?)\b|dai|day|week|month|year|hour|morning|noon|evening|night|bed|meal|tägl|tag|woch|monat|stünd|stund|morgen|mittag|abend|nacht|jour|semaine|mois|heure|matin|soir|día|diari|seman|mes|hora|mañana|noche|dag|uur|giorn|settiman|\d\s*[x×]/iu;

/** "1-0-0-0" is a day; once a week it is another dose, and the day would kill. */
const RARE =
  /week|month|year|wöch|woche|monat|semaine|hebdo|mois|semana|mes\b|maand|\b(mon|tues|wednes|thurs|fri|satur|sun)day|\d ?(h|hours|std|stunden|heures|horas|uur)\b/i;
const isRare = (dosage: JsonObject): boolean =>
  objectsOf(at(dosage, 'timing', 'repeat')).some(
    ({ period, periodUnit, dayOfWeek }) =>
      /^(wk|mo|a)$/.test(textOf(periodUnit) ?? '') ||
      (periodUnit === 'd' && (decimalOf(period) ?? 1) > 1) ||
      (periodUnit === 'h' && (decimalOf(period) ?? 1) > 24) ||
      conceptCodes(dayOfWeek).length > 0,
  );

/** One instruction: as it was written, else built from its parts. What a written one leaves out is added. */
function instructionText(dosage: JsonObject, language: string): Phrase {
  const text = nonEmptyText(dosage['text']) ?? nonEmptyText(dosage['patientInstruction']);
  const needed = asNeededText(dosage, language);
  if (text !== undefined) {
    // What was written counts; the week, the eye or the way in that it forgot may be in the members beside it.
    const ways = uniquePhrases([
      conceptName(dosage['route'], language),
      bodySitePhrase(dosage['site'], language),
    ]);
    const missing = ways.filter(
      (part) => typeof part !== 'string' || !text.toLowerCase().includes(part.toLowerCase()),
    );
    return joinPhrases([
      text,
      /\d|\b(one|two|half|ein|une?|uno)/i.test(text) ? '' : amountText(dosage, language),
      RHYTHM.test(text) && !(isRare(dosage) && !RARE.test(text))
        ? ''
        : timingText(dosage['timing'], language),
      ...missing,
      /need|prn|bedarf|besoin|necess|demand|required/i.test(text) ? '' : needed,
      maxDoseText(dosage),
    ]);
  }
  return joinPhrases([
    joinPhrases([amountText(dosage, language), timingText(dosage['timing'], language)], ' '),
    conceptName(dosage['route'], language),
    bodySitePhrase(dosage['site'], language),
    needed,
    maxDoseText(dosage),
    ...conceptNames(dosage['additionalInstruction'], language),
  ]);
}

/** Every instruction, in their order: all of them apply. */
export function dosageText(dosages: unknown, language: string): Phrase {
  const inOrder = objectsOf(dosages).toSorted(
    (a, b) => (decimalOf(a['sequence']) ?? 0) - (decimalOf(b['sequence']) ?? 0),
  );
  return joinPhrases(
    inOrder.map((one) => instructionText(one, language)),
    '; ',
  );
}
