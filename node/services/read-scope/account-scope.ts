/**
 * What one patient, device or suspended account may read. Nothing is stored: a node that catches up by snapshot
 * executes no transactions, so an index of owners would have gaps. The scope recognises entries by their values, and
 * derives the other keys only after a miss, at most once for each block.
 */
import { BoundedSet, MINUTE_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import {
  readCount,
  readPerson,
  readTeam,
  STATE,
  survivorsOf,
  type Get,
  type Person,
} from '#consensus/ledger';
import { directoryListKeys } from '../../api/index.ts';
import type { Clock } from '../../runtime/clock.ts';
import { circleOf, formerSurvivorsOf, isDuplicateOf, isProfessional, itemsOf } from './circle.ts';
import { idsIn, recognise, type Recognised } from './recognise.ts';
import { loggedPairKeys, RELATIONS, subjectKeys, type Derivation, type Relation } from './subject-keys.ts';
import { WorkMeter } from './work-meter.ts';

type Id = Uint8Array;

/** A scope forgets what it has derived when it reaches this size. A patient's has a few hundred keys. */
export const SCOPE_KEYS_MAX = 250_000;
/** A circle up to this size is read again after each block, so that a link ends at once. A larger one waits for a miss or for this age. */
const SMALL_CIRCLE_MAX = 64;
const CIRCLE_AGE_MS_MAX = MINUTE_MS;
/** Audit lines are read in order, so finding one admits this many on each side. */
const AUDIT_WINDOW = 128;
/** The bytes of a block that cost as much to search as one lookup. */
const BYTES_PER_LOOKUP = 256;

export interface ScopedLedger {
  readonly get: Get;
  head(): { readonly height: number; readonly timeMs: number };
}

interface Subject {
  readonly id: Id;
  readonly relation: Relation;
  /** The heights at which its first keys and all its keys were derived; see `subjectKeys`. */
  firstAt: number;
  wholeAt: number;
  /** The height at which its audit log was last followed, and that log's length; see `loggedPairKeys`. */
  log: { readonly height: number; readonly lines: number };
}

export class AccountScope {
  readonly #account: Person;
  readonly #ledger: ScopedLedger;
  readonly #meter: WorkMeter;
  readonly #get: Get;
  #circle = new Map<string, Id>();
  /** The records into which those of the circle are merged. */
  #survivors = new Map<string, Id>();
  #circleAt = -1;
  #circleAtMs = 0;
  #subjects = new Map<string, Subject>();
  /** The derived keys that are present, in hex. Absent keys need no permission. */
  #keys = new Set<string>();
  #auditKeys = new BoundedSet<string>(8 * AUDIT_WINDOW);

  constructor(account: Person, ledger: ScopedLedger, clock: Clock) {
    this.#account = account;
    this.#ledger = ledger;
    this.#meter = new WorkMeter(ledger.get, clock);
    this.#get = this.#meter.get;
  }

  /** The number of keys and ids in memory. */
  get size(): number {
    return this.#keys.size + this.#auditKeys.size + this.#subjects.size + this.#circle.size;
  }

  /** Clients prove that new ids are unused, which no node can derive, so every absent key may be read. */
  async mayReadKeys(names: readonly string[], signal: AbortSignal): Promise<boolean> {
    const isPresent = (name: string): boolean => this.#ledger.get(fromHex(name)) !== undefined;
    await this.#begin(signal);
    if (names.every((name) => this.#keys.has(name))) return true;
    let unchecked = names;
    // An absent key may be written during a pause, and is then checked too.
    for (
      let present = unchecked.filter(isPresent);
      present.length > 0;
      present = unchecked.filter(isPresent)
    ) {
      if (!(await this.#mayReadEntries(present, signal))) return false;
      const checked = new Set(present);
      unchecked = unchecked.filter((name) => !checked.has(name));
    }
    return true;
  }

  async mayReadLogs(patients: readonly string[], signal: AbortSignal): Promise<boolean> {
    await this.#begin(signal);
    return await this.#withCurrentCircle(signal, () => patients.every((name) => this.#circle.has(name)));
  }

  /** @param lists the directory's lists, of which only the circle's events may be read here */
  async mayReadEvents(lists: readonly string[], signal: AbortSignal): Promise<boolean> {
    await this.#begin(signal);
    return await this.#withCurrentCircle(signal, () => {
      this.#meter.charge(this.#circle.size);
      const own = new Set([...this.#circle.values()].map((id) => toHex(directoryListKeys.acts(id))));
      return lists.every((list) => own.has(list));
    });
  }

  /** Whether a block names somebody of the circle, or has added a line to her audit log. */
  async isConcernedBy(block: Uint8Array, height: number, signal: AbortSignal): Promise<boolean> {
    await this.#begin(signal);
    this.#meter.charge(block.length / BYTES_PER_LOOKUP);
    return await this.#withCurrentCircle(signal, async () => {
      if ([...idsIn(block)].some(this.#isInCircle)) return true;
      for (const id of this.#circle.values()) {
        if (STATE.audit.read(this.#get, id, this.#firstLineFrom(id, height))?.height === height) return true;
        await this.#meter.pace(signal);
      }
      return false;
    });
  }

  readonly #isInCircle = (id: Id): boolean => this.#circle.has(toHex(id));

  /** Whether a record is in the circle, or on the other side of a merge with it. */
  readonly #isKnownPatient = (id: Id): boolean =>
    (this.#subjects.get(toHex(id))?.relation ?? 'acquaintance') !== 'acquaintance';

  async #begin(signal: AbortSignal): Promise<void> {
    await this.#meter.pace(signal);
    const isOld = this.#ledger.head().timeMs - this.#circleAtMs >= CIRCLE_AGE_MS_MAX;
    if (isOld || this.#circle.size <= SMALL_CIRCLE_MAX) await this.#readCircle(signal);
  }

  async #withCurrentCircle(signal: AbortSignal, test: () => boolean | Promise<boolean>): Promise<boolean> {
    const testedAt = this.#circleAt;
    if (await test()) return true;
    await this.#readCircle(signal);
    return this.#circleAt !== testedAt && (await test());
  }

  async #readCircle(signal: AbortSignal): Promise<void> {
    const { height, timeMs } = this.#ledger.head();
    if (this.#circleAt === height) return;
    const circle = new Map<string, Id>();
    const survivors = new Map<string, Id>();
    const add = (id: Id): void => {
      circle.set(toHex(id), id);
      for (const survivor of survivorsOf(this.#get, id)) survivors.set(toHex(survivor), survivor);
    };
    for (const id of circleOf(this.#get, this.#account, timeMs)) {
      add(id);
      await this.#meter.pace(signal);
    }
    if (this.#circleAt > height) return;
    // Keep the duplicates that `#relateMerged` has found, while they are merged.
    for (const [name, id] of this.#circle)
      if (!circle.has(name) && isDuplicateOf(this.#get, id, (one) => circle.has(toHex(one)))) add(id);
    const hasLostLink =
      [...this.#circle.keys()].some((name) => !circle.has(name)) ||
      [...this.#survivors.keys()].some((name) => !survivors.has(name));
    this.#circle = circle;
    this.#survivors = survivors;
    this.#circleAt = height;
    this.#circleAtMs = timeMs;
    if (hasLostLink) this.#forget();
    else this.#relateCircle();
  }

  #forget(): void {
    this.#keys = new Set();
    this.#auditKeys.clear();
    this.#subjects = new Map();
    this.#relateCircle();
  }

  #relateCircle(): void {
    for (const id of this.#circle.values()) this.#relate(id, 'circle');
    for (const id of this.#survivors.values()) this.#relate(id, 'survivor');
  }

  #relate(id: Id, relation: Relation): Subject {
    const known = this.#subjects.get(toHex(id));
    if (known && RELATIONS.indexOf(known.relation) >= RELATIONS.indexOf(relation)) return known;
    const subject = { id, relation, firstAt: -1, wholeAt: -1, log: { height: -1, lines: 0 } };
    this.#subjects.set(toHex(id), subject);
    return subject;
  }

  /** Whether a person's identity may be read: a professional's, or that of a device or guardian of a known patient. */
  #isAcquaintance(person: Person): boolean {
    if (isProfessional(person)) return true;
    return person.owner
      ? this.#isKnownPatient(person.owner)
      : [...itemsOf(this.#get, 'wards-of', person.id)].some(this.#isKnownPatient);
  }

  async #mayReadEntries(names: readonly string[], signal: AbortSignal): Promise<boolean> {
    const { height } = this.#ledger.head();
    const unknown = new Map<string, Recognised | undefined>();
    /** The subjects that the request itself names, which are the likeliest owners of its other keys. */
    const named = new Set<Subject>();
    const admit = async (): Promise<boolean> => {
      for (const [name, found] of unknown) {
        if ((found && (await this.#admits(name, found, named, signal))) || this.#keys.has(name))
          unknown.delete(name);
        await this.#meter.pace(signal);
      }
      return unknown.size === 0;
    };
    for (const name of names) {
      const key = fromHex(name);
      const value = this.#get(key);
      if (value !== undefined) unknown.set(name, recognise(this.#get, key, value));
    }
    const derive = (subjects: () => Iterable<Subject>): Promise<boolean> =>
      this.#deriveUntilFound(unknown, subjects, height, signal);
    // The steps grow in cost. Each may find a link that lets an earlier one admit more.
    if ((await admit()) || (await derive(() => named))) return true;
    await this.#readCircle(signal);
    if ((await admit()) || (await derive(() => this.#subjects.values()))) return true;
    await this.#relateMerged(unknown.values(), signal);
    if ((await admit()) || (await derive(() => this.#subjects.values()))) return true;
    return await this.#deriveFromLogs(unknown, signal);
  }

  async #admits(name: string, found: Recognised, named: Set<Subject>, signal: AbortSignal): Promise<boolean> {
    switch (found.kind) {
      case 'nameless':
        return true;
      case 'patients':
        return found.ids.some(this.#isInCircle);
      case 'record':
        return this.#isKnownPatient(found.patient);
      case 'team':
        named.add(this.#relate(found.id, 'acquaintance'));
        return true;
      case 'person':
        if (!this.#subjects.has(toHex(found.person.id)) && !this.#isAcquaintance(found.person)) return false;
        named.add(this.#relate(found.person.id, 'acquaintance'));
        return true;
      case 'audit':
        return this.#auditKeys.has(name) || (await this.#findAuditLine(name, found.height, signal));
    }
  }

  /** Derives the subjects that have not been derived since `height`, and removes what it finds from `unknown`. */
  async #deriveUntilFound(
    unknown: Map<string, unknown>,
    subjects: () => Iterable<Subject>,
    height: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const isFound = (): boolean => {
      for (const name of unknown.keys()) if (this.#keys.has(name)) unknown.delete(name);
      return unknown.size === 0;
    };
    for (const isWhole of [false, true])
      for (const subject of subjects()) {
        if ((isWhole ? subject.wholeAt : subject.firstAt) >= height) continue;
        if (isFound()) return true;
        const derivedAt = this.#ledger.head().height;
        await this.#derive(subject, unknown, signal, (derivation) =>
          subjectKeys(derivation, subject.id, subject.relation, isWhole),
        );
        subject.firstAt = derivedAt;
        if (isWhole || subject.relation === 'acquaintance') subject.wholeAt = derivedAt;
      }
    return isFound();
  }

  /** Derives the keys that only the circle's audit logs lead to. No such entry shows by its value whose it is. */
  async #deriveFromLogs(unknown: Map<string, Recognised | undefined>, signal: AbortSignal): Promise<boolean> {
    if ([...unknown.values()].some(Boolean)) return false;
    for (const id of this.#circle.values()) {
      const subject = this.#subjects.get(toHex(id));
      const { height } = this.#ledger.head();
      if (subject?.relation !== 'circle' || subject.log.height >= height) continue;
      const lines = readCount(this.#get, 'audit', id);
      await this.#derive(subject, unknown, signal, (derivation) =>
        loggedPairKeys(derivation, id, subject.log.lines, lines),
      );
      subject.log = { height, lines };
      await this.#meter.pace(signal);
      if (unknown.size === 0) return true;
    }
    // Another request may have derived them meanwhile.
    return [...unknown.keys()].every((name) => this.#keys.has(name));
  }

  async #derive(
    subject: Subject,
    unknown: Map<string, unknown>,
    signal: AbortSignal,
    keysOf: (derivation: Derivation) => Iterable<Uint8Array | null>,
  ): Promise<void> {
    const { timeMs } = this.#ledger.head();
    const derivation: Derivation = {
      get: this.#get,
      account: this.#account,
      timeMs,
      meet: (id) => {
        if (this.#subjects.has(toHex(id))) return;
        const person = readPerson(this.#get, id);
        if (person ? this.#isAcquaintance(person) : readTeam(this.#get, id)) this.#relate(id, 'acquaintance');
      },
    };
    const found: string[] = [];
    for (const key of keysOf(derivation)) {
      if (key && this.#get(key) !== undefined) found.push(toHex(key));
      await this.#meter.pace(signal);
    }
    for (const name of found) unknown.delete(name);
    if (this.size + found.length > SCOPE_KEYS_MAX) this.#forget();
    // The scope may have forgotten this subject meanwhile, perhaps because its link has ended.
    if (this.#subjects.get(toHex(subject.id)) !== subject) return;
    for (const name of found) this.#keys.add(name);
  }

  /** Looks for the links that lead only from a duplicate to its survivor. */
  async #relateMerged(entries: Iterable<Recognised | undefined>, signal: AbortSignal): Promise<void> {
    const patients = new Map<string, Id>();
    for (const found of entries) {
      const id = found?.kind === 'person' ? found.person.id : found?.kind === 'record' ? found.patient : null;
      if (id) patients.set(toHex(id), id);
    }
    for (const [name, id] of patients) {
      if (isDuplicateOf(this.#get, id, this.#isInCircle)) {
        this.#circle.set(name, id);
        this.#relate(id, 'circle');
      } else if (await this.#wasMergedIntoCircle(id, signal)) this.#relate(id, 'former-duplicate');
    }
  }

  async #wasMergedIntoCircle(id: Id, signal: AbortSignal): Promise<boolean> {
    for (const survivor of formerSurvivorsOf(this.#get, id)) {
      if (survivor && this.#isInCircle(survivor)) return true;
      await this.#meter.pace(signal);
    }
    return false;
  }

  async #findAuditLine(name: string, height: number, signal: AbortSignal): Promise<boolean> {
    for (const id of this.#circle.values()) {
      const end = this.#firstLineFrom(id, height + 1);
      for (let at = this.#firstLineFrom(id, height); at < end; at += 1) {
        this.#meter.charge(1);
        if (toHex(STATE.audit.key(id, at)) !== name) continue;
        const last = Math.min(at + AUDIT_WINDOW, readCount(this.#get, 'audit', id) - 1);
        for (let near = Math.max(0, at - AUDIT_WINDOW); near <= last; near += 1) {
          this.#meter.charge(1);
          this.#auditKeys.add(toHex(STATE.audit.key(id, near)));
        }
        return true;
      }
      await this.#meter.pace(signal);
    }
    return false;
  }

  /** The position of a patient's first audit line at or above a height, or the length of her log. */
  #firstLineFrom(patient: Id, height: number): number {
    let low = 0;
    let high = readCount(this.#get, 'audit', patient);
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((STATE.audit.read(this.#get, patient, middle)?.height ?? Infinity) < height) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
