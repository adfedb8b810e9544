/** Fills in the form of an allergy, a medicine or a problem from a quoted row. A person checks it before saving. */
import { parseHl7Date } from '../../cda/narrative.ts';
import { CELL, STRUCK_OUT } from '../../datatypes/narrative-lines.ts';
import type { KeyInformationEntry } from '../../fhir/key-information-entry.ts';
import { isHeadingCell, type Column } from './quote-columns.ts';
import { fieldText, isOneDate, OVER, UNLISTABLE, type Field, type ShortRow } from './quote-rows.ts';
import type { QuotedList } from './quoted-lists.ts';

/** Words that outweigh those of `OVER`, as in "Current and past medicines" or "Not resolved". */
const NOT_OVER =
  /^active\b|(?<!not |longer )\b(?:current|present|continued?)\b|past medical|^complete \w|(?:past|previous) (?:\w+ )*reaction|\b(?:not(?: yet)?|partly|partially) (?:resolved|complete|stop)/i;
const RELATIVE = /\b(?:family|mother|father|sister|brother)/i;
const DENIAL =
  /^\W*(?:no(?!-(?!known)\w+(?: |$))|not|none|nil|null|nkd?a|denie[sd]|this part has no text)\b/i;
/** A caption within a list, such as "Resolved concerns", and the label of one item. */
const CAPTION =
  /:$|^(?:\w+ )?(?:concerns|problems|conditions|diagnoses|medications|medicines|allergies)$|^(?:in)?active$|^[a-z ]+ these medic(?:ation|ine)s\b[a-z ]*$|^medic(?:ation|ine)s [a-z ]+$/i;
/** These words are captions if a list begins with one. Otherwise they may be the status of the row above. */
const STATUS_CAPTION =
  /^(?:stop(?:ped)?|discontinued?|ceased|resolved|continued?|current|new|start(?:ed)?|(?:un)?changed)$/i;
const ITEM_LABEL = /^\w+ #\d+$/;
const SEVERITIES = ['mild', 'moderate', 'severe'] as const;
const MONTHS = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
const NAME_LENGTH_MAX = 200;

/**
 * An entry for each row; undefined for a heading, a caption, a denial, and a row that is struck out.
 * @param today as `2026-03-13`
 */
export function quotedEntries(
  { rows, title }: QuotedList,
  kind: KeyInformationEntry['kind'],
  today: string,
): (KeyInformationEntry | undefined)[] {
  const hasTable = rows.some(({ cells }) => cells.length > 1);
  const captions = STATUS_CAPTION.test(rows[0]?.text ?? '') ? [CAPTION, STATUS_CAPTION] : [CAPTION];
  let caption = '';
  return rows.map((row) => {
    const { name, text, cells, isHeading } = row;
    const isCaption = name === '' && (hasTable ? text === cells[0] : captions.some((one) => one.test(text)));
    if (isCaption) caption = text;
    const above = [title, caption];
    // "Timing | daily | Route | oral" is part of an entry, whose name and status are in other rows.
    const isPart =
      name === '' &&
      cells.length > 2 &&
      cells.every((cell, i) => i % 2 === 1 || cell === CELL.left || isHeadingCell(cell));
    const isLeft =
      isHeading ||
      isPart ||
      isCaption ||
      ITEM_LABEL.test(text) ||
      DENIAL.test(text) ||
      text.includes(STRUCK_OUT);
    const statuses = [...above, ...statusesOf(row, kind)];
    if (isLeft || RELATIVE.test(above.join()) || statuses.some((one) => UNLISTABLE.test(one)))
      return undefined;
    // In CDA, "completed" is the status of the observation that found an allergy, and not of the allergy.
    const endings =
      kind === 'allergy' ? statuses.map((one) => one.replaceAll(/\bcompleted?\b/gi, '')) : statuses;
    const isOver = endings.some((one) => OVER.test(one) && !NOT_OVER.test(one));
    return entryOf(row, { kind, isOver, today });
  });
}

/** The cells that may be a row's status. Longer ones are prose, as in "until the course is completed". */
function statusesOf({ name, cells, fields }: ShortRow, kind: KeyInformationEntry['kind']): string[] {
  const stated = fields.filter(({ column }) => column === 'status').map(({ value }) => value);
  // A reaction that has resolved does not end its allergy.
  const others = cells.filter(
    (cell) => !fields.some(({ column, value }) => column === 'reaction' && value === cell),
  );
  const parts = others.flatMap((cell) => cell.split(/[,;:()]| [/–-] /)).map((part) => part.trim());
  const isStatus = (part: string): boolean =>
    part !== name &&
    // In "Heart block, complete", the word is part of the diagnosis.
    !(kind === 'condition' && /^complete$/i.test(part) && !cells.includes(part)) &&
    // "Stop: 2031" only labels a date.
    !/^(?:stop|discontinue)\b/i.test(part) &&
    [OVER, UNLISTABLE].some(
      (words) => words.test(part) && /^(?:on)?\P{L}*(?:active)?$/iu.test(part.replace(words, '')),
    );
  return [...stated, ...parts.filter(isStatus)];
}

function entryOf(
  { name, cells, fields, text }: ShortRow,
  { kind, isOver, today }: Pick<KeyInformationEntry, 'kind' | 'isOver'> & { today: string },
): KeyInformationEntry {
  const inColumn = (wanted: Column): Field[] => fields.filter(({ column }) => column === wanted);
  const details = kind === 'condition' ? [] : inColumn(kind === 'drug' ? 'dose' : 'reaction');
  const [graded] = kind === 'allergy' ? inColumn('severity') : [];
  const severity = SEVERITIES.find((one) => one === graded?.value.toLowerCase()) ?? '';
  const [dated] = [...inColumn('start'), ...fields.filter(({ heading }) => /^dates?$/i.test(heading))];
  const [start = '', periodEnd = ''] = dated?.value.split(/ (?:[–-]|to) |(?<=^\d{4})[–-](?=\d{4}$)/) ?? [];
  const ended = inColumn('end')[0]?.value ?? periodEnd;
  const [end, latestEnd] = [dateIn(ended), latestReading(ended)];
  const isNotCurrent =
    /^(?:y|yes|true|x)$/i.test(ended) ||
    fields.some(({ heading, value }) => /^current/i.test(heading) && /^no$/i.test(value));
  // The row of a table `Diagnosis | Medication` is named after its diagnosis.
  const drug =
    kind === 'drug'
      ? fields.find(({ heading }) => /^(?:medication|medicine|drug)s?$/i.test(heading))
      : undefined;
  // A clinician's name can reveal the clinic to readers who do not have the letter.
  const rest = fields.filter(
    (one) =>
      one !== drug &&
      !details.includes(one) &&
      one.column !== 'person' &&
      !(severity && one === graded) &&
      !/^active$/i.test(one.value),
  );
  const isName = cells.length === 1 && text.length <= NAME_LENGTH_MAX;
  return {
    kind,
    name: isName ? text : (drug?.value ?? name),
    detail: details.map(fieldText).join(', '),
    severity,
    since: dateIn(start),
    ...(kind === 'drug' && end.length === today.length && { until: end }),
    isOver: isOver || isNotCurrent || (latestEnd !== '' && latestEnd < today.slice(0, latestEnd.length)),
    note: name === '' && !isName ? text : [...(drug ? [name] : []), ...rest.map(fieldText)].join(', '),
    isNone: false,
  };
}

/** The last day that a date such as `02/03/24` can mean. It is too unsure for the form, but tells whether an entry is over. */
function latestReading(written: string): string {
  const [, a, b, year] =
    /^(\d\d?)[/.-](\d\d?|[a-z]{3})[/.-](\d\d|\d{4})(?: [\d:]+(?: ?[ap]m)?)?$/i.exec(written) ?? [];
  if (year === undefined) return dateIn(written);
  const full = year.padStart(4, year < '70' ? '20' : '19');
  return [`${full}-${a}-${b}`, `${full}-${b}-${a}`].map(dateIn).toSorted().at(-1) ?? '';
}

/** A date as far as it is certain, or ''. `05/10/1980` gives only its year, because either number can be the month. */
export function dateIn(written: string): string {
  if (!isOneDate(written)) return '';
  const numbers: string[] = written.replace(/\d\d?:[\d:.+-]+/, '').match(/\d+/g) ?? [];
  const year = numbers.find((one) => /^(?:19|20)\d\d/.test(one));
  if (year === undefined) return '';
  const others = numbers.filter((one) => one !== year).map(Number);
  const month = MONTHS.findIndex((one) => written.toLowerCase().includes(one)) + 1;
  const isCertain = new Set(others.filter((one) => one <= 12)).size === 1;
  const parts =
    month > 0
      ? [month, ...others]
      : numbers[0] === year
        ? others
        : isCertain
          ? others.toSorted((a, b) => a - b)
          : [];
  return parseHl7Date(year + parts.map((one) => String(one).padStart(2, '0')).join('')) ?? '';
}
