import { readAudit, readAuditCount, stateKeys } from '#consensus/ledger';
import type { AuditLine, TransactionKind } from '#consensus/ledger';
import { readEach } from '../proven/counted-list.ts';
import type { Newest } from '../proven/newest.ts';
import { refusalsSchema } from '../wire/api.ts';
import type { NodeRefusal } from '../wire/api.ts';
import { ClientError } from '../wire/client-error.ts';
import type { Connection } from '../wire/connection.ts';
import type { CallOptions } from '../wire/deadline.ts';
import type { AuditBegun } from './audit-file.ts';

/** Fetched by who wants all of a list: the patient's first page has no use for it. */
const whole = () => import('./audit-whole.ts');

export type PlacedLine = AuditLine & { readonly position: number };

export interface AuditList {
  readonly patient: Uint8Array;
  /** Complete up to this block: the length of the list is proven, and so is every line. */
  readonly height: number;
  readonly lines: readonly PlacedLine[];
}

/**
 * Whose word a line is. `ledger`: nothing of the kind happens without the line. `client`: what a person opened, searched,
 * exported or printed with keys of her own, which her client says and no node can see.
 */
export function recordedBy(kind: TransactionKind): 'ledger' | 'client' {
  return kind === 'access.report' || kind === 'access.search' ? 'client' : 'ledger';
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
    for await (const stretch of (await whole()).stretchesOf(this.#connection, patient, options)) {
      lines.push(...stretch.lines);
      ({ height } = stretch);
    }
    return { patient, height, lines };
  }

  /** The same one after the other, for a list that is too long to be held. */
  async *eachLine(patient: Uint8Array, options: CallOptions = {}): AsyncGenerator<PlacedLine> {
    for await (const { lines } of (await whole()).stretchesOf(this.#connection, patient, options))
      yield* lines;
  }

  /** The newest `limit` lines, or those before a position: as quick in a long list as in a short one. `height` as in `AuditList`. */
  async newest(
    patient: Uint8Array,
    {
      limit,
      before = Number.POSITIVE_INFINITY,
      ...options
    }: CallOptions & { readonly limit: number; readonly before?: number },
  ): Promise<Newest<PlacedLine> & { readonly height: number }> {
    const { get, height } = await this.#connection.state.read([stateKeys.auditCount(patient)], options);
    const end = Math.min(before, readAuditCount(get, patient));
    const positions = Array.from({ length: Math.min(limit, end) }, (_, i) => end - 1 - i);
    const entries = await readEach(
      this.#connection,
      positions,
      (position) => stateKeys.audit(patient, position),
      (proven, position) => {
        const line = readAudit(proven, patient, position);
        if (!line) throw new ClientError('proof-invalid', { what: 'an absent line' });
        return { ...line, position };
      },
      options,
    );
    return { entries, older: end - entries.length, height };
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
    return await (await whole()).wholeAudit(() => this.exportPieces(patient, options));
  }

  /**
   * That file piece by piece, with one proof of lines in memory at a time; with `begun` what is to follow that part of it.
   * @throws ClientError `contended` when the members changed on the way: the file names them first, so it is to be begun anew
   */
  async *exportPieces(
    patient: Uint8Array,
    options: CallOptions & { readonly begun?: AuditBegun | undefined } = {},
  ): AsyncGenerator<Uint8Array> {
    yield* (await whole()).auditPieces(this.#connection, patient, options);
  }
}
