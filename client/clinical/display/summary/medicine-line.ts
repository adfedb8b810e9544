/** A medicine's line in the parts that a page sets apart. The former dose and its reason are left to the entry's page. */
import { changeOf } from '../../identity/clinical-change.ts';
import { joinPhrases, keyedPhrase, withoutFirstPhrase, type Phrase } from '../../wording/phrase.ts';
import { changePhrase, dayOf } from '../authorship.ts';
import { dayPhrase, type Entry, type MedicineLine } from './entry.ts';

/** An entry's notes, with only the date of a change of dose. */
export function briefNotePhrase({ resource, display }: Entry): Phrase {
  const change = changeOf(resource);
  if (change?.action !== 'dose') return display.note;
  const changed = keyedPhrase('changed.dose', { date: dayOf(change.date) });
  return joinPhrases([withoutFirstPhrase(display.note, changePhrase(resource)), changed], '; ');
}

/** The line of a patient's correction. One that ends the medicine has no dose to emphasise. */
export const correctedMedicineLine = (entry: Entry): MedicineLine | undefined =>
  entry.display.standing === 'current'
    ? {
        dose: entry.display.value,
        details: joinPhrases([briefNotePhrase(entry), dayPhrase(entry)]),
        warning: '',
      }
    : undefined;
