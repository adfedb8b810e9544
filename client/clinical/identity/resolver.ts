/** Resolves references within a record of many sources: http://hl7.org/fhir/R4/bundle.html#references. */
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { declaredHostOf, folderOf, isSameFile, originOf } from './origin.ts';
import { isGloballyUnique, parseReference, referenceTextOf, resourceKeyOf } from './reference.ts';

export interface Resolution {
  /** None if the target is not in the record, and several if the reference is ambiguous. */
  readonly targets: readonly Resource[];
  /** Set if the reference names a server but the target is not known to come from that server. */
  readonly isUnconfirmed?: boolean;
}

export class ReferenceResolver {
  /** Resources keyed by `Type/id`, full URL and `urn:uuid:`. */
  readonly #byName = new Map<string, Set<Resource>>();
  /** Maps each contained resource to its container. */
  readonly #containers = new Map<unknown, Resource>();
  readonly #superseded: ReadonlySet<unknown>;

  constructor(all: readonly Resource[], superseded: ReadonlySet<unknown>) {
    this.#superseded = superseded;
    for (const resource of all) {
      const id = textOf(resource['id']);
      const { fullUrl } = originOf(resource);
      this.add(resourceKeyOf(resource), resource);
      if (id !== undefined) this.add(`urn:uuid:${id}`, resource);
      this.add(fullUrl, resource);
      for (const inner of objectsOf(resource['contained'])) this.#containers.set(inner, resource);
    }
  }

  add(url: string | undefined, resource: Resource): void {
    if (url === undefined) return;
    const { key } = parseReference(url);
    this.#byName.set(key, (this.#byName.get(key) ?? new Set()).add(resource));
  }

  resolve(reference: unknown, within: JsonObject | undefined): Resolution {
    const text = referenceTextOf(reference);
    if (text === undefined) return { targets: [] };
    const from = this.#containers.get(within) ?? within;
    if (text.startsWith('#')) {
      const inside = objectsOf(from?.['contained']) as Resource[];
      return { targets: inside.filter(({ id }) => id === text.slice(1) || id === text).slice(0, 1) };
    }
    const { key, type, version, server = originOf(from).server } = parseReference(text);
    const named = [...(this.#byName.get(key) ?? [])];
    const pick = (candidates: readonly Resource[]): Resource[] => this.#pick(candidates, version, from);
    if (server === undefined || type === undefined) return { targets: pick(named) };
    const onServer = pick(named.filter((one) => originOf(one).server === server));
    if (onServer.length > 0) return { targets: onServer };
    if (isGloballyUnique(key)) return { targets: pick(named) };
    const targets = pick(named.filter((one) => originOf(one).server === undefined));
    return { targets, isUnconfirmed: targets.some((one) => !isSameFile(originOf(one), originOf(from))) };
  }

  /**
   * Picks the requested version, or else the current one. If several match, those from the closest source
   * win.
   */
  #pick(candidates: readonly Resource[], version: string | undefined, from: unknown): Resource[] {
    const asked = candidates.filter(
      (one) => version !== undefined && at(one, 'meta', 'versionId') === version,
    );
    const current = candidates.filter((one) => !this.#superseded.has(one));
    const usable = [asked, current, candidates].find(({ length }) => length > 0) ?? [];
    if (usable.length < 2) return [...usable];
    const distinct = (some: readonly Resource[]): Resource[] => [
      ...new Map(some.map((one) => [JSON.stringify(one), one])).values(),
    ];
    const tiers = CLOSENESS.map((isClose) => usable.filter((one) => isClose(one, from)));
    return distinct(tiers.find(({ length }) => length > 0) ?? usable);
  }
}

const isSameFolder = (a: unknown, b: unknown): boolean =>
  folderOf(originOf(a)) !== undefined && folderOf(originOf(a)) === folderOf(originOf(b));

/**
 * Predicates for how closely two resources' sources match, closest first. The last one matches two records
 * from a release that stored no origin.
 */
const CLOSENESS: readonly ((a: unknown, b: unknown) => boolean)[] = [
  (a, b) => declaredHostOf(a) !== undefined && declaredHostOf(a) === declaredHostOf(b),
  (a, b) => isSameFile(originOf(a), originOf(b)),
  (a, b) => isSameFolder(a, b) && originOf(a).fileId === originOf(b).fileId,
  isSameFolder,
  (a, b) => [a, b].every((one) => originOf(one).file === undefined && originOf(one).server === undefined),
];
