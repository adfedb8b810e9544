/** The records that go with an entry when a person withholds its whole line, or lets it back in. */
import { isDocument, lineTypesOf, withholdingOf } from '#client/clinical';
import { errorFor } from '#node/api';
import { uniqueBy } from '../../network/collections.ts';
import { hidesEntry } from '../../records/marks/marks.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { currentRecords } from '../../records/store/versions.ts';
import { LineFinder } from './line-finder.ts';
import { idOf, resourceOf, type Related, type RelatedRecords } from './related-records.ts';

export interface LinePlan {
  /** The documents whose marks change with the line's, each with its versions and files. */
  readonly documents: readonly Related[];
  /** The documents that stay withheld although the line returns. */
  readonly kept: readonly Related[];
  /** The records that gain a line mark, and those that lose it. */
  readonly taken: readonly OpenedRecord[];
  readonly released: readonly OpenedRecord[];
}

/** A letter or a summary, unless it is an entry of the key information itself, such as a directive. */
export const isText = (record: OpenedRecord): boolean =>
  isDocument(resourceOf(record)) && lineTypesOf(resourceOf(record)).length === 0;

const recordsOf = (documents: readonly Related[]): OpenedRecord[] =>
  documents.flatMap(({ records }) => records);

export class LineChange {
  readonly #related: RelatedRecords;
  readonly #lines: LineFinder;
  readonly #entry: OpenedRecord;
  readonly #taken: ReadonlySet<string>;

  /** @param taken see `readLineMarks` */
  constructor(related: RelatedRecords, entry: OpenedRecord, taken: ReadonlySet<string>) {
    this.#related = related;
    this.#lines = new LineFinder(related);
    this.#entry = entry;
    this.#taken = taken;
  }

  /** The entries whose marks change with those of `entries`. */
  async beside(entries: readonly OpenedRecord[], isLifting: boolean): Promise<OpenedRecord[]> {
    const repeats = await this.#lines.repeats(entries);
    if (!isLifting) return repeats;
    const ended = await this.#related.ended(entries);
    // A person who lifts her own choice has not answered a source's label.
    const mayReturn = (one: OpenedRecord): boolean =>
      !this.#isRestrictedAtSource(one) || this.#isRestrictedAtSource(this.#entry);
    return [
      ...repeats.filter(mayReturn),
      ...ended.filter((one) => this.#isTaken(one) && !isText(one)),
    ].filter((one) => this.#isHidden(one));
  }

  async withhold(records: readonly OpenedRecord[]): Promise<LinePlan> {
    const documents = (await this.#documents(await this.#lines.summaries(records), records)).filter(
      (one) => !this.#isWithheldAlone(one) || !one.records.every((version) => this.#isHidden(version)),
    );
    const isOwnChoice = (one: OpenedRecord): boolean =>
      isText(one) && (isText(this.#entry) || (this.#isHidden(one) && !this.#isTaken(one)));
    const { own = [], following = [] } = Object.groupBy(records, (one) =>
      isOwnChoice(one) || this.#isRestrictedAtSource(one) ? 'own' : 'following',
    );
    const taken = [...following, ...recordsOf(documents.filter((one) => !this.#isWithheldAlone(one)))];
    return {
      documents,
      kept: [],
      taken: taken.filter((one) => !this.#isTaken(one)),
      released: own.filter((one) => this.#isTaken(one)),
    };
  }

  /**
   * @param isReserved whether only the patient can lift the marks of a document
   * @throws ClientError `input-invalid` (`summary-lists-withheld`)
   */
  async lift(
    records: readonly OpenedRecord[],
    isReserved: (document: Related) => Promise<boolean>,
  ): Promise<LinePlan> {
    if (await this.#needsWithheld(records.filter(isText), records)) throw errorFor('summary-lists-withheld');
    const letters = (await this.#related.ended(records)).filter((one) => isText(one) && this.#isTaken(one));
    const found = [...(await this.#lines.summaries(records)), ...letters].filter((one) =>
      this.#isHidden(one),
    );
    const all = await this.#documents(found, records);
    const returning = new Set<Related>();
    for (const one of all) if (!this.#isWithheldAlone(one) && !(await isReserved(one))) returning.add(one);
    // A List that stays withheld holds back the Composition that has it.
    for (let size = 0; size !== returning.size;) {
      size = returning.size;
      for (const one of returning)
        if (await this.#needsWithheld(one.records, [...records, ...recordsOf([...returning])]))
          returning.delete(one);
    }
    const documents = [...returning];
    const renamed = await this.#renamed(records);
    const heirs = currentRecords(renamed).filter((one) => this.#isHidden(one));
    return {
      documents,
      kept: all.filter((one) => !returning.has(one)),
      taken: heirs.filter((one) => !this.#isTaken(one)),
      released: [...records, ...recordsOf(documents), ...renamed].filter(
        (one) => this.#isTaken(one) && !heirs.includes(one),
      ),
    };
  }

  /** All versions of the entries that began the line of these records and have left it. They keep only their new line. */
  async #renamed(records: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
    const ids = new Set(records.map(idOf));
    const isFormer = (one: OpenedRecord): boolean => this.#isTaken(one) && !ids.has(idOf(one));
    return await this.#related.withVersions((await this.#lines.repeats(records, isFormer)).filter(isFormer));
  }

  /** Whether a document lists a record that stays withheld, or a medicine whose stop does. */
  async #needsWithheld(
    versions: readonly OpenedRecord[],
    returning: readonly OpenedRecord[],
  ): Promise<boolean> {
    if (versions.length === 0) return false;
    const [related, ids] = [this.#related, new Set(returning.map(idOf))];
    const stays = (id: string): boolean => hidesEntry(related.marks.all.get(id)) && !ids.has(id);
    if ((await related.endings(versions)).map(idOf).some(stays)) return true;
    return (await this.#lines.listing(versions, await related.open(stays))).length > 0;
  }

  /** Groups versions into documents, without those that are among `own`. */
  async #documents(versions: readonly OpenedRecord[], own: readonly OpenedRecord[]): Promise<Related[]> {
    const documents: Related[] = [];
    const known = new Set(own.map(idOf));
    for (const version of uniqueBy(versions, idOf)) {
      if (known.has(idOf(version))) continue;
      const document = await this.#related.collect([version], { also: async () => [] });
      for (const one of document.records) known.add(idOf(one));
      documents.push(document);
    }
    return documents;
  }

  /** Whether a document is withheld for its own sake. One that followed a line by itself has an automatic mark. */
  #isWithheldAlone({ records }: Related): boolean {
    const isChosen = records.some((one) => this.#related.marks.all.get(idOf(one)) === 'chosen');
    return (
      records.some((one) => this.#isRestrictedAtSource(one)) ||
      (isChosen && !records.some((one) => this.#isTaken(one)))
    );
  }

  #isRestrictedAtSource(record: OpenedRecord): boolean {
    return (
      this.#isHidden(record) && !this.#isTaken(record) && withholdingOf(resourceOf(record)) === 'restricted'
    );
  }

  #isHidden(record: OpenedRecord): boolean {
    return hidesEntry(this.#related.marks.all.get(idOf(record)));
  }

  #isTaken(record: OpenedRecord): boolean {
    return this.#taken.has(idOf(record));
  }
}
