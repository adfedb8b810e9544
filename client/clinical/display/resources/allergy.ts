import { at, objectsOf, type JsonObject } from '../../resource.ts';
import {
  conceptCodes,
  conceptName,
  conceptNames,
  firstConceptCode,
  isBareCode,
} from '../../datatypes/codeable-concept.ts';
import { absenceStatement } from '../../meaning/absence.ts';
import { asOnset, asRecordedDate } from './condition.ts';
import { displayTimeAt, phrasesAt } from '../../meaning/element.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../../wording/phrase.ts';
import { plainText } from '../../datatypes/narrative.ts';
import { isPlaceholder } from '../../datatypes/placeholder.ts';
import { notSaidIn } from '../../datatypes/repetition.ts';
import { notesPhrase } from '../../datatypes/value.ts';
import type { DisplayRule } from './rule.ts';
import { allergyStanding, exposurePart } from '../../meaning/standing.ts';
import { codedAllergens } from '../../meaning/allergy-match.ts';

const SEVERITY = ['mild', 'moderate', 'severe'];
const severityOf = (reaction: JsonObject): number => SEVERITY.indexOf(firstConceptCode(reaction['severity']));
const DEADLY = /anaphyla|shock|schock|\bchoc\b|angio.?(o?)edem|quincke|stevens|lyell|epidermal necrolysis/i;

/** The reactions, most severe first, in case the reader sees only the first. */
const allergyReactions = (allergy: JsonObject, language: string, context?: RecordContext): Phrase[] =>
  rankedReactions(allergy, language, context).map(({ text }) => text);

/** The first reaction, and the others unless their source grades them as mild or moderate. */
export const worstReactions = (allergy: JsonObject, context: RecordContext): Phrase[] =>
  rankedReactions(allergy, context.language, context)
    .filter(({ severity }, i) => i === 0 || (SEVERITY[severity] ?? 'severe') === 'severe')
    .map(({ text }) => text);

function rankedReactions(
  allergy: JsonObject,
  language: string,
  context?: RecordContext,
): { severity: number; text: Phrase }[] {
  const reactions = objectsOf(allergy['reaction']);
  const substances = reactions.map(({ substance }) => conceptName(substance, language));
  const hasSeveral = notSaidIn('', substances).length > 1;
  return reactions
    .map((reaction, i) => {
      const severity = severityOf(reaction);
      const description = plainText(reaction['description']);
      const signs = [
        ...conceptNames(reaction['manifestation'], language),
        ...(context ? phrasesAt(reaction, 'manifestation.reference', context, allergy) : []),
      ];
      // If the codes have no display names, prefer the free text beside them.
      const names = signs.every((sign) => isBareCode(sign, reaction))
        ? joinPhrases([description, ...signs])
        : joinPhrases([...signs, ...notSaidIn(joinPhrases(signs), [description])]);
      const word = SEVERITY[severity];
      return {
        severity,
        rank:
          severity +
          (DEADLY.test(JSON.stringify([reaction['manifestation'], names])) ? SEVERITY.length + 1 : 0),
        substance: hasSeveral ? substances[i] : '',
        text: joinPhrases([
          names,
          word === undefined ? conceptName(reaction['severity'], language) : keyedPhrase(word as 'mild'),
          ...notSaidIn(names, [notesPhrase(reaction['note'])]),
        ]),
      };
    })
    .toSorted((a, b) => b.rank - a.rank)
    .filter(({ text }) => !isEmptyPhrase(text))
    .map(({ severity, substance, text }) => ({ severity, text: joinPhrases([substance, text], ': ') }));
}

/** Ranks the risk of the next exposure, for ordering allergies in the banner. */
export function allergyRiskRank(allergy: JsonObject): number {
  const criticality = firstConceptCode(allergy['criticality']).toLowerCase();
  const worst = Math.max(-1, ...objectsOf(allergy['reaction']).map(severityOf));
  const isDeadly = DEADLY.test(JSON.stringify([allergy['reaction'], allergyReactions(allergy, 'en')]));
  return (criticality === 'high' ? 8 : criticality === 'low' ? 0 : 2) + (isDeadly ? 4 : 0) + worst + 1;
}

/** A text may be a brand, a class or a converter's pointer, so the coded name stands beside it. */
function allergenName(concept: unknown, language: string): Phrase {
  const name = conceptName(concept, language);
  if (typeof name !== 'string' || at(concept, 'text') === undefined) return name;
  const coded = codedAllergens(concept, name);
  return coded.length === 0 ? name : `${name} (${coded.join(', ')})`;
}

/**
 * The allergen: the code plus the substance of each reaction, which may be more specific (FHIR R4,
 * reaction.substance).
 */
export function allergySubstance(allergy: JsonObject, language: string): Phrase {
  const name = allergenName(allergy['code'] ?? exposurePart(allergy, 'substance'), language);
  const substances = joinPhrases(
    notSaidIn(
      name,
      objectsOf(allergy['reaction']).flatMap(({ substance }) =>
        [substance].flat().map((one) => allergenName(one, language)),
      ),
    ),
  );
  return typeof name === 'string' && isPlaceholder(name) && !isEmptyPhrase(substances)
    ? substances
    : joinPhrases([name, substances], ': ');
}

const KIND_OF_ALLERGY =
  /^(?:\W*\b(?:allerg(?:y|ies|ic)|intolerance|hypersensitivity|propensity|adverse|reactions?|to|an?|drugs?|medications?|medicines?|foods?|substances?|other|unknown|unspecified)\b)+\W*$/i;

/** Whether an allergy's name lacks its substance, as "Drug allergy" does. Only its free text can name that. */
export const lacksSubstance = (name: Phrase): boolean =>
  typeof name === 'string' ? KIND_OF_ALLERGY.test(name) : 'word' in name && name.word === 'unnamed';

/** "Unconfirmed", or the source's own words for a verification status that we do not know. */
export function allergyDoubt(allergy: JsonObject, language: string): Phrase {
  const { verification, course } = allergyStanding(allergy, language);
  // R4 does not allow this clinical status, so the allergy stays current, with the sender's words.
  if (course.code === 'entered-in-error') return keyedPhrase('entered-in-error');
  return ['unconfirmed', 'presumed'].includes(verification.code)
    ? keyedPhrase('unconfirmed')
    : verification.unknown;
}

export const allergyRule: DisplayRule = (allergy, context) => {
  const { language } = context;
  const absence = absenceStatement(allergy);
  const recorded = asRecordedDate(displayTimeAt(allergy, ['recordedDate'], language));
  const { standing, verification, course, ending } = allergyStanding(allergy, language);
  const doubt = allergyDoubt(allergy, language);
  if (absence !== undefined)
    return {
      kind: 'allergy',
      standing: 'excluded',
      statement: absence.text,
      qualifiers: [doubt],
      time: recorded,
    };
  const substance = allergySubstance(allergy, language);
  const reactions = joinPhrases(allergyReactions(allergy, language, context), '; ');
  const onset = displayTimeAt(allergy, ['onset'], language);
  const lastTime = displayTimeAt(allergy, ['lastOccurrence'], language);
  return {
    kind: 'allergy',
    standing,
    labels: [
      standing === 'excluded' ? keyedPhrase('ruled-out') : ending === undefined ? '' : keyedPhrase(ending),
      keyedPhrase(conceptCodes(allergy['type']).includes('intolerance') ? 'intolerance' : 'allergy'),
    ],
    statement: isEmptyPhrase(substance) ? keyedPhrase('unnamed') : substance,
    qualifiers: [
      firstConceptCode(allergy['criticality']).toLowerCase() === 'high' ? keyedPhrase('high-risk') : '',
      doubt,
      verification.code === 'refuted' ? keyedPhrase('refuted') : '',
      course.unknown,
    ],
    value: reactions,
    time: asOnset(onset) ?? lastTime ?? recorded,
  };
};
