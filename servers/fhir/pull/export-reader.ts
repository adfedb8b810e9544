/** Hands the files of one manifest to the copier, and decides whether the export was whole. */
import { at, isSharedType, objectsOf, textOf, type Resource } from '#client/clinical';
import { ExportEndedError, readExportFile, type Manifest } from './export-client.ts';
import type { PullState } from './pull-state.ts';
import type { RemoteServer } from './remote-server.ts';
import type { ResourceCopier } from './resource-copier.ts';

/** A file with more unreadable lines than this is not NDJSON. */
const UNREADABLE_LINES_MAX = 1_000;
/** Allows longer ids than R4 does, because some servers use them. */
const SOURCE_ID = /^[\w.-]{1,256}$/;
/** The types with which a server may answer a request for a file, instead of the file. */
const ANSWER_TYPES = new Set(['Binary', 'Bundle', 'OperationOutcome', 'Parameters']);
/** The order in which types are copied: referenced types come before the types that usually refer to them. */
const TYPE_ORDER = [
  'Patient',
  'shared',
  'Encounter',
  'Observation',
  'other',
  'MessageHeader',
  'Provenance',
  'Binary',
];

interface ReaderInit {
  readonly source: RemoteServer;
  readonly state: PullState;
  readonly onProgress?: (text: string) => void;
}

export class ExportReader {
  readonly #init: ReaderInit;
  readonly #manifest: Manifest;
  readonly #copier: ResourceCopier;
  #isWhole = true;
  #hasMessages = false;

  constructor(init: ReaderInit, manifest: Manifest, copier: ResourceCopier) {
    this.#init = init;
    this.#manifest = manifest;
    this.#copier = copier;
  }

  /** `isWhole` is false if requesting the same period again could return more. */
  async read(): Promise<{ isWhole: boolean; hasMessages: boolean }> {
    const copier = this.#copier;
    await this.#readList('error', (outcome, place) => this.#noteOutcome(outcome, place));
    await this.#readList('deleted', ({ entry }) => {
      const taken = objectsOf(entry).map(
        ({ request }) =>
          at(request, 'method') === 'DELETE' && copier.delete(textOf(at(request, 'url')) ?? ''),
      );
      return taken.length > 0 && taken.every(Boolean);
    });
    await this.#readList('output', async (resource) => {
      const id = textOf(resource['id']) ?? '';
      if (!SOURCE_ID.test(id)) return false;
      await copier.copy(`${resource.resourceType}/${id}`, resource);
      return true;
    });
    return { isWhole: this.#isWhole, hasMessages: this.#hasMessages };
  }

  /** @param take returns false for a line that it cannot use */
  async #readList(
    list: 'output' | 'deleted' | 'error',
    take: (resource: Resource, place: string) => boolean | Promise<boolean>,
  ): Promise<void> {
    const { source, state, onProgress } = this.#init;
    const files = [...this.#manifest[list].entries()].toSorted(
      ([, a], [, b]) => rankOf(a.type) - rankOf(b.type),
    );
    for (const [done, [index, file]] of files.entries()) {
      const name = `export of ${this.#manifest.transactionTime}, ${list}[${index}]`;
      let [lines, unreadable] = [0, 0];
      for await (const { line, resource } of readExportFile(source, this.#manifest, file)) {
        lines += 1;
        onProgress?.(
          `file ${done + 1} of ${files.length}, ${file.type} ${line}  ${this.#copier.counts.stored} stored`,
        );
        const place = `${name}, line ${line}`;
        const isAnswer =
          resource?.resourceType !== file.type && ANSWER_TYPES.has(resource?.resourceType ?? '');
        if (resource !== undefined && !(list === 'output' && isAnswer) && (await take(resource, place)))
          continue;
        state.report(place, 'unreadable', `not a valid ${file.type}, or too long`);
        unreadable += 1;
        if (unreadable > UNREADABLE_LINES_MAX)
          throw new ExportEndedError(`a file of ${file.type} is not FHIR NDJSON`);
      }
      await this.#copier.flush();
      const isShort = list === 'output' && lines < (file.count ?? 0);
      if (isShort) state.report(name, 'unreadable', `it has ${lines} of ${file.count} resources`);
      if (isShort || unreadable > 0) this.#isWhole = false;
    }
  }

  /** The source's free text can name a patient, so only its codes and references are kept. */
  #noteOutcome({ issue }: Resource, place: string): boolean {
    const issues = objectsOf(issue).filter(({ severity }) => severity !== 'information');
    if (issues.length === 0) return issue !== undefined;
    const codes = issues.flatMap(({ code }) => /^[a-z-]{1,32}$/.exec(textOf(code) ?? '')?.[0] ?? []);
    const patients = JSON.stringify(issues).match(/\bPatient\/[\w.-]{1,256}/g) ?? [];
    this.#init.state.report(place, 'source-error', [...codes, ...patients].slice(0, 16).join(' '));
    this.#hasMessages = true;
    if (issues.some(({ severity, code }) => severity !== 'warning' || code === 'incomplete'))
      this.#isWhole = false;
    return true;
  }
}

const rankOf = (type: string): number =>
  TYPE_ORDER.indexOf(TYPE_ORDER.includes(type) ? type : isSharedType(type) ? 'shared' : 'other');
