/** Phrases for an entry's authors and for its latest change. */
import { changeOf } from '../identity/clinical-change.ts';
import { authorshipOf, type Authorship } from '../identity/authorship.ts';
import { isNotAtSource } from '../identity/not-at-source.ts';
import type { JsonObject } from '../resource.ts';
import { joinPhrases, keyedPhrase, uniquePhrases, type Phrase } from '../wording/phrase.ts';
import { mayBeOtherPatient } from '../identity/undone-merge.ts';

/** One author of a line. The name is filled in only if the reader may open the author's profile. */
export interface LineAuthor extends Pick<Authorship, 'kind' | 'writer' | 'isImported'> {
  readonly name?: string;
}

/** The distinct authors of some entries. `writer` is empty if only the author's kind is known. */
export function authorsOf(entries: readonly { readonly resource: unknown }[]): LineAuthor[] {
  const authors = entries
    .flatMap(({ resource }) => authorshipOf(resource) ?? [])
    .map((one) => (one.repeats ? { ...one, kind: one.repeats, writer: '' } : one));
  const distinct = new Map(authors.map((one) => [`${one.writer || one.kind} ${one.isImported}`, one]));
  return [...distinct.values()].map(({ kind, writer, isImported }) => ({ kind, writer, isImported }));
}

/** Names an author, e.g. `Elena Petrova (doctor)`, `a doctor` or `the patient`. */
export const authorNamePhrase = ({ kind, name = '' }: Pick<LineAuthor, 'kind' | 'name'>): Phrase =>
  name === '' || kind === 'patient' || kind === 'device'
    ? keyedPhrase(`author.${kind}`)
    : keyedPhrase(`author.named-${kind}`, { name });

/**
 * Describes the authors, e.g. `stated by a doctor, imported by the patient`. Returns '' if there are none.
 */
export const authorsPhrase = (authors: readonly LineAuthor[] = []): Phrase =>
  joinPhrases(
    uniquePhrases(
      authors.map((one) =>
        keyedPhrase(one.isImported ? 'imported-by' : 'stated-by', { who: authorNamePhrase(one) }),
      ),
    ),
  );

/** Warns about the copy of a merge that was undone. Returns '' for any other entry. */
export const otherPatientPhrase = (resource: unknown): Phrase =>
  mayBeOtherPatient(resource) ? keyedPhrase('other-patient') : '';

export const notAtSourcePhrase = (resource: JsonObject): Phrase =>
  isNotAtSource(resource) ? keyedPhrase('not-at-source') : '';

/** Names who copied or refiled an entry, e.g. `refiled by the patient`. Returns '' if its author's own record was read. */
export function refilingPhrase(resource: JsonObject): Phrase {
  const { copiedBy, refiledBy } = authorshipOf(resource) ?? {};
  const copied = copiedBy ? keyedPhrase('copied-by', { who: authorNamePhrase({ kind: copiedBy }) }) : '';
  const warned = mayBeOtherPatient(resource) ? joinPhrases([otherPatientPhrase(resource), copied]) : copied;
  if (refiledBy === undefined) return warned;
  return joinPhrases([warned, keyedPhrase('refiled-by', { who: authorNamePhrase({ kind: refiledBy }) })]);
}

/**
 * Describes the latest change, e.g. `dose changed on 29-Dec-2026 (drowsy), before: 2 at night`. A stop is
 * shown in the entry's status and period instead.
 */
export function changePhrase(resource: JsonObject): Phrase {
  const change = changeOf(resource);
  if (change === undefined || change.action === 'stop') return '';
  const { action, date, reason, formerDose } = change;
  return joinPhrases([
    [keyedPhrase(`changed.${action}`, { date: dayOf(date) }), reason ? [' (', reason, ')'] : ''],
    formerDose ? keyedPhrase('former-dose', { dose: formerDose }) : '',
  ]);
}

/** The day of a FHIR date or instant. */
export const dayOf = (written: string): Phrase =>
  written.includes('T') ? { date: written.slice(0, 10), instant: written } : { date: written };
