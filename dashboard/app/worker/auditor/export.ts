import { encode, toHex, utf8 } from '#crypto';
import { ClientError, recordedBy, type CallOptions, type PhrClient } from '#client/sdk';
import { auditEventsOf, csvCell, encodeResource } from '#client/clinical';
import { parseHexId } from '../directory.ts';
import { allInstitutions } from '../institutions.ts';
import { allMatchingEvents, listedPatients, type EventFilter, type EventRow } from './events.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { PAGE_ENTRIES } from '../people/lists.ts';

/** A file for the auditor to keep. */
export interface ExportedFile {
  name: string;
  mediaType: string;
  bytes: Uint8Array;
  /** The number of lines, resources or blocks in it. */
  count: number;
  height: number;
}

type Wanted =
  | { format: 'csv' | 'fhir'; filter: EventFilter }
  | { format: 'proof'; patient: string }
  | { format: 'blocks' };

export async function exportAuditorFile(context: WorkerContext, wanted: Wanted): Promise<ExportedFile> {
  const { client, options } = callerOf(context);
  if (wanted.format === 'blocks') return exportBlocks(client, options);
  if (wanted.format === 'proof') return exportProof(client, wanted, options);
  return (wanted.format === 'csv' ? exportCsv : exportFhir)(client, wanted.filter, options);
}

const COLUMNS: Record<string, (row: EventRow) => string | number | null | undefined> = {
  height: ({ height }) => height,
  time: ({ timeMs }) => new Date(timeMs).toISOString(),
  kind: ({ kind }) => kind,
  transaction: ({ transaction }) => transaction,
  sender: ({ sender }) => sender.id,
  senderRole: ({ sender }) => sender.role,
  senderHome: ({ sender }) => sender.home,
  patient: ({ patient }) => patient?.id,
  subject: ({ subject }) => subject?.id,
  grant: ({ grant }) => grant,
  emergency: ({ emergency }) => emergency,
  records: ({ records }) => records,
  code: ({ code }) => code,
  senderName: ({ sender }) => (sender.role === 'patient' ? '' : csvCell(sender.name)),
};

/**
 * Exports the matching events as RFC 4180 CSV. Apart from professionals' names, it contains only ids,
 * numbers, times and fixed kinds.
 */
async function exportCsv(
  client: PhrClient,
  filter: EventFilter,
  options: CallOptions,
): Promise<ExportedFile> {
  const { rows, height } = await allMatchingEvents(client, filter, options);
  const cellRows = rows.map((row) => Object.values(COLUMNS).map((cellOf) => cellOf(row) ?? ''));
  const text = [Object.keys(COLUMNS), ...cellRows].map((cells) => `${cells.join(',')}\r\n`).join('');
  return {
    name: `phr-events-${height}.csv`,
    mediaType: 'text/csv',
    bytes: utf8(text),
    count: rows.length,
    height,
  };
}

/**
 * Exports the proven audit lists of all patients in the events as FHIR R4 AuditEvents (IHE BALP), one per
 * line.
 */
async function exportFhir(
  client: PhrClient,
  filter: EventFilter,
  options: CallOptions,
): Promise<ExportedFile> {
  const { rows, height } = await allMatchingEvents(client, filter, options);
  const wanted = new Set(rows.map(({ transaction }) => transaction));
  const chainId = toHex(client.chainId);
  const parts: Uint8Array[] = [];
  for (const patient of new Set(rows.flatMap((row) => row.patient?.id ?? row.unlocked))) {
    for await (const row of client.audit.eachLine(parseHexId(patient), options)) {
      if (!wanted.has(toHex(row.transaction))) continue;
      for (const event of auditEventsOf({ ...row, recordedBy: recordedBy(row.kind) }, { patient, chainId }))
        parts.push(encodeResource(event), utf8('\n'));
    }
  }
  const name = `phr-audit-events-${height}.ndjson`;
  const bytes = new Uint8Array(await new Blob(parts as BlobPart[]).arrayBuffer());
  return {
    name,
    mediaType: 'application/fhir+ndjson',
    bytes,
    count: parts.length / 2,
    height,
  };
}

/**
 * Exports one patient's whole audit list as a file that anybody with the genesis can check with `phr audit
 * verify`.
 */
async function exportProof(
  client: PhrClient,
  { patient: text }: { patient: string },
  options: CallOptions,
): Promise<ExportedFile> {
  const patient = await patientOf(client, text, options);
  const { older: count, height } = await client.audit.newest(patient, { ...options, limit: 0 });
  const bytes = await client.audit.export(patient, options);
  const name = `phr-audit-${toHex(patient).slice(0, 16)}.phr-audit`;
  return { name, mediaType: 'application/octet-stream', bytes, count, height };
}

/**
 * Finds a patient by full account number, or by the prefix that the events have shown.
 * @throws ClientError `not-found` unless exactly one matches
 */
async function patientOf(client: PhrClient, text: string, options: CallOptions): Promise<Uint8Array> {
  if (!/^[0-9a-f]{8,63}$/.test(text)) return parseHexId(text);
  const homes = allInstitutions(client).map(({ id }) => id);
  const { entries, older } = await client.people.listedIds(homes, ['patient'], {
    ...options,
    limit: PAGE_ENTRIES,
  });
  const known = new Set([
    ...listedPatients(client).keys(),
    ...(older === 0 ? entries : []).map((id) => toHex(id)),
  ]);
  const [only, other] = [...known].filter((id) => id.startsWith(text));
  if (only === undefined || other !== undefined) throw new ClientError('not-found', { what: 'patient' });
  return parseHexId(only);
}

/** Exports all blocks with their certificates, so that anybody with the genesis can replay them. */
async function exportBlocks(client: PhrClient, options: CallOptions): Promise<ExportedFile> {
  const blocks: { block: Uint8Array; certificate: Uint8Array }[] = [];
  for await (const { bytes, certificate } of client.chain.blocks({ from: 1 }, options)) {
    blocks.push({ block: bytes, certificate });
  }
  const bundle = encode({ format: 'phr-mesh-blocks', version: 1, chainId: client.chainId, from: 1, blocks });
  const count = blocks.length;
  const mediaType = 'application/vnd.ipld.dag-cbor';
  return { name: `phr-blocks-${count}.cbor`, mediaType, bytes: bundle, count, height: count };
}
