/**
 * The server that a pull writes to. The pull uses its public API, so the server's write lock, validation and
 * auditing apply.
 */
import { at, objectsOf, textOf, type Resource } from '#client/clinical';
import { UNDOES_EDIT } from '../write/clinician-edits.ts';
import { describeRefusal, PullError, readJson, type RemoteServer } from './remote-server.ts';

interface Outcome {
  readonly status: number;
  readonly detail: string;
}

/** Whether a refusal says that somebody has changed the copy here. */
export const isConflict = (detail: string): boolean =>
  detail.startsWith('409') && detail.includes(UNDOES_EDIT);

export class Destination {
  readonly #server: RemoteServer;

  constructor(server: RemoteServer) {
    this.#server = server;
  }

  /** @returns `Patient/id` if `$match` finds exactly one certain match */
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
    return isCertain && others.length === 0 ? `Patient/${textOf(at(match, 'resource', 'id'))}` : undefined;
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
    const tags = objectsOf(at(await readJson(search), 'meta', 'tag'));
    // A token without the scope to search can learn no more.
    const isGone = search.status === 403 || tags.some(({ code }) => code === 'complete');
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
