/** Resolves references within a record of many sources: http://hl7.org/fhir/R4/bundle.html#references. */
import {
  at,
  codingsOf,
  objectsOf,
  resourceTypeOf,
  textOf,
  type JsonObject,
  type Resource,
} from '../resource.ts';
import { declaredHostOf, exportOf, isNamedAfter, isSameFile, originOf } from './origin.ts';
import { isGloballyUnique, mayCollide, parseReference, referenceTextOf, resourceKeyOf } from './reference.ts';

export interface Resolution {
  /** None if the target is not in the record, and several if the reference is ambiguous. */
  readonly targets: readonly Resource[];
  /** The resources that a warning should name, because the reference may or may not mean them. */
  readonly doubted?: readonly Resource[];
  /** Set if the targets were stored from another file, which the reference's own file is taken to have repeated. */
  readonly isRepeated?: boolean;
}

export class ReferenceResolver {
  /** Resources keyed by `Type/id`, full URL and `urn:uuid:`. */
  readonly #byName = new Map<string, Set<Resource>>();
  /** Maps each contained resource to its container. */
  readonly #containers = new Map<unknown, Resource>();
  readonly #successors: ReadonlyMap<unknown, Resource>;

  /** @param successors the resource that references lead to instead of each outdated one */
  constructor(all: readonly Resource[], successors: ReadonlyMap<unknown, Resource>) {
    this.#successors = successors;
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
    if (named.length === 0) return { targets: [] };
    const pick = (candidates: readonly Resource[]): Resource[] => this.#pick(candidates, version, from);
    const hasServer = server !== undefined && type !== undefined;
    const onServer = named.filter((one) => hasServer && originOf(one).server === server);
    if (onServer.length > 0) return { targets: pick(onServer) };
    if (isGloballyUnique(key)) return { targets: pick(named) };
    const possible = named.filter((one) => !hasServer || originOf(one).server === undefined);
    // `Subjects` compares a Patient's details itself, and must see a stranger from any source.
    if (!mayCollide(key) || type === 'Patient' || from === undefined) return { targets: pick(possible) };

    const drug = drugNameFor(text, within);
    const isLacking = originOf(from).lacks?.split(' ').includes(key);
    const own = possible.filter((one) => isSameSource(from, one, { server, drug, isLacking }));
    if (own.length > 0) {
      const targets = pick(this.#withVersions(closest(own, from), possible));
      return { targets, doubted: targets.filter((one) => hasServer && !isSameInput(one, from)) };
    }

    const fitting = possible.filter((one) => fitsDrug(one, drug));
    if (isLacking === false)
      return { targets: pick(fitting.length > 0 ? fitting : possible), isRepeated: true };
    // Releases up to 0.6.0 did not note what a file lacked.
    const repeated = fitting.filter((one) => isLacking === undefined && mayBeRepeated(one, from));
    return { targets: pick(repeated), isRepeated: true, doubted: drug === undefined ? pick(possible) : [] };
  }

  /** Adds the other versions of some resources. Nothing but its id would link a Binary to one from another source. */
  #withVersions(some: readonly Resource[], all: readonly Resource[]): Resource[] {
    const newestOf = (one: Resource): Resource =>
      one.resourceType === 'Binary' ? one : (this.#successors.get(one) ?? one);
    const newest = new Set(some.map(newestOf));
    return all.filter((one) => newest.has(one) || newest.has(newestOf(one)));
  }

  /**
   * Picks the requested version, or else the current one. If several match, those from the closest source
   * win.
   */
  #pick(candidates: readonly Resource[], version: string | undefined, from: unknown): Resource[] {
    const asked = candidates.filter(
      (one) => version !== undefined && at(one, 'meta', 'versionId') === version,
    );
    const current = candidates.filter((one) => !this.#successors.has(one));
    const usable = [asked, current, candidates].find(({ length }) => length > 0) ?? [];
    if (usable.length < 2) return [...usable];
    return [...new Map(closest(usable, from).map((one) => [JSON.stringify(one), one])).values()];
  }
}

/** Whether a resource was written here or in a merged duplicate, or imported by a release that stored no origin. */
function hasNoSource(resource: unknown): boolean {
  const { server, file, fileId, duplicate } = originOf(resource);
  return server === undefined && (fileId === undefined ? file === undefined : fileId === duplicate);
}

function isSameInput(a: unknown, b: unknown): boolean {
  const [one, other] = [originOf(a), originOf(b)];
  return (
    isSameFile(one, other) ||
    (one.fileId !== undefined && one.fileId === other.fileId && one.file === other.file)
  );
}

function isSameExport(a: unknown, b: unknown): boolean {
  const [one, other] = [a, b].map((resource) => exportOf(originOf(resource), resourceTypeOf(resource)));
  return one !== undefined && one === other && originOf(a).server === originOf(b).server;
}

const isSameHost = (a: unknown, b: unknown): boolean =>
  declaredHostOf(a) !== undefined && declaredHostOf(a) === declaredHostOf(b);

const isOtherHost = (a: unknown, b: unknown): boolean =>
  [a, b].every((one) => declaredHostOf(one) !== undefined) && !isSameHost(a, b);

/** Whether two resources come from one file, export or host. */
export const haveOneSource = (a: unknown, b: unknown): boolean =>
  isSameInput(a, b) || isSameExport(a, b) || isSameHost(a, b);

interface ReferenceFacts {
  readonly server: string | undefined;
  readonly drug: string | undefined;
  /** Whether the import found no target for it, if that was noted. */
  readonly isLacking: boolean | undefined;
}

/** Whether a reference, with the server and the drug that it names, uses the ids of a target's source. */
function isSameSource(
  from: JsonObject,
  target: Resource,
  { server, drug, isLacking }: ReferenceFacts,
): boolean {
  if (isSameInput(from, target)) return true;
  if (isOtherHost(from, target)) return false;
  // An entry that was written here may refer to anything in the chart.
  if (hasNoSource(from)) return hasNoSource(target) || (server === undefined && fitsDrug(target, drug));
  if (!isSameExport(from, target)) return isSameHost(from, target) && fitsDrug(target, drug);
  // A folder may also be a collection of files from several sources.
  const isSplit = isNamedAfter(originOf(target).file ?? '', target.resourceType);
  const isVouched = !isLacking || drug !== undefined || isSameHost(from, target);
  return isSplit || (server === undefined && isVouched && fitsDrug(target, drug));
}

/** Whether a target may be from an earlier export of the same sender. Exports often leave out their Binaries. */
const mayBeRepeated = (target: Resource, from: JsonObject): boolean =>
  target.resourceType !== 'Binary' &&
  !isOtherHost(from, target) &&
  (hasNoSource(target) || originOf(target).server === originOf(from).server);

/** Signs that two resources have one source, strongest first. */
const CLOSENESS: readonly ((a: unknown, b: unknown) => boolean)[] = [
  isSameInput,
  isSameExport,
  isSameHost,
  (a, b) => hasNoSource(a) && hasNoSource(b),
];

const closest = (candidates: readonly Resource[], from: unknown): readonly Resource[] =>
  CLOSENESS.reduce((left, isClose) => {
    const close = left.length > 1 ? left.filter((one) => isClose(one, from)) : left;
    return close.length > 0 ? close : left;
  }, candidates);

/** The name that an entry itself gives the Medication behind a reference. */
const drugNameFor = (text: string, entry: JsonObject | undefined): string | undefined =>
  at(entry, 'medicationReference', 'reference') === text
    ? textOf(at(entry, 'medicationReference', 'display'))
    : undefined;

const wordsOf = (name: string): string[] => name.toLowerCase().match(/\p{L}+|\d+/gu) ?? [];

/** Whether a drug's name, if there is one, is a shorter or longer form of one of a Medication's names. */
function fitsDrug({ code }: Resource, drug: string | undefined): boolean {
  if (drug === undefined) return true;
  const said = wordsOf(drug);
  return [textOf(at(code, 'text')), ...codingsOf(code).map(({ display }) => display)]
    .flatMap((name) => (name ? [wordsOf(name)] : []))
    .some((words) => said.every((one) => words.includes(one)) || words.every((one) => said.includes(one)));
}
