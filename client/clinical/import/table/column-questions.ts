/** Finds the columns that may change whose a value is or what it means, and that only the user can explain. */
import { HEIGHT, STEPS, WEIGHT } from '../../codes/vital-sign-codes.ts';
import { isBlankCell } from '../../datatypes/parse-value.ts';
import { isOtherSpecimen, titlesOtherSpecimen } from '../../laboratory/specimen-names.ts';
import { rejection, type ParsedItem, type RejectCode, type RejectDetails } from '../import-item.ts';
import { isSpelledName } from '../stated-person.ts';
import { normalizeHeading, parseMeridiem } from './column-heading.ts';
import { hasRole, isVitalRole, namesOtherEvent } from './column-names.ts';
import { contradictsRows, doubtIn, parseZoneCell } from './doubts.ts';
import { columnKeys, hasNamedRows, isMeasured, type ImportColumn, type TableHeader } from './header-row.ts';
import { isInertColumn, isInertLabel, nameIn, namesDevice, namesOwner } from './inert.ts';
import { panelColumn, type TableLayout } from './layout.ts';
import { parseTimeCell, type TimeCell } from './parse-time.ts';
import { areMost, isNumber, mayHoldPeople, namesTest, someOf } from './proposals.ts';
import { isOwnersNamePart, PATIENT, tellsPeopleApart, WHO } from './table-people.ts';
import { plainText } from './table-row.ts';

/** A result that its heading marks as an earlier one. It is reported and not stored. */
export const EARLIER_RESULT = /\((?:previous|prev|prior|vorwert|vorbefund|change|delta)\b/i;

const ID_HEADING = /^$|id$|\b(?:no|nr|number|code|slot|memory)\b/;
const NUMBERED_PERSON = new RegExp(`^(?:${WHO})[ _-]?\\d`, 'i');
/** The one name under such a heading is not the patient's. */
const STAFF_HEADING =
  /\b(?:lab|laboratory|tech\w*|operator|doctor|physician|provider|nurse|clinic|ward|by)\b/;
const TIME_REMARK = /\((?!est\.|local|iso|\d\d ?h).*[^\P{L}ymdhstja].*\)/iu;
/** A heading such as "Weight (0.1 kg)", "Pulse (30 s)" or "Fasting (hr)". */
const SCALED = /\b0[.,]0*1\b|[/*×x] ?(?:10+|15|30)\b|\b(?:10|15|30) ?s(?:ec)?\b|(?<!rate |pulse )\(hr\)/i;
const GROUPS_MAX = 6;
const CELLS_MAX = 2_000;
/** A fraction or a sentence shows that its column holds measurements or remarks. */
const NO_LABEL = /^[+-]?\d*[.,]\d+(?: ?\D+)?$|^(?:\S+ ){5}/;

/** The columns that claim the same role for a value, or have a remark that may withdraw their claim. */
function rivalColumns(columns: readonly ImportColumn[]): ImportColumn[] {
  const of = (role: string): ImportColumn[] => columns.filter((one) => one.role === role && !one.date);
  const values = hasNamedRows(columns) ? of('value').filter(({ name }) => !EARLIER_RESULT.test(name)) : [];
  const hasRemark = ({ name, writtenUnit = '' }: ImportColumn): boolean =>
    name.includes('(') || parseTimeCell(writtenUnit)?.date !== undefined;
  const isOddTime = ({ text, zone, meridiem }: ImportColumn): boolean =>
    TIME_REMARK.test(text) && !namesOtherEvent(text) && zone === undefined && !meridiem;
  return [
    ...(new Set(values.map(({ words }) => words)).size > 1 ? values : values.filter(hasRemark)),
    ...(of('range').length > columns.filter(isMeasured).length ? of('range') : []),
    ...of('time').filter(isOddTime),
    ...columns.filter(({ role, text }) => isVitalRole(role) && SCALED.test(text)),
  ];
}

/** A cell that names a specimen is read as such in any column. A bare number may be a time, but also somebody's id. */
const isUnderstood = (cell: string): boolean =>
  isBlankCell(cell) ||
  (!/^\d+$/.test(cell) &&
    (parseTimeCell(cell) !== undefined ||
      /^[ap]\.? ?m\.?$/i.test(cell) ||
      isInertLabel(cell) ||
      isOtherSpecimen(cell)));

const isReadableTime = (cell: string): boolean => (parseMeridiem(cell) ?? parseZoneCell(cell)) !== undefined;

/** Whether the cells could number a few people, as "P1" and "P2" do. */
const areFewCodes = (cells: readonly string[]): boolean =>
  cells.length > 1 && cells.length <= GROUPS_MAX && cells.every((cell) => /[1-9]/.test(cell));

/** Whether a few groups of weights or heights are too far apart to be one body's. */
const areApart = (sizes: readonly (readonly [number, number])[]): boolean =>
  sizes.length <= GROUPS_MAX && sizes.some(([low]) => sizes.some(([, high]) => low > 1.15 * high));

type Known = Readonly<{ lines?: Record<string, string>; zone?: string; members?: readonly string[] }>;

/** A column in doubt, with what its cells have shown so far. */
interface Watched {
  readonly column: ImportColumn;
  readonly header: TableHeader;
  /** A column of names is open even if all of its cells are equal. */
  readonly kind: 'rival' | 'component' | 'name' | 'stated' | 'device' | 'unread' | 'inert';
  /** The lowest and the highest weight or height beside each of its first cells. */
  readonly sizes: Map<string, readonly [number, number]>;
  readonly cells: Set<string>;
  hasLabel?: boolean;
  /** Whether a cell may be somebody's name. */
  hasName?: boolean;
  isHarmless?: boolean;
}

export class ColumnQuestions {
  readonly #all = new Map<string, Watched>();
  #current: (readonly [index: number, Watched])[] = [];
  #panel: ImportColumn | undefined;
  readonly #pairs = new Set<string>();
  #time: ImportColumn | undefined;
  #size: ImportColumn | undefined;
  #patient: ImportColumn | undefined;
  readonly #days = new Set<string>();
  #sharesDays = false;
  #rows = 0;
  /** The texts outside the rows, with their lines. */
  readonly #remarks = new Map<string, number>();
  #lacksZone = false;
  #latestHour = 0;

  /** Begins to watch the columns under a heading. */
  watch(header: TableHeader): void {
    const { line, columns, headings } = header;
    const keys = columnKeys(headings);
    const rivals = rivalColumns(columns);
    const naming = hasRole(columns, 'value') && columns.findLast(({ role }) => role === 'kind');
    this.#panel = panelColumn(columns);
    this.#size = columns.find(({ role }) => role === WEIGHT || role === HEIGHT);
    this.#time = columns.find(({ role }) => role === 'time');
    this.#patient = columns.find(({ role, words }) => role === 'person' && PATIENT.test(words));
    const kindOf = (column: ImportColumn): Watched['kind'] | undefined => {
      if (column.role === 'zone' || column.role === 'meridiem') return 'inert';
      if (column.answer !== undefined) return undefined;
      if (rivals.includes(column)) return 'rival';
      if (isVitalRole(column.role) || column.role === 'time') this.addRemark(column.text, line);
      if (hasRole([column], 'note', 'status', 'kind') && column !== naming) return 'inert';
      if (this.#panel && column.role === 'test' && column !== this.#panel) return 'component';
      if (column.role !== undefined || tellsPeopleApart(column)) return undefined;
      if (/\b(?:device|source)\b/.test(column.words)) return 'device';
      if (isInertColumn(column)) return 'inert';
      if (isOwnersNamePart(column)) return 'stated';
      return /\bname$/.test(column.words) ? 'name' : 'unread';
    };
    this.#current = columns.flatMap((column) => {
      const kind = kindOf(column);
      if (kind === undefined) return [];
      const key = keys[column.index] ?? '';
      const watched = this.#all.get(key) ?? { column, header, kind, cells: new Set(), sizes: new Map() };
      this.#all.set(key, watched);
      return [[column.index, watched]];
    });
  }

  /** Adds a row that has a value. */
  add(fields: readonly string[]): void {
    this.#rows += 1;
    const cellIn = (column?: ImportColumn): string => plainText(fields[column?.index ?? -1] ?? '');
    if (this.#current.length > 0 && !this.#sharesDays) {
      const day = parseTimeCell(cellIn(this.#time))?.date?.join() ?? '';
      this.#sharesDays = day === '' || this.#days.has(day);
      this.#days.add(day);
    }
    for (const [index, watched] of this.#current) {
      if (watched.isHarmless) continue;
      const { cells, kind, column } = watched;
      const cell = plainText(fields[index] ?? '');
      if (kind === 'component') {
        // Under "Pulse", the component "Standing" is no test.
        const panel = cellIn(this.#panel);
        const pair = `${panel}: ${cell}`;
        if (!this.#pairs.has(pair) && cell !== '' && namesTest(panel) && !namesTest(cell)) cells.add(pair);
        if (this.#pairs.size < CELLS_MAX) this.#pairs.add(pair);
        watched.isHarmless = cells.size >= CELLS_MAX;
        continue;
      }
      const isNew = !cells.has(cell);
      if (isNew && (kind === 'unread' || kind === 'inert')) watched.isHarmless = NO_LABEL.test(cell);
      const size = Number.parseFloat(fields[this.#size?.index ?? -1] ?? '');
      const [low, high] = watched.sizes.get(cell) ?? [size, size];
      if (size > 0 && cell !== '' && !column.role && !column.writtenUnit && watched.sizes.size <= GROUPS_MAX)
        watched.sizes.set(cell, [Math.min(low, size), Math.max(high, size)]);
      // A number that never recurs only identifies its row. An id beside the patient's name is a test's or a visit's.
      if (!watched.hasLabel && isNew !== /\d/.test(cell))
        watched.hasLabel =
          !isUnderstood(cell) &&
          !(column.words.endsWith(' id') && /^\d+$/.test(cell) && isSpelledName(cellIn(this.#patient)));
      if (isNew && cells.size < CELLS_MAX)
        watched.hasName ||=
          !isUnderstood(cell) &&
          /^\p{L}[\p{L}\p{M} .'’-]*$/u.test(cell) &&
          (/^\p{Ll}+$/u.test(cell) || !/^\p{Ll}/u.test(cell));
      if (cells.size < CELLS_MAX) cells.add(cell);
    }
  }

  addRemark(text: string, line: number): void {
    if (this.#remarks.size < CELLS_MAX) this.#remarks.set(text, line);
  }

  addTime({ clock, zone }: TimeCell, line: number): void {
    this.#latestHour = Math.max(this.#latestHour, clock?.hour ?? 0);
    this.#lacksZone ||= clock !== undefined && zone === undefined;
    if (clock?.unknownZone) this.addRemark(`time zone: ${clock.unknownZone}`, line);
  }

  /** A zone matters only to times without one, and an afternoon only if no time is past noon. */
  #matters(doubt: ReturnType<typeof doubtIn>): boolean {
    if (doubt === 'am pm') return this.#latestHour > 0 && this.#latestHour < 13;
    return doubt === 'time zone' ? this.#lacksZone : doubt !== undefined;
  }

  questions({ lines = {}, zone, members = [] }: Known, layout: TableLayout | undefined): ParsedItem[] {
    for (const text of members) this.addRemark(text, 1);
    const remarks = [...this.#remarks].flatMap(([column, line]) => {
      const [, label = column, text = column] = /^([^:]+): (.+)/.exec(column) ?? [];
      const words = normalizeHeading(label);
      const isMember = members.includes(column);
      const isOther = isOtherSpecimen(text) || (isMember && layout && contradictsRows(words, text, layout));
      const doubt = isOther ? 'skip' : doubtIn({ words }, text, []);
      // `TableTitles` asks about the goals, people and specimens in a table's own lines, and can skip their rows.
      const isOpen = isMember ? lines[column] !== 'ignore' : doubt !== 'skip' && !lines[column];
      // Without a zone, the zone itself is asked for.
      if (!isOpen || !this.#matters(doubt) || (doubt === 'time zone' && (zone ?? text) === text)) return [];
      return rejection(line, 'line-unclear', { column, choices: ['ignore'] });
    });
    const lacksDevices = this.#sharesDays && layout && !layout.at.source && hasRole(layout.values, STEPS);
    const columns = [...this.#all].flatMap(([key, watched]): ParsedItem[] => {
      const { column, kind, header, hasLabel, isHarmless, cells } = watched;
      const filled = [...cells].filter((cell) => !isBlankCell(cell));
      const samples = someOf(filled);
      const ask = (code: RejectCode, proposed?: string | false, more?: RejectDetails): ParsedItem[] => [
        rejection(header.line, code, { column: key, samples, ...(proposed && { proposed }), ...more }),
      ];
      if (['rival', 'component'].includes(kind))
        return filled.length === 0 ? [] : ask('column-rival', this.#rivalProposal(watched, filled));
      const owners =
        kind === 'device' ? filled.filter((cell) => !titlesOtherSpecimen(cell) && namesOwner(cell)) : [];
      if (owners.length > 0)
        return ask('column-unclear', false, { samples: someOf(owners), mayNamePerson: true });
      const areNumberedPeople = filled.length > 1 && filled.every((cell) => NUMBERED_PERSON.test(cell));
      const names = samples.map((cell) => (/^\p{Ll}/u.test(cell) ? '' : nameIn(cell)));
      const hasTwoBodies = !isHarmless && areApart([...watched.sizes.values()]);
      const mayNamePerson =
        hasTwoBodies ||
        areNumberedPeople ||
        ['name', 'stated'].includes(kind) ||
        (column.words === 'id' && filled.length > 1) ||
        (watched.hasName === true &&
          filled.length === 1 &&
          !STAFF_HEADING.test(column.words) &&
          filled.every((cell) => !/^[A-Z]+$/.test(cell) && namesOwner(cell))) ||
        mayHoldPeople(column) ||
        names.some((name) => /^\p{Lu}\p{Ll}+ \p{Lu}\p{Ll}/u.test(name));
      const mayDivide = cells.size > 1 && (ID_HEADING.test(column.words) || this.#mayDivide(watched, filled));
      const person = mayNamePerson && { mayNamePerson };
      const doubts = Map.groupBy(filled, (cell) => doubtIn(column, cell, header.columns));
      const [doubt, some = []] = [...doubts].find(([one]) => this.#matters(one)) ?? [];
      const isReadable = doubt === 'skip' || some.every(isReadableTime);
      if (doubt) return ask('column-unclear', isReadable && doubt, { samples: someOf(some), ...person });
      if (lacksDevices && !column.role && filled.length > 1 && filled.some(namesDevice))
        return ask('column-unclear', 'device', { ...person });
      // The owner's only name is compared with the patient's.
      const isOpen = kind === 'stated' ? filled.length > 1 : ['unread', 'name'].includes(kind);
      const isSettled = !isOpen || !hasLabel || isHarmless;
      if (!hasTwoBodies && !areNumberedPeople && (isSettled || !(mayDivide || mayNamePerson))) return [];
      const proposed = mayHoldPeople(column) ? 'person' : !mayNamePerson && !names.some(Boolean) && 'ignore';
      return ask('column-unclear', proposed, { ...person });
    });
    return [...remarks, ...columns];
  }

  /** Whether the cells leave room for several people. A diary with one row a day has room for only a few. */
  #mayDivide({ column, hasName }: Watched, filled: readonly string[]): boolean {
    const isSpread = column.text.endsWith(')') || 2 * filled.length > this.#rows;
    if (filled.length > GROUPS_MAX && isSpread && filled.every(isNumber)) return false;
    return this.#sharesDays || hasName === true || areFewCodes(filled);
  }

  /** Of several values, the only one with numbers is likely to be the result. */
  #rivalProposal({ column }: Watched, filled: readonly string[]): string | undefined {
    const numeric = [...this.#all.values()].filter(
      (one) => one.column.role === 'value' && areMost([...one.cells].filter(Boolean), isNumber),
    );
    if (column.role !== 'value' || numeric.length !== 1) return undefined;
    return areMost(filled, isNumber) ? 'value' : 'flag';
  }
}
