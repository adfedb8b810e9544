/** Tracks whose rows are being read, according to the titles and captions above them. */
import { isOtherSpecimen } from '../../laboratory/specimen-names.ts';
import type { WarningCounter } from '../import-item.ts';
import type { StatedPerson } from '../stated-person.ts';
import { isPlanned, normalizeHeading } from './column-heading.ts';
import { isVitalRole } from './column-names.ts';
import { parseTimeCell } from './parse-time.ts';
import { isNeutralWord } from './qualifiers.ts';
import type { TableHeader } from './table-header.ts';
import { kindOfName, namesPeople, type TablePeople } from './table-people.ts';
import type { TableImportOptions } from './table-options.ts';
import { plainText, type SourceRow } from './table-row.ts';
import { birthInTitle, nameInTitle, peopleInTitle } from './title-lines.ts';

const USER = /user|nutzer|anwender|utilisateur|usuario/;
/** Labels that mean the patient only if no other label does. */
const MAY_BE_STAFF = new RegExp(`^name|${USER.source}`);

export class TitledPerson {
  readonly #people: TablePeople | undefined;
  /** The name of the sheet, if it may be a person's. */
  readonly #sheet: string | undefined;
  /** The person in the last title, by label. */
  readonly #byLabel = new Map<string, string>();
  /** The last caption that may be a person's name, with the heading below it. */
  #caption: { readonly name: string; readonly heading: string } | undefined;
  /** The first such caption for each heading and day. */
  readonly #namesByDay = new Map<string, string>();
  /** The names above the first heading, which every page may repeat. */
  readonly #firstNames = new Set<string>();
  /** The line of the last name that may be a person's. */
  #mentionLine: number | undefined;
  #details: StatedPerson | undefined;
  /** The dates of birth since the last heading. */
  readonly #lastBirths = new Set<string>();

  constructor({ tablePeople, part = '', source, people }: TableImportOptions) {
    this.#people = tablePeople;
    this.#sheet = source === 'workbook' && people === undefined && mayBeName(part) ? part : undefined;
  }

  /** The person of the current rows; undefined if no title or caption has named anybody. */
  get current(): string | undefined {
    const [first = this.#caption?.name] = this.#byLabel.values();
    return this.#byLabel.get(this.#people?.varyingLabel ?? '') ?? first;
  }

  /** The last date of birth and the last name in the titles, as they are written. */
  get details(): StatedPerson | undefined {
    return this.#details;
  }

  /** The details that no table follows, as in a footer or on a cover sheet. Undefined unless they have one date of birth. */
  get trailingDetails(): StatedPerson | undefined {
    return this.#lastBirths.size === 1 ? this.#details : undefined;
  }

  /** Notes a line such as "DOB: 12/04/1961". */
  noteBirth(row: SourceRow, above: SourceRow | undefined): void {
    const spelledName = nameInTitle(row, above);
    // The user who printed a report does not replace its patient.
    const mayBeStaff = peopleInTitle(row).some(({ label }) => USER.test(label));
    if (spelledName !== undefined && !(mayBeStaff && this.#details?.spelledName))
      this.#details = { ...this.#details, spelledName };
    const born = birthInTitle(row, above);
    if (born === undefined) return;
    this.#details = { ...this.#details, born };
    this.#lastBirths.add(born);
    if (this.#people) this.#people.hasStatedDetails = true;
  }

  /** Notes a line above the first heading, such as "Patient: Maria". */
  noteFirstTitle(row: SourceRow): void {
    for (const { label, text } of peopleInTitle(row)) {
      this.#firstNames.add(text);
      if (!USER.test(label))
        for (const other of this.#byLabel.keys()) if (USER.test(other)) this.#byLabel.delete(other);
      if (!MAY_BE_STAFF.test(label) || this.#byLabel.size === 0) this.#set(label, text);
    }
  }

  /** Notes the person of a further report. @returns whether the row repeats a label of the first report */
  noteLaterTitle(row: SourceRow): boolean {
    if (this.#byLabel.size === 0) return false;
    const repeated = peopleInTitle(row).filter(({ label }) => this.#byLabel.has(label));
    for (const { label, text } of repeated) this.#set(label, text);
    return repeated.length > 0;
  }

  /** Notes the names under labels that the first report does not have. */
  noteMentions(row: SourceRow): void {
    for (const { text } of peopleInTitle(row)) if (!this.#firstNames.has(text)) this.#mention(text, row.line);
  }

  noteHeading({ columns, line }: TableHeader, caption: string): void {
    this.#lastBirths.clear();
    const isDiary = columns.some(({ role }) => isVitalRole(role)) && !namesPeople(columns);
    if (this.#byLabel.size === 0 && isDiary && mayBeName(caption))
      this.#caption = { name: caption, heading: columns.map(({ text }) => text).join() };
    const person =
      [...this.#byLabel.values()].find((text) => !/\d/.test(text)) ?? this.#caption?.name ?? this.#sheet;
    if (person !== undefined) this.#mention(person, line);
  }

  /** Equal diaries under different names may be about different people if they share a day, unlike two periods. */
  noteData({ fields }: SourceRow, { columns }: TableHeader): void {
    if (this.#caption === undefined) return;
    const { name, heading } = this.#caption;
    const [day] = columns.flatMap(({ role, index }) =>
      role === 'time' ? (parseTimeCell(plainText(fields?.[index] ?? ''))?.date?.join() ?? []) : [],
    );
    if (day === undefined) return;
    const first = this.#namesByDay.get(`${heading} ${day}`) ?? name;
    this.#namesByDay.set(`${heading} ${day}`, first);
    if (first !== name) for (const one of [first, name]) this.#people?.addTitled('', one);
  }

  /** Warns about names that may be those of several people. */
  reportDoubts(warnings: WarningCounter): void {
    const choices = this.#people?.unclear ?? [];
    if (this.#mentionLine !== undefined && choices.length > 0)
      warnings.add('person-unclear', this.#mentionLine, { choices });
  }

  #set(label: string, name: string): void {
    this.#byLabel.set(label, this.#people?.addTitled(label, name) ?? name);
  }

  #mention(name: string, line: number): void {
    this.#people?.mention(name);
    this.#mentionLine = line;
  }
}

const MAKER_OR_TOPIC =
  /^(?:omron|withings|beurer|microlife|fitbit|garmin|dexcom|vitals?|labs?|laboratory|chemistry|ha?ematology)$/;

export const mayBeName = (caption: string): boolean =>
  !MAKER_OR_TOPIC.test(caption.toLowerCase()) &&
  /^\p{L}+(?: \d| \p{Lu}\p{L}+)?$/u.test(caption) &&
  [caption, ...caption.split(/ (?!\d)/)].every(
    (text) =>
      kindOfName(text, true) === 'unknown' &&
      !isNeutralWord(normalizeHeading(text), 'pressure') &&
      !isPlanned(text) &&
      !isOtherSpecimen(text),
  );
