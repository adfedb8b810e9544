/**
 * Budgets for the jobs in page-jobs.ts, long-chart-jobs.ts and history-jobs.ts. Each lies up to about 20% above the
 * measured cost, and further where a count is small. The kB are those of both directions.
 */

type Budget = readonly [requests: number, kilobytes: number, hmacs: number, signatureChecks: number];
/** The requests that the user waits for one after another, in a world of either size. */
type SequenceBudget = readonly [roundTrips: number, commits: number];

/** Each job's budget in the slow tier's small world and in the long tier's full-size world. */
export type JobBudgets = Readonly<
  Record<string, readonly [small: Budget, full: Budget, sequence?: SequenceBudget]>
>;

// prettier-ignore
export const BUDGETS = {
  chart: {
    'first screen on a new device':          [[66, 750, 2_000, 330],      [66, 830, 2_600, 330],        [15, 5]],
    'first screen after a lock':             [[55, 620, 2_000, 150],      [55, 700, 2_600, 150],        [9, 3]],
    'save a note in the open chart':         [[22, 155, 520, 30],         [22, 170, 520, 30],           [8, 1]],
    'emergency summary':                     [[17, 105, 190, 48],         [17, 130, 320, 48],           [11, 3]],
    'default share':                         [[42, 1_200, 16_000, 820],   [46, 3_650, 69_000, 3_800],   [31, 4]],
    'the colleague opens the default share': [[60, 1_300, 12_000, 900],   [66, 2_900, 12_000, 3_700],   [16, 6]],
    'share everything':                      [[56, 1_200, 16_000, 790],   [82, 3_300, 68_000, 3_600]],
    'the colleague opens everything':        [[85, 1_900, 72_000, 1_100], [170, 5_450, 290_000, 4_200]],
  },
  share: {
    'share form':                         [[47, 1_300, 6_300, 810],  [65, 4_700, 28_000, 3_800], [14, 5]],
    'default share':                      [[30, 470, 3_900, 33],     [30, 530, 18_000, 33],      [25, 3]],
    'colleague’s first screen':           [[56, 1_300, 11_000, 880], [61, 3_100, 11_000, 3_700], [14, 6]],
    'first screen while a share runs':    [[35, 590, 1_400, 120],    [35, 620, 4_900, 120],      [13, 2]],
    'note and reload while a share runs': [[65, 690, 6_200, 64],     [64, 730, 26_000, 53],      [19, 6]],
    'the same chart on a new device':     [[67, 1_300, 15_000, 870], [74, 3_200, 66_000, 3_700], [15, 4]],
  },
  search: {
    'first search word under a default share': [[44, 1_100, 13_000, 840], [49, 2_800, 13_000, 3_600], [28, 5]],
    'next search word under a default share':  [[8, 51, 6_500, 19],       [8, 53, 6_500, 19],         [8, 0]],
  },
  cover: {
    'first search word under a cover share': [[84, 1_800, 43_000, 990], [120, 5_400, 200_000, 4_100], [41, 10]],
    'next search word under a cover share':  [[11, 67, 4_100, 19],      [11, 70, 14_000, 19],         [10, 0]],
  },
  morning: {
    'doctor’s first Home':              [[62, 1_200, 15_000, 770], [330, 77_000, 960_000, 11_000]],
    'doctor’s Home on the same device': [[40, 200, 1_400, 33],     [40, 410, 1_900, 33]],
    'doctor’s Home on another device':  [[42, 210, 1_800, 43],     [41, 410, 2_300, 47]],
  },
  patient: {
    'patient’s sign-in':                     [[5, 11, 100, 15],      [5, 11, 100, 15],        [2, 0]],
    'patient’s Home':                        [[68, 960, 2_900, 330], [70, 1_200, 3_900, 330], [17, 0]],
    'patient’s menu counts':                 [[12, 70, 120, 15],     [12, 84, 120, 19],       [7, 0]],
    'her Home and counts on another device': [[54, 800, 2_700, 310], [55, 960, 3_200, 310],   [17, 0]],
  },
  text: {
    'search that opens at most 64 records': [[25, 1_100, 11_000, 830],   [30, 3_700, 46_000, 3_600]],
    'search of all text':                   [[56, 2_100, 12_000, 1_300], [190, 11_000, 54_000, 6_000]],
    'a second word':                        [[6, 58, 550, 19],           [6, 64, 2_300, 19]],
    'search of all text with the SDK':      [[50, 1_900, 12_000, 1_300], [180, 9_500, 54_000, 6_000]],
    'a second word with the SDK':           [[7, 53, 550, 19],           [7, 58, 2_300, 15]],
  },
  latest: {
    'latest values of any age, first ever':         [[46, 910, 24_000, 860],   [49, 2_900, 120_000, 3_700]],
    'latest values of any age':                     [[28, 420, 1_900, 310],    [28, 460, 2_400, 300]],
    'latest values of any age under a cover share': [[59, 1_300, 25_000, 870], [67, 3_300, 110_000, 3_700]],
  },
  ward: {
    'ward list on a new device':       [[70, 260, 410, 37],    [60, 2_800, 21_000, 98]],
    'latest observations of the ward': [[22, 380, 8_500, 390], [32, 5_600, 130_000, 5_600]],
    'ward list after a lock':          [[45, 155, 400, 30],    [50, 2_250, 21_000, 91]],
    'worklist, the team’s first':      [[50, 400, 4_300, 390], [75, 5_500, 78_000, 5_400]],
    'worklist on another new device':  [[16, 65, 110, 19],     [16, 120, 110, 19]],
    'nurse’s Home, every chart changed': [[54, 570, 4_500, 420], [66, 8_200, 67_000, 4_900]],
    'nurse’s Home after a new medicine': [[38, 225, 2_250, 19],  [38, 500, 2_800, 30]],
  },
  practice: {
    'home page, first ever':                 [[65, 710, 16_000, 230], [900, 75_000, 1_100_000, 14_000]],
    'home page the next day':                [[55, 330, 820, 35],     [80, 1_200, 14_000, 240]],
    'home page with a change still unseen':  [[45, 150, 750, 34],     [80, 1_200, 750, 34]],
    'home page after a lock':                [[30, 100, 110, 19],     [35, 250, 110, 19]],
    'list of patients, first ever':          [[50, 450, 1_600, 63],   [1_250, 32_000, 110_000, 2_800]],
    'list of patients after a lock':         [[14, 62, 110, 19],      [16, 230, 110, 19]],
    'cover sheet':                           [[2, 7, 100, 15],        [2, 10, 100, 15]],
    'key check after a sign-in':             [[75, 350, 290, 15],     [75, 440, 290, 15]],
    'an open page after an unrelated block': [[2, 7, 110, 19],        [2, 10, 110, 19]],
  },
} satisfies Record<string, JobBudgets>;
