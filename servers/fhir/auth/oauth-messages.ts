import { createHash, timingSafeEqual } from 'node:crypto';
import { CodedError } from '#base';
import type { FhirRequest, FhirResponse } from '../request-response.ts';

/** An error response of RFC 6749, sections 4.1.2.1 and 5.2. */
export class OAuthError extends CodedError<string> {
  constructor(code: string, description: string) {
    super(code, { message: description });
  }

  get parameters(): Record<string, string> {
    return { error: this.code, error_description: this.message };
  }
}

export const jsonResponse = (status: number, value: object): FhirResponse => ({
  status,
  headers: { pragma: 'no-cache' },
  text: { mediaType: 'application/json', content: JSON.stringify(value) },
});

export const postedForm = ({ method, body }: FhirRequest): URLSearchParams =>
  new URLSearchParams(method === 'POST' ? new TextDecoder().decode(body) : '');

export const bearerToken = ({ header }: FhirRequest): string | undefined =>
  /^Bearer +(\S+)$/i.exec(header('authorization') ?? '')?.[1];

export const sha256 = (text: string): Buffer => createHash('sha256').update(text).digest();

export const isSameSecret = (given: string | null | undefined, wanted: string): boolean =>
  timingSafeEqual(sha256(given ?? ''), sha256(wanted));

/** Empty parameters are left out. */
export function withParameters(address: string, parameters: Record<string, string>): string {
  const url = new URL(address);
  for (const [name, value] of Object.entries(parameters)) if (value !== '') url.searchParams.set(name, value);
  return url.href;
}
