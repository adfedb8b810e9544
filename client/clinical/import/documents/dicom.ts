/** The DICOM header tags (PS3.10) that describe a study. */
import dicomParser, { type DataSet } from 'dicom-parser';
import { calendarDay } from './file-names.ts';
import { lookupOwn } from '../../resource.ts';

const TAGS = {
  characterSet: 'x00080005',
  studyDate: 'x00080020',
  modality: 'x00080060',
  studyDescription: 'x00081030',
  patientName: 'x00100010',
  bodyPart: 'x00180015',
  studyUid: 'x0020000d',
} as const;

/** The values of Specific Character Set (PS3.3, C.12.1.1.2) that `TextDecoder` knows by the same name. */
const KNOWN_ENCODING = /^(?:ISO-IR-1(?:01|09|10|26|27|38|44|48)|GBK|GB18030)$/;
const OTHER_ENCODINGS: Readonly<Record<string, string>> = {
  'ISO-IR-13': 'shift_jis',
  'ISO-IR-166': 'tis-620',
  'ISO-IR-192': 'utf-8',
  'ISO-IR-203': 'iso-8859-15',
};

export interface DicomStudy {
  readonly uid: string;
  /** Such as `MR Knee left`; empty if the header has neither a modality nor a description. */
  readonly title: string;
  readonly day: string | undefined;
  readonly person: string;
}

/** @param head the beginning of the file */
export function readDicomStudy(head: Uint8Array): DicomStudy {
  const header = parseHeader(head);
  const text = (tag: string, encoding = 'latin1'): string => {
    const { dataOffset = 0, length = 0 } = header?.elements[tag] ?? {};
    const bytes = head.subarray(dataOffset, dataOffset + Math.min(length, 256));
    return new TextDecoder(encoding)
      .decode(bytes)
      .replaceAll(/[\0^\s]+/g, ' ')
      .trim();
  };
  const characterSet = text(TAGS.characterSet).replace(/^ISO(?:_| 2022 )IR /, 'ISO-IR-');
  const encoding = KNOWN_ENCODING.test(characterSet)
    ? characterSet
    : lookupOwn(OTHER_ENCODINGS, characterSet);
  const modality = text(TAGS.modality);
  const description = text(TAGS.studyDescription, encoding) || text(TAGS.bodyPart);
  return {
    uid: text(TAGS.studyUid),
    title: description.split(' ').includes(modality) ? description : `${modality} ${description}`.trim(),
    day: calendarDay(text(TAGS.studyDate).replaceAll('.', '')),
    person: text(TAGS.patientName, encoding),
  };
}

function parseHeader(head: Uint8Array): DataSet | undefined {
  try {
    return dicomParser.parseDicom(head, {
      untilTag: 'x00200010',
      // Do not inflate a deflated data set, because it could expand to any size.
      inflater: () => {
        throw new RangeError('deflated');
      },
    });
  } catch (error) {
    // On truncated input, the library attaches the partly parsed data set to its error.
    return (error as { dataSet?: DataSet }).dataSet;
  }
}
