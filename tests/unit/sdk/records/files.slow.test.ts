import { beforeAll, describe, expect, it } from 'vitest';
import { decodeRecordHeader, sha256, toHex, utf8 } from '#crypto';
import {
  blobSource,
  discardDocumentFile,
  fileInUrl,
  openAttached,
  type FileProgress,
  type FileSource,
  type PhrClient,
  type StoredFile,
} from '#client/sdk';
import { CLIENT_ERROR_CODES } from '#node/api';
import {
  decodeManifest,
  encodeManifest,
  FILE_PART_BYTES,
  fileIdOf,
} from '../../../../client/sdk/records/files/manifest.ts';
import type { FileUpload } from '../../../../client/sdk/records/files/upload.ts';
import { failureCode, NOVEMBER, openClinic, selectAllRecords, type Clinic } from '../support/clinic.ts';
import { memoryFileSource, patternedBytes, TEST_FILE_BYTES } from '../support/file-bytes.ts';

const PLACE = { category: 'document', month: NOVEMBER };

function uploadOf(client: PhrClient, bytes: Uint8Array, more: Partial<FileUpload> = {}): FileUpload {
  return {
    patient: client.keys.id,
    source: memoryFileSource(bytes),
    mediaType: 'application/dicom',
    describe: ({ url, size }) => ({
      ...PLACE,
      resource: new TextEncoder().encode(JSON.stringify({ resourceType: 'DocumentReference', url, size })),
      keywords: ['type:documentreference'],
    }),
    ...more,
  };
}

async function contentOf(file: StoredFile, range: { from?: number; to?: number } = {}): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for await (const piece of file.pieces(range)) pieces.push(piece.slice());
  return new Uint8Array(Buffer.concat(pieces));
}

/** A client whose connection counts the stored bytes and can be cut. */
function watched(clinic: Clinic, name = 'maria') {
  const wire = { stored: 0, blocks: 0, cut: (_path: string): boolean => false };
  const under = clinic.network.fetchOf();
  const client = clinic.network.clientOver(clinic.network.person(name), async (input, init) => {
    const path = new URL(input instanceof Request ? input.url : String(input)).pathname;
    if (wire.cut(path)) throw new TypeError('cut');
    if (path.endsWith('/store')) {
      wire.stored += init?.body instanceof Uint8Array ? init.body.length : 0;
      wire.blocks += 1;
    }
    return await under(input, init);
  });
  return { client, wire };
}

let clinic: Clinic;
beforeAll(async () => {
  clinic = await openClinic();
});

describe('a file in parts', () => {
  it('is read back byte for byte, whole and by ranges, and is listed once in the chart', async () => {
    const { maria } = clinic;
    const bytes = patternedBytes(1);
    const seen: FileProgress[] = [];
    const init = uploadOf(maria, bytes, { onProgress: (progress) => seen.push(progress) });
    const { file, holders, known } = await maria.files.upload(init);
    expect([known, holders]).toEqual([0, 3]);
    const { hits } = await maria.records.search({ ...selectAllRecords(maria.keys.id), keywords: '*' });
    const opened = await maria.records.openAll(hits);
    expect(opened).toHaveLength(1);
    const { url } = JSON.parse(new TextDecoder().decode(opened[0]!.resource)) as { url: string };
    expect(fileInUrl(url)).toBe(file);
    const stored = await maria.files.open({ patient: maria.keys.id, ...PLACE, file });
    expect([stored.size, stored.mediaType]).toEqual([TEST_FILE_BYTES, 'application/dicom']);
    expect(Buffer.compare(await contentOf(stored), bytes)).toBe(0);
    const from = FILE_PART_BYTES - 7;
    const range = await contentOf(stored, { from, to: from + 20 });
    expect([...range]).toEqual([...bytes.subarray(from, from + 20)]);
    const last = seen.at(-1)!;
    expect([last.stored, last.committed, last.size, last.holders]).toEqual([
      TEST_FILE_BYTES,
      TEST_FILE_BYTES,
      TEST_FILE_BYTES,
      3,
    ]);
    expect(seen.every(({ stored: now }, i) => now >= (seen[i - 1]?.stored ?? 0))).toBe(true);
  });

  it('is recognised on another device, so that nothing is sent twice', async () => {
    const { client, wire } = watched(clinic);
    const again = await client.files.upload(uploadOf(client, patternedBytes(1)));
    expect(again.known).toBe(TEST_FILE_BYTES);
    expect(wire.stored).toBe(0);
  });

  it('has parts of equal size except the last, so that their lengths reveal only their number', async () => {
    const { network } = clinic;
    const lengths = [...network.blocks.values()].flatMap((block) => {
      try {
        return [decodeRecordHeader(block).bodyLength];
      } catch {
        return [];
      }
    });
    const full = lengths.filter((length) => length > FILE_PART_BYTES);
    expect(full.length).toBeGreaterThanOrEqual(2);
    expect(new Set(full).size).toBe(1);
  });
});

describe('an interrupted upload', () => {
  it('resumes after the committed parts, on another device with the same keys', async () => {
    const bytes = patternedBytes(2);
    const first = watched(clinic);
    const stop = new AbortController();
    const committed: number[] = [];
    const broken = first.client.files.upload(
      uploadOf(first.client, bytes, {
        onProgress: (progress) => {
          committed.push(progress.committed);
          if (progress.committed > 0) stop.abort();
        },
      }),
      { signal: stop.signal },
    );
    expect(await failureCode(broken)).toBe('aborted');
    const second = watched(clinic);
    const done = await second.client.files.upload(uploadOf(second.client, bytes));
    expect(done.known).toBeGreaterThanOrEqual(FILE_PART_BYTES);
    expect(second.wire.stored).toBeLessThan(TEST_FILE_BYTES - done.known + 2_500_000);
    const stored = await second.client.files.open({
      patient: second.client.keys.id,
      ...PLACE,
      file: done.file,
    });
    expect(Buffer.compare(await contentOf(stored), bytes)).toBe(0);
  });

  it('sends nothing twice within one call when any kind of request fails temporarily', async () => {
    const bytes = patternedBytes(3);
    const whole = watched(clinic);
    const { client, wire } = watched(clinic);
    const away = new Set(['/store', '/receipts', '/transactions', '/state']);
    const failed: string[] = [];
    wire.cut = (path) => {
      const name = [...away].find((each) => path.endsWith(each));
      if (name === undefined || wire.blocks < 20) return false;
      away.delete(name);
      failed.push(name);
      return true;
    };
    const phases = new Set<string>();
    const { file } = await client.files.upload(
      uploadOf(client, bytes, { onProgress: ({ phase }) => phases.add(phase) }),
      { patienceMs: 60_000 },
    );
    expect(failed).toHaveLength(4);
    expect(phases.has('waiting')).toBe(true);
    // Allow for the sealing, the manifest, headers and request framing. A repeated part would add 15 MiB.
    expect(wire.stored).toBeLessThan(TEST_FILE_BYTES * 1.05 + 200_000);
    const stored = await whole.client.files.open({ patient: client.keys.id, ...PLACE, file });
    expect(Buffer.compare(await contentOf(stored), bytes)).toBe(0);
  });

  it('gives up after patienceMs, and does not retry if that option is unset', async () => {
    const { client, wire } = watched(clinic);
    wire.cut = (path) => path.endsWith('/store');
    expect(await failureCode(client.files.upload(uploadOf(client, patternedBytes(4, 5_000))))).toBe(
      'unreachable',
    );
    const impatient = client.files.upload(uploadOf(client, patternedBytes(4, 5_000)), { patienceMs: 1 });
    expect(await failureCode(impatient)).toBe('unreachable');
  });

  it('stores nothing while it is paused', async () => {
    const { client, wire } = watched(clinic);
    const paused = Promise.withResolvers<void>();
    const reached = Promise.withResolvers<void>();
    let gates = 0;
    const upload = client.files.upload(
      uploadOf(client, patternedBytes(5), {
        gate: async () => {
          gates += 1;
          if (gates < 6) return;
          reached.resolve();
          await paused.promise;
        },
      }),
    );
    await reached.promise;
    const before = wire.blocks;
    // Other calls of the same client are answered meanwhile.
    await client.head();
    expect(wire.blocks).toBe(before);
    paused.resolve();
    await upload;
    expect(wire.blocks).toBeGreaterThan(before);
  });

  it('is kept by the discarding of an interrupted upload, if another attempt has finished it', async () => {
    const { maria } = clinic;
    const [patient, date, bytes] = [maria.keys.id, '2020-03-03', patternedBytes(31, 99)];
    const details = { title: 'Scan', date, isFile: true };
    const stop = new AbortController();
    let file = '';
    const onProgress = (progress: FileProgress): void => {
      file = progress.file ?? '';
      if (progress.committed > 0) stop.abort();
    };
    const interrupted = maria.chart().addDocument(bytes, { ...details, onProgress, signal: stop.signal });
    expect(await failureCode(interrupted)).toBe('aborted');
    expect(await discardDocumentFile(maria, { patient, file, date }, {})).toMatchObject({ parts: 1 });
    await maria.chart().addDocument(bytes, details);
    expect(await discardDocumentFile(maria, { patient, file, date }, {})).toEqual({ parts: 0, height: null });
  });

  it('is listed even if it is a document’s second file', async () => {
    const { maria } = clinic;
    const files: string[] = [];
    for (const seed of [34, 35]) {
      const init = uploadOf(maria, patternedBytes(seed, 99), { isContentsOnly: true });
      files.push((await maria.files.upload(init)).file);
    }
    const content = files.map((file) => ({ attachment: { url: `urn:phr-mesh:file:${file}` } }));
    const resource = utf8(JSON.stringify({ resourceType: 'DocumentReference', content }));
    const patient = maria.keys.id;
    await maria.records.upload({ patient, records: [{ ...PLACE, resource, keywords: ['renditions'] }] });
    const { hits } = await maria.records.search({
      patient,
      categories: ['document'],
      keywords: 'renditions',
    });
    const { found } = await openAttached(maria.files, {
      patient,
      records: await maria.records.openAll(hits),
    });
    expect(found.map(({ file }) => file)).toEqual(files);
  });

  it('fails instead of ending early if it is erased while it is open', async () => {
    const { maria } = clinic;
    const { file } = await maria.files.upload(uploadOf(maria, patternedBytes(32, 99)));
    const place = { patient: maria.keys.id, ...PLACE, file };
    const stored = await maria.files.open(place);
    await maria.files.discard(place);
    expect(await failureCode(contentOf(stored))).toBe('not-found');
  });

  it('is refused with a media type that no reader would accept', async () => {
    const { maria } = clinic;
    const init = uploadOf(maria, patternedBytes(33, 99), {
      mediaType: 'multipart/related; a='.padEnd(129, 'x'),
    });
    expect(await failureCode(maria.files.upload(init))).toBe('input-invalid');
  });

  it('can be discarded, and then uploaded again under new record ids', async () => {
    const { maria } = clinic;
    const bytes = patternedBytes(6, 3_000_000);
    const { file } = await maria.files.upload(uploadOf(maria, bytes));
    const place = { patient: maria.keys.id, ...PLACE, file };
    const { parts, height } = await maria.files.discard(place);
    expect([parts, await maria.files.discard(place)]).toEqual([2, { parts: 0, height: null }]);
    expect(height).toBe((await maria.head()).height);
    expect(await failureCode(maria.files.open(place))).toBe('not-found');
    const again = await maria.files.upload(uploadOf(maria, bytes));
    expect([again.file, again.known]).toEqual([file, 0]);
    expect(Buffer.compare(await contentOf(await maria.files.open(place)), bytes)).toBe(0);
  });
});

describe('a changed or invalid file', () => {
  it('is refused before anything is sent if it is not the file that is being resumed', async () => {
    const { client, wire } = watched(clinic);
    const { file } = await client.files.upload(uploadOf(client, patternedBytes(7, 100_000)));
    const sent = wire.stored;
    const other = client.files.upload(uploadOf(client, patternedBytes(8, 100_000), { resumes: file }));
    expect(await failureCode(other)).toBe('file-changed');
    expect(wire.stored).toBe(sent);
  });

  it('is refused when it changes or shrinks while it is sent', async () => {
    const { maria } = clinic;
    const bytes = patternedBytes(9, 100_000);
    let reads = 0;
    const changing: FileSource = {
      size: bytes.length,
      read: async (start, end) => {
        reads += 1;
        const part = bytes.slice(start, end);
        if (reads > 1) part[50] = (part[50] ?? 0) ^ 1;
        return part;
      },
    };
    expect(await failureCode(maria.files.upload(uploadOf(maria, bytes, { source: changing })))).toBe(
      'file-changed',
    );
    const short: FileSource = { size: bytes.length, read: async (start, end) => bytes.slice(start, end - 1) };
    expect(await failureCode(maria.files.upload(uploadOf(maria, bytes, { source: short })))).toBe(
      'file-changed',
    );
    expect(CLIENT_ERROR_CODES).toContain('file-changed');
  });

  it('is refused unless it has at least one byte and less than 2 GiB', async () => {
    const { maria } = clinic;
    for (const size of [0, 2 ** 31]) {
      const source: FileSource = { size, read: () => Promise.reject(new Error('read')) };
      expect(await failureCode(maria.files.upload(uploadOf(maria, patternedBytes(1, 4), { source })))).toBe(
        'input-invalid',
      );
    }
  });
});

describe('a stored file', () => {
  it('does not open if a bit is flipped or a block or part is substituted', async () => {
    const { maria, network } = clinic;
    const before = new Set(network.blocks.keys());
    const { file } = await maria.files.upload(uploadOf(maria, patternedBytes(10, 2_500_000)));
    const fresh = [...network.blocks.keys()].filter((cid) => !before.has(cid));
    const bodies = fresh.filter((cid) => network.blocks.get(cid)!.length === 983_280);
    expect(bodies).toHaveLength(2);
    const open = async () => contentOf(await maria.files.open({ patient: maria.keys.id, ...PLACE, file }));
    const [one, two] = bodies.map((cid) => network.blocks.get(cid)!);
    const flipped = Uint8Array.from(one!);
    flipped[500_000] = flipped[500_000]! ^ 1;
    const other = [...before].find((cid) => network.blocks.get(cid)!.length === 983_280)!;
    for (const wrong of [flipped, two!, one!.subarray(0, 900_000), network.blocks.get(other)!]) {
      network.blocks.set(bodies[0]!, wrong);
      expect(await failureCode(open())).toBe('proof-invalid');
    }
    network.blocks.set(bodies[0]!, one!);
    expect(await open()).toHaveLength(2_500_000);
  });

  it('fails with a clear error when a part was erased', async () => {
    const { maria } = clinic;
    const { file } = await maria.files.upload(uploadOf(maria, patternedBytes(11, 50_000)));
    const place = { patient: maria.keys.id, ...PLACE, file };
    const [part] = (
      await maria.records.search({
        patient: maria.keys.id,
        categories: [PLACE.category],
        months: [PLACE.month],
        keywords: `file:${file}`,
      })
    ).hits;
    await maria.erasure.erase(maria.keys.id, [part!.recordId]);
    expect(await failureCode(maria.files.open(place).then((stored) => contentOf(stored)))).toBe('not-found');
  });

  it('has a manifest whose order, digests and size are bound to the file’s id', () => {
    const digests = [sha256(patternedBytes(1, 10)), sha256(patternedBytes(2, 10))];
    const file = fileIdOf(20, 10, digests);
    const parts = digests.map((digest, i) => ({ digest, record: new Uint8Array(32).fill(i) }));
    const manifest = { mediaType: 'a/b', size: 20, partBytes: 10, parts };
    expect(decodeManifest(encodeManifest(manifest), file)).toEqual(manifest);
    const lies = [
      { ...manifest, parts: parts.toReversed() },
      { ...manifest, parts: parts.slice(0, 1) },
      { ...manifest, size: 19 },
      { ...manifest, size: 10, parts: parts.slice(0, 1) },
      { ...manifest, partBytes: 11 },
    ];
    for (const lie of lies) {
      expect(() => decodeManifest(encodeManifest(lie), file)).toThrowError(/record-invalid/);
    }
  });

  it('a delegate opens all parts of a file with one access request, and cannot open a file outside the grant', async () => {
    const { maria, bob, alice } = clinic;
    const bytes = patternedBytes(12, FILE_PART_BYTES + 10);
    const { file } = await maria.files.upload(uploadOf(maria, bytes));
    const grantOf = async (categories: string[]) => {
      const init = { patient: maria.keys.id, delegate: bob.keys.id, categories, months: [NOVEMBER] };
      return await maria.sharing.grant({ ...init, purpose: 'TREAT', expiresAtMs: Date.UTC(2026, 11, 1) });
    };
    const { grant } = await grantOf([PLACE.category]);
    const stored = await bob.files.openShared({ grant, ...PLACE, file });
    expect(Buffer.compare(await contentOf(stored), bytes)).toBe(0);
    const { lines } = await maria.audit.whoHasSeen(maria.keys.id);
    const accesses = lines.filter(({ kind }) => kind === 'access.request');
    expect(accesses).toHaveLength(2);
    const other = await grantOf(['vital-signs']);
    expect(await failureCode(bob.files.openShared({ grant: other.grant, ...PLACE, file }))).toBe('no-access');
    // The doctor in charge opens it with her own seeds, and her client reports that on the ledger.
    const own = await alice.files.open({ patient: maria.keys.id, ...PLACE, file });
    expect(Buffer.compare(await contentOf(own), bytes)).toBe(0);
    const after = (await maria.audit.whoHasSeen(maria.keys.id)).lines;
    expect(
      after.some(({ kind, actor }) => kind === 'access.report' && toHex(actor) === toHex(alice.keys.id)),
    ).toBe(true);
  });

  it('a second writer uploads the same file again instead of trusting parts that somebody else stored', async () => {
    const { maria, alice } = clinic;
    const patient = maria.keys.id;
    const bytes = patternedBytes(14, 20_000);
    const mine = await maria.files.upload(uploadOf(maria, bytes));
    const hers = await alice.files.upload(uploadOf(alice, bytes, { patient }));
    expect([hers.file, hers.known]).toEqual([mine.file, 0]);
    expect(toHex(hers.recordId)).not.toBe(toHex(mine.recordId));
    for (const reader of [maria, alice]) {
      const stored = await reader.files.open({ patient, ...PLACE, file: mine.file });
      expect(Buffer.compare(await contentOf(stored), bytes)).toBe(0);
    }
    expect((await maria.files.upload(uploadOf(maria, bytes))).known).toBe(20_000);
  });

  it('can be uploaded from a Blob', async () => {
    const { maria } = clinic;
    const bytes = patternedBytes(13, 70_000);
    const source = blobSource(new Blob([bytes as BlobPart]));
    const { file } = await maria.files.upload(uploadOf(maria, bytes, { source }));
    const stored = await maria.files.open({ patient: maria.keys.id, ...PLACE, file });
    expect(Buffer.compare(await contentOf(stored), bytes)).toBe(0);
  });
});
