/** Opens the copies that wait at a node, and deletes each once its records are saved. Loaded on demand. */
import { DAY_MS } from '#base';
import {
  CryptoError,
  decodeRecordHeader,
  equalBytes,
  keyOfSecret,
  sha256,
  toHex,
  type CID,
  type RecordHeader,
} from '#crypto';
import {
  readFormerKeys,
  readNetworkRestarts,
  readPerson,
  readRecord,
  TEAM_ROLES,
  type Get,
  type RecordEntry,
  type Team,
} from '#consensus/ledger';
import { ClientError, COPY_PAGE_BYTES_MAX, decodeWaitingCopies, type WaitingCopy } from '#node/api';
import { isOpen } from '../../keys/team-keys/team-keys.ts';
import { memoize } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { BlockReader } from '../../network/transport/block-client.ts';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import type { RecordContent } from '../../records/store/content.ts';
import { openContent } from '../../records/store/open-record.ts';
import type { ArchivedRecord, Collected, CollectOptions } from './archives.ts';
import { openCopyBox, type CopiedRecord, type CopyContents } from './copy-box.ts';
import { skipRefiled } from './derived.ts';
import { requireTeam } from './naming.ts';
import type { ArchiveParts } from './send-copies.ts';

/** A copy whose anchor is not committed by then belongs to a save that failed. */
const ANCHOR_WAIT_MS = DAY_MS;

/** What the ledger says about a page of copies. */
interface Anchors {
  /** By hex record id. */
  readonly entries: ReadonlyMap<string, RecordEntry | undefined>;
  /** The hex ids of the writers who work at the archive's institution. */
  readonly staff: ReadonlySet<string>;
  readonly timeMs: number;
  readonly lastRestartMs: number;
}

/** A record to save, or why there is none. The record of a `failed` save was never part of the patient's record. */
type Outcome = ArchivedRecord | 'failed' | 'waiting' | 'unopened';

/** See `Archives.collect`. */
export async function collect(
  parts: ArchiveParts,
  id: Uint8Array,
  save: (records: ArchivedRecord[]) => Promise<void>,
  { discardUnopened = false, onProgress, known: _known, ...options }: CollectOptions,
): Promise<Collected> {
  const { connection } = parts;
  const archive = await requireTeam(connection, id, options);
  const left = { unopened: 0, waiting: 0 };
  let query: { after?: string; collected: string[] } = { collected: [] };
  for (let done = 0; ;) {
    const page = await readPage(connection, { ...query, archive: toHex(id) }, options);
    const last = page.at(-1);
    if (last === undefined) return left;
    query = { after: toHex(last.id), collected: [] };
    const contents = await openBoxes(parts, id, page, options);
    const anchors = await readAnchors(connection, archive, page, contents, options);
    const records: ArchivedRecord[] = [];
    for (const [i, copy] of page.entries()) {
      const told = contents[i];
      const outcomes = told
        ? await openRecords(connection, copy, told, anchors, options)
        : ['unopened' as const];
      records.push(...outcomes.filter((one) => typeof one !== 'string'));
      if (outcomes.includes('waiting')) left.waiting += 1;
      else if (outcomes.includes('unopened') && !discardUnopened) left.unopened += 1;
      else query.collected.push(toHex(copy.id));
    }
    if (records.length > 0) await save(records);
    done += records.length;
    onProgress?.({ what: 'opened', done, total: done });
  }
}

async function readPage(
  { api }: Connection,
  json: { archive: string; after?: string; collected: string[] },
  options: CallOptions,
): Promise<WaitingCopy[]> {
  const bytes = await api.bytes({ method: 'POST', path: '/copies/read', json }, COPY_PAGE_BYTES_MAX, options);
  let page: WaitingCopy[];
  try {
    page = decodeWaitingCopies(bytes);
  } catch (cause) {
    throw new ClientError('answer-malformed', { what: 'copies' }, { cause });
  }
  if (page.some(({ id }) => toHex(id) <= (json.after ?? '')))
    throw new ClientError('answer-malformed', { what: 'order of the copies' });
  return page;
}

/** @throws ClientError if a key of the archive is only unavailable, so that its copies do not pass for damaged ones */
async function openBoxes(
  { connection, keyrings }: ArchiveParts,
  archive: Uint8Array,
  page: readonly WaitingCopy[],
  options: CallOptions,
): Promise<(CopyContents | undefined)[]> {
  const signKeys = await followState(
    connection.state,
    (get) =>
      page.map(({ sender }) =>
        [readPerson(get, sender)?.keys, ...readFormerKeys(get, sender)].flatMap((keys) => keys?.sign ?? []),
      ),
    options,
  );
  const keyOf = memoize((number: number) => keyrings.unlocker.teamKeys.open(archive, number, options));
  const contents: (CopyContents | undefined)[] = [];
  for (const [i, copy] of page.entries()) {
    const key = await keyOf(copy.keyNumber);
    if (key instanceof ClientError) throw key;
    const keys = isOpen(key) && { archive, recipient: key.keys, signKeys: signKeys[i] ?? [] };
    contents.push(keys ? openCopyBox(connection, copy, keys) : undefined);
  }
  return contents;
}

function readAnchors(
  { state }: Connection,
  { home }: Team,
  page: readonly WaitingCopy[],
  contents: readonly (CopyContents | undefined)[],
  options: CallOptions,
): Promise<Anchors> {
  const ids = contents.flatMap((one) => one?.records ?? []).map(({ id }) => id);
  let timeMs = Number.POSITIVE_INFINITY;
  return followState(
    state,
    (get, block) => {
      // An anchor is known to be absent only as of the first proof.
      if (block.height > 0) timeMs = Math.min(timeMs, block.timeMs);
      const entries = new Map(ids.map((id) => [toHex(id), readVersion(get, id)]));
      const writers = [
        ...page.map(({ sender }) => sender),
        ...[...entries.values()].flatMap((one) => one?.writer ?? []),
      ];
      const staff = writers.filter((id) => {
        const person = readPerson(get, id);
        return TEAM_ROLES.some((role) => role === person?.role && equalBytes(person.home, home));
      });
      const lastRestartMs = readNetworkRestarts(get).at(-1)?.timeMs ?? 0;
      return { entries, staff: new Set(staff.map((id) => toHex(id))), timeMs, lastRestartMs };
    },
    options,
  );
}

function readVersion(get: Get, id: Uint8Array): RecordEntry | undefined {
  const entry = readRecord(get, id);
  return entry && { ...entry, previous: entry.previous && skipRefiled(get, entry.previous) };
}

async function openRecords(
  connection: Connection,
  copy: WaitingCopy,
  { patient, identity, writtenFor = [], records }: CopyContents,
  anchors: Anchors,
  options: CallOptions,
): Promise<Outcome[]> {
  const blocks = readerOf(copy.blocks);
  const outcomes: Outcome[] = [];
  for (const record of records) {
    throwIfAborted(options);
    const found = locate(copy, patient, record, anchors);
    if (typeof found === 'string' || record.secret === null) {
      outcomes.push(typeof found !== 'string' && record.isForOthers ? { ...found, writtenFor } : found);
      continue;
    }
    const content = await openCopied(
      connection,
      blocks,
      { ...found, header: record.header, secret: record.secret },
      options,
    );
    outcomes.push(content ? { ...found, content, ...(identity && { identity }) } : 'unopened');
  }
  return outcomes;
}

/** Compares a record of a copy with the ledger. */
function locate(copy: WaitingCopy, patient: Uint8Array, record: CopiedRecord, anchors: Anchors): Outcome {
  const { id } = record;
  const entry = anchors.entries.get(toHex(id));
  if (entry?.header.equals(record.header)) {
    const { writer, sequence, previous, height, timeMs } = entry;
    const isOurs = anchors.staff.has(toHex(writer)) && equalBytes(entry.patient, patient);
    return isOurs ? { id, patient, writer, sequence, previous, height, timeMs } : 'unopened';
  }
  // The record was sealed again, and that attempt has its own copy.
  if (entry !== undefined) return 'failed';
  // Its writer may have been told that it was saved, in a block that the restart abandoned.
  if (anchors.lastRestartMs > copy.timeMs) {
    if (record.secret === null) return 'failed';
    if (!anchors.staff.has(toHex(copy.sender))) return 'unopened';
    const { sender: writer, timeMs } = copy;
    return {
      id,
      patient,
      writer,
      sequence: record.sequence,
      previous: record.previous,
      height: 0,
      timeMs,
      isAbandoned: true,
    };
  }
  return anchors.timeMs > copy.timeMs + ANCHOR_WAIT_MS ? 'failed' : 'waiting';
}

function readerOf(blocks: readonly Uint8Array[]): BlockReader {
  const byDigest = new Map(blocks.map((block) => [toHex(sha256(block)), block]));
  return {
    get(cid: CID) {
      const block = byDigest.get(toHex(cid.multihash.digest));
      // A reader releases a block's memory after use.
      return block
        ? Promise.resolve(block.slice())
        : Promise.reject(new ClientError('record-invalid', { what: 'copy' }));
    },
  };
}

/** Undefined if the copy is damaged. The header commits to the secret, so the content is that of the anchored record. */
async function openCopied(
  { backend }: Connection,
  blocks: BlockReader,
  record: Pick<ArchivedRecord, 'id' | 'patient' | 'writer'> & { header: CID; secret: Uint8Array },
  options: CallOptions,
): Promise<RecordContent | undefined> {
  const isItsOwn = ({ recordId, patient, writer }: RecordHeader): boolean =>
    equalBytes(recordId, record.id) &&
    equalBytes(patient, record.patient) &&
    equalBytes(writer, record.writer);
  try {
    const header = decodeRecordHeader(await blocks.get(record.header, options));
    const key = isItsOwn(header) ? keyOfSecret(header, record.secret) : undefined;
    return key && (await openContent({ backend, blocks }, header, key, options));
  } catch (error) {
    if (error instanceof CryptoError || (error instanceof ClientError && error.code === 'record-invalid'))
      return undefined;
    throw error;
  }
}
