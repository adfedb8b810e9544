import { computed, signal } from '@preact/signals';
import type { CareUpdates } from '#node/api';
import type { Alert } from '../worker/account/alerts.ts';
import { alertCount, alertCountAtLock, worklist } from './worklist.ts';

/** The doctor's home page. Its task count is the number of open alerts. */
export const WORKLIST_PATH = '/doctor';

/** The worker's last task counts, by page; empty if nobody is signed in. */
export const countedTasks = signal<Readonly<Record<string, number>>>({});

/** The number of pending tasks, by page. */
export const taskCounts = computed<Readonly<Record<string, number>>>(() => ({
  ...countedTasks.value,
  [WORKLIST_PATH]: alertCount() + alertCountAtLock.value,
}));

/** Whether `countedTasks` has only what was found so far, while older records are being searched. */
export const areCountsPartial = signal(false);

/** The pages whose counts come from searching the patients' records. */
const SEARCHED_PATHS = [WORKLIST_PATH, '/doctor/messages', '/doctor/corrections', '/doctor/referrals'];

/** The pages whose counts may still rise, because older records are being searched. */
export const incompletePaths = computed((): readonly string[] =>
  areCountsPartial.value || worklist.value?.remaining !== undefined ? SEARCHED_PATHS : [],
);

/** Whether all tasks have been counted. Until then, no page may say that there are none. */
export const areTasksCounted = (): boolean =>
  Object.keys(countedTasks.value).length > 0 && incompletePaths.value.length === 0;

export const totalTaskCount = (): number =>
  Object.values(taskCounts.value).reduce((sum, count) => sum + count, 0);

/** Increments when the pending tasks change, so that pages that list them reload. */
export const tasksRevision = signal(0);

/** The updates since a clinician's page was locked; with `isStopped`, only those until the node last answered. */
export const lockedUpdates = signal<(CareUpdates & { isStopped: boolean }) | undefined>(undefined);

/** The storage key of the user's notification setting. */
export const NOTIFY_STORAGE_KEY = 'phr-notify';

/** The page of recoveries, guardianships and erasures to which the user can object. */
export const ALERTS_PATH = '/account/alerts';

/** The kind of each alert that is counted for the alerts page. */
export const alertKinds = signal<readonly Alert['kind'][]>([]);
