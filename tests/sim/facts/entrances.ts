/**
 * The routes by which a fact arrives. The tables at the end list the product's own entrances by their types, so a new
 * import format, form or server does not compile until it names its route, or says why it brings no fact.
 */
import type { ImportFormat } from '#client/clinical';
import type manifest from '../../../package.json';
import type { CallName } from '../../../dashboard/app/worker/calls.ts';
import type { Kind } from './topics.ts';

export type Format = 'fhir' | 'hl7' | 'table' | 'cda' | 'device' | 'form';

/**
 * What can happen to a fact. `stale` is its first version again, or with a value an earlier one that was overtaken. `copy` is the same fact by
 * another route, which knows nothing of the first. With `review`, her doctor acknowledges the present version.
 * The patient herself can `withhold` a fact from her colleague's share, `erase` it, and `undo` its import.
 */
export const EVENTS = [
  'new',
  'resend',
  'correct',
  'stop',
  'withdraw',
  'delete',
  'stale',
  'copy',
  'review',
  'withhold',
  'erase',
  'undo',
] as const;
export type Event = (typeof EVENTS)[number];

export const isPatientAct = (event: Event): boolean => ['withhold', 'erase', 'undo'].includes(event);

export interface Route {
  readonly format: Format;
  /** Routes with the same source can change each other's entries. The `chart` can change anybody's. */
  readonly source: string;
  readonly kinds: readonly Kind[];
  /** Besides `new`, `copy`, `review` and the patient's acts. */
  readonly events: readonly Event[];
  /** Whether what it sends names the patient, and so can name somebody else. */
  readonly namesPatient: boolean;
}

const ALL: readonly Kind[] = [
  'result',
  'vital',
  'report',
  'note',
  'message',
  'allergy',
  'medicine',
  'condition',
];
const HL7: readonly Kind[] = ['result', 'vital', 'report', 'note', 'allergy'];
const MEASURED: readonly Kind[] = ['result', 'vital'];
const CHANGES: readonly Event[] = ['correct', 'stop', 'withdraw'];

const route = <F extends Format>(
  format: F,
  source: string,
  kinds: readonly Kind[],
  events: readonly Event[],
  namesPatient = true,
): Route & { format: F } => ({
  format,
  source,
  kinds,
  events,
  namesPatient,
});

export const ROUTES = {
  hl7: route('hl7', 'feed', HL7, ['resend', ...CHANGES, 'stale']),
  'fhir-create': route('fhir', 'server', ALL, ['resend']),
  'fhir-update': route('fhir', 'server', ALL, ['resend', ...CHANGES, 'delete']),
  'fhir-transaction': route('fhir', 'server', ALL, ['resend', ...CHANGES, 'delete']),
  'fhir-message': route('fhir', 'messages', ALL, ['resend', ...CHANGES, 'stale']),
  pull: route('fhir', 'pull', ALL, ['resend', ...CHANGES, 'delete', 'stale']),
  'nightly-pull': route('fhir', 'nightly', ALL, [...CHANGES, 'delete']),
  'fhir-file': route('fhir', 'export', ALL, ['resend', ...CHANGES, 'delete', 'stale']),
  'nightly-import': route('fhir', 'export', ALL, ['resend', ...CHANGES, 'delete', 'stale']),
  'hl7-file': route('hl7', 'hl7-file', HL7, ['resend', ...CHANGES, 'stale']),
  'cda-file': route('cda', 'cda', ['result', 'note', 'allergy', 'medicine', 'condition'], ['resend']),
  table: route('table', 'table', MEASURED, ['resend']),
  'app-file': route('device', 'app', ['vital'], ['resend'], false),
  gateway: route('device', 'gateway', ['vital'], ['resend'], false),
  sdk: route('fhir', 'chart', ALL, CHANGES, false),
  form: route(
    'form',
    'chart',
    ALL.filter((kind) => kind !== 'report'),
    CHANGES,
    false,
  ),
} as const satisfies Record<string, Route>;

export type RouteName = keyof typeof ROUTES;
export const ROUTE_NAMES = Object.keys(ROUTES) as RouteName[];

type Covered<Entrance extends string> = Record<Entrance, RouteName | `no fact: ${string}`>;
type Server = keyof typeof manifest.imports & `#servers/${string}`;
type FormCall = CallName &
  `${'entry' | 'patient' | 'doctor' | 'contact'}.${'add' | 'save' | 'change' | 'correct' | 'mark' | 'send' | 'import' | 'upload'}${string}`;

({
  '#servers/hl7': 'hl7',
  '#servers/fhir': 'fhir-create',
  '#servers/gateway': 'gateway',

  bundle: 'fhir-file',
  ndjson: 'fhir-file',
  'fhir-xml': 'fhir-file',
  zip: 'fhir-file',
  folder: 'no fact: its files have the other formats',
  cda: 'cda-file',
  hl7: 'hl7-file',
  csv: 'table',
  xlsx: 'table',
  json: 'table',
  'apple-health': 'app-file',
  ecg: 'no fact: a tracing is not interpreted',

  'entry.addChartEntry': 'form',
  'entry.saveEntry': 'form',
  'entry.changeEntry': 'form',
  'entry.correctReading': 'form',
  'entry.markEnteredInError': 'form',
  'patient.addObservations': 'form',
  'doctor.addNote': 'form',
  'contact.sendChatMessage': 'form',
  'patient.importFile': 'table',
  'patient.uploadDocument': 'no fact: a file is not interpreted',
  'entry.saveHistoryEntry': 'no fact: personal history',
  'entry.saveAppointment': 'no fact: an appointment',
  'contact.sendConsultNote': 'no fact: it is not in the chart',
  'contact.markRead': 'no fact: it stores nothing in the chart',
}) satisfies Covered<Server | ImportFormat | FormCall>;
