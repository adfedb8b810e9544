import { expect, it } from 'vitest';
import { utf8 } from '#crypto';
import { detectFormat } from '#client/clinical';

const detect = (...names: string[]) =>
  detectFormat(utf8(names.map((name) => `PK\u0003\u0004${'\0'.repeat(26)}${name}`).join('')), false, 'a.zip');

it('takes a folder of letters that is named "word" for an archive', () => {
  expect(detect('word/', 'word/letter.pdf')).toBe('zip');
});

it('knows a workbook that SharePoint has edited in place', () => {
  expect(detect('[trash]/0000.dat', '_rels/.rels')).toBe('xlsx');
});

it.each([
  ['word/numbering.xml'],
  ['word/', 'word/document.xml'],
  ['[Content_Types].xml', 'word/document.xml'],
])('refuses a Word file that begins with %s', (...names) =>
  expect(() => detect(...names)).toThrow('format-unknown'),
);
