/**
 * Gives the entries of an export full URLs under which their references resolve, without changing a byte of a
 * resource (http://hl7.org/fhir/R4/bundle.html#references). A record may not fit into memory, so it is
 * processed in two passes: `note` sees every entry, and then `link` or `line` is called for each.
 */
import { concatBytes, utf8 } from '#crypto';
import { isListEntry } from '../filing.ts';
import { PERSON_SYSTEM } from '../fhir/consent.ts';
import { extractSectionOf } from '../fhir/extract.ts';
import { exportDigestOf, originExtension } from '../identity/entry-origin.ts';
import { exportOf, folderOf, isNamedAfter, withOrigin, type Origin } from '../identity/origin.ts';
import {
  EXPORT_HOST,
  isGloballyUnique,
  mayCollide,
  parseReference,
  referencesIn,
  resourceSubject,
} from '../identity/reference.ts';
import { partReferencesOf } from '../parts.ts';
import { digest64, digestHex } from '../identity/digest-set.ts';
import { isLimitsResource } from '../laboratory/urgent-limits.ts';
import { parseResource } from '../parse-bundle.ts';
import { textOf, type Resource } from '../resource.ts';
import { EXPORT_BASE, FHIR_ID, type ExportEntry } from './bundle.ts';
import { entryExtension, withDescription, withMetaOf } from './describe-entry.ts';
import { PatientLinks, type PersonInit } from './patient-links.ts';

/** The form in which our own resources refer to a person or a device of the network. */
const ACCOUNT = /^(Patient|Practitioner|Organization|Device)\/([0-9a-f]{64})$/;

/**
 * Whether a key names a patient or an account. Such targets get a placeholder if the record has no resource
 * for them under the referring base URL.
 */
const isPerson = (key: string): boolean => ACCOUNT.test(key) || /^Patient\/[A-Za-z0-9.-]{1,64}$/.test(key);

/** The source within which ids are unique. */
const sourceOf = (origin: Origin): string =>
  origin.server ??
  folderOf(origin) ??
  ((origin.file ?? origin.fileId) === undefined ? '' : `${origin.fileId} ${origin.file}`);

function keyOf({ resourceType, id }: Resource): string | undefined {
  return FHIR_ID.test(textOf(id) ?? '') ? `${resourceType}/${String(id)}` : undefined;
}

function inOwnBundle({ bytes, fullUrl, extension }: ExportEntry): ExportEntry {
  const head = JSON.stringify({
    resourceType: 'Bundle',
    type: 'collection',
    entry: [{ extension, fullUrl }],
  });
  return { bytes: concatBytes(utf8(`${head.slice(0, -3)},"resource":`), bytes, utf8('}]}')) };
}

export class EntryLinker {
  /** For each `Type/id` that is not globally unique, the source of each entry that has it. */
  readonly #sources = new Map<string, string[]>();
  /** The targets of references, without base and version. */
  readonly #referenced = new Set<string>();
  /** The targets for which an entry has been linked. */
  readonly #present = new Set<string>();
  /**
   * Maps the full URL of each person that linked entries refer to, to whether the export has an entry for
   * that person.
   */
  readonly #people = new Map<string, boolean>();
  /** For each list entry's `Type/id`, whether the export has two versions of it, as after a source undid an edit. */
  readonly #isDisputed = new Map<string, boolean>();
  readonly #patients = new PatientLinks();
  #clashingSources: ReadonlySet<string> | undefined;
  #namesPatient = false;

  note({ bytes, origin = {} }: ExportEntry): void {
    const resource = parseResource(bytes);
    const key = keyOf(resource);
    this.#namesPatient ||= resource.resourceType === 'Patient' || resourceSubject(resource) !== undefined;
    if (key !== undefined && !isGloballyUnique(key)) {
      const sources = this.#sources.get(key) ?? [];
      sources.push(sourceOf(origin));
      this.#sources.set(key, sources);
    }
    if (key !== undefined && isListEntry(resource)) this.#isDisputed.set(key, this.#isDisputed.has(key));
    for (const reference of referencesIn(resource)) this.#referenced.add(parseReference(reference).key);
  }

  /** Whether any noted entry says whom it is about. @internal */
  get namesPatient(): boolean {
    return this.#namesPatient;
  }

  /** The entry for a Bundle. */
  link(entry: ExportEntry): ExportEntry {
    const { bytes, origin = {}, record, description } = entry;
    const role = description?.isDerived ? 'placeholder' : entry.role;
    const resource = parseResource(bytes);
    const references = referencesIn(resource);
    const key = keyOf(resource);
    const fullUrl = entry.fullUrl ?? this.#urlOf(entry, resource, references);
    for (const name of [key, parseReference(fullUrl ?? '').key])
      if (name !== undefined && this.#referenced.has(name)) this.#present.add(name);
    const base = /^(https?:.*)\/[A-Z][A-Za-z]+\/[^/]+$/.exec(fullUrl ?? '')?.[1] ?? EXPORT_BASE;
    for (const url of references.filter(isPerson).map((one) => `${base}/${one}`))
      this.#people.set(url, this.#people.get(url) ?? false);
    if (fullUrl !== undefined && isPerson(key ?? '')) this.#people.set(fullUrl, true);
    this.#patients.add(withOrigin(resource, origin), fullUrl, base);
    const note = { ...(record && { record, digest: exportDigestOf(bytes) }), ...(role && { role }) };
    return {
      bytes,
      ...(fullUrl && { fullUrl }),
      extension: entryExtension({ ...origin, ...note }, description),
    };
  }

  /**
   * Placeholder entries for referenced patients and accounts that have no resource in the record. Call this
   * after the last `link`.
   */
  placeholders(): ExportEntry[] {
    return [...this.#people].flatMap(([fullUrl, isPresent]) => {
      if (isPresent) return [];
      const { key } = parseReference(fullUrl);
      const [resourceType, id] = key.split('/');
      const identifier = ACCOUNT.test(key) ? [{ system: PERSON_SYSTEM, value: id }] : undefined;
      const bytes = utf8(JSON.stringify({ resourceType, id, identifier }));
      return [{ bytes, fullUrl, extension: originExtension({ role: 'placeholder' }) }];
    });
  }

  /** Whether the entries name several Patients, so that `person` may have something to link. @internal */
  get hasSeveralPatients(): boolean {
    return this.#patients.hasSeveral;
  }

  /**
   * The Person that links the patient's Patients, if she has several. An import skips it, for which NDJSON needs a
   * Bundle around it. Call this after the last `link` or `line`.
   * @internal
   */
  person(init: PersonInit): ExportEntry[] {
    const person = this.#patients.person(init);
    if (person === undefined) return [];
    const entry = {
      bytes: utf8(JSON.stringify(person)),
      fullUrl: `${EXPORT_BASE}/Person/${init.patient}`,
      extension: originExtension({ role: 'placeholder' }),
    };
    return [init.isStandalone ? inOwnBundle(entry) : entry];
  }

  /**
   * The number of referenced resources that are missing from the record. Valid after the last `link` or
   * `line`.
   */
  get unresolved(): number {
    return [...this.#referenced].filter((key) => !this.#present.has(key) && !ACCOUNT.test(key)).length;
  }

  /**
   * Prepares an entry for NDJSON, which has no entries, so the description goes into `meta`. A resource that would be
   * misread without its origin is wrapped in its own Bundle instead. This applies if its id is ambiguous, if it refers
   * to an ambiguous id, if it is about somebody else or one of two listed versions, and to the emergency summary,
   * extracts and alert limits, which are no ordinary entries.
   */
  line(entry: ExportEntry): ExportEntry {
    const linked = this.link(entry);
    const { bytes } = linked;
    const resource = parseResource(bytes);
    const targets = referencesIn(resource).map((reference) => parseReference(reference).key);
    const names = [keyOf(resource) ?? '', ...targets.filter((key) => !key.startsWith('Patient/'))];
    const isByUrl =
      entry.origin?.fullUrl !== undefined && this.#isKnownByUrlOnly(entry.origin.fullUrl, resource);
    const { origin, description = {} } = entry;
    const isApart =
      origin?.about === 'other' ||
      (origin !== undefined && this.#refersToOtherSource(resource, origin)) ||
      description.isDerived === true ||
      extractSectionOf(resource) !== undefined ||
      isLimitsResource(resource) ||
      this.#isDisputed.get(keyOf(resource) ?? '') === true;
    if (!isApart && !isByUrl && !names.some((key) => this.#clashes(key))) {
      // An import recognises an imported entry by its content, but a typed one only by its record.
      const isTyped = entry.record !== undefined && description.author && !description.author.isImported;
      const source = isTyped && { record: `${entry.record} ${exportDigestOf(bytes)}` };
      const described = withDescription(resource, { ...description, ...source });
      return { bytes: described === resource ? bytes : withMetaOf(bytes, described) };
    }
    return inOwnBundle(linked);
  }

  /** Whether a reference would find another source's resource of the same id, if both were lines of one file. */
  #refersToOtherSource(resource: Resource, origin: Origin): boolean {
    const { file, fileId, lacks } = origin;
    if ((file ?? fileId) === undefined || exportOf(origin, resource.resourceType) === '') return false;
    const keys = lacks?.split(' ') ?? partReferencesOf(resource).map((text) => parseReference(text).key);
    // One folder can hold the files of several sources.
    const isAnyOther =
      lacks !== undefined && origin.server === undefined && !isNamedAfter(file ?? '', resource.resourceType);
    return keys.some(
      (key) =>
        mayCollide(key) && this.#sources.get(key)?.every((one) => isAnyOther || one !== sourceOf(origin)),
    );
  }

  #isKnownByUrlOnly(fullUrl: string, resource: Resource): boolean {
    const { key } = parseReference(fullUrl);
    return (
      this.#referenced.has(key) && ![keyOf(resource), `urn:uuid:${textOf(resource['id'])}`].includes(key)
    );
  }

  /**
   * Entries with one id from the same source are versions, not a clash. Entries without a source cannot be
   * assumed to be versions.
   */
  #clashes(key: string): boolean {
    const [first, ...others] = this.#sources.get(key) ?? [];
    return others.some((source) => source !== first || !source.startsWith('http'));
  }

  #urlOf(
    { bytes, origin = {} }: ExportEntry,
    resource: Resource,
    references: readonly string[],
  ): string | undefined {
    const key = keyOf(resource);
    const urn = `urn:uuid:${textOf(resource['id'])}`;
    const given = [origin.fullUrl, urn].filter((url): url is string => /^[a-z][a-z0-9+.-]*:/.test(url ?? ''));
    if (origin.server !== undefined && origin.fullUrl !== undefined) return origin.fullUrl;
    const wanted = given.find((url) => url.startsWith('urn:') && this.#referenced.has(url));
    if (wanted !== undefined) return wanted;
    // A relative reference resolves only if both the referring entry and its target have a base URL.
    const needsBase =
      this.#referenced.has(key ?? '') || references.some((one) => /^[A-Z][A-Za-z]+\//.test(one));
    if (!needsBase)
      return (
        given.find((url) => url === origin.fullUrl && url.startsWith('urn:uuid:')) ??
        this.#plainUrl(key, origin)
      );
    return `${this.#baseOf(origin)}/${key ?? `${resource.resourceType}/${digestHex(digest64(bytes))}`}`;
  }

  /**
   * The full URL of an entry that needs no base. Returns undefined if `bundleOf` should derive a URN from the
   * id or the bytes.
   */
  #plainUrl(key: string | undefined, origin: Origin): string | undefined {
    return key === undefined || isGloballyUnique(key) ? undefined : `${this.#baseOf(origin)}/${key}`;
  }

  /** Sources without a server share one base, so that their files resolve against each other, unless their ids clash. */
  #baseOf(origin: Origin): string {
    this.#clashingSources ??= new Set(
      [...this.#sources.values()]
        .map((sources) => [...new Set(sources)].filter((source) => !source.startsWith('http')))
        .filter(({ length }) => length > 1)
        .flat(),
    );
    const source = sourceOf(origin);
    const isApart = source !== '' && this.#clashingSources.has(source);
    return isApart ? `${EXPORT_HOST}/${digestHex(digest64(source))}/fhir` : EXPORT_BASE;
  }
}
