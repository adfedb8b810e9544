/** HTML, SVG and other XML can run scripts, so they are saved as text. */
const SUFFIXES = new Map([
  ['application/dicom', 'dcm'],
  ['application/json', 'json'],
  ['application/msword', 'doc'],
  ['application/pdf', 'pdf'],
  ['application/rtf', 'rtf'],
  ['application/vnd.oasis.opendocument.text', 'odt'],
  ['application/vnd.openxmlformats-officedocument.spreadsheetml.sheet', 'xlsx'],
  ['application/vnd.openxmlformats-officedocument.wordprocessingml.document', 'docx'],
  ['application/xhtml+xml', 'html.txt'],
  ['application/xml', 'xml.txt'],
  ['application/zip', 'zip'],
  ['audio/mpeg', 'mp3'],
  ['audio/wav', 'wav'],
  ['image/bmp', 'bmp'],
  ['image/gif', 'gif'],
  ['image/heic', 'heic'],
  ['image/jpeg', 'jpg'],
  ['image/png', 'png'],
  ['image/svg+xml', 'svg.txt'],
  ['image/tiff', 'tiff'],
  ['image/webp', 'webp'],
  ['text/csv', 'csv'],
  ['text/html', 'html.txt'],
  ['text/markdown', 'md'],
  ['text/plain', 'txt'],
  ['text/rtf', 'rtf'],
  ['text/xml', 'xml.txt'],
  ['video/mp4', 'mp4'],
]);
/** Suffixes that a title may keep: those above, and others of recordings, scans and archives. */
const INERT_SUFFIXES = [
  ...SUFFIXES.values(),
  ...'7z avi bam bin edf gz jpeg m4a mkv mov nii svs tar tif tsv vcf webm'.split(' '),
];

/** Turns a title into a file name, so that its author cannot control where the file is saved. */
const plainName = (title: string): string =>
  title
    .replaceAll(/[^\p{L}\p{M}\p{N} ._-]/gu, '_')
    .replace(/^[. ]+/u, '')
    .slice(0, 100) || 'document';

/** A file name whose suffix comes from our list, so that it never names a program. */
export function fileName(title: string, mediaType: string): string {
  const name = plainName(title);
  if (INERT_SUFFIXES.some((suffix) => name.toLowerCase().endsWith(`.${suffix}`))) return name;
  const suffix = SUFFIXES.get(mediaType) ?? 'bin';
  return `${name}.${suffix}`;
}
