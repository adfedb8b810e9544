/**
 * Stores the last sealed report of held messages from each HL7 server to each team. Reports are on disk and never expire,
 * so a server that has stopped cannot be mistaken for an institution that has none.
 */
import { MINUTE_MS } from '#base';
import { concatBytes, decode, encode, equalBytes, fromHex, toHex } from '#crypto';
import { findMember, readPerson, type Get } from '#consensus/ledger';
import { HELD_SERVERS_MAX, type HeldPost, type HeldReport } from '#node/api';
import type { LedgerStore, PrivateRow } from '#storage';
import type { StaffPolicy } from '../network/staff-policies.ts';
import { newestItems } from './care-updates.ts';
import { ServiceError } from './service-types.ts';

/** audience | writer | server -> `StoredReport` */
const REPORTS = 'held-reports';
const SERVER_ID_BYTES = 32;
const ROW_BYTES_MAX = 4096;
/** A server reports every 30 seconds. */
const SILENT_MS = 2 * MINUTE_MS;

export type HeldRows = Pick<LedgerStore, 'write' | 'range'>;
type StoredReport = Omit<HeldReport, 'isSilent' | 'mayForget'> & { readonly isStopping: boolean };

/** The hex ids of the HL7 servers that have reported to this node. */
export const reportingServers = (rows: Pick<HeldRows, 'range'>): string[] => [
  ...new Set(rows.range(REPORTS, new Uint8Array(), -1).map(([key]) => toHex(key.subarray(-SERVER_ID_BYTES)))),
];

/**
 * Whether a member's HL7 servers may report to another node than this one, as when its staff work at a stand-in.
 * @param stated what that member said last, if it ever did
 */
export function mayReportElsewhere(rows: HeldRows, stated: StaffPolicy | undefined): boolean {
  if (stated?.hl7Servers === undefined) return stated === undefined;
  const here = reportingServers(rows);
  return !stated.hl7Servers.every((server) => here.includes(server));
}

export class HeldReports {
  readonly #rows: HeldRows;
  readonly #get: Get;
  readonly #now: () => number;

  constructor(rows: HeldRows, get: Get, now: () => number) {
    this.#rows = rows;
    this.#get = get;
    this.#now = now;
  }

  /**
   * @throws ServiceError `forbidden` unless each audience is one of the writer's teams, or the writer as a doctor;
   * `quota-reached`, after storing the other reports, if an audience has too many servers
   */
  post(writer: Uint8Array, { server, isStopping, reports }: HeldPost): void {
    if (!reports.every(({ audience }) => this.#belongsTo(fromHex(audience), writer)))
      throw new ServiceError('forbidden');
    const rows = reports.flatMap((report): PrivateRow[] => {
      const stored = { ...report, writer: toHex(writer), server, isStopping, heardMs: this.#now() };
      const key = keyOf(stored);
      const others = this.#reportsTo(fromHex(report.audience)).filter((one) => !equalBytes(keyOf(one), key));
      return others.length < HELD_SERVERS_MAX ? [[REPORTS, key, encode(stored)]] : [];
    });
    this.#rows.write(rows);
    if (rows.length < reports.length) throw new ServiceError('quota-reached');
  }

  /** The reports to the reader and to the reader's teams. */
  read(reader: Uint8Array): HeldReport[] {
    const teams = new Set(newestItems(this.#get, 'teams-of', reader).map((id) => toHex(id)));
    return [reader, ...Array.from(teams, (id) => fromHex(id))]
      .filter((audience) => this.#belongsTo(audience, reader))
      .flatMap((audience) =>
        this.#reportsTo(audience).map(({ isStopping, ...report }) => {
          // A report from the future was stored before the clock was set back.
          const isSilent = isStopping || Math.abs(this.#now() - report.heardMs) > SILENT_MS;
          const isInCharge = equalBytes(audience, reader) || findMember(this.#get, audience, reader)?.isLead;
          return { ...report, isSilent, mayForget: isSilent && isInCharge === true };
        }),
      );
  }

  /**
   * Deletes a silent server's reports to the reader, and to the teams that the reader leads.
   * @throws ServiceError `forbidden` if there are none
   */
  forget(reader: Uint8Array, server: string): void {
    const reports = this.read(reader).filter((one) => one.server === server && one.mayForget);
    if (reports.length === 0) throw new ServiceError('forbidden');
    this.#rows.write(reports.map((one): PrivateRow => [REPORTS, keyOf(one), null]));
  }

  #belongsTo(audience: Uint8Array, person: Uint8Array): boolean {
    return equalBytes(audience, person)
      ? readPerson(this.#get, person)?.role === 'doctor'
      : findMember(this.#get, audience, person) !== undefined;
  }

  #reportsTo(audience: Uint8Array): StoredReport[] {
    return this.#rows
      .range(REPORTS, audience, HELD_SERVERS_MAX)
      .map(([, row]) => decode(row, ROW_BYTES_MAX) as unknown as StoredReport);
  }
}

const keyOf = ({
  audience,
  writer,
  server,
}: Pick<HeldReport, 'audience' | 'writer' | 'server'>): Uint8Array =>
  concatBytes(fromHex(audience), fromHex(writer), fromHex(server));
