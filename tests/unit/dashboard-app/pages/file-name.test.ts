import { expect, it } from 'vitest';
import { fileName } from '../../../../dashboard/app/pages/record/file-name.ts';

it.each([
  ['Letter', 'application/rtf', 'Letter.rtf'],
  ['ملخّص', 'application/pdf', 'ملخّص.pdf'],
  ['Scan.JPEG', 'image/jpeg', 'Scan.JPEG'],
  ['night.edf', 'application/octet-stream', 'night.edf'],
  ['Letter', 'text/xml', 'Letter.xml.txt'],
  ['page.html', 'application/octet-stream', 'page.html.bin'],
  ['../scan.pdf.exe', 'application/pdf', '_scan.pdf.exe.pdf'],
])('saves %s of type %s as the inert %s', (title, mediaType, name) => {
  expect(fileName(title, mediaType)).toBe(name);
});
