import { concatBytes } from '#crypto';
import { encodeAuditOpening, encodeSegment } from './audit-file.ts';
import type { AuditSegment } from './audit-file.ts';
import { collectGrants } from './audit-grants.ts';
import { SEGMENT_LINES } from './audit-segment.ts';
import { ClientError } from '../wire/client-error.ts';
import type { Connection } from '../wire/connection.ts';
import type { CallOptions } from '../wire/deadline.ts';

/** An audit file piece by piece, see `Audit.exportPieces`. */
export async function* auditPieces(
  connection: Connection,
  patient: Uint8Array,
  stretches: AsyncIterable<{ segment: AuditSegment; total: number }>,
  options: CallOptions,
): AsyncGenerator<Uint8Array> {
  const { chainId, state } = connection;
  let named = 0;
  for await (const { segment, total } of stretches) {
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
