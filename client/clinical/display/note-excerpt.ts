import { attachedText } from '../datatypes/attached-text.ts';
import { objectsOf, textOf, type Resource } from '../resource.ts';
import type { RecordContext } from '../meaning/record-context.ts';

const EXCERPT_LENGTH_MAX = 160;

/** The beginning of a plain-text document, on one line. Empty if its text is not among the opened records. */
export function noteExcerpt(
  resource: Resource | undefined,
  context: RecordContext,
  lengthMax = EXCERPT_LENGTH_MAX,
): string {
  if (resource?.resourceType !== 'DocumentReference') return '';
  const attachment = objectsOf(resource['content'])
    .flatMap((content) => objectsOf(content['attachment']))
    .find(({ contentType }) => textOf(contentType)?.startsWith('text/plain'));
  if (attachment === undefined) return '';
  const url = textOf(attachment['url']);
  const [file = attachment, ...others] = url === undefined ? [] : context.candidatesFor(url, resource);
  // Two imports may have used the same id, so an ambiguous reference shows nothing.
  if (others.length > 0) return '';
  const text = attachedText(attachment['contentType'], file['data'])
    .trimStart()
    .slice(0, 10 * lengthMax);
  const characters = Array.from(text.replaceAll(/\s+/g, ' ').trim());
  return characters.slice(0, lengthMax).join('') + (characters.length > lengthMax ? '…' : '');
}
