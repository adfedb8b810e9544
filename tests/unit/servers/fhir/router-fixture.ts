import { readFileSync } from 'node:fs';
import { toHex } from '#crypto';
import type { PhrClient, UploadRecord } from '#client/sdk';
import { categoryOf, clinicalMonthOf, keywordsOf, parseBundle } from '#client/clinical';
import { AccessScopes, FhirError, FhirRouter, PersonAccount, type FhirRouterInit } from '#servers/fhir';
import { openClinic, type Clinic } from '../../sdk/support/clinic.ts';

const LUNA = new URL(
  '../../../fixtures/fhir/Luna60_McCullough561_6662f0ca-b617-4e02-8f55-7275e9f49aa0.json',
  import.meta.url,
);

export const fhirUploadRecord = (
  resource: unknown,
  bytes: Uint8Array = new TextEncoder().encode(JSON.stringify(resource)),
): UploadRecord => {
  const [category, month] = [categoryOf(resource), clinicalMonthOf(resource)];
  return { resource: bytes, category, month, keywords: keywordsOf(resource, { category, month }) };
};

export const lunaRecords = (): UploadRecord[] =>
  parseBundle(readFileSync(LUNA)).entries.map(({ bytes, resource }) => fhirUploadRecord(resource, bytes));

interface Reference {
  readonly reference: string;
}

/** The resource members that tests read. Which are present depends on the type. */
export interface TestResource {
  readonly resourceType: string;
  readonly id: string;
  readonly meta: {
    readonly versionId: string;
    readonly lastUpdated: string;
    readonly tag?: readonly { readonly code: string }[];
  };
  readonly effectiveDateTime: string;
  readonly subject: Reference;
  readonly encounter: Reference;
  readonly status?: string;
  readonly code?: object;
}

export interface TestBundle extends TestResource {
  readonly type: string;
  readonly total: number;
  readonly link: readonly { readonly relation: string; readonly url: string }[];
  readonly entry?: readonly {
    readonly fullUrl: string;
    readonly resource: TestResource;
    readonly response: { readonly status: string; readonly location: string; readonly etag: string };
  }[];
  /** For a CapabilityStatement. */
  readonly rest: readonly {
    readonly resource: readonly {
      readonly type: string;
      readonly searchParam?: readonly { readonly name: string; readonly type: string }[];
    }[];
  }[];
}

export interface FhirTestResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: TestBundle;
  /** A response body that is not a resource. */
  readonly text: string;
}

export const responseEntries = ({ body }: Pick<FhirTestResponse, 'body'>): NonNullable<TestBundle['entry']> =>
  body.entry ?? [];
export const responseResources = (answer: Pick<FhirTestResponse, 'body'>): TestResource[] =>
  responseEntries(answer).map(({ resource }) => resource);

/** Returns the error with which the router refused. */
export async function catchFhirError(run: Promise<unknown>): Promise<FhirError> {
  const error: unknown = await run.then(
    () => undefined,
    (cause: unknown) => cause,
  );
  if (error instanceof FhirError) return error;
  throw new Error('nothing was refused', { cause: error });
}

export interface FhirFixture extends Clinic {
  readonly patient: string;
  readonly router: FhirRouter;
  call(
    method: string,
    address: string,
    more?: {
      body?: unknown;
      headers?: Record<string, string>;
      scopes?: string;
      client?: string;
      principal?: Partial<AccessScopes['principal']>;
    },
  ): Promise<FhirTestResponse>;
}

/** Calls a client's router without HTTP. */
export function createRouterCaller(router: FhirRouter, patient?: string): FhirFixture['call'] {
  return async (
    method,
    address,
    { body, headers = {}, scopes = 'system/*.cruds', client = '', principal } = {},
  ) => {
    const url = new URL(address, 'http://fhir.test/fhir/');
    const answer = await router.answer({
      method,
      path: url.pathname.replace(/^\/fhir\/?/, ''),
      query: url.searchParams,
      body: new TextEncoder().encode(
        typeof body === 'string' ? body : body === undefined ? '' : JSON.stringify(body),
      ),
      base: 'http://fhir.test/fhir',
      publicBase: 'http://fhir.test/fhir',
      signal: new AbortController().signal,
      access: new AccessScopes(scopes, patient, { kind: 'system', id: client, ...principal }),
      header: (name) => headers[name],
    });
    return {
      status: answer.status,
      headers: answer.headers ?? {},
      body: answer.resource as unknown as TestBundle,
      text: Buffer.from(answer.text?.content ?? '').toString(),
    };
  };
}

/** Sets up Maria with a synthetic patient's record, and the router of Alice, her doctor in charge. */
export async function openFhirFixture(
  records: readonly UploadRecord[] = lunaRecords(),
): Promise<FhirFixture> {
  const clinic = await openClinic();
  const patient = clinic.maria.keys.id;
  if (records.length > 0) await clinic.maria.records.upload({ patient, records });
  const router = createTestRouter(clinic.alice);
  return { ...clinic, patient: toHex(patient), router, call: createRouterCaller(router) };
}

const onFailure = (error: unknown): never => {
  throw error;
};
export const createTestRouter = (client: PhrClient, notify: FhirRouterInit['notify'] = {}): FhirRouter =>
  new FhirRouter({
    version: '1',
    account: new PersonAccount(client, onFailure),
    numberSystems: ['urn:hospital'],
    notify,
    onFailure,
  });
