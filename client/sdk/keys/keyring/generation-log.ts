/** The lines of a patient's audit log that say who got the keys of her newest generation. */
import { BoundedMap } from '#base';
import { toHex } from '#crypto';
import {
  readAudit,
  readAuditCount,
  readKitSerial,
  readKitSince,
  stateKeys,
  type AuditLine,
  type Get,
} from '#consensus/ledger';
import { STATE_KEYS_MAX } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export interface GenerationLog {
  /** The block in which the generation began; 0 for the first. */
  readonly sinceHeight: number;
  /** The generation's lines of the kinds in `LINE_KINDS`, newest first. */
  readonly lines: readonly AuditLine[];
  /**
   * False if there were too many lines to read. Starting a new generation is then cheaper than reading the
   * rest.
   */
  readonly isWhole: boolean;
}

/** The kinds of audit line that affect keys, grouped by meaning. */
const LINE_KINDS = {
  /** The subject may have a personal box. */
  holder: ['assignment.end', 'cover.end', 'guardianship.end', 'device.revoke', 'keyring.give'],
  /** The actor has the keys. */
  sealing: ['keyring.start', 'keyring.update'],
  /** The actor had a box unlocked, through the team that is the subject. */
  unlocking: ['key.request'],
  grant: ['grant.create', 'grant.extend'],
  emergency: ['emergency.countersign'],
  /** An action introduced by a later release. It may have ended somebody's access. */
  unknown: ['unknown'],
} as const satisfies Record<string, readonly AuditLine['kind'][]>;

const RELEVANT_KINDS: ReadonlySet<string> = new Set(Object.values(LINE_KINDS).flat());
const LINES_MAX = 8 * STATE_KEYS_MAX;
const LINES_FIRST = 32;
const CACHED_PATIENTS_MAX = 1_000;

export const linesOfKind = ({ lines }: GenerationLog, group: keyof typeof LINE_KINDS): AuditLine[] =>
  lines.filter(({ kind }) => LINE_KINDS[group].some((one) => one === kind));

interface CachedLog extends GenerationLog {
  readonly serial: number;
  /** The number of the generation's lines of any kind. */
  readonly lineCount: number;
  /** The length of the whole audit log when it was read. */
  readonly auditCount: number;
}

export class GenerationLogs {
  readonly #connection: Connection;
  /** Cached logs by hex patient id. Audit lines never change, so a later write reads only the new ones. */
  readonly #cache = new BoundedMap<string, CachedLog>(CACHED_PATIENTS_MAX);

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** @param get proves the patient's `kits` and `auditCount` */
  async read(patient: Uint8Array, get: Get, options: CallOptions): Promise<GenerationLog> {
    const serial = readKitSerial(get, patient);
    const auditCount = readAuditCount(get, patient);
    const cached = this.#cache.get(toHex(patient));
    const known = cached?.serial === serial && cached.auditCount <= auditCount ? cached : undefined;
    const first = known?.auditCount ?? 0;
    const lines: AuditLine[] = [];
    let { sinceHeight = 0, lineCount = 0 } = known ?? {};
    let [next, page] = [auditCount, LINES_FIRST];
    while (next > first) {
      const from = Math.max(first, next - page);
      const positions = Array.from({ length: next - from }, (_, i) => next - 1 - i);
      const proven = await this.#connection.state.read(
        [stateKeys.kitSince(patient, serial), ...positions.map((i) => stateKeys.audit(patient, i))],
        options,
      );
      sinceHeight = readKitSince(proven.get, patient, serial) ?? 0;
      const read = positions.flatMap((i) => readAudit(proven.get, patient, i) ?? []);
      const since = read.filter(({ height }) => height >= sinceHeight);
      lines.push(...since.filter(({ kind }) => RELEVANT_KINDS.has(kind)));
      lineCount += since.length;
      if (read.some(({ height }) => height < sinceHeight)) break;
      if (lineCount > LINES_MAX) return { sinceHeight, lines: [], isWhole: false };
      [next, page] = [from, Math.min(2 * page, STATE_KEYS_MAX - 1)];
    }
    lines.push(...(known?.lines ?? []));
    const log = { sinceHeight, lines, isWhole: true, lineCount, serial, auditCount };
    this.#cache.set(toHex(patient), log);
    return log;
  }
}
