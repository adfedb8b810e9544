/** Tracks the patients currently on live wards, from ADT messages. */
import { DAY_MS } from '#base';
import { utf8 } from '#crypto';
import { objectsOf, type JsonObject } from '#client/clinical';
import type { PatientMessage } from '#client/clinical/hl7';
import type { InboxFile } from './inbox-file.ts';
import type { Place } from './skim.ts';

/**
 * How long a visit is remembered after its last event. Senders often do not report the end of an outpatient
 * visit.
 */
const KEPT_MS = { inpatient: 92 * DAY_MS, other: DAY_MS };

/** Events after which the patient is at the place in PV1-3. */
const MOVES = new Set(['A01', 'A02', 'A04', 'A06', 'A07', 'A12', 'A13', 'A17']);
const ADMISSIONS = new Set(['A01', 'A06']);
const REGISTRATIONS = new Set(['A04', 'A07']);
const ENDS = new Set(['A03', 'A11']);

export interface WardVisit {
  /** A keyed hash of the patient's number. */
  readonly id: string;
  /** The patient's declared numbers, names, date of birth and sex. */
  readonly patient: JsonObject;
  readonly place: Place;
  /** When the patient entered or left this ward. */
  readonly sinceMs: number;
  /** An ended visit is kept for a day, so that a late message does not bring it back. */
  readonly hasEnded: boolean;
  /** The sender's time of the last event that moved the patient. */
  readonly recordedMs: number;
  readonly expiresMs: number;
  /** Whether the visit is known only from repeated messages, which first came before its ward was live. */
  readonly isReplayed?: boolean;
  /** The visit that was still running when this one began. */
  readonly earlier?: Pick<WardVisit, 'place' | 'sinceMs' | 'expiresMs'> | undefined;
}

export class Visits {
  readonly #file: InboxFile;
  readonly #visitsMax: number;
  /** The visits, least recently changed first. */
  readonly #visits = new Map<string, WardVisit>();

  constructor(file: InboxFile, visitsMax: number) {
    this.#visitsMax = visitsMax;
    this.#file = file;
    file.exec('CREATE TABLE IF NOT EXISTS visits (id TEXT NOT NULL UNIQUE, box BLOB NOT NULL) STRICT');
    for (const { id, box } of file.all<{ id: string; box: Uint8Array }>(
      'SELECT * FROM visits ORDER BY rowid',
    )) {
      const content = file.unseal(`visit ${id}`, box);
      if (content) this.#visits.set(id, JSON.parse(new TextDecoder().decode(content)) as WardVisit);
    }
  }

  running(): WardVisit[] {
    return [...this.#visits.values()].filter(isRunning);
  }

  /** The active visit of the patient with these identifiers. */
  find(identifiers: readonly JsonObject[]): WardVisit | undefined {
    const visit = this.#stored(identifiers);
    return visit && isRunning(visit) ? visit : undefined;
  }

  /**
   * Applies an ADT message.
   * @param numbers the message's numbers from declared systems
   * @returns whether the message moved the patient to a live ward
   */
  // oxlint-disable-next-line complexity -- split `apply` before adding a branch
  apply(
    message: PatientMessage,
    numbers: readonly JsonObject[],
    stated: Place,
    { isLive, isRepeat }: { isLive: (ward: string) => boolean; isRepeat: boolean },
  ): boolean {
    const { event, recorded, priorIdentifiers } = message;
    const sentPlace = ADMISSIONS.has(event) ? { ...stated, isInpatient: stated.isInpatient ?? true } : stated;
    const [number] = numbers;
    if (number === undefined) return false;
    const [nowMs, recordedMs] = [Date.now(), Date.parse(recorded)];
    const [stored, duplicate] = [numbers, priorIdentifiers]
      .flatMap((some) => this.#stored(some) ?? [])
      .toSorted((a, b) => Number(isRunning(b)) - Number(isRunning(a)) || b.expiresMs - a.expiresMs);
    const isStay = stored !== undefined && isRunningStay(stored);
    const isOtherVisit = stored !== undefined && isAboutOtherVisit(stored, sentPlace, event);
    // The events of an outpatient visit do not show whether a stay has ended.
    const beginsStay =
      isOtherVisit && !stored?.place.isInpatient && MOVES.has(event) && sentPlace.isInpatient === true;
    if (isRepeat && !beginsStay && [stored, duplicate].some((one) => one && !one.isReplayed)) return false;
    // A message replaces only the numbers of its own systems.
    const unsent = objectsOf(stored?.patient['identifier']).filter(
      ({ system }) => ![...numbers, ...priorIdentifiers].some((one) => one['system'] === system),
    );
    const [id, identifier] = [this.#idOf(number), [...numbers, ...unsent]];
    const sent = { ...stored?.patient, ...message.patient, identifier };
    const isOutdated = stored !== undefined && !beginsStay && recordedMs < stored.recordedMs;
    const isCurrent = stored !== undefined && isRunning(stored) && !isOtherVisit && !isOutdated;
    // Some senders turn a visit into a stay with an update.
    const isMove =
      MOVES.has(event) || (event === 'A08' && isCurrent && !isStay && sentPlace.isInpatient === true);
    if (!isMove && !ENDS.has(event)) {
      // Apply a correction or a merge. From a late message, only the numbers of a merge are used.
      const patient = isOutdated ? { ...stored.patient, identifier } : sent;
      if (duplicate) this.#delete(duplicate.id);
      if (stored === undefined) return false;
      const { visit } = stored.place.visit === sentPlace.priorVisit ? sentPlace : stored.place;
      this.#put({ ...stored, id, patient, place: { ...stored.place, visit }, isReplayed: isRepeat }, stored);
      return false;
    }
    const continues = stored !== undefined && !isOtherVisit && (isRunning(stored) || event === 'A13');
    const place = continues ? updatedPlace(stored.place, sentPlace) : sentPlace;
    const arrives = isMove && isLive(place.ward);
    if (isOtherVisit && !arrives && stored?.earlier?.place.visit === place.visit)
      this.#put({ ...stored, earlier: undefined }, stored);
    if (isOutdated || (stored === undefined && !isLive(place.ward))) return false;
    if (isOtherVisit && (!arrives || (isStay && !place.isInpatient))) return false;
    const staysOnWard = arrives && stored?.hasEnded === false && stored.place.ward === place.ward;
    // The admission before a transfer is unknown if its ward is not live.
    const isInpatient = place.isInpatient ?? (arrives && !REGISTRATIONS.has(event) ? true : undefined);
    const keptMs = arrives && isInpatient ? KEPT_MS.inpatient : KEPT_MS.other;
    const sinceMs = staysOnWard ? stored.sinceMs : nowMs;
    const visit = {
      id,
      patient: sent,
      place: { ...place, isInpatient },
      sinceMs,
      hasEnded: !arrives,
      recordedMs,
    };
    const earlier = earlierVisit(stored, isOtherVisit);
    // A patient who is discharged from a stay has left, even if no message ended her earlier visit.
    const resumed = earlier && (event === 'A11' || !isStay) ? { ...earlier, hasEnded: false } : {};
    const overlap = arrives ? { earlier } : resumed;
    this.#put({ ...visit, expiresMs: nowMs + keptMs, isReplayed: isRepeat, ...overlap }, stored);
    return arrives;
  }

  forget(patient: JsonObject): void {
    const visit = this.#stored(objectsOf(patient['identifier']));
    if (visit) this.#delete(visit.id);
  }

  expire(): void {
    const expired = [...this.#visits.values()].filter(({ expiresMs }) => expiresMs <= Date.now());
    this.#file.unsynced(() => {
      for (const { id } of expired) this.#delete(id);
    });
  }

  #stored(identifiers: readonly JsonObject[]): WardVisit | undefined {
    if (this.#visits.size === 0 || identifiers.length === 0) return undefined;
    return (
      identifiers.flatMap((one) => this.#visits.get(this.#idOf(one)) ?? [])[0] ??
      [...this.#visits.values()].find(({ patient }) =>
        numbersAgree(objectsOf(patient['identifier']), identifiers),
      )
    );
  }

  #idOf({ system, value }: JsonObject): string {
    return this.#file.blind(JSON.stringify(['visit', system, value]));
  }

  #put(visit: WardVisit, replaced: WardVisit | undefined): void {
    if (replaced) this.#delete(replaced.id);
    const box = this.#file.seal(`visit ${visit.id}`, utf8(JSON.stringify(visit)));
    this.#file.run('INSERT OR REPLACE INTO visits VALUES (?, ?)', visit.id, box);
    this.#visits.set(visit.id, visit);
    if (this.#visits.size <= this.#visitsMax) return;
    const all = [...this.#visits.values()];
    const evicted =
      all.find((one) => !isRunning(one)) ??
      all.find((one) => one !== visit && !one.place.isInpatient) ??
      all[0];
    if (evicted) this.#delete(evicted.id);
  }

  #delete(id: string): void {
    this.#file.erase('DELETE FROM visits WHERE id = ?', id);
    this.#visits.delete(id);
  }
}

/** Whether a number is shared and none differs. A placeholder for a national number may be shared by many. */
function numbersAgree(stored: readonly JsonObject[], sent: readonly JsonObject[]): boolean {
  const isSent = ({ system, value }: JsonObject): boolean =>
    sent.some((one) => one['value'] === value && one['system'] === system);
  return (
    stored.some(isSent) &&
    stored.every((one) => isSent(one) || !sent.some(({ system }) => system === one['system']))
  );
}

/** An inpatient can have an outpatient visit elsewhere without leaving the ward. */
function isAboutOtherVisit(stored: WardVisit, sent: Place, event: string): boolean {
  const { visit, ward } = stored.place;
  if (visit !== '' && sent.visit !== '') return visit !== sent.visit && visit !== sent.priorVisit;
  if (!isRunningStay(stored) || event === 'A07' || (event !== 'A04' && sent.ward === ward)) return false;
  return sent.isInpatient === undefined
    ? sent.ward !== '' && (event === 'A04' || ENDS.has(event))
    : !sent.isInpatient;
}

function earlierVisit(stored: WardVisit | undefined, isOtherVisit: boolean): WardVisit['earlier'] {
  if (stored === undefined || !isRunning(stored)) return undefined;
  const { place, sinceMs, expiresMs, earlier } = stored;
  if (isOtherVisit) return { place, sinceMs, expiresMs };
  return earlier && earlier.expiresMs > Date.now() ? earlier : undefined;
}

/** An empty ward or class changes nothing. */
const updatedPlace = (stored: Place, sent: Place): Place => ({
  ...(sent.ward === '' ? stored : sent),
  visit: sent.visit,
  isInpatient: sent.isInpatient ?? stored.isInpatient,
});

const isRunningStay = (visit: WardVisit): boolean => isRunning(visit) && visit.place.isInpatient === true;

const isRunning = ({ hasEnded, expiresMs }: WardVisit): boolean => !hasEnded && expiresMs > Date.now();
