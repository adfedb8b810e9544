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
    'first screen on a new device':          [[46, 660, 2_500, 320],      [46, 730, 2_600, 320],        [14, 4]],
    'first screen after a lock':             [[34, 530, 2_400, 130],      [34, 600, 2_600, 130],        [9, 3]],
    'save a note in the open chart':         [[22, 155, 470, 28],         [22, 170, 470, 28],           [8, 1]],
    'emergency summary':                     [[17, 105, 170, 43],         [17, 130, 280, 43],           [11, 3]],
    'default share':                         [[35, 1_200, 16_000, 820],   [42, 3_650, 69_000, 3_800],   [26, 4]],
    'the colleague opens the default share': [[53, 1_300, 11_500, 900],   [60, 2_900, 11_500, 3_700],   [13, 5]],
    'share everything':                      [[46, 1_200, 16_000, 790],   [75, 3_300, 68_000, 3_600]],
    'the colleague opens everything':        [[81, 1_900, 71_000, 1_050], [160, 5_450, 290_000, 4_200]],
  },
  share: {
    'share form':                         [[23, 820, 6_200, 810],    [39, 3_800, 28_000, 3_800], [11, 3]],
    'default share':                      [[18, 420, 4_600, 27],     [18, 480, 22_000, 27],      [16, 3]],
    'colleague’s first screen':           [[45, 1_250, 10_500, 880], [48, 3_100, 10_500, 3_700], [10, 4]],
    'first screen while a share runs':    [[30, 540, 1_800, 110],    [30, 570, 4_900, 110],      [8, 2]],
    'note and reload while a share runs': [[60, 640, 6_200, 51],     [59, 690, 26_000, 51],      [17, 4]],
    'the same chart on a new device':     [[58, 1_200, 15_000, 870], [63, 3_100, 66_000, 3_700], [12, 4]],
  },
  search: {
    'first search word under a default share': [[39, 1_050, 12_500, 840], [44, 2_800, 12_500, 3_600], [19, 4]],
    'next search word under a default share':  [[8, 47, 6_400, 15],       [8, 49, 6_400, 18],         [6, 0]],
  },
  cover: {
    'first search word under a cover share': [[70, 1_800, 43_000, 990], [115, 5_400, 195_000, 4_100], [36, 8]],
    'next search word under a cover share':  [[10, 61, 4_100, 18],      [10, 64, 14_000, 18],         [8, 0]],
  },
  morning: {
    'doctor’s first Home':              [[54, 1_200, 14_500, 770], [320, 77_000, 960_000, 11_000]],
    'doctor’s Home on the same device': [[30, 180, 1_250, 27],     [29, 360, 1_800, 27],           [14, 0]],
    'doctor’s Home on another device':  [[32, 190, 1_650, 36],     [32, 370, 2_200, 36],           [14, 0]],
  },
  patient: {
    'patient’s sign-in':                     [[5, 11, 100, 15],      [5, 11, 100, 15],        [2, 0]],
    'patient’s Home':                        [[68, 960, 3_700, 330], [70, 1_200, 4_800, 330], [17, 0]],
    'patient’s menu counts':                 [[12, 70, 120, 15],     [12, 84, 120, 19],       [7, 0]],
    'her Home and counts on another device': [[54, 800, 3_500, 310], [55, 960, 4_000, 310],   [17, 0]],
  },
  text: {
    'search that opens at most 64 records': [[25, 1_100, 11_000, 830],   [30, 3_700, 46_000, 3_600]],
    'search of all text':                   [[56, 2_100, 12_000, 1_300], [190, 11_000, 54_000, 6_000]],
    'a second word':                        [[6, 58, 550, 19],           [6, 64, 2_300, 19]],
    'search of all text with the SDK':      [[50, 1_900, 12_000, 1_300], [180, 9_500, 54_000, 6_000]],
    'a second word with the SDK':           [[7, 53, 550, 19],           [7, 58, 2_300, 15]],
  },
  latest: {
    'latest values of any age, first ever':         [[44, 910, 24_000, 860],   [47, 2_900, 120_000, 3_700]],
    'latest values of any age':                     [[28, 780, 9_400, 860],    [38, 2_800, 40_000, 3_800]],
    'latest values of any age under a cover share': [[53, 1_200, 25_000, 870], [62, 3_300, 110_000, 3_700]],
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
