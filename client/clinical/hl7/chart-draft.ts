import { CodedError } from '#base';
import type { ClinicianEdit } from '../identity/source-version.ts';
import { isObject, type Resource } from '../resource.ts';
import { compact, derivedId } from './datatypes.ts';

export const keyOf = ({ resourceType, id }: Resource): string => `${resourceType}/${String(id)}`;

/** Compares JSON values, whatever the order of their members and the trailing zeros of their numbers. */
export function isEqual(a: unknown, b: unknown): boolean {
  if (isObject(a) && 'rawJSON' in a) return isEqual(b, Number(a['rawJSON']));
  if (isObject(b) && 'rawJSON' in b) return a === Number(b['rawJSON']);
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, i) => isEqual(item, b[i]));
  if (isObject(a) && isObject(b))
    return Object.keys({ ...a, ...b }).every((name) => isEqual(a[name], b[name]));
  return a === b;
}

export const CONFLICT_TEXTS = {
  'order-unclear': 'it is unclear whether this result is newer than the one already received',
  'result-ambiguous': 'it could update any of several results, so the sender must repeat the whole order',
  'result-missing': 'it makes a result final that has not been received',
  'text-unclear': 'it changes part of a report’s text, and does not say whether the rest still holds',
  'isolate-unclear': 'it has susceptibilities, and it is unclear which organism they belong to',
  'not-from-patient':
    'its specimen’s role, in OBR-15.7 or SPM-11, marks it as a control or as something other than the patient’s own',
  'specimen-rejected': 'it has values from a specimen that the laboratory rejected',
  'death-contradicted': 'it says that the patient is alive, but a death is recorded',
} as const;

/** Thrown when a message conflicts with the stored record. */
export class Hl7Conflict extends CodedError<keyof typeof CONFLICT_TEXTS> {
  override readonly name = 'Hl7Conflict';

  constructor(code: Hl7Conflict['code']) {
    super(code, { message: CONFLICT_TEXTS[code] });
  }
}

/** Whether staff have confirmed that a message overrides the record despite this conflict. */
export type IsConfirmed = (conflict: Hl7Conflict['code']) => boolean;

/** One patient's resources by `Type/id`, with the changes of one message on top. */
export class ChartDraft {
  /** The key of the Patient. */
  readonly subject: string;
  readonly changes = new Map<string, Resource>();
  /** Finds a clinician's change to a stored entry. A file import needs none, because its versions replace nothing. */
  editOf: (key: string) => ClinicianEdit | undefined = () => undefined;
  /** An import does not know what clinicians have changed, so a resent message must change no entry. */
  isImport = false;
  readonly #stored: ReadonlyMap<string, Resource>;
  readonly #duplicates: readonly string[];

  /** @param duplicates the Patient keys of the records that were merged into this one */
  constructor(subject: string, stored: ReadonlyMap<string, Resource>, duplicates: readonly string[] = []) {
    this.subject = subject;
    this.#stored = stored;
    this.#duplicates = duplicates;
  }

  /** The id for a sender's name of a resource. A copy from a merged record keeps the id that it had there. */
  idOf(type: string, ...name: readonly unknown[]): string {
    const own = derivedId(this.subject, ...name);
    const copies = this.#duplicates.map((subject) => derivedId(subject, ...name));
    return [own, ...copies].find((id) => this.get(`${type}/${id}`) !== undefined) ?? own;
  }

  get(key: string): Resource | undefined {
    return this.changes.get(key) ?? this.#stored.get(key);
  }

  /** A resource as it was before this message. */
  before(key: string): Resource | undefined {
    return this.#stored.get(key);
  }

  /** The resources of one type, as they were before this message. */
  stored(type: string): Resource[] {
    return [...this.#stored.values()].filter(({ resourceType }) => resourceType === type);
  }

  /** The resources of one type, with the changes so far. */
  all(type: string): Resource[] {
    const changed = [...this.changes.values()].filter(({ resourceType }) => resourceType === type);
    return [...this.stored(type).filter((one) => !this.changes.has(keyOf(one))), ...changed];
  }

  /** Adds or replaces a resource. Does nothing if the record already has the same content. */
  put(resource: Resource): void {
    const next = compact(resource);
    if (isEqual(next, this.#stored.get(keyOf(next)))) this.changes.delete(keyOf(next));
    else this.changes.set(keyOf(next), next);
  }
}
