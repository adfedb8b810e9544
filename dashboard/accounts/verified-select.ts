import type { DatabaseSync, SQLOutputValue } from 'node:sqlite';
import {
  asAccountsDamage,
  createRowVerifier,
  DamageError,
  RowDamage,
  type DamageListener,
} from '#node/services';

/**
 * Selects the full rows that match a condition.
 * @throws DamageError if any row fails its checksum
 */
export type VerifiedSelect = (
  table: 'wraps' | 'doors' | 'mail',
  condition: string,
  ...values: Uint8Array[]
) => Record<string, SQLOutputValue>[];

export function createVerifiedSelect(database: DatabaseSync, onDamage?: DamageListener): VerifiedSelect {
  const isIntact = createRowVerifier(database);
  return (table, condition, ...values) => {
    try {
      const rows = database.prepare(`SELECT * FROM ${table} WHERE ${condition}`).all(...values);
      if (!rows.every((row) => isIntact(table, row))) throw new RowDamage(`table ${table}, one row`);
      return rows;
    } catch (cause) {
      const error = asAccountsDamage(cause, database.location() ?? '');
      if (error instanceof DamageError) onDamage?.(error.damage);
      throw error;
    }
  };
}
