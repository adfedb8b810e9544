import { expect, it } from 'vitest';
import { TITLE_LENGTH_MAX, titleOf, typeOf } from '../../../cli/files/file-metadata.ts';

it('cuts a long name between characters, never in one', () => {
  const name = `${'b'.repeat(TITLE_LENGTH_MAX - 1)}\u{1F600}.txt`;
  expect(titleOf(`/letters/${name}`)).toBe('b'.repeat(TITLE_LENGTH_MAX - 1));
  expect(titleOf('/letters/letter.txt')).toBe('letter.txt');
});

it('knows the pictures that a record shows, in any case', () => {
  expect(['scan.gif', 'scan.WEBP', 'scan.png'].map(typeOf)).toEqual(['image/gif', 'image/webp', 'image/png']);
  expect(typeOf('scan')).toBe('application/octet-stream');
});
