import type { Resource } from '#client/clinical';
import type { AccessScopes, Principal } from '../auth/access.ts';
import { RecordSet, type FhirRepository } from '../account/record-set.ts';
import { withoutCopies, type ResourceView } from '../account/resource-view.ts';
import { parseSince, parseTypes } from '../search/query-parser.ts';
import { prefersLenient, type FhirRequest, type FhirResponse } from '../request-response.ts';
import { FhirError, fhirError, operationOutcome, type OutcomeIssue } from '../fhir-error.ts';
import { operationParameters } from './operations.ts';
import { subsetResource } from '../search/search.ts';
import { SUPPORTED_RESOURCE_TYPES } from '../search/parameters.ts';
import { TokenStore } from '../auth/token-store.ts';

/** How long an export can be fetched after it was asked for. */
const KEPT_MS = 60 * 60_000;
const RUNNING_MAX = 4;
/** Of one file: each is made whole when it is fetched. */
const LINES_MAX = 10_000;
const NDJSON = 'application/fhir+ndjson';
const FORMATS = new Set([NDJSON, 'application/ndjson', 'ndjson']);
/** How exports are asked for; the rest of the guide's parameters is refused, or ignored where the caller wants that. */
const PARAMETERS = new Set(['_outputFormat', '_since', '_type', '_elements', 'patient']);

interface ExportFile {
  /** The list of the manifest in which it stands. */
  readonly list: 'output' | 'deleted' | 'error';
  readonly type: string;
  readonly lines: readonly Resource[];
}

interface ExportJob {
  readonly request: string;
  readonly startedMs: number;
  /** Everything written before this time is in the export, so it is a safe `_since` for the next one. */
  readonly transactionMs: number;
  readonly principal: Principal;
  readonly scopes: string;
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
  readonly ignored: readonly string[];
}

/** Exports of whole records in the background, as files: https://hl7.org/fhir/uv/bulkdata/export.html */
export class BulkExports {
  /** Whether the caller who started an export is still allowed in. */
  isAllowed: (access: AccessScopes) => boolean = () => true;
  readonly #repository: FhirRepository;
  readonly #jobs = new TokenStore<ExportJob>(KEPT_MS);
  readonly #running = new Set<ExportJob>();

  constructor(repository: FhirRepository) {
    this.#repository = repository;
  }

  /** Begins one. @throws FhirError */
  async start(request: FhirRequest): Promise<FhirResponse> {
    if (!/respond-async/.test(request.header('prefer') ?? ''))
      throw fhirError(400, 'invalid', 'an export takes the header Prefer: respond-async');
    const asked = await parseExportParameters(new RecordSet(this.#repository, request), request);
    // Records carry the time of their block, which can be behind this machine's clock.
    const transactionMs = (await this.#repository.account.ledgerTimeMs(request)) + 1;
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
      transactionMs,
      principal: request.access.principal,
      scopes: request.access.scopes,
      patient: request.access.patient,
      stopped: new AbortController(),
      progress: 'begun',
    };
    this.#running.add(job);
    void this.#run(job, asked, { ...request, signal: job.stopped.signal })
      .catch((error: unknown) => {
        job.failure = error instanceof Error ? error : new Error('an export failed', { cause: error });
      })
      .finally(() => this.#running.delete(job));
    return { status: 202, headers: { 'content-location': `${request.base}/bulk/${this.#jobs.issue(job)}` } };
  }

  async #run(job: ExportJob, asked: ExportParameters, caller: FhirRequest): Promise<void> {
    const { patients, sinceMs, types, elements, ignored } = asked;
    const warnings = ignored.map((name): OutcomeIssue => ({
      code: 'not-supported',
      diagnostics: `${name.slice(0, 64)} was ignored`,
    }));
    const isAsked = ({ resource: { resourceType }, updatedMs, isDeleted }: ResourceView): boolean =>
      updatedMs >= sinceMs &&
      (!isDeleted || sinceMs > 0) &&
      (types?.includes(resourceType) ?? caller.access.allows(resourceType, 'r'));
    const exported: ResourceView[][] = [];
    for (const [i, patient] of patients.entries()) {
      if (!this.isAllowed(caller.access))
        throw fhirError(403, 'forbidden', 'the access that started this export has ended');
      job.progress = `${i} of ${patients.length} patients`;
      const [chart] = (await new RecordSet(this.#repository, caller).searchable([patient])).values();
      if (chart?.isComplete !== true)
        warnings.push({
          code: 'incomplete',
          diagnostics: `some records of Patient/${patient} could not be read`,
        });
      const views = [...(chart?.byKey.values() ?? []), ...(chart?.erased ?? [])].filter(isAsked);
      await this.#repository.account.report(patient, views, 'export', caller);
      exported.push(views);
    }
    const { output = [], deleted = [] } = Object.groupBy(withoutCopies(exported.flat()), ({ isDeleted }) =>
      isDeleted ? 'deleted' : 'output',
    );
    const subset = ({ resource }: ResourceView): Resource =>
      subsetResource(resource, { summary: 'false', elements: elementsOf(resource.resourceType, elements) });
    job.files = [
      ...filesOf('output', output.map(subset)),
      ...filesOf('deleted', deleted.map(deletionBundle)),
      ...filesOf(
        'error',
        warnings.map((issue) => operationOutcome([{ ...issue, severity: 'warning' }])),
      ),
    ];
  }

  /** Its state, one of its files, or its end. @throws FhirError 404 */
  answer(request: FhirRequest): FhirResponse {
    const [, id = '', file, ...rest] = request.path.split('/');
    const job = this.#jobs.find(id);
    const { access } = request;
    if (job === undefined || !access.owns(job.principal) || job.patient !== access.patient || rest.length > 0)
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

const deletionBundle = ({ key }: ResourceView): Resource => ({
  resourceType: 'Bundle',
  type: 'transaction',
  entry: [{ request: { method: 'DELETE', url: key } }],
});

const filesOf = (list: ExportFile['list'], resources: readonly Resource[]): ExportFile[] =>
  [...Map.groupBy(resources, ({ resourceType }) => resourceType)].flatMap(([type, lines]) =>
    Array.from({ length: Math.ceil(lines.length / LINES_MAX) }, (_, i) => ({
      list,
      type,
      lines: lines.slice(i * LINES_MAX, (i + 1) * LINES_MAX),
    })),
  );

/** An element of one type is named with it: `Patient.name`. */
const elementsOf = (type: string, all: readonly string[]): string[] =>
  all.flatMap((element) => {
    const [first = '', second] = element.split('.');
    return second === undefined ? first : first === type ? second : [];
  });

function fileOf(job: ExportJob, name: string, { access }: FhirRequest): FhirResponse {
  const file = /^\d{1,6}\.ndjson$/.test(name) ? job.files?.[Number.parseInt(name, 10)] : undefined;
  if (file === undefined) throw fhirError(404, 'not-found', 'there is no such file');
  // A token for some categories must not fetch a file that a wider token exported.
  const reader = access.scopes === job.scopes ? access : access.withoutCategories();
  if (file.list === 'output') reader.require(file.type, 'r');
  const content = file.lines.map((line) => `${JSON.stringify(line)}\n`).join('');
  return { status: 200, text: { mediaType: NDJSON, content } };
}

function manifestOf(job: ExportJob, files: readonly ExportFile[], address: string): FhirResponse {
  const listed = (wanted: ExportFile['list']): object[] =>
    files.flatMap(({ list, type, lines }, i) =>
      list === wanted ? { type, url: `${address}/${i}.ndjson`, count: lines.length } : [],
    );
  const manifest = {
    transactionTime: new Date(job.transactionMs).toISOString(),
    request: job.request,
    requiresAccessToken: true,
    output: listed('output'),
    deleted: listed('deleted'),
    error: listed('error'),
  };
  return {
    status: 200,
    headers: { expires: new Date(job.startedMs + KEPT_MS).toUTCString() },
    text: { mediaType: 'application/json', content: JSON.stringify(manifest) },
  };
}

/** @throws FhirError that names the parameter */
async function parseExportParameters(records: RecordSet, request: FhirRequest): Promise<ExportParameters> {
  const parameters = operationParameters(request);
  const refuse = (name: string, diagnostics: string): never => {
    throw fhirError(400, 'not-supported', diagnostics, name);
  };
  const ignored = [...new Set(parameters.keys())].filter((name) => !PARAMETERS.has(name));
  const [unknown] = ignored;
  if (unknown !== undefined && !prefersLenient(request))
    refuse(unknown, `an export takes ${[...PARAMETERS].join(', ')}`);
  if (!FORMATS.has(parameters.get('_outputFormat') ?? NDJSON))
    refuse('_outputFormat', `_outputFormat is ${NDJSON}`);
  const listed = (name: string): string[] =>
    parameters.getAll(name).flatMap((text) => text.split(',').filter((one) => one !== ''));
  const { access } = request;
  const types = parseTypes(parameters);
  for (const type of types ?? []) access.require(type, 'r', 's');
  if (!SUPPORTED_RESOURCE_TYPES.some((type) => access.allows(type, 'r') && access.allows(type, 's')))
    access.require('*', 'r', 's');
  const named = new Set<string>();
  for (const reference of listed('patient'))
    named.add(await records.requirePatient(records.relative(reference).replace(/^Patient\//, '')));
  if (parameters.has('patient') && named.size === 0) refuse('patient', 'patient is empty');
  const patients = named.size === 0 ? await records.patients() : [...named];
  return { types, sinceMs: parseSince(parameters), elements: listed('_elements'), patients, ignored };
}
