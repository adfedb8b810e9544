/** Decides what an ADT event does to a patient's stored visit. */
import { DAY_MS } from '#base';
import type { Place } from './skim.ts';
import type { WardVisit } from './visits.ts';

/**
 * How long a visit is remembered after its last event. Senders often do not report the end of an outpatient
 * visit.
 */
const KEPT_MS = { inpatient: 92 * DAY_MS, other: DAY_MS };

/** Events after which the patient is at the place in PV1-3. */
const MOVES = new Set(['A01', 'A02', 'A04', 'A06', 'A07', 'A12', 'A13', 'A17']);
const ADMISSIONS = new Set(['A01', 'A06']);
const REGISTRATIONS = new Set(['A04', 'A07']);
const ENDS = new Set(['A03', 'A11']);

export interface SentEvent {
  /** The trigger event, such as `A01`. */
  readonly code: string;
  readonly place: Place;
  readonly recordedMs: number;
  /** The time of discharge in PV1-45, or NaN. */
  readonly dischargedMs: number;
  /** Whether the message repeats one that was applied to a visit of this patient. */
  readonly wasApplied: boolean;
}

/** An event, and how it relates to the stored visit. */
export interface VisitEvent extends SentEvent {
  readonly kind: 'move' | 'end' | 'update';
  readonly stored: WardVisit | undefined;
  /** Whether the stored visit is a running inpatient stay. */
  readonly isStay: boolean;
  readonly isOtherVisit: boolean;
  /** Whether the event is older than the last one that moved the patient. */
  readonly isOutdated: boolean;
  readonly isOnLiveWard: boolean;
}

type Action = 'ignore' | 'amend' | 'drop-earlier' | 'arrive' | 'leave';

const arrives = ({ kind, isOnLiveWard }: VisitEvent): boolean => kind === 'move' && isOnLiveWard;

/** The first row that applies gives the action. If none does, the patient has left. */
const ACTIONS: readonly (readonly [applies: (event: VisitEvent) => boolean, Action])[] = [
  [({ wasApplied }) => wasApplied, 'ignore'],
  [({ kind }) => kind === 'update', 'amend'],
  // The end of the visit that the stored one interrupted.
  [
    (one) => one.isOtherVisit && !arrives(one) && one.stored?.earlier?.place.visit === one.place.visit,
    'drop-earlier',
  ],
  [({ isOutdated }) => isOutdated, 'ignore'],
  [({ stored, isOnLiveWard }) => stored === undefined && !isOnLiveWard, 'ignore'],
  // Another visit takes the stored one's place only on a live ward, and only a stay interrupts a stay.
  [(one) => one.isOtherVisit && !arrives(one), 'ignore'],
  [({ isOtherVisit, isStay, place }) => isOtherVisit && isStay && !place.isInpatient, 'ignore'],
  [arrives, 'arrive'],
];

export const actionFor = (event: VisitEvent): Action =>
  ACTIONS.find(([applies]) => applies(event))?.[1] ?? 'leave';

export function relateEvent(
  sent: SentEvent,
  stored: WardVisit | undefined,
  isLive: (ward: string) => boolean,
): VisitEvent {
  const { code, recordedMs } = sent;
  const stated = ADMISSIONS.has(code)
    ? { ...sent.place, isInpatient: sent.place.isInpatient ?? true }
    : sent.place;
  const kind = MOVES.has(code) ? 'move' : ENDS.has(code) ? 'end' : 'update';
  if (stored === undefined) {
    const isOnLiveWard = isLive(stated.ward);
    return {
      ...sent,
      kind,
      stored,
      place: stated,
      isOnLiveWard,
      isStay: false,
      isOtherVisit: false,
      isOutdated: false,
    };
  }
  const isStay = isRunningStay(stored);
  const isOtherVisit = isAboutOtherVisit(stored, stated, code);
  const namesStay = stated.isInpatient === true;
  // The events of an outpatient visit do not show whether a stay has ended.
  const beginsStay = isOtherVisit && !stored.place.isInpatient && kind === 'move' && namesStay;
  const isOutdated = !beginsStay && recordedMs < stored.recordedMs;
  const continues = !isOtherVisit && (isRunning(stored) || code === 'A13');
  const place = continues ? updatedPlace(stored.place, stated) : stated;
  return {
    ...sent,
    kind: code === 'A08' && continues && !isOutdated ? kindOfUpdate(sent, stored) : kind,
    stored,
    place,
    isOnLiveWard: isLive(place.ward),
    isStay,
    isOtherVisit,
    isOutdated,
    wasApplied: sent.wasApplied && !beginsStay,
  };
}

/** Some senders report an admission, a transfer or a discharge only with an update of the running visit. */
function kindOfUpdate({ place, recordedMs, dischargedMs }: SentEvent, stored: WardVisit): VisitEvent['kind'] {
  // A later time is only planned, and one before her last move is that of a cancelled discharge or another visit.
  if (dischargedMs > stored.recordedMs && dischargedMs <= recordedMs) return 'end';
  const becomesStay = place.isInpatient === true && !isRunningStay(stored);
  const isElsewhere = place.ward !== '' && !`${stored.place.text}, `.startsWith(`${place.text}, `);
  return becomesStay || isElsewhere ? 'move' : 'update';
}

type VisitState = Omit<WardVisit, 'id' | 'patient' | 'isReplayed'>;

export function afterArrival(event: VisitEvent, nowMs: number): VisitState {
  const { code, place, stored, recordedMs } = event;
  // The admission before a transfer is unknown if its ward is not live.
  const isInpatient = place.isInpatient ?? (REGISTRATIONS.has(code) ? undefined : true);
  const staysOnWard = stored?.hasEnded === false && stored.place.ward === place.ward;
  return {
    place: { ...place, isInpatient },
    sinceMs: staysOnWard ? stored.sinceMs : nowMs,
    hasEnded: false,
    recordedMs,
    expiresMs: nowMs + (isInpatient ? KEPT_MS.inpatient : KEPT_MS.other),
    earlier: earlierVisit(event),
  };
}

export function afterDeparture(event: VisitEvent, nowMs: number): VisitState {
  const { code, place, isStay, recordedMs } = event;
  const ended = { place, sinceMs: nowMs, hasEnded: true, recordedMs, expiresMs: nowMs + KEPT_MS.other };
  const earlier = earlierVisit(event);
  // A patient who is discharged from a stay has left, even if no message ended her earlier visit.
  return earlier && (code === 'A11' || !isStay) ? { ...ended, ...earlier, hasEnded: false } : ended;
}

/** An inpatient can have an outpatient visit elsewhere without leaving the ward. */
function isAboutOtherVisit(stored: WardVisit, sent: Place, event: string): boolean {
  const { visit, ward } = stored.place;
  if (visit !== '' && sent.visit !== '') return visit !== sent.visit && visit !== sent.priorVisit;
  if (!isRunningStay(stored) || event === 'A07' || (event !== 'A04' && sent.ward === ward)) return false;
  return sent.isInpatient === undefined
    ? sent.ward !== '' && (event === 'A04' || ENDS.has(event))
    : !sent.isInpatient;
}

function earlierVisit({ stored, isOtherVisit }: VisitEvent): WardVisit['earlier'] {
  if (stored === undefined || !isRunning(stored)) return undefined;
  const { place, sinceMs, expiresMs, earlier } = stored;
  if (isOtherVisit) return { place, sinceMs, expiresMs };
  return earlier && earlier.expiresMs > Date.now() ? earlier : undefined;
}

/** An empty ward or class changes nothing. */
const updatedPlace = (stored: Place, sent: Place): Place => ({
  ...(sent.ward === '' ? stored : sent),
  visit: sent.visit,
  isInpatient: sent.isInpatient ?? stored.isInpatient,
});

const isRunningStay = (visit: WardVisit): boolean => isRunning(visit) && visit.place.isInpatient === true;

export const isRunning = ({ hasEnded, expiresMs }: WardVisit): boolean => !hasEnded && expiresMs > Date.now();
