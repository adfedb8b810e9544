import { objectsOf } from '../../resource.ts';
import type { JsonObject } from '../../resource.ts';
import { codeOf, codesOf, nameOf, namesOf } from '../datatypes/codeable-concept.ts';
import { absenceOf } from '../summary/absence.ts';
import { recorded } from './condition.ts';
import { timeAt } from '../datatypes/element.ts';
import { isEmpty, joined, say } from '../phrase.ts';
import type { Phrase } from '../phrase.ts';
import type { TypeRule } from './rule.ts';

const SEVERITY = ['mild', 'moderate', 'severe'];
const severityOf = (reaction: JsonObject): number => SEVERITY.indexOf(codeOf(reaction['severity']));
const DEADLY = /anaphyla|shock|schock|choc|angio.?(o?)edem|quincke|stevens|lyell|epidermal necrolysis/i;

/** The reactions, the worst first: who reads one alone must read that one. */
export function reactionsOf(allergy: JsonObject, language: string): Phrase[] {
  return objectsOf(allergy['reaction'])
    .map((reaction) => {
      const severity = severityOf(reaction);
      const names = joined(namesOf(reaction['manifestation'], language));
      const rank =
        severity + (DEADLY.test(JSON.stringify(reaction['manifestation'] ?? '')) ? SEVERITY.length : 0);
      const word = SEVERITY[severity];
      return { rank, text: joined([names, word === undefined ? '' : say(word as 'mild')], ', ') };
    })
    .toSorted((a, b) => b.rank - a.rank)
    .map(({ text }) => text)
    .filter((text) => !isEmpty(text));
}

/** How dangerous the next contact may be: for the order in a banner. */
export function dangerOf(allergy: JsonObject): number {
  const criticality = codeOf(allergy['criticality']).toLowerCase();
  const worst = Math.max(-1, ...objectsOf(allergy['reaction']).map(severityOf));
  const isDeadly = DEADLY.test(JSON.stringify(allergy['reaction'] ?? ''));
  return (criticality === 'high' ? 8 : criticality === 'low' ? 0 : 2) + (isDeadly ? 4 : 0) + worst + 1;
}

/** To what: the code, else the substance that a reaction names. */
export function substanceOf(allergy: JsonObject, language: string): Phrase {
  const name = nameOf(allergy['code'], language);
  if (!isEmpty(name)) return name;
  const substances = objectsOf(allergy['reaction']).flatMap(({ substance }) => namesOf(substance, language));
  return joined([...new Set(substances)]);
}

const STATES: Readonly<Record<string, 'resolved' | 'inactive'>> = {
  resolved: 'resolved',
  inactive: 'inactive',
};

export const allergyRule: TypeRule = (allergy, { language }) => {
  const absence = absenceOf(allergy);
  if (absence !== undefined)
    return {
      kind: 'allergy',
      standing: 'excluded',
      statement: absence.text,
      time: recorded(timeAt(allergy, ['recordedDate'], language)),
    };
  const verification = codeOf(allergy['verificationStatus']).toLowerCase();
  const state = STATES[codeOf(allergy['clinicalStatus']).toLowerCase()];
  const isRefuted = verification === 'refuted';
  const substance = substanceOf(allergy, language);
  const reactions = joined(reactionsOf(allergy, language), '; ');
  const onset = timeAt(allergy, ['onset'], language);
  const lastTime = timeAt(allergy, ['lastOccurrence'], language);
  return {
    kind: 'allergy',
    standing: isRefuted ? 'excluded' : state === undefined ? 'current' : 'ended',
    labels: [
      isRefuted ? say('ruled-out') : state === undefined ? '' : say(state),
      say(codesOf(allergy['type']).includes('intolerance') ? 'intolerance' : 'allergy'),
    ],
    statement: isEmpty(substance) ? say('unnamed') : substance,
    qualifiers: [
      codeOf(allergy['criticality']).toLowerCase() === 'high' ? say('high-risk') : '',
      verification === 'unconfirmed' || verification === 'presumed' ? say('unconfirmed') : '',
      isRefuted ? say('refuted') : '',
    ],
    value: reactions,
    time: onset ?? lastTime ?? recorded(timeAt(allergy, ['recordedDate'], language)),
  };
};
