/** The restriction of a CDA file of any size. */
import { SaxesParser } from 'saxes';
import { isRestrictingElement } from '../../cda/confidentiality.ts';
import type { ByteSource } from '../../streams/byte-reader.ts';
import { readChunks, type SeekableFile } from '../../streams/seekable-file.ts';
import { skimTextStream } from '../../streams/text-decoding.ts';

const ERRORS_MAX = 1_000;
const MEDIA = /(?:nonXMLBody|observationMedia)$/;

/**
 * Undefined unless the file is a restricted CDA document. `addresses` name the files that hold its body or its pictures.
 * @param isRestricted whether its package restricts it
 */
export async function readCdaRestriction(
  source: ByteSource,
  isRestricted = false,
): Promise<{ addresses: string[] } | undefined> {
  const parser = new SaxesParser();
  const found: { root?: string; isRestricted: boolean; isInMedia?: boolean } = { isRestricted };
  const addresses: string[] = [];
  let errors = 0;
  parser.on('error', () => void (errors += 1));
  parser.on('opentag', (tag) => {
    const name = tag.name.slice(tag.name.indexOf(':') + 1);
    const said = (attribute: string): string => tag.attributes[attribute] ?? '';
    found.root ??= name;
    if (isRestrictingElement(name, said)) found.isRestricted = true;
    else if (MEDIA.test(name)) found.isInMedia = true;
    else if (name === 'reference' && found.isInMedia) addresses.push(said('value'));
  });
  parser.on('closetag', ({ name }) => void (found.isInMedia &&= !MEDIA.test(name)));
  for await (const text of skimTextStream(source)) {
    if (found.root !== undefined || text.trimStart().startsWith('<')) parser.write(text);
    if (found.root !== 'ClinicalDocument') return undefined;
    if (errors > ERRORS_MAX) break;
  }
  return found.isRestricted ? { addresses } : undefined;
}

export const isRestrictedCdaFile = async (file: SeekableFile): Promise<boolean> =>
  (await readCdaRestriction(readChunks(file))) !== undefined;
