import { readAudit, readAuditCount, stateKeys } from '#consensus/ledger';
import type { AuditLine, Get } from '#consensus/ledger';
import { concatBytes, toHex } from '#crypto';
import { refusalsSchema, STATE_KEYS_MAX } from '../wire/api.ts';
import type { NodeRefusal } from '../wire/api.ts';
import type { AuditSegment } from './audit-file.ts';
import { segmentKeys } from './audit-segment.ts';
import { ClientError } from '../wire/client-error.ts';
import type { Connection } from '../wire/connection.ts';
import { checkAborted } from '../wire/deadline.ts';
import type { CallOptions } from '../wire/deadline.ts';

/** Lines that one request proves, with one key left for the count. */
const SEGMENT_LINES = STATE_KEYS_MAX - 1;

export type PlacedLine = AuditLine & { readonly position: number };

export interface AuditList {
  readonly patient: Uint8Array;
  /** Complete up to this block: the length of the list is proven, and so is every line. */
  readonly height: number;
  readonly lines: readonly PlacedLine[];
}

/** What the page "Who has seen my data" shows. */
export class Audit {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Every line about a patient, oldest first. */
  async whoHasSeen(patient: Uint8Array, options: CallOptions = {}): Promise<AuditList> {
    const lines: PlacedLine[] = [];
    let height = 0;
    for await (const stretch of this.#stretches(patient, options)) {
      lines.push(...stretch.lines);
      ({ height } = stretch);
    }
    return { patient, height, lines };
  }

  /** The same one after the other, for a list that is too long to be held. */
  async *eachLine(patient: Uint8Array, options: CallOptions = {}): AsyncGenerator<PlacedLine> {
    for await (const { lines } of this.#stretches(patient, options)) yield* lines;
  }

  /**
   * What the proxy of this client's node refused, the newest of it: about the caller, or all for an auditor. The node's
   * word and not proven; other nodes have lists of their own.
   */
  async refusals(options: CallOptions = {}): Promise<NodeRefusal[]> {
    const request = { method: 'GET', path: '/refusals' } as const;
    return (await this.#connection.api.json(request, refusalsSchema, options)).refusals;
  }

  /** The same list as a file that proves itself, see `verifyAudit`. */
  async export(patient: Uint8Array, options: CallOptions = {}): Promise<Uint8Array> {
    const pieces: Uint8Array[] = [];
    try {
      for await (const piece of this.exportPieces(patient, options)) pieces.push(piece);
    } catch (error) {
      if (error instanceof ClientError && error.code === 'contended')
        return await this.export(patient, options);
      throw error;
    }
    return concatBytes(...pieces);
  }

  /**
   * That file piece by piece, with one proof of lines in memory at a time.
   * @throws ClientError `contended` when the members changed on the way: the file names them first, so it is to be begun anew
   */
  async *exportPieces(patient: Uint8Array, options: CallOptions = {}): AsyncGenerator<Uint8Array> {
    const { chainId, state } = this.#connection;
    const { encodeAuditOpening, encodeSegment } = await import('./audit-file.ts');
    const { collectGrants } = await import('./audit-grants.ts');
    let named = 0;
    for await (const { segment, total } of this.#stretches(patient, options)) {
      if (segment.first === 0) {
        const grants = await collectGrants(this.#connection, patient, options);
        const segments = 1 + Math.ceil((total - segment.count) / SEGMENT_LINES);
        named = state.changes.length;
        yield encodeAuditOpening({ chainId, patient, grants, changes: state.changes, segments });
      } else if (state.changes.length !== named) throw new ClientError('contended', { what: 'members' });
      yield encodeSegment(segment);
    }
  }

  /**
   * The count is read first, and with it as many lines as there were then: lines never change, so those that are
   * read under a later head are the same, and what was added meanwhile is not part of this list.
   */
  async *#stretches(
    patient: Uint8Array,
    options: CallOptions,
  ): AsyncGenerator<{ lines: PlacedLine[]; segment: AuditSegment; total: number; height: number }> {
    const { state } = this.#connection;
    const counted = await state.read([stateKeys.auditCount(patient)], options);
    let total = readAuditCount(counted.get, patient);
    let [first, height] = [0, 0];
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
}
