/**
 * Budgets for the jobs in page-jobs.ts: requests, and kB in both directions. Each is about 20% above the
 * measured cost.
 */

type Budget = readonly [requests: number, kilobytes: number];
/** The requests that the user waits for one after another, in a world of either size. */
type SequenceBudget = readonly [roundTrips: number, commits: number];

/** Each job's budget in the slow tier's small world and in the long tier's full-size world. */
export type JobBudgets = Readonly<
  Record<string, readonly [small: Budget, full: Budget, sequence?: SequenceBudget]>
>;

// prettier-ignore
export const CHART_BUDGETS: JobBudgets = {
  'first screen on a new device':          [[66, 750],   [66, 830],    [15, 5]],
  'first screen after a lock':             [[55, 620],   [55, 700],    [9, 3]],
  'save a note in the open chart':         [[22, 155],   [22, 170],    [8, 1]],
  'emergency summary':                     [[17, 105],   [17, 130],    [11, 3]],
  'default share':                         [[42, 1_000], [42, 3_650],  [33, 4]],
  'the colleague opens the default share': [[55, 1_100], [55, 2_900],  [23, 6]],
  'share everything':                      [[50, 1_060], [73, 3_300]],
  'the colleague opens everything':        [[85, 1_720], [150, 5_450]],
};

// prettier-ignore
export const WARD_BUDGETS: JobBudgets = {
  'ward list on a new device':      [[70, 235], [60, 2_800]],
  'latest observations of the ward': [[22, 380], [32, 5_600]],
  'ward list after a lock':         [[45, 155], [50, 2_250]],
  'worklist, the team’s first':     [[50, 400], [75, 5_500]],
  'worklist on another new device': [[16, 65],  [16, 120]],
};

// prettier-ignore
export const PRACTICE_BUDGETS: JobBudgets = {
  'home page, first ever':                 [[65, 710],    [900, 75_000]],
  'home page the next day':                [[55, 330],    [80, 1_200]],
  'home page with a change still unseen':  [[45, 150],    [80, 1_200]],
  'home page after a lock':                [[30, 100],    [35, 250]],
  'list of patients, first ever':          [[50, 450],    [1_250, 32_000]],
  'list of patients after a lock':         [[14, 62],     [16, 230]],
  'cover sheet':                           [[2, 7],       [2, 10]],
  'key check after a sign-in':             [[75, 350],    [75, 440]],
  'an open page after an unrelated block': [[2, 7],       [2, 10]],
};
