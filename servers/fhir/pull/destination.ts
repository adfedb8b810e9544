/**
 * The server that a pull writes to. The pull uses its public API, so the server's write lock, validation and
 * auditing apply.
 */
import { at, objectsOf, textOf, type JsonObject, type Resource } from '#client/clinical';
import { SEARCH_COUNT_MAX } from '../search/query-parser.ts';
import { UNDOES_EDIT } from '../write/clinician-edits.ts';
import type { Mark } from './pull-state.ts';
import { describeRefusal, PullError, readJson, type RemoteServer } from './remote-server.ts';

interface Outcome {
  readonly status: number;
  readonly detail: string;
}

interface MarkOutcome {
  readonly changed: readonly string[];
  readonly pending: readonly string[];
  /** Why those are pending. */
  readonly reason: string;
}

/** Whether a refusal says that somebody has changed the copy here. */
export const isConflict = (detail: string): boolean =>
  detail.startsWith('409') && detail.includes(UNDOES_EDIT);

const isComplete = (searchset: JsonObject): boolean =>
  objectsOf(at(searchset, 'meta', 'tag')).some(({ code }) => code === 'complete');

export class IncompleteMatchError extends Error {
  override readonly name = 'IncompleteMatchError';
}

export class Destination {
  readonly #server: RemoteServer;

  constructor(server: RemoteServer) {
    this.#server = server;
  }

  /**
   * @returns `Patient/id` if `$match` finds exactly one certain match
   * @throws IncompleteMatchError if it finds none, but could not compare every patient
   */
  async match(patient: Resource): Promise<string | undefined> {
    const { resourceType, identifier, name, birthDate, gender, multipleBirthInteger } = patient;
    const response = await this.#post('Patient/$match', {
      resourceType: 'Parameters',
      parameter: [
        {
          name: 'resource',
          resource: { resourceType, identifier, name, birthDate, gender, multipleBirthInteger },
        },
        { name: 'onlyCertainMatches', valueBoolean: true },
      ],
    });
    const body = await readJson(response);
    // The Patient has too few details to match.
    if (response.status === 400) return undefined;
    if (body['resourceType'] !== 'Bundle') throw this.#refusal(response, body);
    const [match, ...others] = objectsOf(body['entry']).filter(
      (entry) => at(entry, 'search', 'mode') === 'match',
    );
    const isCertain = objectsOf(at(match, 'search', 'extension')).some(
      ({ valueCode }) => valueCode === 'certain',
    );
    if (isCertain && others.length === 0) return `Patient/${textOf(at(match, 'resource', 'id'))}`;
    const issues = objectsOf(body['entry']).flatMap(({ resource }) => objectsOf(at(resource, 'issue')));
    if (issues.some(({ code }) => code === 'incomplete')) throw new IncompleteMatchError();
    return undefined;
  }

  /**
   * The entries of a patient that name a source, by `Type/id`.
   * @returns undefined if the server cannot list all of them, or the token may not search
   */
  async sourcesIn(patient: string): Promise<Map<string, string> | undefined> {
    const sources = new Map<string, string>();
    let query: string | undefined = `?_source:missing=false&_elements=meta&_count=${SEARCH_COUNT_MAX}`;
    while (query !== undefined) {
      const page = await readJson(await this.#server.request(`${patient}/*${query}`));
      if (!isComplete(page)) return undefined;
      for (const { resource } of objectsOf(page['entry'])) {
        const key = `${textOf(at(resource, 'resourceType'))}/${textOf(at(resource, 'id'))}`;
        sources.set(key, textOf(at(resource, 'meta', 'source')) ?? '');
      }
      // The link may name the server's public address, which the pull need not be able to reach.
      const next = objectsOf(page['link']).find(({ relation }) => relation === 'next');
      query = URL.parse(textOf(next?.['url']) ?? '')?.search;
    }
    return sources;
  }

  /** A copy that is gone, or already as wanted, is neither `changed` nor `pending`. */
  async mark(patient: string, marks: readonly Mark[]): Promise<MarkOutcome> {
    const response = await this.#post(`${patient}/$not-at-source`, {
      resourceType: 'Parameters',
      parameter: marks.map(({ local, isWanted }) => ({
        name: isWanted ? 'mark' : 'unmark',
        valueString: local,
      })),
    });
    const body = await readJson(response);
    if (body['resourceType'] !== 'Parameters')
      return {
        changed: [],
        pending: marks.map(({ local }) => local),
        reason: describeRefusal(response.status, body),
      };
    const named = (wanted: string): string[] =>
      objectsOf(body['parameter']).flatMap(({ name, valueString }) =>
        name === wanted ? (textOf(valueString) ?? []) : [],
      );
    const reason = 'the patient has corrected it, or the server cannot read it at present';
    return { changed: named('changed'), pending: named('pending'), reason };
  }

  /** Sends a batch, and returns the outcome of each entry. */
  async write(entry: readonly object[]): Promise<Outcome[]> {
    const response = await this.#post('', { resourceType: 'Bundle', type: 'batch', entry });
    const body = await readJson(response);
    const answers = objectsOf(body['entry']);
    if (body['type'] !== 'batch-response' || answers.length !== entry.length)
      throw this.#refusal(response, body);
    return answers.map((answer) => {
      const status = Number.parseInt(textOf(at(answer, 'response', 'status')) ?? '', 10);
      const detail = describeRefusal(status, at(answer, 'response', 'outcome'));
      return { status, detail: detail.replaceAll(/Bundle\.entry\[\d+\]\./g, '') };
    });
  }

  /** @returns why the resource may still be in the patient's record, or undefined if it is gone */
  async withdraw(key: string, patient: string): Promise<string | undefined> {
    const response = await this.#server.request(key, { method: 'DELETE' });
    const body = await readJson(response);
    if (response.ok) return undefined;
    if (response.status !== 404) return describeRefusal(response.status, body);
    const { ok } = await this.#server.request(patient, { method: 'HEAD' });
    if (!ok) return 'the server does not serve this patient at present';
    // The server also answers 404 for an entry that it cannot read, as when the team has only the summary.
    const search = await this.#server.request(`${patient}/${key.replace('/', '?_id=')}&_summary=count`);
    // A token without the scope to search can learn no more.
    const isGone = isComplete(await readJson(search)) || search.status === 403;
    return isGone ? undefined : "the server cannot read all of this patient's record at present";
  }

  #post(path: string, resource: object): Promise<Response> {
    const headers = { 'content-type': 'application/fhir+json', prefer: 'return=minimal' };
    return this.#server.request(path, { method: 'POST', headers, body: () => JSON.stringify(resource) });
  }

  #refusal({ status }: Response, body: unknown): PullError {
    return new PullError(`${this.#server.base} refused the pull (${describeRefusal(status, body)})`);
  }
}
