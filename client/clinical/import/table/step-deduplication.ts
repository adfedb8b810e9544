/**
 * Who counted the steps of each day. The files of one phone have them several times, as sums and in parts, and so have
 * phones and watches beside each other: a day is taken from the first table that has it.
 */
export class StepSourceByDay {
  readonly #tables = new Map<string, string>();

  /** @param time as FHIR writes it; @param file by its name */
  isCountedBy(file: string, time: string): boolean {
    const day = time.slice(0, 10);
    // Parts of one table lie in files that are called by their days.
    const table = time === day ? file : file.replaceAll(/\d+/g, '');
    const first = this.#tables.get(day) ?? table;
    this.#tables.set(day, first);
    return first === table;
  }
}
