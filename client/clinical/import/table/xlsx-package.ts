/** The zip archive around a workbook (ECMA-376, part 2): XML parts that name each other through relationships. */
import { SaxesParser } from 'saxes';
import { RecordsError } from '../../records-error.ts';
import { listZip, verifyMember } from '../archive/zip.ts';
import type { FolderFile } from '../documents/import-document.ts';
import { bytesFile } from '../../streams/seekable-file.ts';
import { skimTextStream } from '../../streams/text-decoding.ts';

/** Maximum unpacked size of a part; tables of measurements are far smaller. */
const PART_BYTES_MAX = 256 * 1024 * 1024;
const DEPTH_MAX = 128;

/** Elements and attributes are named without their namespace prefix, which each program chooses for itself. */
export interface XmlHandlers {
  open(name: string, attribute: (name: string) => string | undefined): void;
  close?(name: string): void;
  text?(text: string): void;
}

const localName = (name: string): string => name.slice(name.indexOf(':') + 1);

/** Part names are URIs, and are compared without regard to case. */
const partKey = (path: string, base = ''): string =>
  new URL(path.replaceAll('\\', '/').replace(/^\/+/, '/'), `part:/${base}`).pathname.slice(1).toLowerCase();

export class OfficePackage {
  readonly #parts: ReadonlyMap<string, FolderFile>;

  private constructor(members: readonly FolderFile[]) {
    this.#parts = new Map(members.map((member) => [partKey(`./${member.name}`), member]));
  }

  /** @throws RecordsError `file-damaged`, `too-large` */
  static async open(archive: Uint8Array): Promise<OfficePackage> {
    const members = await listZip(bytesFile(archive));
    if (members.some(({ size }) => size > PART_BYTES_MAX))
      throw new RecordsError('too-large', { unpackedBytesMax: PART_BYTES_MAX });
    for (const member of members) await verifyMember(member);
    return new OfficePackage(members);
  }

  /** The parts that a part refers to; for the empty path, those of the package itself. */
  async relationships(path: string) {
    const found: Record<'id' | 'type' | 'path', string>[] = [];
    await this.read(path.replace(/[^/]*$/, '_rels/$&.rels'), {
      open: (name, attribute) => {
        const target = attribute('Target') ?? '';
        if (name !== 'Relationship' || !URL.canParse(target, 'part:/')) return;
        // The last segment of a type, such as `styles`, is enough.
        const type = attribute('Type')?.replace(/^.*\//, '') ?? '';
        found.push({ id: attribute('Id') ?? '', type, path: partKey(target, path) });
      },
    });
    return found;
  }

  async read(path: string | undefined, handlers: XmlHandlers): Promise<void> {
    for await (const _ of this.walk(path, handlers));
  }

  /**
   * Parses a part, yielding after each chunk so that the caller can process the results so far. A missing
   * part is treated as empty.
   * @throws RecordsError `breaks-off`, `too-large`
   */
  async *walk(path: string | undefined, handlers: XmlHandlers): AsyncGenerator<void> {
    const part = this.#parts.get(path ?? '');
    if (part === undefined || part.size === 0) return;
    const parser = new SaxesParser();
    let depth = 0;
    // The phonetic guide of a Japanese text is skipped.
    let isPhonetic = false;
    parser.on('opentag', ({ name, attributes }) => {
      depth += 1;
      if (depth > DEPTH_MAX) throw new RecordsError('too-large', { depthMax: DEPTH_MAX });
      isPhonetic ||= localName(name) === 'rPh';
      if (isPhonetic) return;
      handlers.open(localName(name), (wanted) => {
        if (wanted in attributes) return attributes[wanted];
        for (const key in attributes)
          if (localName(key) === wanted && !key.startsWith('xmlns:')) return attributes[key];
        return undefined;
      });
    });
    parser.on('closetag', ({ name }) => {
      depth -= 1;
      isPhonetic &&= localName(name) !== 'rPh';
      handlers.close?.(localName(name));
    });
    parser.on('text', (text) => handlers.text?.(text));
    parser.on('cdata', (text) => handlers.text?.(text));
    parser.on('error', () => {
      throw new RecordsError('breaks-off', { line: 1 });
    });
    for await (const text of skimTextStream(part.open())) {
      parser.write(text);
      yield;
    }
    parser.close();
  }
}
