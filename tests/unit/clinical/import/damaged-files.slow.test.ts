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

/** Written by `zip -s 64k`: a marker precedes the first entry. Six readings. */
const SPLIT_ZIP = Buffer.from(
  'UEsHCFBLAwQUAAAACACaKZtdlWK6bEkAAACmAAAACQAcAHB1bHNlLmNzdlVUCQADU54wa1eeMGt1eAsAAQQAAAAABAAAAABLSSxJ1clITSwqUSgCMhU0kgpyNbmMDIwMdA0MgSjEwMLKwACIonTMDBHiRsjiRghxY2RxY4S4CbK4CULcFFncFCFuhixuxgUAUEsBAh4DFAAAAAgAmimbXZViumxJAAAApgAAAAkAGAAAAAAAAQAAAKSBBAAAAHB1bHNlLmNzdlVUBQADU54wa3V4CwABBAAAAAAEAAAAAFBLBQYAAAAAAQABAE8AAACQAAAAAAA=',
  'base64',
);

const HEADING = 'date,heart rate (bpm)\n';
const rows = (count: number, from = 0): string =>
  Array.from({ length: count }, (_, i) => {
    const time = new Date(Date.UTC(2020, 0, 1, from + i)).toISOString();
    return `${time},${61 + (((from + i) * 37) % 30)}\n`;
  }).join('');
const table = (count: number, from = 0): Uint8Array => strToU8(HEADING + rows(count, from));

/** Returns the values that an import would store, and the error that ends it. */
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
  it('reads the file in chunks of any size, from a list or from a source that can be reopened', async () => {
    const expected = await read(name, [whole]);
    expect(expected).toEqual({ records: Array(count).fill(expect.any(String)) });
    for (const size of [1, 7, 100]) {
      expect(await read(name, [...inChunks(whole, size)])).toEqual(expected);
      expect(await read(name, () => inChunks(whole, size).values())).toEqual(expected);
    }
  });

  it('yields either the correct readings or none when a bit is flipped', async () => {
    const expected = await read(name, [whole]);
    let damaged = 0;
    // An odd step reaches every bit position of a byte.
    for (let bit = 0; bit < whole.length * 8; bit += byTier(53, 1)) {
      const bytes = Uint8Array.from(whole);
      bytes[bit >> 3]! ^= 1 << (bit & 7);
      const { records, code } = await read(name, [bytes]);
      expect(records, `bit ${bit}`).toEqual(code === undefined ? expected.records : []);
      if (code === 'file-damaged') damaged += 1;
    }
    expect(damaged).toBeGreaterThan(0);
  });

  it('yields no readings from a truncated file', async () => {
    for (const missing of [10, 25, 40])
      expect(await read(name, [whole.subarray(0, -missing)])).toEqual({ records: [], code: 'file-damaged' });
  });
});

it('yields nothing from a large file that is damaged only at its end', async () => {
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

it('reads a streamed archive whose data contains zip signatures', async () => {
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

describe('a gzip file with padding', () => {
  const whole = gzipSync(table(6));

  it.each([
    ['one member', whole],
    ['an empty last member', Buffer.concat([whole, gzipSync('')])],
  ])('reads the file with any number of zeros after %s', async (_, members) => {
    const expected = await read('a.csv.gz', [whole]);
    expect(expected.records).toHaveLength(6);
    for (const zeros of [0, 1, 3, 4, 9, 10, 40_000])
      for (const size of [7, 50_000])
        expect(
          await read('a.csv.gz', () => inChunks(Buffer.concat([members, Buffer.alloc(zeros)]), size)),
        ).toEqual(expected);
  });

  it('reports damage when zeros replace the end of the file, or when other data follows it', async () => {
    const zeros = Buffer.alloc(512);
    for (const parts of [
      [whole.subarray(0, -1)],
      [whole.subarray(0, -4), zeros],
      [whole.subarray(0, -20), zeros],
      [whole, whole.subarray(0, 2), zeros],
      [whole, whole.subarray(0, 10), zeros],
      [whole, zeros, whole],
    ])
      expect(await read('a.csv.gz', parts)).toEqual({ records: [], code: 'file-damaged' });
  });

  it('keeps a long run of zeros inside its data', async () => {
    const zip = zipSync({ 'a.jpg': new Uint8Array(60_000), 'a.csv': table(2) }, { level: 0 });
    const { records } = await read('a.zip.gz', [gzipSync(zip, { level: 0 })]);
    expect(records).toHaveLength(2);
  });
});

describe('zip archives from other systems', () => {
  async function partsOf(zip: Uint8Array) {
    const { items } = await openRecords([zip], { name: 'a.zip', subject: 'Patient/1' });
    return (await Array.fromAsync(items)).map(({ kind, part }) => [kind, part]);
  }

  it('reads a name in UTF-8 that is not flagged as such, as macOS writes it', async () => {
    const plain = Buffer.from(zipSync({ 'M??rz.csv': table(1) })).toString('latin1');
    const zip = Buffer.from(plain.replaceAll('M??rz', 'M\u00C3\u00A4rz'), 'latin1');
    expect(await partsOf(zip)).toEqual([['record', 'März.csv']]);
  });

  it('skips folders and metadata in Windows archives, whose paths have backslashes', async () => {
    const empty = new Uint8Array(0);
    const zip = zipSync({
      'a\\b\\': empty,
      'a\\desktop.ini': empty,
      'a\\Thumbs.db': empty,
      'a\\c.csv': table(1),
    });
    expect(await partsOf(zip)).toEqual([['record', 'a/c.csv']]);
  });

  it('reads a split archive that fits into one part', async () => {
    expect(await partsOf(SPLIT_ZIP)).toEqual(Array(6).fill(['record', 'pulse.csv']));
  });
});
