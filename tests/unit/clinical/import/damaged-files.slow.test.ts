import { gzipSync } from 'node:zlib';
import { strToU8, Zip, ZipPassThrough, zipSync } from 'fflate';
import { describe, expect, it } from 'vitest';
import { openRecords, RecordsError } from '#client/clinical';
import { byTier } from '../../../tier.ts';
import { PULSE_WORKBOOK } from './workbook-inputs.ts';

/** Written by Python's zipfile to a stream: Zip64 records, data descriptors, a comment, notes.txt and one reading. */
const ZIP_64 = Buffer.from(
  'UEsDBC0ACAAIAAAAIQAAAAAA//////////8JABQAbm90ZXMudHh0AQAQAAAAAAAAAAAAAAAAAAAAAADLyy9JLQYAUEsHCIymGwEHAAAAAAAAAAUAAAAAAAAAUEsDBC0ACAAIAAAAIQAAAAAA//////////8JABQAcHVsc2UuY3N2AQAQAAAAAAAAAAAAAAAAAAAAAABLSSxJ1clITSwqUSgCMhU0kgpyNbmMDIzMdA0NdQ0MQwwsrAwMgChKx8yQCwBQSwcIzHo5vC0AAAAAAAAALgAAAAAAAABQSwECLQMtAAgACAAAACEAjKYbAf//////////CQAUAAAAAAAAAAAAgAEAAAAAbm90ZXMudHh0AQAQAAUAAAAAAAAABwAAAAAAAABQSwECLQMtAAgACAAAACEAzHo5vP//////////CQAcAAAAAAAAAAAAgAH/////cHVsc2UuY3N2AQAYAC4AAAAAAAAALQAAAAAAAABaAAAAAAAAAFBLBgYsAAAAAAAAAC0ALQAAAAAAAAAAAAIAAAAAAAAAAgAAAAAAAACeAAAAAAAAANoAAAAAAAAAUEsGBwAAAAB4AQAAAAAAAAEAAABQSwUGAAAAAAIAAgCeAAAA2gAAAAkAYSBjb21tZW50',
  'base64',
);

const HEADING = 'date,heart rate (bpm)\n';
const rows = (count: number, from = 0): string =>
  Array.from({ length: count }, (_, i) => {
    const time = new Date(Date.UTC(2020, 0, 1, from + i)).toISOString();
    return `${time},${61 + (((from + i) * 37) % 30)}\n`;
  }).join('');
const table = (count: number, from = 0): Uint8Array => strToU8(HEADING + rows(count, from));

/** What an import would store, and the error that ends it. */
async function read(name: string, source: Parameters<typeof openRecords>[0]) {
  const records: string[] = [];
  try {
    const { items } = await openRecords(source, { name, subject: 'Patient/1', zone: 'UTC' });
    for await (const item of items) if (item.kind === 'record') records.push(JSON.stringify(item.resource));
    return { records };
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    return { records, code: error.code };
  }
}

const inChunks = (bytes: Uint8Array, size: number): Uint8Array[] =>
  Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) => bytes.subarray(i * size, (i + 1) * size));

describe.each([
  ['pulse.csv.gz', gzipSync(table(6)), 6],
  ['two-members.csv.gz', Buffer.concat([gzipSync(table(3)), gzipSync(rows(3, 3))]), 6],
  ['export.zip', zipSync({ 'a.csv': table(3), 'b.csv': [table(3, 3), { level: 0 }] }), 6],
  ['export.zip.gz', gzipSync(zipSync({ 'a.csv': table(2) })), 2],
  ['zip64.zip', ZIP_64, 1],
  ['pulse.xlsx', PULSE_WORKBOOK, 1],
])('%s', (name, whole: Uint8Array, count) => {
  it('is read in chunks of any size, from a stream or a file that can be reopened', async () => {
    const expected = await read(name, [whole]);
    expect(expected).toEqual({ records: Array(count).fill(expect.any(String)) });
    for (const size of [1, 7, 100]) {
      expect(await read(name, inChunks(whole, size).values())).toEqual(expected);
      expect(await read(name, () => inChunks(whole, size).values())).toEqual(expected);
    }
  });

  it('gives its true readings or none when a bit is flipped', async () => {
    const expected = await read(name, [whole]);
    let damaged = 0;
    // An odd step reaches every bit position of a byte.
    for (let bit = 0; bit < whole.length * 8; bit += byTier(13, 1)) {
      const bytes = Uint8Array.from(whole);
      bytes[bit >> 3]! ^= 1 << (bit & 7);
      const { records, code } = await read(name, [bytes]);
      expect(records, `bit ${bit}`).toEqual(code === undefined ? expected.records : []);
      if (code === 'file-damaged') damaged += 1;
    }
    expect(damaged).toBeGreaterThan(0);
  });

  it('gives no readings when its end is missing', async () => {
    for (const missing of [10, 25, 40])
      expect(await read(name, [whole.subarray(0, -missing)])).toEqual({ records: [], code: 'file-damaged' });
  });
});

it('gives nothing of a large file whose only damage is at its end', async () => {
  const content = table(10_000);
  const [gzip, zip] = [gzipSync(content, { level: 0 }), zipSync({ 'a.csv': content }, { level: 0 })];
  for (const [name, whole] of [
    ['a.csv.gz', gzip],
    ['a.zip', zip],
  ] as const) {
    const bytes = Buffer.from(whole);
    const { items } = await openRecords(() => inChunks(bytes, 50_000), { name, subject: 'Patient/1' });
    expect((await items.next()).value).toMatchObject({ kind: 'record' });
    await items.return(undefined);
    bytes[bytes.lastIndexOf('Z,') + 3]! ^= 1;
    expect(await read(name, () => inChunks(bytes, 50_000))).toEqual({ records: [], code: 'file-damaged' });
  }
});

it('reads a streamed archive whose data contains the signatures of a zip', async () => {
  const parts: Uint8Array[] = [];
  const zip = new Zip((_, data) => void parts.push(data));
  for (const [name, content] of [
    ['a.csv', table(2)],
    ['pulse.xlsx', PULSE_WORKBOOK],
  ] as const) {
    const entry = new ZipPassThrough(name);
    zip.add(entry);
    entry.push(content, true);
  }
  zip.end();
  expect(await read('export.zip', parts)).toEqual({ records: Array(3).fill(expect.any(String)) });
});
