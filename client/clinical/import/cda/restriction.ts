/** The restriction of a CDA file of any size. */
import { SaxesParser } from 'saxes';
import { isRestrictingElement } from '../../cda/confidentiality.ts';
import type { ByteSource } from '../../streams/byte-reader.ts';
import { readChunks, type SeekableFile } from '../../streams/seekable-file.ts';
import { decodeTextStream } from '../../streams/text-decoding.ts';

const ERRORS_MAX = 1_000;

/** Undefined unless the file is a restricted CDA document. `body` is the address of its text, if that is another file. */
export async function readCdaRestriction(
  source: ByteSource,
): Promise<{ body: string | undefined } | undefined> {
  const parser = new SaxesParser();
  const found: { root?: string; isRestricted?: true; isWrapper?: true; body?: string } = {};
  let errors = 0;
  parser.on('error', () => void (errors += 1));
  parser.on('opentag', (tag) => {
    const name = tag.name.slice(tag.name.indexOf(':') + 1);
    const said = (attribute: string): string => tag.attributes[attribute] ?? '';
    found.root ??= name;
    if (isRestrictingElement(name, said)) found.isRestricted = true;
    else if (name === 'nonXMLBody') found.isWrapper = true;
    else if (name === 'reference' && found.isWrapper) found.body ??= said('value');
  });
  for await (const text of decodeTextStream(source, { bytesRead: 0 })) {
    if (found.root !== undefined || text.trimStart().startsWith('<')) parser.write(text);
    if (found.root !== 'ClinicalDocument') return undefined;
    if (errors > ERRORS_MAX) break;
  }
  return found.isRestricted && { body: found.body };
}

export const isRestrictedCdaFile = async (file: SeekableFile): Promise<boolean> =>
  (await readCdaRestriction(readChunks(file))) !== undefined;
