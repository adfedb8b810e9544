import { readAudit, readAuditCount, stateKeys } from '#consensus/ledger';
import type { Get } from '#consensus/ledger';
import { concatBytes, toHex } from '#crypto';
import type { PlacedLine } from './audit.ts';
import { encodeAuditOpening, encodeSegment } from './audit-file.ts';
import type { AuditBegun, AuditSegment } from './audit-file.ts';
import { collectGrants } from './audit-grants.ts';
import { SEGMENT_LINES, segmentKeys } from './audit-segment.ts';
import { ClientError } from '../wire/client-error.ts';
import type { Connection } from '../wire/connection.ts';
import { checkAborted } from '../wire/deadline.ts';
import type { CallOptions } from '../wire/deadline.ts';

/** An audit file piece by piece, see `Audit.exportPieces`. */
export async function* auditPieces(
  connection: Connection,
  patient: Uint8Array,
  { begun, ...options }: CallOptions & { readonly begun?: AuditBegun | undefined },
): AsyncGenerator<Uint8Array> {
  const { chainId, state } = connection;
  let named = begun?.changes;
  for await (const { segment, total } of stretchesOf(connection, patient, options, begun)) {
    if (segment.first === 0) {
      const grants = await collectGrants(connection, patient, options);
      const segments = 1 + Math.ceil((total - segment.count) / SEGMENT_LINES);
      named = state.changes.length;
      yield encodeAuditOpening({ chainId, patient, grants, changes: state.changes, segments });
    } else if (state.changes.length !== named) throw new ClientError('contended', { what: 'members' });
    yield encodeSegment(segment);
  }
}

/** The pieces as one file, begun anew when the members change on the way. */
export async function wholeAudit(begin: () => AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  try {
    for await (const piece of begin()) pieces.push(piece);
  } catch (error) {
    if (error instanceof ClientError && error.code === 'contended') return await wholeAudit(begin);
    throw error;
  }
  return concatBytes(...pieces);
}

/**
 * The count is read first, and with it as many lines as there were then: lines never change, so those that are
 * read under a later head are the same, and what was added meanwhile is not part of this list.
 */
export async function* stretchesOf(
  { state }: Connection,
  patient: Uint8Array,
  options: CallOptions,
  begun?: Pick<AuditBegun, 'lines' | 'total'>,
): AsyncGenerator<{ lines: PlacedLine[]; segment: AuditSegment; total: number; height: number }> {
  const counted = await state.read([stateKeys.auditCount(patient)], options);
  let total = begun?.total ?? readAuditCount(counted.get, patient);
  let [first, height] = [begun?.lines ?? 0, 0];
  if (begun !== undefined && first === total) return;
  do {
    checkAborted(options);
    const count = Math.min(SEGMENT_LINES, total - first);
    const answer = await state.readWithEvidence(segmentKeys(patient, first, count), options);
    const get: Get = (key) => answer.values.get(toHex(key));
    if (first === 0) {
      total = readAuditCount(get, patient);
      height = answer.header.height;
      // The first line came between the two reads.
      if (count === 0 && total > 0) continue;
    }
    const lines = Array.from({ length: count }, (_, i) => {
      const line = readAudit(get, patient, first + i);
      if (!line) throw new ClientError('proof-invalid', { what: 'an absent line' });
      return { ...line, position: first + i };
    });
    yield { lines, segment: { ...answer.evidence, first, count }, total, height };
    first += count;
    options.onProgress?.({ what: 'read', done: first, total });
  } while (first < total);
}
