import { computed, signal } from '@preact/signals';
import type { AlertView } from '../worker/alerts/alert-view.ts';
import type { ChartWork, WorklistView } from '../worker/alerts/worklist.ts';
import { call } from '../worker/rpc/call.ts';
import { liveState } from './live.ts';
import { connectionState } from './network.ts';
import { session } from './session.ts';

/** The signed-in doctor's worklist. `isStale`: the last attempt to refresh it failed. */
export const worklist = signal<(WorklistView & { isStale?: boolean }) | undefined>(undefined);

/** Whether a clinician could miss a new urgent value, because this page cannot refresh the worklist. */
export const isWorklistStale = computed(
  () =>
    worklist.value !== undefined &&
    (worklist.value.isStale === true || connectionState.value === 'lost' || liveState.value === 'lost'),
);

export interface ChartAlert {
  chart: ChartWork;
  alert: AlertView;
}

export type AlertGroup = [ChartAlert, ...ChartAlert[]];

/** Every open alert with its chart, newest first. */
export const urgentAlerts = computed((): ChartAlert[] =>
  (worklist.value?.charts ?? [])
    .flatMap((chart) => chart.alerts.map((alert) => ({ chart, alert })))
    .toSorted((a, b) => b.alert.lastMs - a.alert.lastMs),
);

/** The hex id of the patient whose chart shows her open alerts itself. */
export const framedPatient = signal<string | undefined>(undefined);

/** The number of HL7 messages with an urgent result that a server could not file. */
export const urgentHeldCount = computed((): number => worklist.value?.held?.urgent ?? 0);

/** The number of open alerts, including those whose values this user cannot open or that are held. */
export const alertCount = (): number =>
  urgentAlerts.value.length + (worklist.value?.hidden?.length ?? 0) + urgentHeldCount.value;

/** The number of open alerts when the page locked. They may have arrived after the user walked away. */
export const alertCountAtLock = signal(0);

session.subscribe((now) => {
  if (now.kind !== 'locked' || !['idle', 'ended'].includes(now.reason)) alertCountAtLock.value = 0;
  else alertCountAtLock.value ||= alertCount();
  // Clear patient names and values as soon as the keys are gone.
  if (now.kind !== 'signed-in') worklist.value = undefined;
});

/** The ledger acknowledges whole records, so alerts that share a record can only be acknowledged together. */
export const alertGroups = computed(() => {
  const remaining = new Set(urgentAlerts.value);
  const groups: AlertGroup[] = [];
  for (const first of remaining) {
    const group: AlertGroup = [first];
    remaining.delete(first);
    // This loop also visits the alerts that are appended to `group` while it runs.
    for (const { alert } of group) {
      const records = new Set(alert.records);
      const linked = [...remaining].filter((other) => other.alert.records.some((id) => records.has(id)));
      for (const other of linked) remaining.delete(other);
      group.push(...linked);
    }
    groups.push(group);
  }
  return groups;
});

// A computed signal keeps its last value, with the patients' names, until it is read again.
worklist.subscribe((list) => list ?? alertGroups.peek());

export const chartPath = ({ patient, grant }: Pick<ChartWork, 'patient' | 'grant'>): string =>
  grant === null ? `/doctor/patients/${patient}` : `/doctor/shared/${grant}`;

let running: Promise<void> | undefined;
let isAskedAgain = false;

/**
 * Refreshes the worklist, one run at a time. A call during a run queues one more run, and resolves after that
 * one.
 */
export function refreshWorklist(): Promise<void> {
  isAskedAgain = true;
  running ??= (async () => {
    while (isAskedAgain) {
      isAskedAgain = false;
      await refreshOnce();
    }
  })().finally(() => (running = undefined));
  return running;
}

async function refreshOnce(): Promise<void> {
  const now = session.peek();
  if (
    now.kind !== 'signed-in' ||
    !['doctor', 'staff'].includes(now.person.role) ||
    now.person.state !== 'active'
  )
    return;
  const show = (list: typeof worklist.value): void => {
    if (session.peek() === now) worklist.value = list;
  };
  const onPart = (part: WorklistView): void =>
    show({
      ...worklist.peek(),
      ...part,
      isWhole: part.remaining === undefined && worklist.peek()?.isWhole === true,
      // A long search must not keep showing the failure that came before it.
      ...(part.remaining !== undefined && { isStale: false }),
    });
  try {
    show(await call('alerts.getWorklist', undefined, { onPart }));
  } catch {
    show({ charts: [], isWhole: false, ...worklist.peek(), isStale: true });
  }
}
