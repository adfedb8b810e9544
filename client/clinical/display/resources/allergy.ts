import { objectsOf, type JsonObject } from '../../resource.ts';
import { conceptCodes, conceptName, conceptNames, firstConceptCode } from '../datatypes/codeable-concept.ts';
import { absenceStatement } from '../summary/absence.ts';
import { asRecordedDate } from './condition.ts';
import { displayTimeAt } from '../datatypes/element.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../phrase.ts';
import type { DisplayRule } from './rule.ts';

const SEVERITY = ['mild', 'moderate', 'severe'];
const severityOf = (reaction: JsonObject): number => SEVERITY.indexOf(firstConceptCode(reaction['severity']));
const DEADLY = /anaphyla|shock|schock|choc|angio.?(o?)edem|quincke|stevens|lyell|epidermal necrolysis/i;

/** The reactions, the worst first: who reads one alone must read that one. */
export function allergyReactions(allergy: JsonObject, language: string): Phrase[] {
  return objectsOf(allergy['reaction'])
    .map((reaction) => {
      const severity = severityOf(reaction);
      const names = joinPhrases(conceptNames(reaction['manifestation'], language));
      const rank =
        severity + (DEADLY.test(JSON.stringify(reaction['manifestation'] ?? '')) ? SEVERITY.length : 0);
      const word = SEVERITY[severity];
      return {
        rank,
        text: joinPhrases([names, word === undefined ? '' : keyedPhrase(word as 'mild')], ', '),
      };
    })
    .toSorted((a, b) => b.rank - a.rank)
    .map(({ text }) => text)
    .filter((text) => !isEmptyPhrase(text));
}

/** How dangerous the next contact may be: for the order in a banner. */
export function allergyRiskRank(allergy: JsonObject): number {
  const criticality = firstConceptCode(allergy['criticality']).toLowerCase();
  const worst = Math.max(-1, ...objectsOf(allergy['reaction']).map(severityOf));
  const isDeadly = DEADLY.test(JSON.stringify(allergy['reaction'] ?? ''));
  return (criticality === 'high' ? 8 : criticality === 'low' ? 0 : 2) + (isDeadly ? 4 : 0) + worst + 1;
}

/** To what: the code, else the substance that a reaction names. */
export function allergySubstance(allergy: JsonObject, language: string): Phrase {
  const name = conceptName(allergy['code'], language);
  if (!isEmptyPhrase(name)) return name;
  const substances = objectsOf(allergy['reaction']).flatMap(({ substance }) =>
    conceptNames(substance, language),
  );
  return joinPhrases([...new Set(substances)]);
}

const ENDED = ['resolved', 'inactive'] as const;

export const allergyRule: DisplayRule = (allergy, { language }) => {
  const absence = absenceStatement(allergy);
  const recorded = asRecordedDate(displayTimeAt(allergy, ['recordedDate'], language));
  if (absence !== undefined)
    return { kind: 'allergy', standing: 'excluded', statement: absence.text, time: recorded };
  const verification = firstConceptCode(allergy['verificationStatus']).toLowerCase();
  const state = ENDED.find((one) => one === firstConceptCode(allergy['clinicalStatus']).toLowerCase());
  const isRefuted = verification === 'refuted';
  const substance = allergySubstance(allergy, language);
  const reactions = joinPhrases(allergyReactions(allergy, language), '; ');
  const onset = displayTimeAt(allergy, ['onset'], language);
  const lastTime = displayTimeAt(allergy, ['lastOccurrence'], language);
  return {
    kind: 'allergy',
    standing: isRefuted ? 'excluded' : state === undefined ? 'current' : 'ended',
    labels: [
      isRefuted ? keyedPhrase('ruled-out') : state === undefined ? '' : keyedPhrase(state),
      keyedPhrase(conceptCodes(allergy['type']).includes('intolerance') ? 'intolerance' : 'allergy'),
    ],
    statement: isEmptyPhrase(substance) ? keyedPhrase('unnamed') : substance,
    qualifiers: [
      firstConceptCode(allergy['criticality']).toLowerCase() === 'high' ? keyedPhrase('high-risk') : '',
      verification === 'unconfirmed' || verification === 'presumed' ? keyedPhrase('unconfirmed') : '',
      isRefuted ? keyedPhrase('refuted') : '',
    ],
    value: reactions,
    time: onset ?? lastTime ?? recorded,
  };
};
