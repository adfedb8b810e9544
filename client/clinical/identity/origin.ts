/**
 * Where an imported resource came from. A FHIR id is unique on one server only, so a record that several hospitals wrote
 * needs this to resolve references and to tell versions from namesakes. It is stored beside the resource, never in it.
 */
import { parseLocalMeaning, type LocalMeaning } from '../measurement/local-meaning.ts';
import { at, isObject, textOf, type JsonObject } from '../resource.ts';

export interface Origin {
  /** Base URL of the FHIR server that assigned the resource's id. */
  readonly server?: string;
  /** `Bundle.entry.fullUrl`, by which other entries may refer to the resource. */
  readonly fullUrl?: string;
  /** Name of the imported file, after that of its folder or archive. */
  readonly file?: string;
  /** Digest that tells files of the same name apart. */
  readonly fileId?: string;
  /** For a correction made here: the id, version number and time in milliseconds of the imported version that it stands for. */
  readonly corrects?: string;
  /** For a result that has no time of its own: the FHIR date of the report or specimen that it was imported with. */
  readonly date?: string;
  /** Whose resource it is, if the import could settle that. */
  readonly about?: 'patient' | 'other';
  /** What its codes and flags mean at the writer's institution, and the limits there. A result that was not imported can have it too. */
  readonly local?: LocalMeaning;
  /** Hex id of the record that holds it, on its way into an exported summary. Never stored. */
  readonly record?: string;
}

/** A longer member of an origin is dropped. */
const ORIGIN_TEXT_MAX = 512;

/** The origin in a value from outside, without the members that are malformed. */
export function parseOrigin(value: Readonly<Partial<Record<keyof Origin, unknown>>>): Origin {
  const texts = (['server', 'fullUrl', 'file', 'fileId', 'corrects', 'date'] as const).flatMap((name) => {
    const text = textOf(value[name]) ?? '';
    return text === '' || text.length > ORIGIN_TEXT_MAX || /\p{Cc}/u.test(text)
      ? []
      : [[name, text] as const];
  });
  const { about } = value;
  const local = parseLocalMeaning(value.local);
  return {
    ...Object.fromEntries(texts),
    ...(local && { local }),
    ...((about === 'patient' || about === 'other') && { about }),
  };
}

/** A symbol, so that the origin follows a resource through `{ ...resource }` and never reaches its JSON. */
const ORIGIN = Symbol('origin');

/** A copy of a parsed resource that knows its origin; `createRecordContext` reads it from there. */
export const withOrigin = <T extends JsonObject>(resource: T, origin: Origin | undefined): T =>
  origin === undefined ? resource : { ...resource, [ORIGIN]: origin };

/** Empty for what was written here, or imported by a release that kept no origin. */
export const originOf = (resource: unknown): Origin =>
  (isObject(resource) ? (resource as { [ORIGIN]?: Origin })[ORIGIN] : undefined) ?? {};

/**
 * The full URL of a Medication that has no id. Prescriptions find their drug only by that URL, so equal copies under
 * different URLs must all be kept.
 */
export const soleNameOf = (
  resource: JsonObject | undefined,
  origin: Origin | undefined,
): string | undefined =>
  resource?.['resourceType'] === 'Medication' && resource['id'] === undefined ? origin?.fullUrl : undefined;

/** The folder or archive that a file was imported with. */
export const folderOf = ({ file }: Origin): string | undefined => /^(.*)\//.exec(file ?? '')?.[1];

export const isSameFile = (a: Origin, b: Origin): boolean =>
  a.file !== undefined && a.file === b.file && a.fileId === b.fileId;

/** The host that a resource itself names in `meta.source`. */
export const declaredHostOf = (resource: unknown): string | undefined =>
  hostOf(textOf(at(resource, 'meta', 'source')));

const hostOf = (url: string | undefined): string | undefined =>
  /^https?:\/\/(?:[^/?#@]*@)?(?:www\.)?([^/?#]+)/.exec(url ?? '')?.[1];

/** The server's host, or else the imported folder or file. */
export function sourceNameOf(resource: unknown): string | undefined {
  const origin = originOf(resource);
  return hostOf(origin.server) ?? declaredHostOf(resource) ?? origin.file?.split('/')[0];
}
