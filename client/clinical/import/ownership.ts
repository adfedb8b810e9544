/**
 * Decides whose records the entries of an import are. An entry belongs to the patient whom it names. If the input also
 * has other people's records, an entry that names nobody is taken only if it is linked to a chosen person, and to
 * nobody else. A drug or a practitioner may be shared with others.
 */
import { isShared, subjectReferences } from '../fhir/subjects.ts';
import { digest64, digestHex, DigestSet } from '../identity/digest-set.ts';
import {
  isAccountReference,
  parseReference,
  referencesIn,
  referenceTextOf,
  resourceKeyOf,
} from '../identity/reference.ts';
import { partReferencesOf } from '../parts.ts';
import { objectsOf, textOf, type JsonObject } from '../resource.ts';
import { numberOf, sourceOf, subjectIdsOf, subjectNumberOf } from './file-people.ts';
import type { ParsedItem } from './import-item.ts';

type RecordItem = Extract<ParsedItem, { kind: 'record' }>;
type Owner = 'chosen' | 'other';

/** A resource's name, which is unique only within its source. */
interface Name {
  readonly source: string;
  readonly key: string;
}

interface Links {
  readonly names: readonly Name[];
  readonly targets: readonly Name[];
  readonly isShared: boolean;
}

/** An entry that names no patient. */
interface Unnamed extends Links {
  readonly file: FileOwners;
  owner?: Owner;
}

interface FileOwners {
  /** The owners of the file's entries. */
  readonly all: Set<Owner>;
  /** The owners of the accounts that it was exported from. */
  readonly accounts: Set<Owner>;
  hasPatient: boolean;
}

/** The longest chain of entries without a patient that is sure to be followed. */
const LINK_DEPTH_MAX = 16;

/** For an input that was not surveyed: takes everything but other people's entries, and the attachments that follow them. */
export function ownersInOnePass(chosen: readonly string[] | undefined): (item: RecordItem) => Owner {
  const attached = new Set<string | undefined>();
  return (item) => {
    if (chosen === undefined) return 'chosen';
    const { resource } = item;
    const isTheirs = !isShared(resource) && attached.has(resourceKeyOf(resource));
    const owner = statedOwner(item, chosen) ?? (isTheirs ? 'other' : 'chosen');
    if (owner === 'other') for (const part of partReferencesOf(resource)) attached.add(part);
    return owner;
  };
}

/**
 * Whose entry this is by its own words. Undefined if it names no patient.
 * @param chosen the ids of the people whose records are imported
 */
function statedOwner(item: RecordItem, chosen: readonly string[]): Owner | undefined {
  const ids = subjectIdsOf(item);
  if (ids.length > 0) return ids.some((id) => chosen.includes(id)) ? 'chosen' : 'other';
  // An entry about several patients was already in the chart that one of our exports copies.
  const listed = item.copyOf === undefined ? subjectReferences(item.resource) : [];
  const namesOther = listed
    .map((one) => parseReference(referenceTextOf(one) ?? ''))
    .some(({ type, key }) => type === 'Patient' && !chosen.includes(key.slice('Patient/'.length)));
  return namesOther ? 'other' : undefined;
}

/** The owners of an input's entries. Add every entry, and then call `settle`, because links lead both ways. */
export class Ownership {
  readonly #chosen: readonly string[];
  readonly #others: ReadonlySet<string>;
  readonly #unnamed = new Map<string, Unnamed>();
  readonly #files = new Map<string, FileOwners>();
  readonly #defined = new NameSet();
  /** The names that several sources define. */
  readonly #ambiguous = new NameSet();
  readonly #owned = { chosen: new NameSet(), other: new NameSet() };
  readonly #used = { chosen: new NameSet(), other: new NameSet() };
  #hasChosen = false;

  /** Takes the ids of the people whose records are imported, and of everybody else. */
  constructor(chosen: readonly string[], others: readonly string[]) {
    this.#others = new Set(others);
    this.#chosen = chosen;
  }

  add(item: RecordItem, fileName: string): void {
    const file = this.#files.get(fileName) ?? { all: new Set(), accounts: new Set(), hasPatient: false };
    this.#files.set(fileName, file);
    const links = linksOf(item);
    for (const name of links.names) {
      if (this.#defined.hasKey(name.key) && !this.#defined.has(name)) this.#ambiguous.add(name);
      this.#defined.add(name);
    }
    const owner = this.#statedOwner(item);
    if (owner === undefined) return void this.#unnamed.set(identityOf(item), { ...links, file });
    this.#assign(links, owner);
    this.#hasChosen ||= owner === 'chosen';
    file.all.add(owner);
    file.hasPatient ||= item.resource.resourceType === 'Patient';
    if (item.copyOf !== undefined && isAccountReference(`Patient/${subjectIdsOf(item).at(-1)}`))
      file.accounts.add(owner);
  }

  /** Other people's links are followed first, so that they win. */
  settle(): void {
    for (const owner of ['other', 'chosen'] as const)
      for (let depth = 0, isChanged = true; isChanged && depth < LINK_DEPTH_MAX; depth += 1) {
        isChanged = false;
        for (const entry of this.#unnamed.values()) {
          if (entry.owner !== undefined || !this.#belongsTo(entry, owner)) continue;
          entry.owner = owner;
          this.#assign(entry, owner);
          isChanged = true;
        }
      }
  }

  /** Undefined if nothing shows whose entry it is. */
  ownerOf(item: RecordItem): Owner | undefined {
    const stated = this.#statedOwner(item);
    if (stated !== undefined) return stated;
    const entry = this.#unnamed.get(identityOf(item));
    return entry && (entry.owner ?? (this.#isUsedBy(entry, 'other') ? 'other' : undefined));
  }

  /** Whether a loose document is an attachment of other people's entries, or lies among only their records. */
  excludesDocument(path: string): boolean {
    const name = path.slice(path.lastIndexOf('/') + 1).toWellFormed();
    return !this.#hasChosen || [name, encodeURI(name)].some((one) => this.#used.other.hasKey(`file:${one}`));
  }

  #statedOwner(item: RecordItem): Owner | undefined {
    const number = subjectNumberOf(item.resource) ?? '';
    if (this.#others.has(number)) return 'other';
    return statedOwner(item, this.#chosen) ?? (this.#chosen.includes(number) ? 'chosen' : undefined);
  }

  #assign(links: Links, owner: Owner): void {
    if (!links.isShared) for (const name of links.names) this.#owned[owner].add(name);
    for (const target of links.targets) this.#used[owner].add(target);
  }

  #belongsTo(entry: Unnamed, owner: Owner): boolean {
    const { all, accounts, hasPatient } = entry.file;
    const inFile = accounts.size > 0 || !hasPatient ? accounts : all;
    if (inFile.size === 1 && inFile.has(owner)) return true;
    if (entry.isShared) return owner === 'chosen' && this.#isUsedBy(entry, owner);
    const owned = this.#owned[owner];
    return (
      this.#isUsedBy(entry, owner) ||
      entry.targets.some((target) =>
        this.#defined.has(target) ? owned.has(target) : owned.hasKey(target.key),
      )
    );
  }

  #isUsedBy({ names }: Links, owner: Owner): boolean {
    const used = this.#used[owner];
    return names.some(
      (name) => used.has(name) || (used.hasKey(name.key) && !this.#ambiguous.hasKey(name.key)),
    );
  }
}

/** Keeps digests, because a practice's export has millions of names. */
class NameSet {
  readonly #digests = new DigestSet();

  add({ source, key }: Name): void {
    for (const text of [key, `${source}\0${key}`]) this.#digests.add(...digest64(text));
  }

  has({ source, key }: Name): boolean {
    return this.hasKey(`${source}\0${key}`);
  }

  /** Whether any source has this key. */
  hasKey(key: string): boolean {
    return this.#digests.has(...digest64(key));
  }
}

const identityOf = (item: RecordItem): string =>
  `${sourceOf(item)} ${item.origin?.fullUrl} ${digestHex(digest64(item.bytes))}`;

function linksOf(item: RecordItem): Links {
  const { resource, origin } = item;
  const source = sourceOf(item) ?? '';
  const namesIn = (references: readonly (string | undefined)[]): Name[] =>
    references.flatMap((text) => {
      if (text === undefined) return [];
      const { key, server = source } = text.includes('?') ? { key: text } : parseReference(text);
      return { source: server, key };
    });
  const byNumber = (type: string, number: string | undefined): string | undefined =>
    number && `${type}?identifier=${number}`;
  const id = textOf(resource['id']);
  return {
    names: namesIn([
      resourceKeyOf(resource),
      origin?.fullUrl ?? (id && `urn:uuid:${id}`),
      ...objectsOf(resource['identifier']).map((one) => byNumber(resource.resourceType, numberOf(one))),
    ]),
    targets: namesIn([
      ...referencesIn(resource),
      ...partReferencesOf(resource),
      ...fileNamesIn(resource).map((name) => `file:${name}`),
      byNumber('Patient', subjectNumberOf(resource)),
    ]),
    isShared: isShared(resource),
  };
}

/** The last step of each URL in a resource, which may name a file beside the records. */
function fileNamesIn(resource: JsonObject): string[] {
  const elements = [resource];
  for (const element of elements)
    for (const inner of Object.values(element).flatMap(objectsOf)) elements.push(inner);
  return elements.flatMap(({ url }) => textOf(url)?.split(/[/\\]/).at(-1) ?? []);
}
