import { toHex } from '#crypto';
import { csvCell } from '#client/clinical';
import type { AuditFileSegment, VerifiedAudit } from './audit-file.ts';
import { recordedBy, type NumberedAuditLine } from './audit.ts';
import type { DisclosureRecipient } from './recipients.ts';
import { ClientError } from '#node/api';

/** Blocks `from` to `to`, both included. */
export interface HeightRange {
  readonly from: number;
  readonly to: number;
}

/** All lines of a verified audit that lie in a range of blocks. */
export interface AuditRange extends HeightRange {
  readonly patient: Uint8Array;
  /** The number of lines in the whole log, up to the block that the file proves. */
  readonly total: number;
  readonly lines: readonly NumberedAuditLine[];
}

const COLUMNS = [
  'position',
  'height',
  'time',
  'kind',
  'transaction',
  'actor',
  'subject',
  'grant',
  'request',
  'action',
  'recordedBy',
  'records',
] as const;
type Row = Readonly<Record<(typeof COLUMNS)[number], string | number | readonly string[] | null>>;

/**
 * Selects the lines of a verified audit that lie in a range of blocks.
 * @throws ClientError `input-invalid` if the range goes beyond the file, so that completeness cannot be proven.
 */
export function auditRange(audit: VerifiedAudit, range: Partial<HeightRange> = {}): AuditRange {
  const heights = resolveHeightRange(audit, range);
  const lines = auditLinesInRange({ first: 0, lines: audit.lines }, heights);
  return { patient: audit.patient, ...heights, total: audit.lines.length, lines };
}

/**
 * Fills in the missing ends of a range; the default is the whole file.
 * @throws ClientError as `auditRange`
 */
export function resolveHeightRange(
  { height }: Pick<VerifiedAudit, 'height'>,
  range: Partial<HeightRange>,
): HeightRange {
  const [from, to] = [range.from ?? 0, range.to ?? height];
  if (to > height || from > to)
    throw new ClientError('input-invalid', { what: 'outside what the file proves', height });
  return { from, to };
}

/** The lines of a segment that lie in these blocks. */
export function auditLinesInRange(
  { first, lines }: Pick<AuditFileSegment, 'first' | 'lines'>,
  { from, to }: HeightRange,
): NumberedAuditLine[] {
  return lines
    .map((line, i) => ({ ...line, position: first + i }))
    .filter(({ height }) => height >= from && height <= to);
}

/** An output format: a header, followed by rows that can be rendered all at once or in batches. */
interface AuditTable {
  head(range: Omit<AuditRange, 'lines'> & { readonly count: number }): string;
  rows(lines: readonly NumberedAuditLine[]): string;
}

const TABLES: Readonly<Record<'ndjson' | 'csv', AuditTable>> = {
  ndjson: {
    head: ({ patient, from, to, count, total }) =>
      `${JSON.stringify({ format: 'phr-mesh-audit-lines', version: 1, patient: toHex(patient), from, to, lines: count, total })}\n`,
    rows: (lines) => lines.map((line) => `${JSON.stringify(rowOf(line))}\n`).join(''),
  },
  csv: {
    head: () => `${COLUMNS.join(',')}\r\n`,
    rows: (lines) =>
      lines
        .map(rowOf)
        .map((row) => `${COLUMNS.map((column) => cell(row[column])).join(',')}\r\n`)
        .join(''),
  },
};

export const auditTable = (format: keyof typeof TABLES): AuditTable => TABLES[format];

const renderTable = (table: AuditTable, range: AuditRange): string =>
  table.head({ ...range, count: range.lines.length }) + table.rows(range.lines);

/** Formats audit lines as NDJSON, after a first line that describes the list. */
export const auditNdjson = (range: AuditRange): string => renderTable(TABLES.ndjson, range);

/** Formats audit lines as CSV (RFC 4180) with a header. It holds only ids, numbers, times and kinds, so no formulas. */
export const auditCsv = (range: AuditRange): string => renderTable(TABLES.csv, range);

/** Like `auditCsv`, with four more columns for what `audit.recipients` returns for the range's lines. */
export function auditCsvWithRecipients(
  { lines }: AuditRange,
  recipients: readonly (DisclosureRecipient | undefined)[],
): string {
  const fields = ['user', 'userId', 'client', 'purpose'] as const;
  const rows = lines
    .map(rowOf)
    .map((row, i) => [
      ...COLUMNS.map((column) => cell(row[column])),
      ...fields.map((field) => csvCell(recipients[i]?.[field] ?? '')),
    ]);
  return [[...COLUMNS, ...fields], ...rows].map((row) => `${row.join(',')}\r\n`).join('');
}

function rowOf(line: NumberedAuditLine): Row {
  const idOrNull = (id: Uint8Array | null): string | null => (id === null ? null : toHex(id));
  return {
    position: line.position,
    height: line.height,
    time: new Date(line.timeMs).toISOString(),
    kind: line.kind,
    transaction: toHex(line.transaction),
    actor: toHex(line.actor),
    subject: idOrNull(line.subject),
    grant: idOrNull(line.grant),
    request: idOrNull(line.request),
    action: line.action ?? line.act ?? null,
    recordedBy: recordedBy(line.kind),
    records: line.records.map(toHex),
  };
}

function cell(value: Row[keyof Row]): string {
  if (value === null) return '';
  return Array.isArray(value) ? value.join(' ') : String(value);
}
