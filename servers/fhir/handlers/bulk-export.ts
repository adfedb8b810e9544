import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { HOUR_MS } from '#base';
import { isShared, type Resource } from '#client/clinical';
import type { AccessScopes, Principal } from '../auth/access.ts';
import { RecordSet, type FhirRepository } from '../account/record-set.ts';
import type { ResourceView } from '../account/resource-view.ts';
import { findMissedChanges } from '../account/stays.ts';
import { parseSince, parseTypes } from '../search/query-parser.ts';
import { prefersLenient, type FhirRequest, type FhirResponse } from '../request-response.ts';
import {
  FhirError,
  fhirError,
  isOutage,
  operationOutcome,
  toFhirError,
  type OutcomeIssue,
} from '../fhir-error.ts';
import { requireTeam } from './group.ts';
import { operationParameters } from './operations.ts';
import { subsetResource } from '../search/search.ts';
import { isSupportedType, SUPPORTED_RESOURCE_TYPES } from '../search/parameters.ts';
import { hasErasures, sourceOf, withoutErased, withRecordId } from './export-erasures.ts';
import { ExportFiles, type ExportFile } from './export-files.ts';
import { withUploadedFiles } from './uploaded-files.ts';
import { isWhole } from '../account/chart-cache.ts';

/** How long an export can be fetched after it has finished. */
const KEPT_MS = HOUR_MS;
const RUNNING_MAX = 4;
/** Maximum number of finished exports kept; the oldest is evicted. */
const KEPT_MAX = 128;
const NDJSON = 'application/fhir+ndjson';
const FORMATS = new Set([NDJSON, 'application/ndjson', 'ndjson']);
/**
 * The supported export parameters. Other parameters in the Bulk Data guide are rejected, or ignored if the
 * caller asks for lenient handling.
 */
const PARAMETERS = new Set(['_outputFormat', '_since', '_type', '_elements', 'patient']);

interface ExportJob {
  readonly request: string;
  expiresMs: number;
  /** Everything written before this time is in the export, so it is a safe `_since` for the next one. */
  readonly transactionMs: number;
  readonly principal: Principal;
  readonly scopes: string;
  readonly patient: string | undefined;
  readonly stopped: AbortController;
  progress: string;
  files?: readonly ExportFile[];
  failure?: FhirError;
}

interface ExportParameters {
  readonly types: readonly string[] | undefined;
  readonly sinceMs: number;
  readonly elements: readonly string[];
  readonly patients: readonly string[];
  /**
   * Patients who entered care after `sinceMs`. The caller has none of their earlier records, so all are
   * exported.
   */
  readonly admitted: ReadonlySet<string>;
  /** The number of patients who left care with changes since `sinceMs`, which the export cannot include. */
  readonly departed: number;
  readonly warnings: readonly string[];
}

/** Exports whole records to files in the background: https://hl7.org/fhir/uv/bulkdata/export.html */
export class BulkExports {
  /** Whether the caller who started an export is still authorized. */
  isAllowed: (access: AccessScopes) => boolean = () => true;
  readonly #repository: FhirRepository;
  readonly #startedMs = Date.now();
  readonly #jobs = new Map<string, ExportJob>();
  readonly #running = new Set<ExportJob>();

  constructor(repository: FhirRepository) {
    this.#repository = repository;
  }

  /** Starts an export. @throws FhirError */
  async start(request: FhirRequest): Promise<FhirResponse> {
    if (!/respond-async/.test(request.header('prefer') ?? ''))
      throw fhirError(400, 'invalid', 'an export requires the header Prefer: respond-async');
    // Records carry the time of their block, which can be behind this machine's clock.
    const transactionMs = (await this.#repository.account.ledgerTimeMs(request)) + 1;
    // Select patients after fixing the transaction time, so that no change is missed by both this export and
    // the next.
    const asked = await parseExportParameters(new RecordSet(this.#repository, request), request);
    if (this.#running.size >= RUNNING_MAX)
      throw new FhirError(
        429,
        { code: 'throttled', diagnostics: `${RUNNING_MAX} exports are already running: try again later` },
        { 'retry-after': '30' },
      );
    const query = request.query.size === 0 ? '' : `?${request.query}`;
    const job: ExportJob = {
      request: `${request.publicBase}/${request.path}${query}`,
      expiresMs: Number.POSITIVE_INFINITY,
      transactionMs,
      principal: request.access.principal,
      scopes: request.access.scopes,
      patient: request.access.patient,
      stopped: new AbortController(),
      progress: 'begun',
    };
    const id = randomUUID();
    const finished = [...this.#jobs.values()].filter((one) => !this.#running.has(one));
    if (finished.length >= KEPT_MAX) finished[0]?.stopped.abort();
    this.#jobs.set(id, job);
    job.stopped.signal.addEventListener('abort', () => this.#jobs.delete(id));
    void this.#run(job, asked, { ...request, signal: job.stopped.signal });
    return { status: 202, headers: { 'content-location': `${request.base}/bulk/${id}` } };
  }

  /** Writes the files, and keeps them until the export is deleted or expires. */
  async #run(job: ExportJob, asked: ExportParameters, caller: FhirRequest): Promise<void> {
    const files = new ExportFiles();
    this.#running.add(job);
    try {
      await this.#collect(job, asked, caller, files);
      job.files = await files.finish();
    } catch (error) {
      // Use a non-transient issue code, because a transient one would tell the client to keep polling.
      job.failure = fhirError(
        500,
        'processing',
        `the export failed, so start another: ${toFhirError(error).message}`,
      );
    }
    this.#running.delete(job);
    job.expiresMs = Date.now() + KEPT_MS;
    await delay(KEPT_MS, undefined, { signal: caller.signal, ref: false }).catch(() => undefined);
    job.stopped.abort();
    await files.discard().catch(() => undefined);
  }

  async #collect(
    job: ExportJob,
    asked: ExportParameters,
    caller: FhirRequest,
    files: ExportFiles,
  ): Promise<void> {
    const { account } = this.#repository;
    const { patients, admitted, departed, sinceMs, types, elements, warnings } = asked;
    const warn = (code: OutcomeIssue['code'], diagnostics: string): Promise<void> =>
      files.add('error', operationOutcome([{ severity: 'warning', code, diagnostics }]));
    for (const warning of warnings) await warn('not-supported', warning);
    // This is not `incomplete`, because asking again cannot help.
    if (departed > 0)
      await warn(
        'suppressed',
        `changes since _since may be missing, because access to a patient has ended (patients: ${departed})`,
      );
    // A patient whose keys have not arrived yet is not listed, and a later `_since` would skip that patient's
    // record.
    if (account.directory?.coverage('person').isComplete === false)
      await warn('incomplete', 'some patients could not be read: ask for this period again later');
    const isAsked = ({ resource: { resourceType }, patient, updatedMs, isDeleted }: ResourceView): boolean =>
      (updatedMs >= sinceMs || admitted.has(patient)) &&
      (!isDeleted || sinceMs > 0) &&
      (types?.includes(resourceType) ?? caller.access.allows(resourceType, 'r'));
    /** One copy of each shared resource: the one that was updated last. */
    const shared = new Map<
      string,
      { updatedMs: number; list: ExportFile['list']; line: Resource; source: string }
    >();
    for (const [i, patient] of patients.entries()) {
      if (!this.isAllowed(caller.access))
        throw fhirError(403, 'forbidden', 'the access that started this export has ended');
      caller.signal.throwIfAborted();
      job.progress = `${i} of ${patients.length} patients`;
      const { views, isComplete } = await this.#disclose(patient, isAsked, caller);
      if (!isComplete) await warn('incomplete', `some records of Patient/${patient} could not be read`);
      // Without an index, the server knows only of the erasures since its start.
      const mayMissErasures = account.directory === undefined && sinceMs > 0 && sinceMs < this.#startedMs;
      if (isComplete && mayMissErasures && (await hasErasures(account, patient, { signal: caller.signal })))
        await warn(
          'incomplete',
          `erasures of Patient/${patient} from before the server started may be missing: compare with a full export`,
        );
      const records = new RecordSet(this.#repository, caller);
      for (const view of views) {
        const { key, resource, updatedMs, isDeleted } = view;
        const list = isDeleted ? 'deleted' : 'output';
        const subset = isDeleted
          ? deletionBundle(view)
          : subsetResource(resource, {
              summary: 'false',
              elements: elementsOf(resource.resourceType, elements),
            });
        const source = isDeleted ? '' : sourceOf(view);
        const { line: whole, issues } = await withUploadedFiles(records, view, subset);
        const line = isDeleted ? whole : withRecordId(view, whole);
        for (const issue of issues) await files.add('error', operationOutcome([issue]), source);
        if (!isShared(resource)) await files.add(list, line, source);
        else if (updatedMs >= (shared.get(key)?.updatedMs ?? 0))
          shared.set(key, { updatedMs, list, line, source });
      }
    }
    for (const { list, line, source } of shared.values()) await files.add(list, line, source);
  }

  /**
   * A patient whose record fails to load, or who is no longer served, is left out instead of failing the
   * export.
   */
  async #disclose(
    patient: string,
    isAsked: (view: ResourceView) => boolean,
    caller: FhirRequest,
  ): Promise<{ views: ResourceView[]; isComplete: boolean }> {
    try {
      const [chart] = (await new RecordSet(this.#repository, caller).searchable([patient])).values();
      const views = [...(chart?.byKey.values() ?? []), ...(chart?.erased ?? [])].filter(
        (view) => isAsked(view) && !chart?.repeated.has(view),
      );
      await this.#repository.account.report(patient, views, 'export', caller);
      return { views, isComplete: chart !== undefined && isWhole(chart) };
    } catch (error) {
      if ((!(error instanceof FhirError) && isOutage(error)) || caller.signal.aborted) throw error;
      return { views: [], isComplete: false };
    }
  }

  /** Returns an export's status or one of its files, or deletes the export. @throws FhirError 404 */
  async answer(request: FhirRequest): Promise<FhirResponse> {
    const [, id = '', file, ...rest] = request.path.split('/');
    const job = this.#jobs.get(id);
    const { access } = request;
    if (job === undefined || !access.owns(job.principal) || job.patient !== access.patient || rest.length > 0)
      throw fhirError(404, 'not-found', 'the export does not exist or has expired');
    if (file !== undefined) return await fileOf(this.#repository, job, file, request);
    if (request.method === 'DELETE') {
      job.stopped.abort();
      return { status: 202 };
    }
    if (job.failure !== undefined) throw job.failure;
    if (job.files === undefined)
      return { status: 202, headers: { 'x-progress': job.progress, 'retry-after': '2' } };
    return manifestOf(job, job.files, `${request.base}/bulk/${id}`);
  }

  stop(): void {
    for (const { stopped } of this.#jobs.values()) stopped.abort();
  }
}

const deletionBundle = ({ key }: ResourceView): Resource => ({
  resourceType: 'Bundle',
  type: 'transaction',
  entry: [{ request: { method: 'DELETE', url: key } }],
});

/** An element can be limited to one type by a prefix, as in `Patient.name`. */
const elementsOf = (type: string, all: readonly string[]): string[] =>
  all.flatMap((element) => {
    const [first = '', second] = element.split('.');
    return second === undefined || /^[a-z]/.test(first) ? first : first === type ? second : [];
  });

async function fileOf(
  { account }: FhirRepository,
  job: ExportJob,
  name: string,
  { access, signal }: FhirRequest,
): Promise<FhirResponse> {
  const file = /^\d{1,6}\.ndjson$/.test(name) ? job.files?.[Number.parseInt(name, 10)] : undefined;
  if (file === undefined) throw fhirError(404, 'not-found', 'there is no such file');
  // A token that is limited to some categories must not download a file that was exported with wider scopes.
  const reader = access.scopes === job.scopes ? access : access.withoutCategories();
  if (file.list === 'output') reader.require(file.type, 'r');
  const lines = await withoutErased(account, await file.read(), { signal });
  return { status: 200, text: { mediaType: NDJSON, content: lines.map(({ json }) => `${json}\n`).join('') } };
}

function manifestOf(job: ExportJob, files: readonly ExportFile[], address: string): FhirResponse {
  const listed = (wanted: ExportFile['list']): object[] =>
    files.flatMap(({ list, type, count }, i) =>
      list === wanted ? { type, url: `${address}/${i}.ndjson`, count } : [],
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
    headers: { expires: new Date(job.expiresMs).toUTCString() },
    text: { mediaType: 'application/json', content: JSON.stringify(manifest) },
  };
}

/** @throws FhirError that names the parameter */
async function parseExportParameters(records: RecordSet, request: FhirRequest): Promise<ExportParameters> {
  const parameters = operationParameters(request);
  for (const name of ['_format', '_pretty']) parameters.delete(name);
  const refuse = (name: string, diagnostics: string): never => {
    throw fhirError(400, 'not-supported', diagnostics, name);
  };
  const ignored = [...new Set(parameters.keys())].filter((name) => !PARAMETERS.has(name));
  const [unknown] = ignored;
  if (unknown !== undefined && !prefersLenient(request))
    refuse(unknown, `an export supports only the parameters ${[...PARAMETERS].join(', ')}`);
  if (!FORMATS.has(parameters.get('_outputFormat')?.replace(' ', '+') ?? NDJSON))
    refuse('_outputFormat', `_outputFormat must be ${NDJSON}`);
  const listed = (name: string): string[] =>
    parameters.getAll(name).flatMap((text) => text.split(',').filter((one) => one !== ''));
  const { access } = request;
  const unsupported = prefersLenient(request) ? listed('_type').filter((type) => !isSupportedType(type)) : [];
  const types = unsupported.length === 0 ? parseTypes(parameters) : listed('_type').filter(isSupportedType);
  const warnings = [...ignored, ...unsupported].map((name) => `${name.slice(0, 64)} was ignored`);
  // The Bulk Data guide does not define `patient` for a system-level export, but release 0.2.0 accepted it.
  if (request.path === '$export' && parameters.has('patient'))
    warnings.push('patient was applied, but belongs to Patient/$export');
  for (const type of types ?? []) access.require(type, 'r', 's');
  if (!SUPPORTED_RESOURCE_TYPES.some((type) => access.allows(type, 'r') && access.allows(type, 's')))
    access.require('*', 'r', 's');
  if (parameters.has('patient') && listed('patient').length === 0) refuse('patient', 'patient is empty');
  const sinceMs = parseSince(parameters);
  const selected = await selectPatients(records, request, listed('patient'), sinceMs);
  return { ...selected, types, sinceMs, elements: listed('_elements'), warnings };
}

/** The patients whose records may contain data for the export. */
async function selectPatients(
  records: RecordSet,
  { path }: FhirRequest,
  references: readonly string[],
  sinceMs: number,
): Promise<Pick<ExportParameters, 'patients' | 'admitted' | 'departed'>> {
  const [level, id = ''] = path.split('/');
  const teams = level === 'Group' ? [await requireTeam(records, id)] : await records.teams();
  const stays = teams.flatMap(({ patients }) => patients);
  const members = new Set(level === 'Group' ? stays.map(({ patient }) => patient) : await records.patients());
  const named = new Set<string>();
  for (const reference of references) {
    const patient = await records.requirePatient(records.relative(reference).replace(/^Patient\//, ''));
    if (!members.has(patient))
      throw fhirError(400, 'value', `${reference.slice(0, 128)} is not in this Group`, 'patient');
    named.add(patient);
  }
  const admitted = new Set(stays.flatMap((stay) => (stay.sinceMs >= sinceMs ? stay.patient : [])));
  const changed = sinceMs > 0 ? new Set(await records.changedSince(sinceMs)) : members;
  const patients = [...(named.size > 0 ? named : members)].filter(
    (one) => changed.has(one) || admitted.has(one),
  );
  const isAboutAll = sinceMs > 0 && named.size === 0;
  const team = level === 'Group' ? id : undefined;
  const departed = isAboutAll ? (await findMissedChanges(records, sinceMs, team)).departed : 0;
  return { patients, admitted, departed };
}
