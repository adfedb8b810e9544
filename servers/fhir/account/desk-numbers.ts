/**
 * All institutions store their front desk's patient numbers under one system, so two patients can have the
 * same number. A server keeps that system for its own institution's numbers, and serves the others under a
 * system that names their issuer.
 */
import { toHex } from '#crypto';
import { objectsOf, originOf } from '#client/clinical';
import { DESK_SYSTEM, deskSystemOf, type CallOptions, type Hit, type PhrClient } from '#client/sdk';
import type { StoredResource, StoredResourceVersion } from './resource-view.ts';

export const hasDeskNumber = ({ versions }: StoredResource): boolean =>
  versions.some(
    ({ resource: { resourceType, identifier } }) =>
      resourceType === 'Patient' &&
      objectsOf(identifier).some(({ system }) => String(system).startsWith(DESK_SYSTEM)),
  );

/** Finds the issuers of the desk numbers in one patient's record. */
export class DeskNumbers {
  readonly #client: PhrClient;
  /** The system of each version's writer, by record id. */
  readonly #writers = new Map<string, string>();
  #own: string | undefined;

  constructor(client: PhrClient) {
    this.#client = client;
  }

  /**
   * Rewrites the identifier systems of a Patient's desk numbers to name their issuers. A number's issuer is
   * the institution of the writer who added it.
   */
  async qualify(patient: StoredResource, options: CallOptions): Promise<StoredResource> {
    this.#own ??= deskSystemOf((await this.#client.people.myself(options))?.home ?? this.#client.nodeId);
    const versions: StoredResourceVersion[] = [];
    let issuers = new Map<unknown, string>();
    for (const version of patient.versions) {
      const stored = objectsOf(version.resource['identifier']);
      const earlier = issuers;
      issuers = new Map();
      for (const { value } of stored.filter(({ system }) => system === DESK_SYSTEM)) {
        const issuer = earlier.get(value);
        // If the earlier number is already stored under its issuer's system, this one is the writer's own
        // number with the same value.
        const isCarriedOver = issuer !== undefined && !stored.some(({ system }) => system === issuer);
        issuers.set(value, isCarriedOver ? issuer : await this.#writerSystem(version, options));
      }
      const identifier = stored.map((one) => {
        const system = one['system'] === DESK_SYSTEM ? issuers.get(one['value']) : one['system'];
        return system === undefined ? one : { ...one, system: system === this.#own ? DESK_SYSTEM : system };
      });
      versions.push(
        stored.length === 0 ? version : { ...version, resource: { ...version.resource, identifier } },
      );
    }
    return { ...patient, versions };
  }

  async #writerSystem({ hit, resource }: StoredResourceVersion, options: CallOptions): Promise<string> {
    // The issuer of an imported number is unknown.
    if (hit === undefined || Object.keys(originOf(resource)).length > 0) return deskSystemOf(undefined);
    const id = toHex(hit.recordId);
    const system = this.#writers.get(id) ?? deskSystemOf(await this.#writerHome(hit, options));
    this.#writers.set(id, system);
    return system;
  }

  /**
   * The writer's institution at the time of writing. Undefined for a patient who has moved since, because the
   * state has only the current institution.
   */
  async #writerHome({ writer, height }: Hit, options: CallOptions): Promise<Uint8Array | undefined> {
    const person = await this.#client.people.find(writer, options);
    if (person?.role === 'patient' && (person.decidedHeight ?? 0) >= height)
      for await (const line of this.#client.audit.eachLine(writer, options))
        if (line.kind === 'person.receive' && line.height >= height) return undefined;
    return person?.home;
  }
}
