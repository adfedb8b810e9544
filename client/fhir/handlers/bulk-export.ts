import type { Resource } from '#client/clinical';
import type { AccessScopes } from '../auth/access.ts';
import type { FhirAccount } from '../account/account.ts';
import { parseDateSpan } from '../search/element-values.ts';
import { prefersLenient, type FhirRequest, type FhirResponse } from '../request-response.ts';
import { FhirError, fhirError, operationOutcome } from '../fhir-error.ts';
import { operationParameters } from './operations.ts';
import type { ReadHandlers } from './read-handlers.ts';
import { subsetResource } from '../search/search.ts';
import { isSupportedType, SUPPORTED_RESOURCE_TYPES } from '../search/parameters.ts';
import { TokenStore } from '../auth/token-store.ts';

/** How long an export can be fetched after it was asked for. */
const KEPT_MS = 60 * 60_000;
/** The type of the files that the manifest lists under `error`. */
const WARNINGS = 'OperationOutcome';
const RUNNING_MAX = 4;
/** Of one file: each is made whole when it is fetched. */
const LINES_MAX = 10_000;
const NDJSON = 'application/fhir+ndjson';
const FORMATS = new Set([NDJSON, 'application/ndjson', 'ndjson']);
/** How exports are asked for; the rest of the guide's parameters is refused, or ignored where the caller wants that. */
const PARAMETERS = new Set(['_outputFormat', '_since', '_type', '_elements', 'patient']);

interface ExportFile {
  readonly type: string;
  readonly lines: readonly Resource[];
}

interface ExportJob {
  readonly request: string;
  readonly startedMs: number;
  /** Of who asked: nobody with another patient fetches it. */
  readonly patient: string | undefined;
  readonly stopped: AbortController;
  progress: string;
  files?: readonly ExportFile[];
  failure?: Error;
}

interface ExportParameters {
  readonly types: readonly string[] | undefined;
  readonly sinceMs: number;
  readonly elements: readonly string[];
  readonly patients: readonly string[];
}

/** Exports of whole records in the background, as files: https://hl7.org/fhir/uv/bulkdata/export.html */
export class BulkExports {
  readonly #account: FhirAccount;
  readonly #readHandlers: ReadHandlers;
  readonly #jobs = new TokenStore<ExportJob>(KEPT_MS);
  readonly #running = new Set<ExportJob>();

  constructor(account: FhirAccount, readHandlers: ReadHandlers) {
    this.#account = account;
    this.#readHandlers = readHandlers;
  }

  /** Begins one. @throws FhirError */
  start(request: FhirRequest): FhirResponse {
    if (!/respond-async/.test(request.header('prefer') ?? ''))
      throw fhirError(400, 'invalid', 'an export takes the header Prefer: respond-async');
    const asked = parseExportParameters(request);
    if (this.#running.size >= RUNNING_MAX)
      throw new FhirError(
        429,
        { code: 'throttled', diagnostics: `${RUNNING_MAX} exports are under way` },
        { 'retry-after': '30' },
      );
    const query = request.query.size === 0 ? '' : `?${request.query}`;
    const job: ExportJob = {
      request: `${request.publicBase}/${request.path}${query}`,
      startedMs: Date.now(),
      patient: request.access.patient,
      stopped: new AbortController(),
      progress: 'begun',
    };
    this.#running.add(job);
    void this.#run(job, asked, request.access)
      .catch((error: unknown) => {
        job.failure = error instanceof Error ? error : new Error('an export failed', { cause: error });
      })
      .finally(() => this.#running.delete(job));
    return { status: 202, headers: { 'content-location': `${request.base}/bulk/${this.#jobs.issue(job)}` } };
  }

  async #run(job: ExportJob, asked: ExportParameters, access: AccessScopes): Promise<void> {
    const asker = { access, signal: job.stopped.signal };
    const all = await this.#account.patients(asker);
    const patients = asked.patients.length === 0 ? all : all.filter((id) => asked.patients.includes(id));
    const byType = new Map<string, Resource[]>();
    for (const [i, patient] of patients.entries()) {
      job.progress = `${i} of ${patients.length} patients`;
      const { all: record, isComplete } = await this.#readHandlers.patientChart(asker, patient);
      if (!isComplete) {
        const diagnostics = `some records of Patient/${patient} could not be read`;
        const outcome = operationOutcome([{ severity: 'warning', code: 'incomplete', diagnostics }]);
        byType.set(WARNINGS, [...(byType.get(WARNINGS) ?? []), outcome]);
      }
      const exported = record.filter(
        ({ resource, updatedMs }) =>
          updatedMs >= asked.sinceMs && asked.types?.includes(resource.resourceType) !== false,
      );
      await this.#account.report(exported, 'export', asker);
      for (const { resource } of exported) {
        const { resourceType: type } = resource;
        const lines = byType.get(type) ?? [];
        byType.set(type, lines);
        lines.push(
          subsetResource(resource, { summary: 'false', elements: elementsOf(type, asked.elements) }),
        );
      }
    }
    job.files = [...byType].flatMap(([type, lines]) =>
      Array.from({ length: Math.ceil(lines.length / LINES_MAX) }, (_, i) => ({
        type,
        lines: lines.slice(i * LINES_MAX, (i + 1) * LINES_MAX),
      })),
    );
  }

  /** Its state, one of its files, or its end. @throws FhirError 404 */
  answer(request: FhirRequest): FhirResponse {
    const [, id = '', file, ...rest] = request.path.split('/');
    const job = this.#jobs.find(id);
    if (job === undefined || job.patient !== request.access.patient || rest.length > 0)
      throw fhirError(404, 'not-found', 'there is no such export, or not any more');
    if (file !== undefined) return fileOf(job, file, request);
    if (request.method === 'DELETE') {
      job.stopped.abort();
      this.#jobs.take(id);
      return { status: 202 };
    }
    if (job.failure !== undefined) throw job.failure;
    if (job.files === undefined)
      return { status: 202, headers: { 'x-progress': job.progress, 'retry-after': '2' } };
    return manifestOf(job, job.files, `${request.base}/bulk/${id}`);
  }

  stop(): void {
    for (const { stopped } of this.#running) stopped.abort();
  }
}

/** An element of one type is named with it: `Patient.name`. */
const elementsOf = (type: string, all: readonly string[]): string[] =>
  all.flatMap((element) => {
    const [first = '', second] = element.split('.');
    return second === undefined ? first : first === type ? second : [];
  });

function fileOf(job: ExportJob, name: string, { access }: FhirRequest): FhirResponse {
  const file = /^\d{1,6}\.ndjson$/.test(name) ? job.files?.[Number.parseInt(name, 10)] : undefined;
  if (file === undefined) throw fhirError(404, 'not-found', 'there is no such file');
  if (file.type !== WARNINGS) access.require(file.type, 'r');
  const content = file.lines.map((line) => `${JSON.stringify(line)}\n`).join('');
  return { status: 200, text: { mediaType: NDJSON, content } };
}

function manifestOf(job: ExportJob, files: readonly ExportFile[], address: string): FhirResponse {
  const listed = files.map(({ type, lines }, i) => ({
    type,
    url: `${address}/${i}.ndjson`,
    count: lines.length,
  }));
  const manifest = {
    transactionTime: new Date(job.startedMs).toISOString(),
    request: job.request,
    requiresAccessToken: true,
    output: listed.filter(({ type }) => type !== WARNINGS),
    error: listed.filter(({ type }) => type === WARNINGS),
  };
  return {
    status: 200,
    headers: { expires: new Date(job.startedMs + KEPT_MS).toUTCString() },
    text: { mediaType: 'application/json', content: JSON.stringify(manifest) },
  };
}

/** @throws FhirError that names the parameter */
function parseExportParameters(request: FhirRequest): ExportParameters {
  const parameters = operationParameters(request);
  const refuse = (name: string, diagnostics: string): never => {
    throw fhirError(400, 'not-supported', diagnostics, name);
  };
  const unknown = [...parameters.keys()].find((name) => !PARAMETERS.has(name));
  if (unknown !== undefined && !prefersLenient(request))
    refuse(unknown, `an export takes ${[...PARAMETERS].join(', ')}`);
  if (!FORMATS.has(parameters.get('_outputFormat') ?? NDJSON))
    refuse('_outputFormat', `_outputFormat is ${NDJSON}`);
  const listed = (name: string): string[] =>
    parameters.getAll(name).flatMap((text) => text.split(',').filter((one) => one !== ''));
  const types = listed('_type');
  for (const type of types) {
    if (!isSupportedType(type)) refuse('_type', `there is no ${type.slice(0, 64)} here`);
    request.access.require(type, 'r');
  }
  if (!SUPPORTED_RESOURCE_TYPES.some((type) => request.access.allows(type, 'r')))
    request.access.require('*', 'r');
  const since = parameters.get('_since');
  return {
    types: types.length === 0 ? undefined : types,
    sinceMs: since === null ? 0 : (parseDateSpan(since)?.fromMs ?? refuse('_since', '_since takes a time')),
    elements: listed('_elements'),
    patients: listed('patient').map((reference) => reference.split('/').at(-1) ?? ''),
  };
}
