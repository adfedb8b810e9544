/** Invented PDFs, DICOM files and a portal's package, written byte by byte. */
import { strToU8 } from 'fflate';

/** A PDF with one page for each text; an empty text gives a page without any, like a scan. */
export function pdfFile(pages: readonly string[], info = ''): Uint8Array {
  const objects = [
    '<< /Type /Catalog /Pages 2 0 R >>',
    `<< /Type /Pages /Count ${pages.length} /Kids [${pages.map((_, i) => `${5 + 2 * i} 0 R`).join(' ')}] >>`,
    '<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica /Encoding /WinAnsiEncoding >>',
    `<< ${info} >>`,
    ...pages.flatMap((text, i) => {
      const lines = text === '' ? [] : text.split('\n');
      const content = `BT /F1 6 Tf 7 TL 20 820 Td ${lines.map((line) => `(${line}) '`).join(' ')} ET`;
      return [
        `<< /Type /Page /Parent 2 0 R /MediaBox [0 0 595 842] /Resources << /Font << /F1 3 0 R >> >> /Contents ${6 + 2 * i} 0 R >>`,
        `<< /Length ${content.length} >>\nstream\n${content}\nendstream`,
      ];
    }),
  ];
  let body = '%PDF-1.4\n';
  let table = `xref\n0 ${objects.length + 1}\n0000000000 65535 f \n`;
  for (const [i, object] of objects.entries()) {
    table += `${String(body.length).padStart(10, '0')} 00000 n \n`;
    body += `${i + 1} 0 obj\n${object}\nendobj\n`;
  }
  const trailer = `trailer\n<< /Size ${objects.length + 1} /Root 1 0 R /Info 4 0 R >>\nstartxref\n${body.length}\n%%EOF\n`;
  return Uint8Array.from(Buffer.from(body + table + trailer, 'latin1'));
}

/** Distinct long words, five to a line. */
export const fillerText = (count: number, from = 0): string =>
  Array.from({ length: count }, (_, i) => `paragraph${from + i}${i % 5 === 4 ? '\n' : ' '}`).join('');

/** A DICOM file in Explicit VR Little Endian, without pixels. */
export function dicomFile({
  study = '1.2.3',
  day = '20240305',
  description = 'Knee left',
  image = 1,
  characterSet = '',
} = {}): Uint8Array {
  const element = (group: number, number: number, type: string, text: string): Buffer => {
    const value = Buffer.from(
      text.length % 2 === 0 ? text : `${text}${type === 'UI' ? '\0' : ' '}`,
      'latin1',
    );
    const header = Buffer.alloc(8);
    header.writeUInt16LE(group);
    header.writeUInt16LE(number, 2);
    header.write(type, 4);
    header.writeUInt16LE(value.length, 6);
    return Buffer.concat([header, value]);
  };
  return Uint8Array.from(
    Buffer.concat([
      Buffer.alloc(128),
      Buffer.from('DICM'),
      element(0x02, 0x10, 'UI', '1.2.840.10008.1.2.1'),
      ...(characterSet === '' ? [] : [element(0x08, 0x05, 'CS', characterSet)]),
      element(0x08, 0x20, 'DA', day),
      element(0x08, 0x60, 'CS', description === '' ? '' : 'MR'),
      element(0x08, 0x10_30, 'LO', description),
      element(0x10, 0x10, 'PN', description === '' ? '' : 'Keller^María'),
      element(0x20, 0x0d, 'UI', study),
      element(0x20, 0x13, 'IS', String(image)),
    ]),
  );
}

const slot = (name: string, value: string): string =>
  `<rim:Slot name="${name}"><rim:ValueList><rim:Value>${value}</rim:Value></rim:ValueList></rim:Slot>`;
const named = (text: string): string => `<rim:Name><rim:LocalizedString value="${text}"/></rim:Name>`;

/**
 * A typical patient's folder: a portal's package, a disc, a table, a photo and a long letter, with the usual
 * junk files.
 */
export const FOLDER: Readonly<Record<string, Uint8Array>> = {
  '.DS_Store': strToU8('\0\0\0\u0001Bud1'),
  'IMG_20230817_101500.jpg': Uint8Array.of(0xff, 0xd8, 0xff, 0xe0, 1, 2, 3),
  'disc/DICOMDIR': dicomFile({ day: '', description: '' }),
  'disc/IMAGES/IM1': dicomFile({ image: 1 }),
  'disc/IMAGES/IM2': dicomFile({ image: 2 }),
  'disc/viewer/settings.json': strToU8('{"zoom":2}'),
  'letter.pdf': pdfFile(
    [fillerText(300), 'Gout treated with allo-\npurinol'],
    "/Title (Rheumatology letter) /CreationDate (D:20250211093000+01'00')",
  ),
  'portal/IHE_XDM/SUBSET01/DOC0001.PDF': pdfFile(['Apixaban was started'], '/Title (Microsoft Word - 1.doc)'),
  'portal/IHE_XDM/SUBSET01/METADATA.XML': strToU8(
    `<lcm:SubmitObjectsRequest xmlns:lcm="l" xmlns:rim="r"><rim:ExtrinsicObject>${slot('creationTime', '20220614120000')}${slot('URI', 'doc0001.pdf')}${named('Discharge summary')}<rim:Classification>${named('Normal')}</rim:Classification></rim:ExtrinsicObject></lcm:SubmitObjectsRequest>`,
  ),
  'portal/INDEX.HTM': strToU8('<html><body>Contents</body></html>'),
  'pulse.csv': strToU8('time,pulse\n2026-02-03T07:00:00Z,62\n'),
};

/** The title, day and estimated-day flag of each document in `FOLDER`. */
export const FOLDER_DOCUMENTS = [
  ['Discharge summary', '2022-06-14', false],
  ['IMG_20230817_101500.jpg', '2023-08-17', true],
  ['MR Knee left', '2024-03-05', false],
  ['Rheumatology letter', '2025-02-11', false],
];
