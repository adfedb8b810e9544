/** The parameters of a chart's methods, and of the exports and files that they return. */
import type { Chart, ChartExport, StoredFile } from '../index.ts';
import { addChecks, promised, streamed, type Signatures } from './add-checks.ts';
import {
  callback,
  given,
  id,
  isObject,
  kind,
  list,
  listOrSet,
  maybe,
  number,
  object,
  oneOf,
  optional,
  orText,
  text,
} from './checks.ts';
import {
  FILE,
  FILING,
  flag,
  GRANT,
  label,
  labels,
  letter,
  maybeCallback,
  maybeNumber,
  maybeObject,
  maybeText,
  newest,
  noArguments,
  optionalId,
  optionalText,
  options,
  optionsWith,
  QUERY,
  resource,
  SCOPE,
  settings,
  texts,
} from './shapes.ts';

export const storedFile = (file: StoredFile): StoredFile =>
  addChecks(file, { pieces: streamed({ range: settings({ from: maybeNumber, to: maybeNumber }) }) });

const withKey = optionsWith({ key: label });
const additions = {
  additions: optional(
    object({
      entries: maybeObject,
      files: optional(
        list(object({ ...FILE, url: text, title: text, contentType: text, size: number, stored: object() })),
      ),
    }),
  ),
};
const chartExport = (exported: ChartExport): ChartExport =>
  addChecks(exported, { bundle: additions, stream: streamed(additions) });

/** The chart looks for the id in it. */
const entry = kind('an entry of the chart, or its id', isObject);
const CHANGE = { date: optionalText, reason: maybeText, seenHeight: maybeNumber, key: label };
const change = settings(CHANGE);
const SHARE_SCOPE = {
  categories: texts,
  months: maybe(texts),
  includeEarlier: flag,
  includeCurrent: flag,
  purpose: optionalText,
};
const share = object({ ...GRANT, ...SHARE_SCOPE, mayTreat: flag, letter: maybe(letter) });
const withholding = { entry, options: optionsWith({ dryRun: flag, withLine: flag, withMentions: flag }) };
const IMPORT = {
  zone: label,
  units: maybe(listOrSet(object())),
  dateOrder: label,
  daysSince: maybeNumber,
  columns: maybeObject,
  lines: maybeObject,
  encoding: label,
  year: maybeNumber,
  decimalMark: label,
  repeats: label,
  future: label,
  asDocument: flag,
  stepDays: maybeObject,
  format: maybeText,
  name: label,
  people: maybe(listOrSet(label)),
};
const journal = maybe(object({ read: callback, append: callback }));
const TARGET = { patient: optionalId, grant: optionalId, withOtherShares: flag, emergency: optionalId };
/** A chart, or the argument of `client.chart`. */
export const chartOrTarget = object(TARGET);

const CHART: Signatures<Chart> = {
  search: { query: optional(object({ ...QUERY, fullText: flag, wordForms: flag })), options },
  keyInformation: { options: optionsWith({ isWhole: flag }) },
  latest: { test: text, options: optionsWith({ unit: optionalText }) },
  updateCheckpoint: { options: optionsWith({ isForced: flag }) },
  history: { entry, options },
  receivedShare: noArguments,
  treatment: noArguments,
  create: { resource, options: optionsWith({ ...FILING, key: label }) },
  update: { entry, resource, options: optionsWith({ ...FILING, key: label }) },
  setDetails: {
    change: object({ phone: maybeText, address: maybeText, family: maybeText }),
    options: withKey,
  },
  readingCopies: { entry, options },
  stopMedication: { medicine: orText(entry), change, options },
  changeDose: {
    medicine: orText(entry),
    change: object({ ...CHANGE, dose: text, dropsInstructions: flag }),
    options,
  },
  resolve: { entry, change, options },
  refute: { entry, change, options },
  acceptCorrection: { correction: entry, options: withKey },
  rejectCorrection: { correction: entry, options: withKey },
  confirmMedication: { init: optional(object({ key: label, seen: maybe(list(entry)) })), options },
  setAside: { entries: entry, options },
  removedEntries: { scope: optional(object(SCOPE)), options },
  export: promised(
    {
      scope: optional(object(SCOPE)),
      options: optionsWith({
        spool: optional(object({ batchSize: maybe(number), load: callback, save: callback })),
        timeMs: maybeNumber,
      }),
    },
    chartExport,
  ),
  openFile: promised({ file: object(FILE), options }, storedFile),
  erase: { entry, options: optionsWith({ dryRun: flag, includeShared: flag, ignoreUnavailable: flag }) },
  withhold: withholding,
  stopWithholding: withholding,
  share: { init: share, options },
  previewShare: { scope: object(SHARE_SCOPE), options },
  keyInformationLeftOut: { scope: object(SHARE_SCOPE), options },
  lateEntries: { options: newest },
  shareLateEntries: { late: object({ grant: id, scope: maybe(listOrSet(object())) }), options },
  viewShare: promised(
    { share: (value, name) => (ArrayBuffer.isView(value) ? value : share(value, name)), options },
    checkedChart,
  ),
  accessList: noArguments,
  shares: noArguments,
  revoke: { grant: id, options },
  addDocument: {
    file: given,
    options: optionsWith({
      title: optionalText,
      date: optionalText,
      mediaType: maybeText,
      labels,
      isFile: flag,
      key: label,
      resumes: optionalText,
      gate: maybeCallback,
    }),
  },
  import: {
    input: given,
    options: optionsWith({
      ...IMPORT,
      labels,
      isRestoring: flag,
      keepsEarlier: flag,
      alikeRows: maybe(oneOf('same', 'new')),
      journal,
      resume: maybeObject,
      peopleInFile: maybe(list(object())),
      onCheckpoint: maybeCallback,
    }),
  },
  previewImport: { input: given, options: optionsWith(IMPORT) },
  undoImport: { options: optionsWith({ journal }) },
};

export function checkedChart(chart: Chart): Chart {
  return addChecks(chart, CHART);
}
