import { call } from '../worker/rpc/call.ts';
import { onClientEvent } from './live.ts';
import { consultRevision } from './network.ts';
import { session } from './session.ts';
import {
  alertKinds,
  ALERTS_PATH,
  areCountsPartial,
  countedTasks,
  NOTIFY_STORAGE_KEY,
  tasksRevision,
} from './tasks.ts';
import { showNotification } from './notifications.ts';
import { refreshWorklist, urgentAlerts, urgentHeldCount, worklist } from './worklist.ts';

/** The debounce interval: changes that arrive within it trigger a single refresh. */
const CALM_MS = 1_000;
const RETRY_MS = 10_000;
/**
 * The user whose tasks were last counted. Tasks that were pending at sign-in are already shown on the page.
 */
let person = '';
/**
 * Sequence numbers of the last count started and the last applied, so that a slow count cannot restore items
 * that have been read since.
 */
let [begun, taken] = [0, 0];

/** Counts the pending tasks immediately, for example after the user has read one. */
export async function refreshTaskCounts(): Promise<void> {
  const now = session.peek();
  if (now.kind !== 'signed-in' || now.person.state !== 'active') return;
  const { role } = now.person;
  // Skip counting while the page is hidden and notifications are off.
  if (document.hidden && localStorage.getItem(NOTIFY_STORAGE_KEY) !== 'on') return;
  const turn = (begun += 1);
  let alerts: typeof alertKinds.value | undefined;
  const take = (tasks: Record<string, number> | undefined, isPart: boolean): void => {
    if ((tasks === undefined && !alerts?.length) || session.peek() !== now || turn < taken) return;
    const [before, isFirst] = [countedTasks.peek(), person !== now.person.id];
    const last = isFirst ? {} : before;
    const counted = tasks && !isPart ? tasks : { ...last, ...tasks };
    const found = { ...counted, [ALERTS_PATH]: alerts?.length ?? last[ALERTS_PATH] ?? 0 };
    // The tasks in older records are not new, so finding them is worth no notification.
    const isSilent = isFirst || isPart || areCountsPartial.peek();
    [taken, person] = [turn, now.person.id];
    if (alerts !== undefined) alertKinds.value = alerts;
    if (tasks !== undefined) areCountsPartial.value = isPart;
    if (JSON.stringify(before) === JSON.stringify(found)) return;
    countedTasks.value = found;
    if (!isFirst) tasksRevision.value += 1;
    if (!isSilent && Object.entries(found).some(([page, many]) => many > (before[page] ?? 0)))
      showNotification();
  };
  // If one count fails, it keeps its last value and the other still updates: an unreadable record must not
  // hide an alert.
  const [tasks] = await Promise.all([
    role === 'researcher'
      ? {}
      : call(
          role === 'patient'
            ? 'patient.countPatientTasks'
            : `${role === 'staff' ? 'doctor' : role}.countProfessionalTasks`,
          undefined,
          { onPart: (part) => take(part, true) },
        ).catch(() => undefined),
    call('account.pendingAlertKinds', undefined).then(
      (kinds) => (alerts = kinds),
      () => undefined,
    ),
  ]);
  if (tasks === undefined || alerts === undefined) retryLater();
  take(tasks, false);
}

let [timer, retryTimer] = [0, 0];
let isFollowed = false;
let isCounting = false;

/** A doctor's worklist is refreshed even in a hidden tab, because the tab's title shows the count. */
function refreshAll(): void {
  timer = 0;
  void refreshWorklist();
  // On a slow connection, overlapping counts would pile up and delay everything else.
  if (isCounting) return soon();
  isCounting = true;
  void refreshTaskCounts().finally(() => (isCounting = false));
}

/** Do not reset a running timer, or it would never fire on a busy network. */
function soon(): void {
  if (timer === 0) timer = window.setTimeout(refreshAll, CALM_MS);
}

/** No further change may come to repeat a refresh that failed. */
function retryLater(): void {
  window.clearTimeout(retryTimer);
  retryTimer = window.setTimeout(soon, RETRY_MS);
}

let urgentRecords = new Set<string>();

function notifyOfNewAlerts(alerts: typeof urgentAlerts.value): void {
  const records = new Set(alerts.map(({ alert }) => alert.id));
  if ([...records].some((id) => !urgentRecords.has(id))) showNotification();
  urgentRecords = records;
}

let heldCount = 0;

function notifyOfHeld(count: number): void {
  if (count > heldCount) showNotification();
  heldCount = count;
}

/**
 * Recounts tasks after every change while the page is open. Counting starts here rather than on import,
 * because this module loads with the first page.
 */
export function watchTasks(): void {
  void refreshWorklist();
  void refreshTaskCounts();
  const now = session.peek();
  if (now.kind === 'signed-in' && ['doctor', 'staff'].includes(now.person.role))
    void import('./watch-updates.ts').then(
      ({ watchUpdates }) => watchUpdates(),
      () => undefined,
    );
  if (isFollowed) return;
  isFollowed = true;
  onClientEvent(({ kind }) => ['patients', 'account', 'time', 'connection'].includes(kind) && soon());
  worklist.subscribe((list) => list?.isStale && retryLater());
  consultRevision.subscribe(soon);
  document.addEventListener('visibilitychange', soon);
  urgentAlerts.subscribe(notifyOfNewAlerts);
  urgentHeldCount.subscribe(notifyOfHeld);
  session.subscribe((next) => {
    const isKept =
      next.kind === 'signed-in'
        ? next.person.id === person
        : next.kind === 'locked' && next.reason !== 'switch';
    if (!isKept) [person, countedTasks.value, areCountsPartial.value] = ['', {}, false];
    if (next.kind !== 'signed-out') soon();
  });
}
