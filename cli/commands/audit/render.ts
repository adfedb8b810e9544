import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { toHex, utf8, type Backend } from '#crypto';
import { chainIdOf, decodeGenesis, type Grant } from '#consensus/ledger';
import {
  auditLinesInRange,
  auditTable,
  ClientError,
  recordedBy,
  resolveHeightRange,
  verifyAuditSegments,
  type AuditByteSource,
  type AuditFileSegment,
  type AuditFileSummary,
  type HeightRange,
} from '#client/sdk';
import { auditEventsOf, bundleOf, consentOf, encodeResource, type ExportEntry } from '#client/clinical';
import { formatProgressLine, type ProgressContext } from '../../terminal/progress.ts';

export const AUDIT_FORMATS = ['ndjson', 'csv', 'fhir'] as const;
export type AuditFormat = (typeof AUDIT_FORMATS)[number];

/** An audit file, and what is needed to verify it. */
export interface AuditFile {
  readonly backend: Backend;
  readonly genesis: Uint8Array;
  readonly source: AuditByteSource;
}

/** The summary of a verified file, and the number of its lines in a range of blocks. */
export interface CountedAudit extends AuditFileSummary, HeightRange {
  readonly count: number;
}

/** Opens a file for random access, without loading it into memory. */
export function openFileSource(file: string): AuditByteSource & Disposable {
  const handle = openSync(file, 'r');
  return {
    size: fstatSync(handle).size,
    read(at, length) {
      const bytes = new Uint8Array(length);
      return bytes.subarray(0, readSync(handle, bytes, 0, length, at));
    },
    [Symbol.dispose]: () => closeSync(handle),
  };
}

/** Verifies the whole file. @throws ClientError */
export async function countAudit(
  file: AuditFile,
  range: Partial<HeightRange>,
  work: ProgressContext = {},
): Promise<CountedAudit> {
  const stretches = verifiedRanges(file, work, 'verified');
  const wanted = { from: range.from ?? 0, to: range.to ?? Number.POSITIVE_INFINITY };
  for (let count = 0; ;) {
    const step = await stretches.next();
    if (step.done === true) return { ...step.value, ...resolveHeightRange(step.value, range), count };
    count += auditLinesInRange(step.value, wanted).length;
  }
}

/**
 * Streams the counted lines in one of the formats. The same audit and range always give the same bytes. The
 * file is verified again while it is read, since the first pass kept no data in memory.
 */
export async function* renderAudit(
  file: AuditFile,
  audit: CountedAudit,
  format: AuditFormat,
  work: ProgressContext = {},
): AsyncGenerator<Uint8Array> {
  async function* stretches(): AsyncGenerator<AuditFileSegment> {
    const { patient, height } = yield* verifiedRanges(file, work, 'written');
    if (height !== audit.height || toHex(patient) !== toHex(audit.patient))
      throw new ClientError('file-changed');
  }
  if (format === 'fhir') {
    const chainId = toHex(chainIdOf(decodeGenesis(file.genesis)));
    yield* bundleOf(auditBundleEntries(stretches(), audit, chainId), {
      timeMs: audit.timeMs,
      repeats: 'adjacent',
    });
    return;
  }
  const table = auditTable(format);
  yield utf8(table.head(audit));
  for await (const stretch of stretches()) yield utf8(table.rows(auditLinesInRange(stretch, audit)));
}

async function* verifiedRanges(
  { backend, genesis, source }: AuditFile,
  { signal, show }: ProgressContext,
  what: string,
): AsyncGenerator<AuditFileSegment, AuditFileSummary> {
  const stretches = verifyAuditSegments(backend, genesis, source);
  for (let lines = 0; ;) {
    const step = stretches.next();
    if (step.done === true) return step.value;
    yield step.value;
    lines += step.value.lines.length;
    show?.(() => formatProgressLine(step.value.bytes, source.size, `${lines} lines ${what}`));
    await setImmediate();
    signal?.throwIfAborted();
  }
}

/**
 * Yields an AuditEvent (IHE BALP) for every line in the range, and a Consent for every grant that those lines
 * name. Each Consent shows the grant's state at the end of the audit.
 */
async function* auditBundleEntries(
  stretches: AsyncIterable<AuditFileSegment>,
  audit: CountedAudit,
  chainId: string,
): AsyncGenerator<ExportEntry> {
  const patient = toHex(audit.patient);
  const named = new Set<string>();
  for await (const stretch of stretches) {
    for (const line of auditLinesInRange(stretch, audit)) {
      if (line.grant !== null) named.add(toHex(line.grant));
      for (const event of auditEventsOf({ ...line, recordedBy: recordedBy(line.kind) }, { patient, chainId }))
        yield { bytes: encodeResource(event) };
    }
    for (const grant of stretch.grants)
      if (named.has(toHex(grant.id))) yield consentEntry(grant, patient, audit.timeMs);
  }
}

/** A grant's terms are encrypted, so the Consent does not have them. */
function consentEntry(grant: Grant, patient: string, timeMs: number): ExportEntry {
  const facts = {
    grant: toHex(grant.id),
    patient,
    delegate: toHex(grant.delegate),
    issuer: toHex(grant.issuer),
    categories: [],
    months: [],
    createdMs: grant.timeMs,
    expiresAtMs: grant.expiresAtMs,
    isRevoked: grant.revokedHeight !== null,
  };
  return { bytes: encodeResource(consentOf(facts, timeMs)) };
}
