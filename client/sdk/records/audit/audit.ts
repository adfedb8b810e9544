import { readAudit, readAuditCount, stateKeys, type AuditLine, type Get } from '#consensus/ledger';
import { concatBytes, toHex } from '#crypto';
import type { NewestItems } from '../../network/ledger/counted-list.ts';
import { ClientError, refusalsSchema, type NodeRefusal } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import type { PartialAudit } from './audit-file.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import type { DisclosureRecipient } from './recipients.ts';
import { auditActKeys, withAct, type DetailedAuditLine } from './audit-acts.ts';
import {
  AUDIT_SEGMENT_LINES,
  auditSegmentKeys,
  segmentActKeys,
  type AuditSegment,
} from './audit-segments.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';

/** A line of a patient's audit log, with its position. */
export type NumberedAuditLine = DetailedAuditLine & { readonly position: number };

/** A patient's complete audit log, oldest line first. */
export interface AuditList {
  readonly patient: Uint8Array;
  /** Complete up to this block: the length of the list is proven, and so is every line. */
  readonly height: number;
  readonly lines: readonly NumberedAuditLine[];
}

/**
 * Returns who vouches for an audit line of this kind. `ledger`: the action cannot happen without the line.
 * `client`: the reader's software reported an opening, search, export or print with the reader's own keys,
 * which no node can see. An `unknown` kind is treated as `client`.
 */
export function recordedBy(kind: AuditLine['kind']): 'ledger' | 'client' {
  return kind === 'unknown' || kind === 'access.report' || kind === 'access.search' ? 'client' : 'ledger';
}

/** A patient's audit log, which the pages show as her access history. */
export class Audit {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;

  constructor(connection: Connection, keyrings: Keyrings) {
    this.#keyrings = keyrings;
    this.#connection = connection;
  }

  /**
   * Returns a patient's complete audit log, oldest line first, with a proof that no line is missing.
   *
   * @example
   * const { lines } = await client.audit.whoHasSeen(client.keys.id);
   */
  async whoHasSeen(patient: Uint8Array, options: CallOptions = {}): Promise<AuditList> {
    const lines: NumberedAuditLine[] = [];
    let height = 0;
    for await (const page of readAuditPages(this.#connection, patient, options)) {
      lines.push(...page.lines);
      ({ height } = page);
    }
    return { patient, height, lines };
  }

  /**
   * For each line, the user, client and purpose that a FHIR server named. It is undefined for other lines, and for a caller
   * without the patient's keys.
   */
  async recipients(
    patient: Uint8Array,
    lines: readonly AuditLine[],
    options: CallOptions = {},
  ): Promise<(DisclosureRecipient | undefined)[]> {
    const { readRecipients } = await import('./recipients.ts').catch(throwUnreachable);
    return await readRecipients(this.#connection, this.#keyrings, { patient, lines }, options);
  }

  /** Like `whoHasSeen`, but yields one line at a time, for a log that does not fit in memory. */
  async *eachLine(patient: Uint8Array, options: CallOptions = {}): AsyncGenerator<NumberedAuditLine> {
    for await (const { lines } of readAuditPages(this.#connection, patient, options)) yield* lines;
  }

  /** Returns the newest `limit` lines, or those before a position. The length of the log does not affect its speed. */
  async newest(
    patient: Uint8Array,
    {
      limit,
      before = Number.POSITIVE_INFINITY,
      ...options
    }: CallOptions & { readonly limit: number; readonly before?: number },
  ): Promise<NewestItems<NumberedAuditLine> & { readonly height: number }> {
    const { get, height } = await this.#connection.state.read([stateKeys.auditCount(patient)], options);
    const end = Math.min(before, readAuditCount(get, patient));
    const positions = Array.from({ length: Math.min(limit, end) }, (_, i) => end - 1 - i);
    const key = (position: number): Uint8Array => stateKeys.audit(patient, position);
    const read = (proven: Get, position: number): NumberedAuditLine =>
      readNumberedLine(proven, patient, position);
    const lines = await this.#connection.state.entries({ key, read }, positions, options);
    const actKeys = auditActKeys(lines);
    const acts = actKeys.length === 0 ? undefined : await this.#connection.state.read(actKeys, options);
    const entries = acts ? lines.map((line) => withAct(line, acts.get)) : lines;
    return { entries, older: end - entries.length, height };
  }

  /**
   * Lists the newest requests that this node refused: those about the caller, or all for an auditor. The list is not
   * proven, and each node has its own.
   */
  async refusals(options: CallOptions = {}): Promise<NodeRefusal[]> {
    return (await this.#connection.api.get('/refusals', refusalsSchema, options)).refusals;
  }

  /**
   * Exports a patient's audit log as a file that anybody who has the genesis can verify offline.
   *
   * @example
   * const { lines } = verifyAudit(client.backend, genesis, await client.audit.export(patient));
   */
  async export(patient: Uint8Array, options: CallOptions = {}): Promise<Uint8Array> {
    const pieces: Uint8Array[] = [];
    try {
      for await (const piece of this.exportPieces(patient, options)) pieces.push(piece);
    } catch (error) {
      // The members changed during the export, so it starts again.
      if (error instanceof ClientError && error.code === 'contended')
        return await this.export(patient, options);
      throw error;
    }
    return concatBytes(...pieces);
  }

  /**
   * Like `export`, but yields the file in pieces and keeps only one proof in memory at a time. To resume a partial file,
   * pass it as `begun`.
   * @throws ClientError `contended` if the members change during the export. Start again, because the file begins with the
   * list of members.
   */
  async *exportPieces(
    patient: Uint8Array,
    init: CallOptions & { readonly begun?: PartialAudit | undefined } = {},
  ): AsyncGenerator<Uint8Array> {
    const { begun, ...options } = init;
    const { chainId, state } = this.#connection;
    const [{ encodeAuditPreamble, encodeAuditSegment }, { collectGrants }] = await Promise.all([
      import('./audit-file.ts'),
      import('./audit-grants.ts'),
    ]).catch(throwUnreachable);
    let named = begun?.changes;
    for await (const { segment, total } of readAuditPages(this.#connection, patient, options, begun)) {
      if (segment.first === 0) {
        const grants = await collectGrants(this.#connection, patient, options);
        const segments = 1 + Math.ceil((total - segment.count) / AUDIT_SEGMENT_LINES);
        named = state.changes.length;
        yield encodeAuditPreamble({ chainId, patient, grants, changes: state.changes, segments });
      } else if (state.changes.length !== named) throw new ClientError('contended', { what: 'members' });
      yield encodeAuditSegment(segment);
    }
  }
}

/**
 * Reads the count first, and then that many lines. Lines never change, so those read under a later head are
 * the same. Lines added in the meantime are left out.
 */
async function* readAuditPages(
  { state }: Connection,
  patient: Uint8Array,
  options: CallOptions,
  begun?: Pick<PartialAudit, 'lines' | 'total'>,
): AsyncGenerator<{ lines: NumberedAuditLine[]; segment: AuditSegment; total: number; height: number }> {
  const counted = await state.read([stateKeys.auditCount(patient)], options);
  let total = begun?.total ?? readAuditCount(counted.get, patient);
  let [first, height] = [begun?.lines ?? 0, 0];
  if (begun !== undefined && first === total) return;
  do {
    throwIfAborted(options);
    const count = Math.min(AUDIT_SEGMENT_LINES, total - first);
    const keys = auditSegmentKeys(patient, first, count);
    let answer = await state.readWithEvidence(keys, options);
    const get: Get = (key) => answer.values.get(toHex(key));
    const lines = Array.from({ length: count }, (_, i) => readNumberedLine(get, patient, first + i));
    const actKeys = segmentActKeys(lines);
    if (actKeys.length > 0) answer = await state.readWithEvidence([...keys, ...actKeys], options);
    if (first === 0) {
      total = readAuditCount(get, patient);
      height = answer.header.height;
      // The first line was added between the two reads.
      if (count === 0 && total > 0) continue;
    }
    // A segment's proof has no room for the acts of all its lines.
    const allActKeys = auditActKeys(lines);
    const acts = allActKeys.length > actKeys.length ? (await state.read(allActKeys, options)).get : get;
    yield {
      lines: lines.map((line) => withAct(line, acts)),
      segment: { ...answer.evidence, first, count },
      total,
      height,
    };
    first += count;
    options.onProgress?.({ what: 'read', done: first, total });
  } while (first < total);
}

function readNumberedLine(get: Get, patient: Uint8Array, position: number): NumberedAuditLine {
  const line = readAudit(get, patient, position);
  if (!line) throw new ClientError('proof-invalid', { what: 'an absent line' });
  return { ...line, position };
}
