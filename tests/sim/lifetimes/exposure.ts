/**
 * The half of the reference model that tracks which entries a person might decrypt using every key that they
 * have ever held.
 *
 * Anybody who receives a secret can always read its generation and all earlier ones (CARE-TEAMS.md), so for
 * each scope the exposure is all entries up to some number. When access ends, that number is fixed by the
 * next write from somebody with the full scope. Until then, devices and summary teams keep writing under the
 * old keys (docs/security/CARE.md).
 */
import type { Scope } from './model.ts';

interface Reach {
  /** The number of the last entry that the holder may open. */
  last: number;
  /** Set once access has ended. Writes from this day on must use keys that the holder does not have. */
  due?: number | undefined;
}

const SCOPES = ['full', 'summary'] as const;

export class Exposure {
  /**
   * The entries that each holder may open. A holder is a person with one particular set of personal keys,
   * because a thief may have that person's former keys.
   */
  #reach = new Map<string, Record<Scope, Reach>>();
  #keyChanges = new Map<string, number>();

  clone(): Exposure {
    const copy = new Exposure();
    [copy.#reach, copy.#keyChanges] = structuredClone([this.#reach, this.#keyChanges]);
    return copy;
  }

  holderOf(name: string): string {
    return `${name} with keys ${(this.#keyChanges.get(name) ?? 0) + 1}`;
  }

  mayOpen(holder: string, scope: Scope, entryNumber: number): boolean {
    return entryNumber <= (this.#reach.get(holder)?.[scope].last ?? 0);
  }

  /** Records a person's current scope. Access that has just ended must be cut off by the given day. */
  follow(name: string, present: Scope | undefined, due: number): void {
    for (const scope of SCOPES) {
      const reach = this.#of(name)[scope];
      if (present === 'full' || present === scope) Object.assign(reach, { last: Infinity, due: undefined });
      else if (reach.last === Infinity) reach.due ??= due;
    }
  }

  /** Removes the grace period for access that has ended. */
  hasten(name: string, today: number): void {
    for (const reach of Object.values(this.#of(name))) if (reach.last === Infinity) reach.due = today;
  }

  changeKeys(name: string, today: number): void {
    const kept = structuredClone(this.#of(name));
    this.hasten(name, today);
    this.#keyChanges.set(name, (this.#keyChanges.get(name) ?? 0) + 1);
    this.#reach.set(this.holderOf(name), kept);
  }

  renew(today: number, lastEntry: number): void {
    for (const reach of [...this.#reach.values()].flatMap((both) => Object.values(both)))
      if (reach.due !== undefined && reach.due <= today)
        Object.assign(reach, { last: lastEntry, due: undefined });
  }

  /**
   * Applies a network restart. It restores the keys in the backup, but people keep any keys that they have
   * learnt since.
   */
  restart(backup: Exposure, today: number): void {
    for (const [holder, both] of this.#reach)
      for (const scope of SCOPES) {
        const last = Math.max(both[scope].last, backup.#reach.get(holder)?.[scope].last ?? 0);
        both[scope] = { last, due: last === Infinity ? today : undefined };
      }
  }

  #of(name: string): Record<Scope, Reach> {
    const holder = this.holderOf(name);
    if (!this.#reach.has(holder)) this.#reach.set(holder, { full: { last: 0 }, summary: { last: 0 } });
    return this.#reach.get(holder)!;
  }
}
