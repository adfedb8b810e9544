/** Planted words, and what the share form promises about each. This model shares no code with the product's filing. */
import { DAY_MS } from '#base';
import type { ShareValues } from '../../../../dashboard/app/pages/sharing/share-values.ts';

/** Where a person would expect a fact to be. */
export interface Place {
  readonly category: string;
  /** The fact's day, or the day of entry for a current one. Absent if it has no date. */
  readonly day?: string;
  /** A current allergy, medicine, condition, alert or directive. */
  readonly isCurrent?: boolean;
  /** A medicine that ended on `day`. A doctor's current entries are "what Key information lists, including stopped medicines". */
  readonly isEnded?: boolean;
  /** Stated only by a document, so that just a share for treatment with current entries must have it. */
  readonly isQuoted?: boolean;
  /** The form allows a share to open the fact from here, but does not promise it. */
  readonly isOptional?: boolean;
}

/** How long Key information lists a finished course. */
const ENDED_LISTED_MS = 92 * DAY_MS;

/** Words have only letters, so that a search keyword keeps them whole. */
export const wordsIn = (text: string): string[] => text.toLowerCase().match(/zq[a-z]+qz/g) ?? [];

export class Words {
  readonly places = new Map<string, readonly Place[]>();

  /** Returns a new word. No share may open one that has no place. */
  plant(name: string, ...places: Place[]): string {
    const word = `zq${name.toLowerCase().replaceAll(/[^a-z]/g, '')}qz`;
    if (this.places.has(word)) throw new Error(`${word} is planted twice`);
    this.places.set(word, places);
    return word;
  }

  /** The words that the colleague must be able to read. */
  promised(form: ShareValues, nowMs: number): string[] {
    return this.#where(
      (place) => covers(form, place, nowMs) && !place.isOptional && (!place.isQuoted || form.includeCurrent),
    );
  }

  /** The words that the colleague may be able to read. */
  allowed(form: ShareValues, nowMs: number): string[] {
    return this.#where((place) => covers(form, place, nowMs));
  }

  #where(isChosen: (place: Place) => boolean): string[] {
    return [...this.places].flatMap(([word, places]) => (places.some(isChosen) ? word : []));
  }
}

function covers(
  form: ShareValues,
  { category, day, isCurrent, isEnded, isQuoted }: Place,
  nowMs: number,
): boolean {
  if (!form.categories.includes(category) || (isQuoted && form.purpose !== 'TREAT')) return false;
  const isListed =
    isCurrent || (isEnded && form.purpose === 'TREAT' && nowMs - Date.parse(day!) < ENDED_LISTED_MS);
  if (isQuoted || (isListed && form.includeCurrent)) return true;
  if (day === undefined) return form.withUndated;
  return form.from <= day.slice(0, 7) && day.slice(0, 7) <= form.to;
}
