/** Tracks the patients currently on live wards, from ADT messages. */
import { utf8 } from '#crypto';
import { objectsOf, textOf, type JsonObject } from '#client/clinical';
import type { PatientMessage } from '#client/clinical/hl7';
import type { InboxFile } from './inbox-file.ts';
import type { Place } from './skim.ts';
import { actionFor, afterArrival, afterDeparture, isRunning, relateEvent } from './visit-events.ts';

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
  apply(
    message: PatientMessage,
    numbers: readonly JsonObject[],
    stated: Place,
    { isLive, isRepeat }: { isLive: (ward: string) => boolean; isRepeat: boolean },
  ): boolean {
    const { priorIdentifiers } = message;
    const [number] = numbers;
    if (number === undefined) return false;
    const known = [numbers, priorIdentifiers]
      .flatMap((some) => this.#stored(some) ?? [])
      .toSorted((a, b) => Number(isRunning(b)) - Number(isRunning(a)) || b.expiresMs - a.expiresMs);
    const [stored, duplicate] = known;
    const wasApplied = isRepeat && known.some(({ isReplayed }) => !isReplayed);
    const recordedMs = Date.parse(message.recorded);
    const dischargedMs = Date.parse(textOf(message.visit?.elements['end']) ?? '');
    const sent = { code: message.event, place: stated, recordedMs, dischargedMs, wasApplied };
    const event = relateEvent(sent, stored, isLive);
    const identifier = [...numbers, ...unsentNumbers(stored, [...numbers, ...priorIdentifiers])];
    // From a late message, only the numbers of a merge are used.
    const patient = { ...stored?.patient, ...(!event.isOutdated && message.patient), identifier };
    const id = this.#idOf(number);
    const action = actionFor(event);
    switch (action) {
      case 'amend':
        if (duplicate) this.#delete(duplicate.id);
        if (stored)
          this.#put(
            { ...stored, id, patient, place: renumbered(stored.place, stated), isReplayed: isRepeat },
            stored,
          );
        break;
      case 'drop-earlier':
        if (stored) this.#put({ ...stored, earlier: undefined }, stored);
        break;
      case 'arrive': {
        const { earlier, ...state } = afterArrival(event, Date.now());
        this.#put({ id, patient, ...state, isReplayed: isRepeat, earlier }, stored);
        break;
      }
      case 'leave':
        this.#put({ id, patient, ...afterDeparture(event, Date.now()), isReplayed: isRepeat }, stored);
        break;
      case 'ignore':
        break;
    }
    return action === 'arrive';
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

/** The stored numbers that a message leaves alone. It replaces only those of its own systems. */
const unsentNumbers = (stored: WardVisit | undefined, sent: readonly JsonObject[]): JsonObject[] =>
  objectsOf(stored?.patient['identifier']).filter(
    ({ system }) => !sent.some((one) => one['system'] === system),
  );

const renumbered = (stored: Place, sent: Place): Place =>
  stored.visit === sent.priorVisit ? { ...stored, visit: sent.visit } : stored;
