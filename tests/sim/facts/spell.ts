/** Turns one version of a fact into what its route sends. */
import { ROUTES, type Event, type Format, type RouteName } from './entrances.ts';
import { isOutsider, OTHERS, type Person, type Subject } from './people.ts';
import { CDA } from './spellings/cda.ts';
import { COMMON } from './spellings/common.ts';
import { DEVICE } from './spellings/device.ts';
import { FHIR } from './spellings/fhir.ts';
import { HL7 } from './spellings/hl7.ts';
import { TABLE } from './spellings/table.ts';
import { meaningOf, type Topic } from './topics.ts';
import {
  DAY_MS,
  HOUR_MS,
  printedValue,
  setUnit,
  siteOffsetMinutes,
  type Spellings,
  type Wording,
} from './wording.ts';
import { writeCda } from './writers/cda.ts';
import { writeDevice } from './writers/device.ts';
import { writeFhir } from './writers/fhir.ts';
import { writeHl7 } from './writers/hl7.ts';
import { writeTable } from './writers/table.ts';

const format = <Draft>(write: (wording: Wording) => Draft, spellings: Spellings<Draft>) => ({
  write,
  spellings,
});

const FORMATS = {
  fhir: format(writeFhir, FHIR),
  hl7: format(writeHl7, HL7),
  table: format(writeTable, TABLE),
  cda: format(writeCda, CDA),
  device: format(writeDevice, DEVICE),
  // A form has one field for each part of the wording.
  form: format((wording) => wording, {}),
} satisfies Record<Format, unknown>;

export type DraftOf<Route extends RouteName> = ReturnType<
  (typeof FORMATS)[(typeof ROUTES)[Route]['format']]['write']
>;

/** The truth of one version, and how it is to be spelled. */
export interface Statement {
  readonly topic: Topic;
  readonly route: RouteName;
  readonly patient: Person;
  readonly subject: Subject;
  readonly event: Event;
  readonly serial: number;
  readonly version: number;
  readonly value: string;
  readonly timeMs: number;
  readonly writtenMs: number;
  readonly spellings: readonly string[];
}

export interface Spelled {
  readonly wording: Wording;
  readonly draft: unknown;
  /** The spellings that fitted. */
  readonly applied: readonly string[];
}

export const spellingsOf = (route: RouteName): string[] => [
  ...Object.keys(COMMON),
  ...Object.keys(FORMATS[ROUTES[route].format].spellings),
];

function plainWording({ patient, value, spellings: _spellings, ...statement }: Statement): Wording {
  const { topic, route, subject, timeMs, writtenMs, version } = statement;
  const { format: name } = ROUTES[route];
  // A result of the last weeks has only just been reported. An older one is history.
  const isHistory = version <= 1 && writtenMs - timeMs > 56 * DAY_MS;
  const hasIssue = ['fhir', 'hl7'].includes(name) && topic.kind !== 'vital';
  const wording: Wording = {
    ...statement,
    format: name,
    meaning: meaningOf(topic, value),
    doubts: new Set(),
    qualifiers: [],
    person: isOutsider(subject) ? OTHERS[subject](patient) : { ...patient },
    author: topic.isHers ? 'patient' : 'doctor',
    name: topic.names[0],
    coding: 'standard',
    code: topic.code,
    value,
    print: (decimal) => decimal,
    clock: siteOffsetMinutes(timeMs),
    issuedMs: hasIssue ? (isHistory ? timeMs + HOUR_MS : writtenMs) : undefined,
  };
  if (topic.units) setUnit(wording, topic.units[0]);
  return wording;
}

/** Whether the mark before the value's three decimals could group thousands. Only a numeric field rules that out for a point. */
function mayBeGrouped(wording: Wording): boolean {
  const isText = wording.valueText !== undefined;
  if (!isText && wording.format !== 'hl7') return false;
  const [, mark] = /(?<![\d.,])[1-9]\d{0,2}([.,])\d{3}(?![\d.,])/.exec(printedValue(wording)) ?? [];
  return mark === ',' || (mark === '.' && isText);
}

export function spell(statement: Statement): Spelled {
  const wording = plainWording(statement);
  const applied: string[] = [];
  function applyAll<Draft>(spellings: Spellings<Draft>, draft: Draft): Draft {
    for (const [name, { kinds, when, doubt, apply }] of Object.entries(spellings)) {
      if (!statement.spellings.includes(name) || kinds?.includes(wording.topic.kind) === false) continue;
      if (when && !when(wording)) continue;
      apply(draft, wording);
      if (doubt) wording.doubts.add(doubt);
      applied.push(name);
    }
    return draft;
  }
  const { write, spellings } = FORMATS[wording.format] as ReturnType<typeof format<unknown>>;
  applyAll(COMMON, wording);
  if (wording.scale && mayBeGrouped(wording)) wording.doubts.add('value');
  return { wording, draft: applyAll(spellings, write(wording)), applied };
}
