import { equalBytes, expectBytes, expectInteger, expectMap, toHex, type Backend, encode } from '#crypto';
import type { Header } from '#consensus';
import {
  chainIdOf,
  decodeGenesis,
  readAudit,
  readAuditCount,
  verifyProof,
  type AuditLine,
  type Genesis,
  type Get,
  type Grant,
  type SetChange,
  type ValidatorHistory,
} from '#consensus/ledger';
import { withAct, type DetailedAuditLine } from './audit-acts.ts';
import {
  grantCount,
  grantSegmentKeys,
  grantsOfSegment,
  parseGrantSegment,
  grantSegmentToCbor,
  type GrantSegment,
} from './audit-grants.ts';
import { CborStreamReader, type AuditByteSource, encodeCborPreamble } from './cbor-stream.ts';
import {
  buildValidatorHistory,
  ClientError,
  parseSetChanges,
  toProofError,
  type StateEvidence,
  setChangesField,
} from '#node/api';
import {
  type AuditSegment,
  AUDIT_SEGMENT_LINES,
  segmentActKeys,
  auditSegmentKeys,
} from './audit-segments.ts';

/** The facts that an audit file proves to anybody who has the genesis. */
export interface VerifiedAudit {
  readonly patient: Uint8Array;
  /** The list is complete up to this block. */
  readonly height: number;
  /** Time of that block. */
  readonly timeMs: number;
  readonly lines: readonly DetailedAuditLine[];
  /** Every grant over the patient's records, oldest first, as of `grantsHeight`, which is not below `height`. */
  readonly grants: readonly Grant[];
  readonly grantsHeight: number;
}

/** The facts that an audit file proves, with a line count instead of the lines. */
export interface AuditFileSummary extends Omit<VerifiedAudit, 'lines' | 'grants'> {
  readonly total: number;
}

/** One verified part of an audit file: lines from the position `first` on, or grants. */
export interface AuditFileSegment extends Pick<VerifiedAudit, 'lines' | 'grants'> {
  readonly first: number;
  /** The number of bytes of the file verified so far, including this segment. */
  readonly bytes: number;
}

/** Largest audit file that is read as a whole. */
export const AUDIT_FILE_BYTES_MAX = 256 * 1024 * 1024;
const SEGMENT_LINES_MAX = 512;
/** The file's fields in canonical order. `changes` is present only if the membership has changed. */
const FILE_FIELDS = ['format', 'grants', 'chainId', 'changes', 'patient', 'version', 'segments'] as const;

/**
 * Verifies an exported audit offline: every head is certified by a quorum of its validators, every line is in the state, and
 * the proven length of the list equals the lines in the file, so that none is missing. Grants are verified in the same way.
 * @throws ClientError `input-invalid` if the file is not an audit of this network, `proof-invalid`.
 */
export function verifyAudit(backend: Backend, genesisBytes: Uint8Array, file: Uint8Array): VerifiedAudit {
  if (file.length > AUDIT_FILE_BYTES_MAX) throw new ClientError('input-invalid', { what: 'audit file' });
  const source = { size: file.length, read: (at: number, length: number) => file.subarray(at, at + length) };
  const segments = verifyAuditSegments(backend, genesisBytes, source);
  const [lines, grants]: [DetailedAuditLine[], Grant[]] = [[], []];
  for (let step = segments.next(); ; step = segments.next()) {
    if (step.done === true) {
      const { total: _, ...facts } = step.value;
      return { ...facts, lines, grants };
    }
    lines.push(...step.value.lines);
    grants.push(...step.value.grants);
  }
}

/**
 * Verifies an audit file of any size, one segment at a time: first the lines, then the grants. Each segment is
 * verified when it is yielded. The file is known to be complete only when the generator returns.
 */
export function* verifyAuditSegments(
  backend: Backend,
  genesisBytes: Uint8Array,
  source: AuditByteSource,
): Generator<AuditFileSegment, AuditFileSummary> {
  const genesis = decodeGenesis(genesisBytes);
  const { chainId, patient, changes, ...lists } = parseOrThrow(() => readPreamble(source));
  const history = historyOf(backend, genesis, changes);
  if (!equalBytes(chainId, chainIdOf(genesis)))
    throw new ClientError('input-invalid', { what: 'another chain' });
  const file: AuditFileContext = { patient, history, bytes: 0 };
  const facts = yield* verifyLineSegments(file, lists.segments);
  if (lists.segments.reader.at !== source.size)
    throw new ClientError('input-invalid', { what: 'audit file' });
  const grantsHeight = yield* verifyGrantSegments(file, lists.grants);
  if (grantsHeight < facts.height) throw new ClientError('proof-invalid', { what: 'order of heads' });
  return { patient, ...facts, grantsHeight };
}

/** The progress of an audit file whose export was interrupted. */
export interface PartialAudit {
  readonly patient: Uint8Array;
  /** The length of the valid prefix. It contains `lines` of the `total` lines. */
  readonly bytes: number;
  readonly lines: number;
  readonly total: number;
  /** The time of the block up to which the finished file will be complete. */
  readonly timeMs: number;
  /** The number of membership changes in the file. */
  readonly changes: number;
}

/**
 * Verifies the longest valid prefix of an audit file. Returns undefined if that has no usable segment of
 * lines.
 */
export function verifyPartialAudit(
  backend: Backend,
  genesis: Genesis,
  source: AuditByteSource,
): PartialAudit | undefined {
  let begun: PartialAudit | undefined;
  try {
    const { patient, changes, grants, segments } = parseOrThrow(() => readPreamble(source));
    const file: AuditFileContext = { patient, history: historyOf(backend, genesis, changes), bytes: 0 };
    for (const _stretch of verifyGrantSegments(file, grants));
    for (const { first, lines, total, timeMs } of verifyLineSegments(file, segments)) {
      // Do not resume a file from release 0.3.0: its segments are longer, so the segment count in its
      // preamble would be wrong.
      if (lines.length > AUDIT_SEGMENT_LINES) return undefined;
      const bytes = segments.reader.at;
      begun = { patient, bytes, lines: first + lines.length, total, timeMs, changes: changes.length };
    }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
  }
  return begun;
}

interface AuditFileContext {
  readonly patient: Uint8Array;
  readonly history: ValidatorHistory;
  bytes: number;
}

/** An array in the file, with a reader positioned at its first item. */
interface ListCursor {
  readonly reader: CborStreamReader;
  readonly length: number;
}

function readPreamble(source: AuditByteSource) {
  const reader = new CborStreamReader(source);
  const size = expectInteger(reader.map(), FILE_FIELDS.length - 1, FILE_FIELDS.length, 'members');
  const values: Record<string, unknown> = {};
  const items = (): ListCursor => {
    const length = expectInteger(reader.list(), 1, source.size, 'items');
    return { length, reader: new CborStreamReader(source, reader.at) };
  };
  let grants: ListCursor | undefined;
  for (const name of FILE_FIELDS.filter((one) => one !== 'changes' || size === FILE_FIELDS.length)) {
    if (reader.value() !== name) throw new ClientError('input-invalid', { what: 'audit file' });
    if (name === 'grants') {
      grants = items();
      for (let i = 0; i < grants.length; i += 1) reader.skip();
    } else if (name !== 'segments') values[name] = reader.value();
  }
  if (values['format'] !== 'phr-mesh-audit' || grants === undefined)
    throw new ClientError('input-invalid', { what: 'not an audit file' });
  expectInteger(values['version'], 2, 2, 'version');
  return {
    chainId: expectBytes(values['chainId'], 32, 'chainId'),
    patient: expectBytes(values['patient'], 32, 'patient'),
    changes: parseSetChanges(values),
    grants,
    segments: items(),
  };
}

function* readItems<T>(
  file: AuditFileContext,
  { reader, length }: ListCursor,
  from: (value: unknown) => T,
): Generator<T> {
  for (let i = 0; i < length; i += 1) {
    const { at } = reader;
    const item = parseOrThrow(() => from(reader.value()));
    file.bytes += reader.at - at;
    yield item;
  }
}

function parseOrThrow<T>(read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw cause instanceof ClientError
      ? cause
      : new ClientError('input-invalid', { what: 'audit file' }, { cause });
  }
}

function bytesOf(value: unknown): Uint8Array {
  if (!(value instanceof Uint8Array)) throw new ClientError('input-invalid', { what: 'audit segment' });
  return value;
}

function parseSegment(value: unknown): AuditSegment {
  const one = expectMap(value, ['header', 'certificate', 'proof', 'first', 'count'], 'segment');
  return {
    header: bytesOf(one.header),
    certificate: bytesOf(one.certificate),
    proof: bytesOf(one.proof),
    first: expectInteger(one.first, 0, Number.MAX_SAFE_INTEGER, 'first'),
    count: expectInteger(one.count, 0, SEGMENT_LINES_MAX, 'count'),
  };
}

function* verifyLineSegments(
  file: AuditFileContext,
  segments: ListCursor,
): Generator<
  AuditFileSegment & Pick<AuditFileSummary, 'total' | 'timeMs'>,
  Pick<AuditFileSummary, 'total' | 'height' | 'timeMs'>
> {
  const { patient, history } = file;
  let [total, expected, height, timeMs] = [0, 0, 0, 0];
  for (const segment of readItems(file, segments, parseSegment)) {
    const { first, count } = segment;
    if (first !== total) throw new ClientError('proof-invalid', { what: 'a gap between segments' });
    const { header, get } = verifySegmentProof(history, segment, auditSegmentKeys(patient, first, count));
    // Lines never change, so a later head also proves them. An earlier head would contradict the count.
    if (header.height < height) throw new ClientError('proof-invalid', { what: 'order of heads' });
    if (first === 0) {
      if (height > 0) throw new ClientError('proof-invalid', { what: 'two first segments' });
      [expected, height, timeMs] = [readAuditCount(get, patient), header.height, header.time];
    }
    const lines = Array.from({ length: count }, (_, i) => {
      const line = readAudit(get, patient, first + i);
      if (!line) throw new ClientError('proof-invalid', { what: 'a line is missing' });
      return line;
    });
    total += count;
    const acts = provenActs(header, segment, lines);
    const detailed = lines.map((line) => withAct(line, acts));
    yield { first, lines: detailed, grants: [], bytes: file.bytes, total: expected, timeMs };
  }
  if (total !== expected) throw new ClientError('proof-invalid', { what: 'number of lines', expected });
  return { total, height, timeMs };
}

/** Files from release 0.3.0 contain no proofs of actions, so their lines have a `kind` but no `act`. */
function provenActs({ stateRoot }: Header, { proof }: AuditSegment, lines: readonly AuditLine[]): Get {
  const keys = segmentActKeys(lines);
  try {
    const values = keys.length === 0 ? undefined : verifyProof(stateRoot, proof, keys);
    return (key) => values?.get(toHex(key));
  } catch {
    return () => undefined;
  }
}

/**
 * Verifies the grant segments. Returns the lowest height among their heads, since a grant may be revoked
 * between two heads.
 */
function* verifyGrantSegments(
  file: AuditFileContext,
  segments: ListCursor,
): Generator<AuditFileSegment, number> {
  const { patient, history } = file;
  let [total, expected] = [0, 0];
  let height: number | undefined;
  for (const segment of readItems(file, segments, (value) => parseGrantSegment(value, bytesOf))) {
    const { first, ids } = segment;
    if (first !== total || (height !== undefined && first === 0))
      throw new ClientError('proof-invalid', { what: 'a gap between grants' });
    const { header, get } = verifySegmentProof(history, segment, grantSegmentKeys(patient, first, ids));
    if (first === 0) expected = grantCount(get, patient);
    height = Math.min(height ?? header.height, header.height);
    total += ids.length;
    yield { first, lines: [], grants: grantsOfSegment(get, patient, segment), bytes: file.bytes };
  }
  if (total !== expected) throw new ClientError('proof-invalid', { what: 'number of grants', expected });
  return height ?? 0;
}

function historyOf(backend: Backend, genesis: Genesis, changes: readonly SetChange[]): ValidatorHistory {
  try {
    return buildValidatorHistory(backend, genesis, changes);
  } catch (cause) {
    throw toProofError('change of the members', cause);
  }
}

function verifySegmentProof(
  history: ValidatorHistory,
  segment: StateEvidence,
  keys: Uint8Array[],
): { header: Header; get: Get } {
  try {
    const header = history.verifyHead(segment.header, segment.certificate);
    const values = verifyProof(header.stateRoot, segment.proof, keys);
    const get: Get = (key) => {
      const name = toHex(key);
      if (!values.has(name)) throw new ClientError('proof-invalid', { what: 'a key is not covered' });
      return values.get(name);
    };
    return { header, get };
  } catch (cause) {
    throw toProofError('segment', cause);
  }
}

/**
 * Encodes the start of an audit file. The file is self-contained canonical DAG-CBOR with the chain id, the
 * patient, the grant segments and the line segments. The preamble has everything except the line segments;
 * append `init.segments` of them from `encodeAuditSegment`.
 */
export function encodeAuditPreamble(init: {
  readonly chainId: Uint8Array;
  readonly patient: Uint8Array;
  readonly grants: readonly GrantSegment[];
  readonly changes: readonly SetChange[];
  readonly segments: number;
}): Uint8Array {
  const { chainId, patient, changes } = init;
  const grants = init.grants.map(grantSegmentToCbor);
  const members = {
    format: 'phr-mesh-audit',
    version: 2,
    chainId,
    patient,
    grants,
    ...setChangesField(changes),
  };
  return encodeCborPreamble(members, 'segments', init.segments);
}

export const encodeAuditSegment = ({ header, certificate, proof, first, count }: AuditSegment): Uint8Array =>
  encode({ header, certificate, proof, first, count });
