import { readAudit, readAuditCount, stateKeys } from '#consensus/ledger';
import type { AuditLine, Get } from '#consensus/ledger';
import { toHex } from '#crypto';
import { refusalsSchema } from '../wire/api.ts';
import type { NodeRefusal } from '../wire/api.ts';
import type { AuditSegment } from './audit-file.ts';
import { SEGMENT_LINES, segmentKeys } from './audit-segment.ts';
import { ClientError } from '../wire/client-error.ts';
import type { Connection } from '../wire/connection.ts';
import { checkAborted } from '../wire/deadline.ts';
import type { CallOptions } from '../wire/deadline.ts';

/** Fetched by who wants a file: the patient's first page has no use for it. */
const writing = () => import('./audit-writing.ts');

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
    return await (await writing()).wholeAudit(() => this.exportPieces(patient, options));
  }

  /**
   * That file piece by piece, with one proof of lines in memory at a time.
   * @throws ClientError `contended` when the members changed on the way: the file names them first, so it is to be begun anew
   */
  async *exportPieces(patient: Uint8Array, options: CallOptions = {}): AsyncGenerator<Uint8Array> {
    yield* (await writing()).auditPieces(
      this.#connection,
      patient,
      this.#stretches(patient, options),
      options,
    );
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
