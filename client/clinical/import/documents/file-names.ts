/** Derives a title, a media type and possibly a date from a file name. */
import { DAY_MS } from '#base';

/** Maximum title length in UTF-16 code units. */
export const FILE_TITLE_LENGTH_MAX = 120;

const MEDIA_TYPES: Readonly<Record<string, string>> = {
  '.avi': 'video/x-msvideo',
  '.bmp': 'image/bmp',
  '.csv': 'text/csv',
  '.dcm': 'application/dicom',
  '.doc': 'application/msword',
  '.docx': 'application/vnd.openxmlformats-officedocument.wordprocessingml.document',
  '.gif': 'image/gif',
  '.heic': 'image/heic',
  '.htm': 'text/html',
  '.html': 'text/html',
  '.jpeg': 'image/jpeg',
  '.jpg': 'image/jpeg',
  '.json': 'application/json',
  '.m4a': 'audio/mp4',
  '.mov': 'video/quicktime',
  '.mp3': 'audio/mpeg',
  '.mp4': 'video/mp4',
  '.pdf': 'application/pdf',
  '.png': 'image/png',
  '.tif': 'image/tiff',
  '.tiff': 'image/tiff',
  '.rtf': 'application/rtf',
  '.svg': 'image/svg+xml',
  '.txt': 'text/plain',
  '.wav': 'audio/wav',
  '.webp': 'image/webp',
  '.xlsx': 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet',
  '.xml': 'application/xml',
  '.zip': 'application/zip',
};

const baseName = (path: string): string => path.replace(/^.*[/\\]/s, '');

/**
 * Converts text to a title: one line, without control characters, truncated at a character boundary.
 * Undefined if the result is empty.
 */
export function fileTitle(text: string | undefined): string | undefined {
  const line =
    text
      ?.slice(0, 4 * FILE_TITLE_LENGTH_MAX)
      .replaceAll(/[\p{Cc}\s]+/gu, ' ')
      .trim() ?? '';
  let title = '';
  for (const { segment } of new Intl.Segmenter().segment(line)) {
    if (title.length + segment.length > FILE_TITLE_LENGTH_MAX) break;
    title += segment;
  }
  return title === '' ? undefined : title;
}

export const titleFromPath = (path: string): string => fileTitle(baseName(path)) ?? 'Document';

/** The media type for a file's extension. */
export const mediaTypeFromPath = (path: string): string =>
  MEDIA_TYPES[/\.[^.]+$/.exec(baseName(path))?.[0].toLowerCase() ?? ''] ?? 'application/octet-stream';

/** The usual extension for a media type. An unknown type gets `.bin`, which no system runs. */
export function extensionOf(mediaType: string): string {
  const type = mediaType.replace(/;.*/s, '').trim().toLowerCase();
  const known = Object.keys(MEDIA_TYPES).findLast((extension) => MEDIA_TYPES[extension] === type);
  const syntax = /[/+](xml|json)$/.exec(type)?.[1] ?? (type.endsWith('+er7') ? 'hl7' : 'bin');
  return known ?? `.${syntax}`;
}

/** The date part of a time, as `YYYY-MM-DD`. Undefined if the date is invalid or in the future. */
export function calendarDay(time: string | undefined): string | undefined {
  const day = /^((?:19|20)\d\d)-?(\d\d)-?(\d\d)/
    .exec(time ?? '')
    ?.slice(1)
    .join('-');
  const ms = Date.parse(day ?? '');
  // Allow a day for time zones. The epoch indicates a clock that was never set.
  const isPossible = ms !== 0 && ms <= Date.now() + DAY_MS;
  return isPossible && new Date(ms).toISOString().slice(0, 10) === day ? day : undefined;
}

/**
 * The dates in a file's name, latest first. Only those with the year first count, as cameras and scanners write them.
 * Other orders are ambiguous.
 */
export function daysInName(path: string): string[] {
  const dates = baseName(path).matchAll(/(?<!\d)(\d{4})([-_. ]?)(\d\d)\2(\d\d)(?:\d{6}|\d{9})?(?!\d)/g);
  return [...dates]
    .flatMap(([, year, , month, day]) => calendarDay(`${year}${month}${day}`) ?? [])
    .toSorted()
    .toReversed();
}
