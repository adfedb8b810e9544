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
import { statedPersonId } from './stated-person.ts';
import { LinkList, nameIn, type Digest, type Links, type Name } from './link-list.ts';
import type { ParsedRecord } from './import-item.ts';

const OWNERS = ['other', 'chosen'] as const;
type Owner = (typeof OWNERS)[number];

interface FileOwners {
  /** The owners of the file's entries. */
  readonly all: Set<Owner>;
  /** The owners of the accounts that it was exported from. */
  readonly accounts: Set<Owner>;
  /** Its entries that name no patient. */
  readonly unnamed: LinkList;
  hasPatient: boolean;
}

/** The longest chain of entries without a patient that is sure to be followed. */
const LINK_DEPTH_MAX = 16;
const PATH_STEPS_MAX = 4;

/** For an input that was not surveyed: takes everything but other people's entries, and the attachments that follow them. */
export function ownersInOnePass(chosen: readonly string[] | undefined): (item: ParsedRecord) => Owner {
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
function statedOwner(item: ParsedRecord, chosen: readonly string[]): Owner | undefined {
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
  /** The entries without a patient whose owner was found. */
  readonly #settled = { chosen: new DigestSet(), other: new DigestSet() };
  readonly #files = new Map<string, FileOwners>();
  /** The names of the entries that `add` could give to nobody. */
  readonly #unowned = new DigestSet();
  /** The names that several sources define. */
  readonly #ambiguous = new DigestSet();
  readonly #owned = { chosen: new DigestSet(), other: new DigestSet() };
  readonly #used = { chosen: new DigestSet(), other: new DigestSet() };
  #hasChosen = false;

  /** Takes the ids of the people whose records are imported, and of everybody else. */
  constructor(chosen: readonly string[], others: readonly string[]) {
    this.#others = new Set(others);
    this.#chosen = chosen;
  }

  add(item: ParsedRecord, fileName: string): void {
    const file = this.#files.get(fileName) ?? {
      all: new Set(),
      accounts: new Set(),
      unnamed: new LinkList(),
      hasPatient: false,
    };
    this.#files.set(fileName, file);
    const links = linksOf(item);
    for (const { bare, inSource } of links.names)
      if (this.#isDefined(bare) && !this.#isDefined(inSource)) this.#ambiguous.add(...bare);
    const owner = this.#statedOwner(item);
    if (owner === undefined || links.isShared) addNames(this.#unowned, links.names);
    if (owner === undefined) return file.unnamed.add({ ...links, identity: identityOf(item) });
    this.#assign(links, owner);
    this.#hasChosen ||= owner === 'chosen';
    file.all.add(owner);
    file.hasPatient ||= item.resource.resourceType === 'Patient';
    if (item.copyOf !== undefined && isAccountReference(`Patient/${subjectIdsOf(item).at(-1)}`))
      file.accounts.add(owner);
  }

  /** Other people's links are followed first, so that they win. */
  settle(): void {
    for (const owner of OWNERS)
      for (let depth = 0, isChanged = true; isChanged && depth < LINK_DEPTH_MAX; depth += 1) {
        isChanged = false;
        for (const file of this.#files.values())
          for (const entry of file.unnamed) {
            if (this.#settledOwner(entry.identity) || !this.#belongsTo(entry, file, owner)) continue;
            this.#settled[owner].add(...entry.identity);
            this.#assign(entry, owner);
            isChanged = true;
          }
      }
  }

  /** Undefined if nothing shows whose entry it is. */
  ownerOf(item: ParsedRecord): Owner | undefined {
    const owner = this.#statedOwner(item) ?? this.#settledOwner(identityOf(item));
    return owner ?? (this.#isUsedBy(linksOf(item), 'other') ? 'other' : undefined);
  }

  /** Whether a loose document is an attachment of other people's entries, or lies among only their records. */
  excludesDocument(path: string): boolean {
    // Patients' folders may hold files of the same name, so the longest match decides.
    const [owner] = endingsOf(path.toWellFormed()).flatMap((ending) =>
      OWNERS.filter((one) =>
        [ending, encodeURI(ending)].some((name) => this.#used[one].has(...digest64(`file:${name}`))),
      ),
    );
    return !this.#hasChosen || owner === 'other';
  }

  #statedOwner(item: ParsedRecord): Owner | undefined {
    if (item.stated && this.#others.has(statedPersonId(item.stated))) return 'other';
    const number = subjectNumberOf(item.resource) ?? '';
    // A person's full URL decides before the bare id, which may also be the name of a table's user.
    const [url = '', id] = subjectIdsOf(item);
    if (this.#others.has(number) || (id !== undefined && this.#others.has(url))) return 'other';
    return statedOwner(item, this.#chosen) ?? (this.#chosen.includes(number) ? 'chosen' : undefined);
  }

  #settledOwner(identity: Digest): Owner | undefined {
    return OWNERS.find((owner) => this.#settled[owner].has(...identity));
  }

  #isDefined(name: Digest): boolean {
    return this.#unowned.has(...name) || OWNERS.some((owner) => this.#owned[owner].has(...name));
  }

  #assign(links: Links, owner: Owner): void {
    if (!links.isShared) addNames(this.#owned[owner], links.names);
    addNames(this.#used[owner], links.targets);
  }

  #belongsTo(entry: Links, { all, accounts, hasPatient }: FileOwners, owner: Owner): boolean {
    const inFile = accounts.size > 0 || !hasPatient ? accounts : all;
    if (inFile.size === 1 && inFile.has(owner)) return true;
    if (entry.isShared) return owner === 'chosen' && this.#isUsedBy(entry, owner);
    const owned = this.#owned[owner];
    return (
      this.#isUsedBy(entry, owner) ||
      entry.targets.some(({ bare, inSource }) => owned.has(...(this.#isDefined(inSource) ? inSource : bare)))
    );
  }

  #isUsedBy({ names }: Links, owner: Owner): boolean {
    const used = this.#used[owner];
    return names.some(
      ({ bare, inSource }) => used.has(...inSource) || (used.has(...bare) && !this.#ambiguous.has(...bare)),
    );
  }
}

function addNames(set: DigestSet, names: readonly Name[]): void {
  for (const { bare, inSource } of names) for (const digest of [bare, inSource]) set.add(...digest);
}

/**
 * Each file's copy of a drug or a practitioner has its own owner, because one server puts them into several patients'
 * files. Any other entry has one owner for all its copies.
 */
function identityOf(item: ParsedRecord): Digest {
  const file = isShared(item.resource) ? item.origin?.file : '';
  return digest64(`${sourceOf(item)} ${file} ${item.origin?.fullUrl} ${digestHex(digest64(item.bytes))}`);
}

function linksOf(item: ParsedRecord): Links {
  const { resource, origin } = item;
  const source = sourceOf(item) ?? '';
  const namesIn = (references: readonly (string | undefined)[]): Name[] =>
    references.flatMap((text) => {
      if (text === undefined) return [];
      const { key, server = source } = text.includes('?') ? { key: text } : parseReference(text);
      return nameIn(server, key);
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
    targets: [
      ...namesIn([
        ...referencesIn(resource),
        ...partReferencesOf(resource),
        byNumber('Patient', subjectNumberOf(resource)),
      ]),
      ...filePathsIn(item).map((path) => nameIn(source, `file:${path}`)),
    ],
    isShared: isShared(resource),
  };
}

/** The last steps of a path, from the longest ending to the file's name. */
const endingsOf = (path: string): string[] =>
  path
    .split(/[/\\]/)
    .filter((step) => step !== '.')
    .slice(-PATH_STEPS_MAX)
    .map((_, i, steps) => steps.slice(i).join('/'));

/** The endings of each URL in a resource, which may name a file beside the records. */
function filePathsIn({ resource, origin }: ParsedRecord): string[] {
  const folder = origin?.file?.slice(0, origin.file.lastIndexOf('/') + 1) ?? '';
  const elements: JsonObject[] = [resource];
  for (const element of elements)
    for (const inner of Object.values(element).flatMap(objectsOf)) elements.push(inner);
  return elements
    .flatMap(({ url }) => textOf(url) ?? [])
    .flatMap((url) => (url.includes(':') ? endingsOf(url).slice(-1) : endingsOf(folder + url)));
}
