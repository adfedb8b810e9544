/** Identifies the record's patient, and the resources that are about somebody else. */
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { originOf } from './origin.ts';
import { compareBirthDates } from './birth-date.ts';
import { comparePeople, differInSex, isSamePerson, lacksNameOf } from './people.ts';
import {
  isAccountReference,
  parseReference,
  referenceKeyOf,
  referenceTextOf,
  resourceKeyOf,
  resourceSubject,
} from './reference.ts';
import type { ReferenceResolver } from './resolver.ts';
import { writtenMs } from './versions.ts';
import { authorshipOf } from './authorship.ts';
import type { Phrase } from '../wording/phrase.ts';
import {
  deathDispute,
  isStated,
  lastSavedPatient,
  withContacts,
  withGapsFilled,
  withKnownDeath,
} from './stated-details.ts';

/** An `unsure` resource counts as the patient's, with a warning. */
type Subject = 'patient' | 'other' | 'unsure';

export interface SubjectsInit {
  /** All resources come from one file, so a reference to another Patient means another person. */
  readonly isOneSource?: boolean;
  /**
   * The patient's identity from the account. It prevents the subject of an imported file from being mistaken
   * for the record's owner.
   */
  readonly known?: Resource | undefined;
  /** The patient as a share names her. She takes the place of a person inside a letter, who may be her child. @internal */
  readonly sharedAs?: Resource | undefined;
}

const isPatient = ({ resourceType }: Resource): boolean => resourceType === 'Patient';
const isTwin = (person: Resource): boolean =>
  person['multipleBirthBoolean'] === true || person['multipleBirthInteger'] !== undefined;

const SECTION_DEPTH_MAX = 6;

/** The references in all sections of a Composition. */
export const sectionEntries = (parent: JsonObject, depth = 0): JsonObject[] =>
  depth > SECTION_DEPTH_MAX
    ? []
    : objectsOf(parent['section']).flatMap((one) => [
        ...objectsOf(one['entry']),
        ...sectionEntries(one, depth + 1),
      ]);

/**
 * Whether an entry with a broken subject reference may inherit its document's subject. Measurements may not,
 * because they would join a trend without a warning.
 */
export const mayFollowDocument = (entry: JsonObject): boolean =>
  at(resourceSubject(entry), 'display') === undefined && !('valueQuantity' in entry || 'component' in entry);

export class Subjects {
  readonly patient: Resource | null;
  /** The patient as she is shown; see `withGapsFilled` and `withKnownDeath`. */
  readonly details: Resource | null;
  readonly deathDispute: Phrase;
  readonly #resolver: ReferenceResolver;
  readonly #known: Resource | undefined;
  readonly #isOneSource: boolean;
  /** The sources that contain their own Patient resource for the record's owner. */
  readonly #knowing = new Set<string | undefined>();
  /** Sources that are our own exports. They combine many sources, so one person may have many ids. */
  readonly #merged = new Set<string | undefined>();
  /** The entries of the patient's own documents. */
  readonly #listed = new Set<unknown>();
  /** The most common subject, for a single file without a Patient. */
  readonly #commonSubject: { key: string; source: string | undefined } | undefined;

  constructor(
    all: readonly Resource[],
    resolver: ReferenceResolver,
    init: SubjectsInit,
    superseded: ReadonlySet<unknown>,
  ) {
    const { known, sharedAs, isOneSource = false } = init;
    this.#resolver = resolver;
    this.#known = known ?? sharedAs;
    this.#isOneSource = isOneSource;
    const people = all.filter(isPatient).toSorted((a, b) => writtenMs(b) - writtenMs(a));
    const found = known ?? mostNamed(all, people, resolver);
    const isDoubtful = !known && found && (!people.includes(found) || originOf(found).about === 'other');
    const named = isDoubtful ? (sharedAs ?? found) : found;
    // If several systems describe the same person, the newest Patient is used, unless somebody typed her details.
    const hers = named === undefined ? [] : people.filter((one) => isSamePerson(one, named));
    const same = hers.filter((one) => named && comparePeople(one, named) === 'same');
    const [newest, own] = [same[0] ?? hers[0] ?? named ?? null, lastSavedPatient(hers)];
    this.patient = own && isStated(own) ? own : newest;
    const current = same.filter((one) => one === own || !superseded.has(one));
    const shown =
      own && (isStated(own) || authorshipOf(newest)?.isImported) ? withGapsFilled(own, current) : newest;
    // A feed may have written a death into an imported Patient, of which that source's next version knows nothing.
    const standing = same.filter((one) => current.includes(one) || isOwnLastVersion(one, people));
    this.details =
      shown && standing.length > 0 ? withKnownDeath(withContacts(shown, current), standing) : shown;
    this.deathDispute = deathDispute(standing);
    for (const one of hers) if (resourceKeyOf(one) !== undefined) this.#knowing.add(this.#sourceOf(one));
    for (const one of all)
      if (isAccountReference(isPatient(one) ? resourceKeyOf(one) : resourceSubject(one)))
        this.#merged.add(this.#sourceOf(one));
    this.#commonSubject = this.patient === null && isOneSource ? this.#findCommonSubject(all) : undefined;
    for (const one of all)
      if (one.resourceType === 'Composition' && this.of(resourceSubject(one), one) !== 'other')
        for (const entry of sectionEntries(one))
          for (const target of resolver.resolve(entry, one).targets) this.#listed.add(target);
  }

  /** Determines whom a reference in a resource points to. */
  of(reference: unknown, from: JsonObject | undefined): Subject {
    const { targets } = this.#resolver.resolve(reference, from);
    const { type = 'Patient' } = parseReference(referenceTextOf(reference) ?? '');
    if (targets.length > 0 ? !targets.some(isPatient) : type !== 'Patient') return 'other';
    const found = new Set(targets.map((person) => this.#ofPerson(person)));
    const [only] = found;
    const read = only === undefined ? this.#ofUnresolved(reference, from) : found.size > 1 ? 'unsure' : only;
    // The reference is dangling, but one of the patient's own documents lists the resource. Trust the
    // document over the reference.
    const isLoose = only === undefined && read === 'other' && from !== undefined && this.#listed.has(from);
    if (isLoose && mayFollowDocument(from) && originOf(from).about !== 'other') return 'unsure';
    const isSubject =
      from !== undefined && referenceKeyOf(reference) === referenceKeyOf(resourceSubject(from));
    const settled = isSubject ? originOf(from).about : undefined;
    if (settled === 'patient') return read === 'unsure' && targets.length === 1 ? read : settled;
    // The account's birth date may have been corrected since the import.
    const isHersNow = targets.some((one) => this.#known && comparePeople(one, this.#known) === 'same');
    return settled === 'other' && !isHersNow ? settled : read;
  }

  #ofPerson(person: Resource): Subject {
    if (this.patient === null) return 'patient';
    // A typed Patient lacks the hospital's number, which identifies her under another given name.
    const match = comparePeople(person, (isStated(this.patient) && this.details) || this.patient);
    if (match === 'same') return 'patient';
    const { about } = originOf(person);
    if (match === 'different') return about === 'patient' ? 'unsure' : 'other';
    if (match === 'unknown') return 'patient';
    // If a source already has a Patient resource for the record's owner, a second one is somebody else,
    // unless it could be a duplicate.
    const couldBeDuplicate =
      ['same', 'compatible'].includes(compareBirthDates(person['birthDate'], this.patient['birthDate'])) &&
      !differInSex(person, this.patient) &&
      ![person, this.patient].some(isTwin);
    return about !== 'patient' && !couldBeDuplicate && this.#knowsHer(person) ? 'other' : 'unsure';
  }

  #ofUnresolved(reference: unknown, from: JsonObject | undefined): Subject {
    if (isAccountReference(reference)) return 'patient';
    const key = referenceKeyOf(reference);
    const isLiteral = key !== undefined && !key.startsWith('#') && !key.includes('?');
    if (this.patient === null) {
      const common = this.#commonSubject;
      const source = this.#sourceOf(from);
      const isComparable = common !== undefined && common.source === source && !this.#merged.has(source);
      return isLiteral && isComparable && key !== common.key ? 'other' : 'patient';
    }
    const display = textOf(at(reference, 'display'));
    const isOtherName = display !== undefined && lacksNameOf(display, this.patient);
    const { server } = parseReference(referenceTextOf(reference) ?? '');
    const isElsewhere = server !== undefined && server !== originOf(from).server;
    if (isLiteral && !isElsewhere && this.#knowsHer(from))
      return key.startsWith('Patient/') && (display === undefined || isOtherName) ? 'other' : 'unsure';
    if (!isOtherName) return 'patient';
    // Treat an Observation as another person's, because trends and the blood group would otherwise merge its
    // value with the patient's own.
    return from?.['resourceType'] === 'Observation' ? 'other' : 'unsure';
  }

  #knowsHer(resource: unknown): boolean {
    const source = this.#sourceOf(resource);
    return source !== undefined && this.#knowing.has(source) && !this.#merged.has(source);
  }

  #sourceOf(resource: unknown): string | undefined {
    const { server, file, fileId } = originOf(resource);
    if (server !== undefined) return server;
    if (file !== undefined) return `${fileId} ${file}`;
    return this.#isOneSource ? '' : undefined;
  }

  #findCommonSubject(all: readonly Resource[]): { key: string; source: string | undefined } | undefined {
    const [key, group] =
      [...Map.groupBy(all, (one) => referenceKeyOf(resourceSubject(one)))]
        .filter(([subject]) => subject !== undefined)
        .toSorted(([, a], [, b]) => b.length - a.length)[0] ?? [];
    return key === undefined ? undefined : { key, source: this.#sourceOf(group?.[0]) };
  }
}

/** Whether a Patient was written in this chart, and no later version has replaced it there. */
function isOwnLastVersion(person: Resource, people: readonly Resource[]): boolean {
  const author = authorshipOf(person);
  return author?.isImported === false && !people.some((one) => authorshipOf(one)?.previous === author.record);
}

/** Returns the Patient that most resources refer to, unless a document names its subject explicitly. */
function mostNamed(
  all: readonly Resource[],
  newestFirst: readonly Resource[],
  resolver: ReferenceResolver,
): Resource | undefined {
  const composition = all.find(({ resourceType }) => resourceType === 'Composition');
  const counts = new Map(newestFirst.map((person) => [person, 0]));
  for (const resource of all) {
    const [found] = resolver.resolve(resourceSubject(resource), resource).targets;
    // A contained Patient is the record's patient only if there is no other.
    if (found === undefined || !isPatient(found) || (newestFirst.length > 0 && !counts.has(found))) continue;
    if (!counts.has(found) && originOf(resource).about === 'other') continue;
    counts.set(found, (counts.get(found) ?? 0) + (resource === composition ? all.length : 1));
  }
  const rank = (person: Resource): number =>
    originOf(person).about === 'other' ? 2 : Number((person['name'] ?? person['birthDate']) === undefined);
  return [...counts].toSorted(([a, countA], [b, countB]) => rank(a) - rank(b) || countB - countA)[0]?.[0];
}
