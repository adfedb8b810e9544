/** Downloads the files that a pulled resource links to, because nobody who reads the record can sign in at the source. */
import { elementsOf, objectsOf, textOf, type JsonObject, type Resource } from '#client/clinical';
import { PullError, readBytes, readJson, type RemoteServer } from './remote-server.ts';

/** Limits for one resource. */
const ATTACHMENTS_MAX = 64;
const ATTACHMENT_BYTES_MAX = 16 * 1024 * 1024;
/** Media types whose files never begin like a web page. */
const NEVER_HTML = /^(?:application\/(?:pdf|dicom)|image\/|audio\/|video\/)/i;
const HTML_START = /^\s*<(?:!doctype html|html)/i;
/** An answer about a file: an error, or a Binary in XML, which `readFile` does not unwrap. */
const FHIR_ANSWER =
  /^\s*(?:(?:<\?xml[^>]*>\s*)?<(?:Binary|OperationOutcome)\s[^>]*hl7\.org\/fhir|\{\s*"resourceType"\s*:\s*"OperationOutcome")/;

interface Downloads {
  /** Base64 content by address. */
  readonly files: ReadonlyMap<string, string>;
  readonly failure: string | undefined;
}

/** Replaces each attachment's link with its content, in place. A link that fails is kept. */
export async function inlineAttachments(
  resource: Resource,
  source: RemoteServer,
  needsToken: (url: string) => boolean,
): Promise<Downloads> {
  const files = new Map<string, string>();
  let failure: string | undefined;
  let bytesLeft = ATTACHMENT_BYTES_MAX;
  const attachments: Record<string, unknown>[] = attachmentsIn(resource);
  for (const [i, attachment] of attachments.entries()) {
    const url = textOf(attachment['url']);
    // Some servers store a file apart, and export its attachment empty.
    if (url === undefined && !('data' in attachment))
      failure ??= 'the source sent neither its file nor a link';
    if (url === undefined || 'data' in attachment || /^(?:#|data:)/.test(url)) continue;
    try {
      if (i >= ATTACHMENTS_MAX) throw new PullError(`it has more than ${ATTACHMENTS_MAX} files`);
      const response = await source.request(url, {
        headers: { accept: '*/*' },
        isAnonymous: !needsToken(url),
        attemptsMax: 3,
      });
      const { bytes, contentType } = await readFile(response, bytesLeft);
      const start = bytes.toString('utf8', 0, 256);
      if (NEVER_HTML.test(textOf(attachment['contentType']) ?? '') && HTML_START.test(start))
        throw new PullError('the link leads to a web page instead of the file');
      if (FHIR_ANSWER.test(start))
        throw new PullError('the source answered with an error or a Binary in XML instead of the file');
      const data = bytes.toString('base64');
      bytesLeft -= bytes.length;
      files.set(url, data);
      attachment['data'] = data;
      attachment['contentType'] ??= contentType;
      delete attachment['url'];
    } catch (error) {
      if (!(error instanceof PullError || error instanceof TypeError)) throw error;
      failure = error instanceof PullError ? error.message : 'the download was interrupted';
    }
  }
  return { files, failure };
}

/** Leaves out people's portraits, which would fill the shared directory. */
function attachmentsIn(value: JsonObject, type = textOf(value['resourceType']) ?? ''): JsonObject[] {
  if (type === 'Attachment') return [value];
  return Object.entries(value).flatMap(([name, children]) =>
    name === 'photo'
      ? []
      : objectsOf(children).flatMap((child) => attachmentsIn(child, elementsOf(type)?.get(name)?.type)),
  );
}

/** A server may answer with the file itself, or with a Binary that holds it. */
async function readFile(
  response: Response,
  bytesMax: number,
): Promise<{ bytes: Buffer; contentType: string }> {
  if (response.status !== 200) {
    await response.body?.cancel();
    throw new PullError(`the source answered ${response.status}`);
  }
  const contentType = response.headers.get('content-type') ?? 'application/octet-stream';
  const isJson = contentType.includes('json');
  // A Binary is longer than the file that it encodes.
  const bytes = await readBytes(response, isJson ? 2 * bytesMax : bytesMax);
  const json = isJson ? await readJson(new Response(new Uint8Array(bytes))) : {};
  if (json['resourceType'] === 'OperationOutcome')
    throw new PullError('the source answered with an error instead of the file');
  const file =
    json['resourceType'] === 'Binary'
      ? {
          bytes: Buffer.from(textOf(json['data']) ?? '', 'base64'),
          contentType: textOf(json['contentType']) ?? contentType,
        }
      : { bytes, contentType };
  if (file.bytes.length > bytesMax)
    throw new PullError(`its files are larger than ${ATTACHMENT_BYTES_MAX} bytes`);
  if (file.bytes.length === 0) throw new PullError('the file is empty');
  return file;
}
