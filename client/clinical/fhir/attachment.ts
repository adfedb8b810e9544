import { RecordsError } from '../records-error.ts';
import { RESOURCE_BYTES_MAX } from '../parse-bundle.ts';
import { documentIndexMembers, type DocumentIndex } from './document-index.ts';
import type { Authored } from './encode-resource.ts';

const CHUNK = 0x2000;

/** Standard base64 with padding, as FHIR's base64Binary requires. */
export function toBase64(bytes: Uint8Array): string {
  let binary = '';
  for (let i = 0; i < bytes.length; i += CHUNK) {
    binary += String.fromCodePoint(...bytes.subarray(i, i + CHUNK));
  }
  return btoa(binary);
}

/** The metadata of a document, as shown in lists. */
export interface DocumentInit extends DocumentIndex {
  /**
   * The id of the DocumentReference and the Binary, without their prefixes. It must be unique for the
   * patient.
   */
  readonly id: string;
  readonly subject: string;
  readonly contentType: string;
  readonly title: string;
  /** When the document was made, with zone. */
  readonly date: string;
  /** The period that the document describes, if it differs from its date. */
  readonly period?: { readonly start?: string; readonly end?: string };
}

export interface AttachInit extends DocumentInit {
  readonly bytes: Uint8Array;
}

/** A DocumentReference (FHIR R4) whose content is stored separately, in a Binary or an attached file. */
export function documentReference(
  init: DocumentInit & { readonly url: string; readonly size: number },
): Authored<'DocumentReference'> {
  const { id, subject, contentType, title, date, url, size, period } = init;
  return {
    resourceType: 'DocumentReference',
    id: `d-${id}`,
    ...documentIndexMembers(init),
    status: 'current',
    type: { text: title },
    subject: { reference: subject },
    date,
    content: [{ attachment: { contentType, url, size, title, creation: date } }],
    ...(period === undefined ? {} : { context: { period } }),
  };
}

/**
 * Wraps a PDF or image as a DocumentReference with the metadata and a Binary with the bytes (FHIR R4).
 *
 * @throws RecordsError `too-large` if the base64 form exceeds `RESOURCE_BYTES_MAX`.
 */
export function attach({ bytes, ...init }: AttachInit): {
  reference: Authored<'DocumentReference'>;
  binary: Authored<'Binary'>;
} {
  const bytesMax = Math.floor(RESOURCE_BYTES_MAX / 2);
  if (bytes.length > bytesMax) throw new RecordsError('too-large', { bytesMax });
  const binary = {
    resourceType: 'Binary' as const,
    id: `b-${init.id}`,
    contentType: init.contentType,
    data: toBase64(bytes),
  };
  const reference = documentReference({ ...init, url: `Binary/${binary.id}`, size: bytes.length });
  return { reference, binary };
}
