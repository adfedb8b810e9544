import { computed, signal } from '@preact/signals';
import type { CareUpdates } from '#node/api';
import type { Alert } from '../worker/account/alerts.ts';
import { urgentAlerts, worklist } from './worklist.ts';

/** The doctor's home, whose count is that of her open alerts. */
export const WORKLIST_PATH = '/doctor';

/** What the worker counted last, by the page where it is; empty for who is not signed in. */
export const countedTasks = signal<Readonly<Record<string, number>>>({});

/** How much waits for the person, by the page where it is. */
export const taskCounts = computed<Readonly<Record<string, number>>>(() => ({
  ...countedTasks.value,
  [WORKLIST_PATH]: urgentAlerts.value.length + (worklist.value?.hidden?.length ?? 0),
}));

/** Before that nobody can say that nothing waits. */
export const areTasksCounted = (): boolean => Object.keys(countedTasks.value).length > 0;

export const totalTaskCount = (): number =>
  Object.values(taskCounts.value).reduce((sum, count) => sum + count, 0);

/** Counts up when something else waits than before: pages that list it ask again. */
export const tasksRevision = signal(0);

/** What has arrived since a clinician's page locked. `unknown`: the node cannot say. */
export const lockedUpdates = signal<CareUpdates | 'unknown' | undefined>(undefined);

/** Where this browser keeps whether the person wants to be told. */
export const NOTIFY_STORAGE_KEY = 'phr-notify';

/** The page of recoveries, guardianships and erasures to which the user can object. */
export const ALERTS_PATH = '/account/alerts';

/** The kind of each alert that is counted for that page. */
export const alertKinds = signal<readonly Alert['kind'][]>([]);
