/**
 * The resources that earlier HL7 files added to a record. A message can extend, correct or cancel a report
 * from any of those files.
 */
import { referenceTextOf, resourceSubject } from '../identity/reference.ts';
import type { Resource } from '../resource.ts';

export class EarlierRecords {
  readonly #load: () => Promise<readonly Resource[]>;
  #charts: Promise<Map<string, Map<string, Resource>>> | undefined;

  /** @param load returns the current versions that are stored; it is called only if there is an HL7 file to read */
  constructor(load: () => Promise<readonly Resource[]> = async () => []) {
    this.#load = load;
  }

  /** The resources by subject and then by `Type/id`. The file parser adds new resources to these maps. */
  charts(): Promise<Map<string, Map<string, Resource>>> {
    this.#charts ??= this.#load().then(
      (resources) =>
        new Map(
          [...Map.groupBy(resources, (one) => referenceTextOf(resourceSubject(one)) ?? '')].map(
            ([subject, own]) => [
              subject,
              new Map(own.map((one) => [`${one.resourceType}/${String(one['id'])}`, one])),
            ],
          ),
        ),
    );
    return this.#charts;
  }
}
