import { readAudit, readAuditCount, readMove, type Get } from '#consensus/ledger';

const AUDIT_LINES_FIRST = 8;
const DETAIL_ACTS: ReadonlySet<string> = new Set(['person.move', 'person.correct']);

/**
 * Whether her institution saved her details after her request to move copied them. Receiving her would restore the copy. Use with
 * `followState`.
 * @internal
 */
export function hasOutdatedDetails(get: Get, person: Uint8Array): boolean {
  const { profile, height = 0 } = readMove(get, person) ?? {};
  if (!profile) return false;
  const count = readAuditCount(get, person);
  // Each round of reading costs a round trip, so the steps grow.
  for (let depth = AUDIT_LINES_FIRST; ; depth *= 4) {
    const lines = Array.from({ length: Math.min(depth, count) }, (_, i) =>
      readAudit(get, person, count - 1 - i),
    );
    const last = lines.find((line) => !line || line.height < height || DETAIL_ACTS.has(line.kind));
    if (last) return last.kind === 'person.correct' && last.height >= height;
    if (depth >= count || lines.includes(undefined)) return false;
  }
}
