import { expect, it } from 'vitest';
import { decodeTextStream, skimTextStream } from '../../../../client/clinical/streams/text-decoding.ts';

const BLOCK_BYTES = 64 * 1024;
const TEXT = 'Körpergewicht;µmol/L\n';

async function join(pieces: AsyncIterable<string>): Promise<string> {
  return (await Array.fromAsync(pieces)).join('');
}

const decode = (bytes: Uint8Array, encoding?: string): Promise<string> =>
  join(decodeTextStream([bytes], encoding));

const asks = (proposal: string) => ({ code: 'encoding-unknown', facts: { proposal } });

it.each([undefined, 'windows-1251'])(
  'reads UTF-8 and marked UTF-16 whatever the answer: %s',
  async (answer) => {
    const utf16 = Buffer.from(`\uFEFF${TEXT}`, 'utf16le');
    for (const bytes of [Buffer.from(TEXT), Buffer.from(`\uFEFF${TEXT}`), utf16, Buffer.from(utf16).swap16()])
      expect(await decode(bytes, answer)).toBe(TEXT);
  },
);

it('asks about any other text, and reads it in the encoding that is named', async () => {
  const western = Buffer.from(TEXT, 'latin1');
  await expect(decode(western)).rejects.toMatchObject(asks('windows-1252'));
  await expect(decode(western, 'utf-16le')).rejects.toMatchObject(asks('windows-1252'));
  expect(await decode(western, 'latin1')).toBe(TEXT);
  expect(await decode(Uint8Array.of(0xc2, 0xe5, 0xf1), 'windows-1251')).toBe('Вес');

  const unmarked = Buffer.from(TEXT, 'utf16le');
  await expect(decode(unmarked, 'windows-1252')).rejects.toMatchObject(asks('utf-16le'));
  expect(await decode(unmarked, 'utf-16le')).toBe(TEXT);
});

it('follows an XML declaration, unless the file was saved again as UTF-8', async () => {
  const xml = `<?xml version="1.0" encoding="ISO-8859-1"?><a>${TEXT}</a>`;
  expect(await decode(Buffer.from(xml, 'latin1'), 'windows-1251')).toBe(xml);
  expect(await decode(Buffer.from(xml))).toBe(xml);
});

it('reads the same wherever the first accent falls', async () => {
  for (const offset of [0, BLOCK_BYTES - 1, BLOCK_BYTES, 3 * BLOCK_BYTES - 1])
    for (const rest of [0, 2 * BLOCK_BYTES]) {
      const text = `${'a'.repeat(offset)}é${'b'.repeat(rest)}`;
      expect(await decode(Buffer.from(text))).toBe(text);
      expect(await decode(Buffer.from(text, 'latin1'), 'windows-1252')).toBe(text);
    }
});

it('stops where a file changes its encoding, unless only its markup is wanted', async () => {
  const mixed = Buffer.concat([Buffer.from(TEXT.repeat(10_000)), Buffer.from('é<end>', 'latin1')]);
  await expect(decode(mixed, 'windows-1252')).rejects.toMatchObject({ code: 'encoding-mixed' });
  expect(await join(skimTextStream([mixed]))).toMatch(/<end>$/);
});
