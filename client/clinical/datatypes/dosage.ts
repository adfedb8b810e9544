/**
 * Renders a Dosage (FHIR R4) as text. Both its free text and its structured members are used, since either
 * may be incomplete.
 */
import { objectsOf, type JsonObject } from '../resource.ts';
import { bodySitePhrase, conceptName, conceptNames } from './codeable-concept.ts';
import { decimalOf } from './decimal.ts';
import { plainText } from './narrative.ts';
import { ENGLISH_DISPLAY_MESSAGES } from '../wording/english.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, renderPhrase, type Phrase } from '../wording/phrase.ts';
import { isSaidIn, notSaidIn } from './repetition.ts';
import { timingPhrases } from './timing.ts';
import { choiceText, quantityText, ratioText } from './value.ts';

/**
 * Dose and rate, omitting whatever `text` already says. Multiple entries are alternative ways to state one
 * dose.
 */
function amountText(dosage: JsonObject, text: string, language: string): Phrase {
  // A MedicationAdministration has dose and rate in the dosage itself.
  const doses = [...objectsOf(dosage['doseAndRate']), dosage].map((one) => {
    const amount = joinPhrases([choiceText(one, 'dose', language), quantityText(one['dose'])]);
    // Label a dose that is a bare number, because "1 twice a day" could be misread as twelve.
    const dose = /^[\d.,/–≤≥ ]+$/.test(renderPhrase(amount, ENGLISH_DISPLAY_MESSAGES))
      ? keyedPhrase('dose', { dose: amount })
      : amount;
    const rate = choiceText(one, 'rate', language);
    return joinPhrases(
      [isSaidIn(text, dose) ? '' : dose, isSaidIn(text, rate) ? '' : keyedPhrase('at-rate', { rate })],
      ' ',
    );
  });
  return joinPhrases(notSaidIn('', doses), ' / ');
}

export function asNeededText(dosage: JsonObject, language: string): Phrase {
  const reason = joinPhrases(
    conceptNames(dosage['asNeededCodeableConcept'] ?? dosage['asNeededFor'], language),
  );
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

/** The amount is set apart from the text, so that it is not mistaken for a second dose. */
const withDetails = (text: string, details: Phrase): Phrase =>
  text === '' || isEmptyPhrase(details)
    ? joinPhrases([text, details])
    : [text, ' (', keyedPhrase('dose-details', { details }), ')'];

/** One instruction: its text, every member that the text does not repeat, then warnings and advice. */
function instructionText(dosage: JsonObject, language: string): Phrase {
  const advice = plainText(dosage['patientInstruction']);
  const text = plainText(dosage['text']) || advice;
  const schedule = joinPhrases(notSaidIn(text, timingPhrases(dosage['timing'], language)));
  const amount = amountText(dosage, text, language);
  const details = joinPhrases([
    joinPhrases([amount, schedule], ' '),
    ...notSaidIn(text, [
      conceptName(dosage['route'], language),
      conceptName(dosage['method'], language),
      bodySitePhrase(dosage['site'], language),
      asNeededText(dosage, language),
      maxDoseText(dosage),
    ]),
  ]);
  const warnings = notSaidIn(text, [...conceptNames(dosage['additionalInstruction'], language), advice]);
  return joinPhrases([
    ...(isEmptyPhrase(amount) ? [text, details] : [withDetails(text, details)]),
    ...warnings,
  ]);
}

const startsWithThen = (step: Phrase): boolean =>
  typeof step === 'string' ? /^then\b/i.test(step) : 'length' in step && startsWithThen(step[0] ?? '');

/**
 * Renders all dosage instructions. Instructions with the same `sequence` apply together; otherwise they apply
 * in ascending order.
 * @param rendered all instructions as one text, which some systems also send
 */
export function dosageText(dosages: unknown, language: string, rendered = ''): Phrase {
  const bySequence = Map.groupBy(objectsOf(dosages), ({ sequence }) => decimalOf(sequence));
  const textsOf = (sequence: number | undefined): Phrase[] =>
    (bySequence.get(sequence) ?? []).map((one) => instructionText(one, language));
  const steps = [...bySequence.keys()]
    .filter((sequence) => sequence !== undefined)
    .toSorted((a, b) => a - b)
    .map((sequence) => textsOf(sequence).filter((text) => !isEmptyPhrase(text)))
    .filter((texts) => texts.length > 0)
    .map((texts) => texts.map((dose, i) => (i === 0 ? dose : ['; ', keyedPhrase('and-dose', { dose })])))
    .map((step, i) => (i === 0 || startsWithThen(step) ? step : keyedPhrase('then-dose', { step })));
  const all = joinPhrases([...textsOf(undefined), ...steps], '; ');
  return isSaidIn(all, rendered) ? all : withDetails(rendered, isSaidIn(rendered, all) ? '' : all);
}
