import type { DisplayMessageKey } from '../english.ts';
import { absencePhrase, type KeyInformationGroup, type KeyInformationSectionId } from './key-information.ts';
import { headPhrase, timePhrase, valuePhrase } from '../line.ts';
import { isEmptyPhrase, joinPhrases, keyedPhrase, type Phrase } from '../phrase.ts';
import type { ResourceDisplay } from '../types.ts';

/** Words that say what a section says already. */
const OF_SECTION: ReadonlySet<DisplayMessageKey> = new Set([
  'allergy',
  'prescribed',
  'family',
  'alert',
  'directive',
]);
/** What must not seem to be of today when nobody said when it was. */
const DATED: ReadonlySet<KeyInformationSectionId> = new Set(['conditions', 'procedures']);

/** `A+`, `Blood group 0 Rh(D) negative`: says by itself what it is. */
const BLOOD_GROUP = /^(blood )?(group |type )?(A|B|AB|O|0)\s?([+−-]|$|\s*\(?(rh|pos|neg))/i;

/** `2026-11-22`: what holds for years needs no hour. */
const DAY = 10;

function itemPhrase(reading: ResourceDisplay, section: KeyInformationSectionId): Phrase {
  if (section === 'blood-group' && typeof reading.value === 'string' && BLOOD_GROUP.test(reading.value))
    return joinPhrases([reading.value, timePhrase(reading.time, DAY)]);
  const labels = reading.labels.filter(
    (label) => !(typeof label === 'object' && 'word' in label && OF_SECTION.has(label.word)),
  );
  const value = valuePhrase(reading);
  const time = timePhrase(reading.time, DAY);
  return joinPhrases([
    joinPhrases([headPhrase({ ...reading, labels }), value], ': '),
    isEmptyPhrase(time) && DATED.has(section) ? keyedPhrase('no-date') : time,
  ]);
}

/** The lines of one section of the key information; one at least. */
export function keyInformationPhrases(holding: KeyInformationGroup): Phrase[] {
  const { section, items, unread } = holding;
  return [
    ...items.map(({ reading }) => itemPhrase(reading, section)),
    unread === 0 ? absencePhrase(holding) : keyedPhrase('unread', { count: unread }),
  ].filter((phrase) => !isEmptyPhrase(phrase));
}
