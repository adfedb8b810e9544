/** Describes the older entries that running shares lack, for `phr import` and `phr share`. */
import { toHex } from '#crypto';
import type { LateEntries } from '#client/sdk';

export const lateEntriesJson = ({ grant, delegate, isIssuer, count, scope }: LateEntries) => ({
  grant: toHex(grant),
  delegate: toHex(delegate),
  isIssuer,
  count,
  scope,
});

/** @param patient the hex id that the next command needs, unless the record is the caller's own */
export function formatLateEntries(late: LateEntries, patient: string | undefined): string {
  const { grant, delegate, isIssuer, count, scope } = late;
  const months = scope.flatMap((one) => one.months).toSorted();
  const range = [...new Set([months[0], months.at(-1)])].join(' to ');
  return [
    `not shared  ${count} older ${count === 1 ? 'entry lies' : 'entries lie'} outside a share of the whole history`,
    `  with ${toHex(delegate)}`,
    `  ${scope.flatMap((one) => one.categories).join(', ')}; ${range}`,
    isIssuer
      ? '  To add them to it:'
      : '  To give them in a separate share, which must be stopped by itself:',
    `  phr share add-late ${toHex(grant)}${patient === undefined ? '' : ` --patient ${patient}`}\n`,
  ].join('\n');
}

/** Asks for a decision on an entry that may be a new pregnancy. */
export function formatNewPregnancy(id: string, patient: string | undefined): string {
  const entry = `${id}${patient === undefined ? '' : ` --patient ${patient}`}`;
  return [
    'not shared  an entry that may be a new pregnancy is kept out, because an earlier one is',
    `  To share it: phr share allow ${entry}`,
    `  To keep it out: phr share withhold ${entry}\n`,
  ].join('\n');
}
