/** Reads a request's body as its headers describe it, so that handlers see a resource only as JSON in UTF-8. */
import { isUtf8 } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import { promisify } from 'node:util';
import { unzip } from 'node:zlib';
import { strictDecoder } from '#base';
import { utf8 } from '#crypto';
import { convertFhirXml, RecordsError } from '#client/clinical';
import { readBody } from '../../local-server.ts';
import { FhirError, fhirError } from '../fhir-error.ts';
import type { FhirRequest } from '../request-response.ts';
import { nestedTooDeeply } from '../write/resource-draft.ts';

const COMPRESSIONS = new Set(['gzip', 'x-gzip', 'deflate']);

/** The limit applies before and after decompression. @throws FhirError 400, 413, 415 */
export async function readRequestBody(incoming: IncomingMessage, bytesMax: number): Promise<Uint8Array> {
  const tooLong = (): FhirError => fhirError(413, 'too-long', `the body must be at most ${bytesMax} bytes`);
  const body = await readBody(incoming, bytesMax);
  if (body === undefined) throw tooLong();
  const coding = incoming.headers['content-encoding']?.toLowerCase() ?? '';
  // Some clients put their character set into this header.
  if (body.length === 0 || /^(?:identity|utf-?8|)$/.test(coding)) return body;
  if (!COMPRESSIONS.has(coding))
    throw new FhirError(
      415,
      { code: 'not-supported', diagnostics: 'Content-Encoding must be gzip or deflate, or left out' },
      { 'accept-encoding': 'gzip, deflate' },
    );
  try {
    return await promisify(unzip)(body, { maxOutputLength: bytesMax });
  } catch (error) {
    if (error instanceof RangeError) throw tooLong();
    throw fhirError(400, 'structure', `the body is not valid ${coding}, as Content-Encoding says`);
  }
}

/** A Binary can hold any XML or JSON, so it is read as a resource only if its content type says so. @throws FhirError */
export async function withJsonBody(request: FhirRequest): Promise<FhirRequest> {
  const contentType = request.header('content-type') ?? '';
  const format = (request.path.startsWith('Binary') ? /fhir\+(xml|json)/i : /\b(xml|json)\b/i).exec(
    contentType,
  );
  if (request.body.length === 0 || format === null) return request;
  const body = inUtf8(request.body, /;\s*charset\s*=\s*"?([^";\s]+)/i.exec(contentType)?.[1]);
  if (format[1]?.toLowerCase() === 'json') return { ...request, body };
  try {
    const header: FhirRequest['header'] = (name) =>
      name === 'content-type' ? 'application/fhir+json' : request.header(name);
    return { ...request, body: await convertFhirXml([body]), header };
  } catch (error) {
    if (error instanceof RecordsError && error.code === 'too-large' && 'depthMax' in error.facts)
      throw nestedTooDeeply();
    throw fhirError(
      400,
      'structure',
      'the body is not valid FHIR XML in UTF-8, or in the charset that Content-Type or its declaration names',
    );
  }
}

/** Valid UTF-8 stays, because some HTTP libraries label every body with their own default. */
function inUtf8(body: Uint8Array, charset: string | undefined): Uint8Array {
  if (charset === undefined || /^utf-?8$/i.test(charset) || (isUtf8(body) && !body.includes(0))) return body;
  try {
    return utf8(strictDecoder(body, charset).decode(body));
  } catch (error) {
    throw error instanceof RangeError
      ? fhirError(415, 'not-supported', 'the charset in Content-Type is not supported: send UTF-8')
      : fhirError(400, 'structure', 'the body is not in the charset that Content-Type names');
  }
}
