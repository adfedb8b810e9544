import { StorageError } from './storage-error.ts';

/**
 * The kind of data in a damaged file, which determines the repair. `indexes` and `state` are rebuilt from the
 * chain. The others can be restored only from other members or a backup.
 */
export const DAMAGED_PARTS = ['chain', 'indexes', 'state', 'records', 'accounts'] as const;

/** Describes stored bytes that differ from what was written. */
export interface Damage {
  readonly part: (typeof DAMAGED_PARTS)[number];
  readonly file: string;
  /** The location in the file, such as "block 12". It never includes a key or contents. */
  readonly place: string;
}

export type DamageListener = (damage: Damage) => void;

/** A `read-failed` error that identifies the damage. */
export class DamageError extends StorageError {
  readonly damage: Damage;

  constructor(damage: Damage, cause?: unknown) {
    super('read-failed', { facts: { ...damage }, cause });
    this.message = describeDamage(damage);
    this.damage = damage;
  }
}

export const describeDamage = ({ file, place }: Damage): string => `${file} is damaged (${place})`;

/** The damage that caused an error, if any. */
export function damageBehind(error: unknown): Damage | undefined {
  if (error instanceof DamageError) return error.damage;
  return error instanceof Error ? damageBehind(error.cause) : undefined;
}

/**
 * ERROR, CORRUPT, TOOBIG and NOTADB (https://www.sqlite.org/rescode.html). Our statements are constant, so a generic error
 * such as "no such column" means a damaged schema.
 */
const SQLITE_DAMAGE_CODES = new Set([1, 11, 18, 26]);
/**
 * IOERR_READ, IOERR_SHORT_READ and IOERR_CORRUPTFS. SQLite reports a bad sector or a missing page as CORRUPT only if a
 * statement reads it through the page cache, which large values bypass.
 */
const SQLITE_UNREADABLE_CODES = new Set([266, 522, 8458]);

export const isDatabaseUnreadable = (error: unknown): boolean =>
  error instanceof Error && 'errcode' in error && SQLITE_UNREADABLE_CODES.has(Number(error.errcode));

/** Turns SQLite's report of a malformed or unreadable database into a `DamageError`, and returns other errors unchanged. */
export function asDatabaseDamage(error: unknown, file: string, part: Damage['part'] = 'indexes'): unknown {
  if (!(error instanceof Error)) return error;
  if (isDatabaseUnreadable(error)) return new DamageError({ part, file, place: 'unreadable' }, error);
  const isMalformed = 'errcode' in error && SQLITE_DAMAGE_CODES.has(Number(error.errcode) & 0xff);
  // node:sqlite throws this for an integer beyond 2^53, which we never store.
  const isOutOfRange = 'code' in error && error.code === 'ERR_OUT_OF_RANGE';
  if (!isMalformed && !isOutOfRange) return error;
  return new DamageError({ part, file, place: 'database structure' }, error);
}
