import { expect, it } from 'vitest';
import { FILE_TITLE_LENGTH_MAX, mediaTypeFromPath, titleFromPath } from '#client/clinical';

it('truncates a long name without splitting a character', () => {
  const name = `${'b'.repeat(FILE_TITLE_LENGTH_MAX - 1)}\u{1F600}.txt`;
  expect(titleFromPath(`/letters/${name}`)).toBe('b'.repeat(FILE_TITLE_LENGTH_MAX - 1));
  expect(titleFromPath('/letters/letter.txt')).toBe('letter.txt');
});

it('recognises displayable image types in upper and lower case', () => {
  expect(['scan.gif', 'scan.WEBP', 'scan.png'].map(mediaTypeFromPath)).toEqual([
    'image/gif',
    'image/webp',
    'image/png',
  ]);
  expect(mediaTypeFromPath('scan')).toBe('application/octet-stream');
});
