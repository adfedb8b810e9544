/* oxlint-disable max-lines -- One table, with a row for each public method. */
/**
 * The parameters of every method of a client and of its results. A method is asynchronous unless it is marked.
 * tests/unit/sdk/arguments.slow.test.ts compares these tables with the declared types.
 */
import type { Chart, ChartExport, PhrClient, ProvenValues, StoredFile } from '../index.ts';
import {
  boolean,
  bytes,
  callback,
  checked,
  either,
  given,
  id,
  isObject,
  kind,
  list,
  listOrSet,
  maybe,
  number,
  numeric,
  object,
  oneOf,
  optional,
  orNull,
  orText,
  text,
  time,
  type Check,
  type Checks,
} from './checks.ts';
import {
  CALL_OPTIONS,
  cid,
  credential,
  flag,
  hit,
  hits,
  ids,
  keywords,
  label,
  labels,
  maybeCallback,
  maybeId,
  maybeNumber,
  maybeObject,
  maybeText,
  optionalId,
  optionalText,
  options,
  optionsWith,
  personKeys,
  publicKeys,
  resource,
  settings,
  texts,
} from './shapes.ts';

type Method = (...args: unknown[]) => unknown;
type Signature = Checks | ((method: Method) => Method);
type Signatures<Part> = { readonly [Name in keyof Part]?: Signature };
/** Adds checks to the methods of a result. */
type Wrap = (result: never) => unknown;

const same = (result: unknown): unknown => result;

const promised =
  (parameters: Checks, wrap: Wrap = same) =>
  (method: Method): Method =>
  async (...args) =>
    wrap((await method(...checked(args, parameters))) as never);

const immediate =
  (parameters: Checks, wrap: Wrap = same) =>
  (method: Method): Method =>
  (...args) =>
    wrap(method(...checked(args, parameters)) as never);

const streamed = (parameters: Checks) => (method: Method) =>
  async function* (...args: unknown[]): AsyncGenerator {
    return yield* method(...checked(args, parameters)) as AsyncGenerator;
  };

/** Replaces an object's methods with checked ones. Inherited methods stay out of `Object.keys`. */
export function addChecks<Part extends object>(part: Part, signatures: Signatures<Part>): Part {
  for (const [name, signature] of Object.entries<Signature | undefined>(signatures)) {
    const method = (Reflect.get(part, name) as Method).bind(part);
    const value = (typeof signature === 'function' ? signature : promised(signature ?? {}))(method);
    Object.defineProperty(part, name, { value, writable: true, configurable: true });
  }
  return part;
}

const byPatient = { patient: id, options };
const byPerson = { person: id, options };
const byTeam = { team: id, options };
const byInstitution = { institution: id, options };
const byEmergency = { emergency: id, options };
const byProposal = { proposal: id, options };
const byHits = { hits, options };
const pair = { patient: id, doctor: id, options };
const decision = { person: id, reason: label, options };
const noArguments = { options };

const departure = optionsWith({ allowKeyLoss: flag });
const newest = optionsWith({ limit: maybeNumber });
const names = orText(listOrSet(text));
const identifiers = optional(list(bytes));
/** `completeProfile` names the wrong field itself. */
const profile = object();
const identity = object({
  familyName: text,
  givenNames: text,
  birthDate: text,
  number: optional(object({ country: text, value: text })),
});
const withKey = optionsWith({ key: label });
const FILING = { month: maybeText, labels };
const FILE = { file: text, category: text, month: text };
const CARE_TERMS = { team: id, scope: maybe(oneOf('full', 'summary')), untilMs: maybe(time) };
const REFERRAL = { patient: id, team: id, seenHeight: maybeNumber };
const SEARCH = {
  keywords,
  anyOf: optional(texts),
  isByPeople: flag,
  isErased: flag,
  limit: maybeNumber,
  sinceMs: maybeNumber,
  isFirstLook: flag,
};
const GRANT = {
  delegate: id,
  categories: texts,
  expiresAtMs: time,
  purpose: optionalText,
  includeNew: flag,
  threshold: maybe(number),
  request: maybeId,
  key: label,
};
const letter = object({ patient: maybeText, born: optionalText, sex: optionalText, message: optionalText });
const LOW_LEVEL_GRANT = {
  ...GRANT,
  patient: id,
  months: optional(listOrSet(text)),
  further: optional(listOrSet(object({ categories: texts, months: texts }))),
  letter: optional(letter),
};
const UPLOAD = {
  patient: id,
  records: list(object({ resource: kind('bytes', isObject), category: text, keywords: texts })),
};
const alertSource = (checks: Checks = {}): Check =>
  either('patient', 'grant', object({ patient: maybeId, grant: maybeId, sinceMs: maybeNumber, ...checks }));
const deposit = { init: object({ patient: id, threshold: maybeNumber }), options };
const namedBy = { team: object({ profile: cid }), options };
const body = (checks: Checks): Checks => ({ body: object(checks), options });

const storedFile = (file: StoredFile): StoredFile =>
  addChecks(file, { pieces: streamed({ range: settings({ from: maybeNumber, to: maybeNumber }) }) });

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
const SCOPE = { categories: optional(texts), months: optional(texts) };
const QUERY = { ...SCOPE, type: optionalText, text: optionalText, limit: optional(number) };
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
  stepDays: maybeObject,
  format: maybeText,
  name: label,
  people: maybe(listOrSet(label)),
};
const journal = maybe(object({ read: callback, append: callback }));
const TARGET = { patient: optionalId, grant: optionalId, withOtherShares: flag, emergency: optionalId };
/** A chart, or the argument of `client.chart`. */
const chartOrTarget = object(TARGET);

const CHART: Signatures<Chart> = {
  search: { query: optional(object({ ...QUERY, fullText: flag, wordForms: flag })), options },
  keyInformation: { options: optionsWith({ isWhole: flag }) },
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
      journal,
      resume: maybeObject,
      peopleInFile: maybe(list(object())),
      onCheckpoint: maybeCallback,
    }),
  },
  previewImport: { input: given, options: optionsWith(IMPORT) },
  undoImport: { options: optionsWith({ journal }) },
};

function checkedChart(chart: Chart): Chart {
  return addChecks(chart, CHART);
}

export const CLIENT: Signatures<PhrClient> = {
  status: noArguments,
  head: noArguments,
  signIn: { options: optionsWith({ toObject: flag }) },
  signOut: noArguments,
  start: { listener: maybeCallback },
  watch: immediate({ patient: id }),
  chart: immediate({ target: optional(chartOrTarget) }, checkedChart),
  read: promised({ keys: list(bytes), options }, (values: ProvenValues) =>
    addChecks({ ...values }, { get: immediate({ key: bytes }) }),
  ),
  submit: { kind: text, body: object(), options },
  put: { blocks: list(object({ codec: oneOf('raw', 'dag-cbor'), bytes })), options },
  get: { cid, options },
  receipts: { args: object({ patient: id, headers: list(cid) }), options },
  createResource: {
    resource,
    options: optionsWith({ ...FILING, patient: optionalId, amends: maybe(object({ recordId: id })) }),
  },
  searchResources: { query: optional(object({ ...QUERY, patient: optionalId, grant: optionalId })), options },
};

/** The client's groups of methods. */
export const PARTS: { readonly [Part in keyof PhrClient]?: Signatures<PhrClient[Part]> } = {
  account: {
    addPassphrase: { init: credential, options },
    changePassphrase: { init: credential, options },
    addPasskey: { init: object({ prf: bytes, label: text }), options },
    addRecoveryCode: noArguments,
    keepFormerRoots: noArguments,
    wraps: noArguments,
    removeWrap: { lookup: text, options },
    lastView: { name: text, options },
    keepView: { name: text, contents: bytes, options },
    sessions: noArguments,
    endSession: { id: text, options },
    endSessionsOf: byPerson,
    endOtherSessions: noArguments,
    strengthenPassphrase: noArguments,
  },
  advice: {
    threads: noArguments,
    read: { grant: id, options },
    send: { init: object({ grant: id, text, after: maybeId, key: label }), options },
  },
  alerts: {
    list: { query: alertSource({ acknowledgedSinceMs: maybeNumber }), options },
    toReview: { source: alertSource(), options },
    silentDevices: { source: alertSource(), options },
    acknowledge: { patient: id, records: ids, options },
    acknowledgements: { records: ids, options },
    recordTeamCheck: { team: id, throughMs: time, options },
    setNotices: { patient: id, isOn: boolean, options },
    notices: byPatient,
    limits: byPatient,
    localCodes: noArguments,
    writerLimits: byPatient,
    setLimits: {
      patient: id,
      init: object({
        limits: object(),
        silenceHours: maybe(number),
        settling: maybe(texts),
        saturationScale: maybe(number),
        seenHeight: maybeNumber,
      }),
      options,
    },
  },
  archives: {
    namedIn: namedBy,
    agree: { team: id, archive: id, options },
    status: byTeam,
    overview: byInstitution,
    collect: { archive: id, save: callback, options: optionsWith({ discardUnopened: flag }) },
    compare: { archive: id, cursor: maybeText, save: callback, options },
    fill: { patient: id, archive: id, options: optionsWith({ records: maybe(ids) }) },
  },
  arrivals: {
    list: byTeam,
    confirm: { init: object({ team: id, arrival: text, patient: id }), options },
    post: {
      team: id,
      arrivals: list(object({ family: text, given: text, number: text, place: text })),
      options,
    },
    confirmations: { teams: ids, options },
  },
  audit: {
    whoHasSeen: byPatient,
    recipients: { patient: id, lines: list(object()), options },
    eachLine: streamed(byPatient),
    newest: { patient: id, options: object({ ...CALL_OPTIONS, limit: numeric, before: maybeNumber }) },
    refusals: noArguments,
    export: byPatient,
    exportPieces: streamed({ patient: id, init: optionsWith({ begun: maybeObject }) }),
  },
  cards: {
    enrol: {
      init: object({
        profile,
        team: id,
        stay: maybe(given),
        emergency: boolean,
        identifiers,
        cardRoot: optional(bytes),
      }),
      options,
    },
    patientOf: { card: text, options },
    status: byPatient,
    issue: byPatient,
    approve: body({ patient: id, card: object() }),
    activate: byPatient,
    notices: { options: optionsWith({ patients: maybe(ids) }) },
    stay: byPatient,
    wake: byPatient,
    block: byPatient,
    awaitedConsents: byPatient,
    consent: { init: object({ patient: id, subject: id, card: optionalText }), options },
    claimKeys: { text, options },
    close: { patient: id, closure: orNull(object({ reason: text, survivor: orNull(id) })), options },
    merge: {
      duplicate: id,
      options: optionsWith({ dryRun: flag, decisions: maybeObject, despite: maybeText }),
    },
    copyDuplicate: { duplicate: id, options },
  },
  care: {
    standing: { patient: id, options: optionsWith({ person: optionalId }) },
    requestAssignment: pair,
    assignmentRequests: { home: id, options },
    assign: pair,
    assignment: pair,
    assignments: byPatient,
    patientIds: { doctor: id, options },
    patients: { doctor: id, options },
    acceptAssignment: { doctor: id, options: optionsWith({ writeName: flag, patient: optionalId }) },
    readers: byPatient,
    giveKeys: { patient: id, recipient: id, options },
    endAssignment: { ...pair, options: departure },
    startGeneration: { patient: id, categories: maybe(names), options },
    renewKeys: byPatient,
    keyFindings: byPatient,
    enrolDevice: {
      init: object({
        patient: optionalId,
        categories: texts,
        months: listOrSet(text),
        keys: publicKeys,
        signature: bytes,
      }),
      options,
    },
    giveKits: {
      patient: id,
      plan: object({ device: id, categories: texts, months: listOrSet(text) }),
      options,
    },
    revokeDevice: { device: id, options },
    devices: byPatient,
    fetchKeys: byPatient,
  },
  carePeriods: {
    of: byPatient,
    patients: byTeam,
    admit: { init: object({ ...CARE_TERMS, card: text }), options },
    open: { init: object({ ...CARE_TERMS, patient: id }), options },
    setHomeTeam: { init: object({ patient: id, team: id, card: optionalText }), options },
    extend: { patient: id, team: id, options },
    end: { patient: id, team: id, options: departure },
    bar: { patient: id, team: id, options },
  },
  chain: {
    block: { height: number, options },
    signers: { height: number, options },
    blocks: streamed({ range: object({ from: number, to: maybeNumber, parent: optional(bytes) }), options }),
    events: { options: newest },
    eventsIn: {
      range: object({ before: maybeNumber, fromMs: maybeNumber, toMs: maybeNumber, patient: maybeId }),
      options,
    },
  },
  changes: {
    patients: { query: object({ watchers: ids, since: optional(object()) }), options },
    charts: { patients: ids, options },
  },
  checkpoints: {
    load: byPatient,
    hits: {
      checkpoint: object({ patient: id, lists: object() }),
      query: object({ list: text, since: listOrSet(hit) }),
      options,
    },
    save: {
      patient: id,
      contents: object({
        height: number,
        timeMs: time,
        byPeople: number,
        lists: object(),
        history: object(),
        erasures: number,
      }),
      options,
    },
  },
  consortium: {
    view: noArguments,
    members: noArguments,
    roster: noArguments,
    proposals: noArguments,
    rules: noArguments,
    rulesProposals: noArguments,
    proposeRules: body({ version: number, fromHeight: number }),
    restarts: noArguments,
    approveRestart: body({ term: number, height: number, hash: bytes, journal: bytes }),
    admit: body({
      name: text,
      validatorKey: bytes,
      sealKey: bytes,
      peerId: text,
      addresses: texts,
      administrators: list(publicKeys),
      expiresAtMs: time,
      signature: bytes,
      fromHeight: number,
    }),
    remove: body({ institution: id, fromHeight: number }),
    update: body({ institution: id, change: object({ kind: text }) }),
    object: byProposal,
    finish: byProposal,
    vote: byProposal,
    openProposals: noArguments,
    olderClients: { version: numeric, options },
    departure: byInstitution,
    declareDashboard: { release: bytes, options },
    backups: noArguments,
    declaredDashboard: byInstitution,
  },
  emergencies: {
    setPhone: { text, options },
    phone: byPerson,
    allow: byPatient,
    optIn: deposit,
    renew: deposit,
    refresh: byPatient,
    replaceSummary: { patient: id, without: ids, options },
    summaryStatus: byPatient,
    open: { emergency: id, options: optionsWith({ keywords: maybe(keywords) }) },
    notices: noArguments,
    newest: { options: optionsWith({ isEverywhere: flag, isOwn: flag, limit: maybeNumber }) },
    unusual: noArguments,
    unshare: byPatient,
    request: {
      init: object({ patient: id, reason: text, text, lifetimeMs: time, readers: maybe(listOrSet(id)) }),
      options,
    },
    reason: byEmergency,
    countersign: byEmergency,
    end: byEmergency,
    review: { emergency: id, verdict: text, options },
    find: { id, options },
    findAll: { ids, options },
    deposit: byPatient,
    of: byPatient,
    at: byInstitution,
  },
  erasure: {
    request: { patient: id, what: (value, name) => (value === 'person' ? value : ids(value, name)), options },
    requests: byPatient,
    cancel: byPatient,
    erase: { patient: id, records: ids, options },
    duplicates: byPatient,
    erasePerson: { patient: id, options: optionsWith({ leaveDuplicates: flag }) },
  },
  files: {
    upload: {
      init: object({
        patient: id,
        source: object({ size: number, read: callback }),
        mediaType: text,
        describe: callback,
        isContentsOnly: flag,
        resumes: optionalText,
        gate: maybeCallback,
        onProgress: maybeCallback,
        beforeSend: maybeCallback,
        onPart: maybeCallback,
      }),
      options,
    },
    open: promised({ init: object({ ...FILE, patient: id }), options }, storedFile),
    openShared: promised({ init: object({ ...FILE, grant: id }), options }, storedFile),
    discard: { init: object({ ...FILE, patient: id }), options },
  },
  guardians: {
    propose: { init: object({ patient: id, guardian: id, untilMs: time }), options },
    otherName: { guardianship: object({ reason: orNull(cid), createdBy: maybeId }), options },
    confirm: { patient: id, guardian: id, options },
    accept: { guardian: id, options },
    vouch: { patient: id, guardian: id, options },
    end: { patient: id, guardian: id, options: departure },
    of: byPatient,
    wards: { guardian: id, options },
    cover: { init: object({ patient: id, doctors: ids, untilMs: time }), options },
    endCover: { ...pair, options: departure },
    covering: { options: optionsWith({ patient: maybeId }) },
    covers: byPatient,
  },
  identities: {
    publishKey: noArguments,
    ensureKey: noArguments,
    check: { applicant: id, identity, options },
    find: { identity, options: optionsWith({ emergency: flag }) },
    emergencySearches: noArguments,
    untagged: noArguments,
  },
  logins: { of: { people: ids, options }, refusals: noArguments, unlink: byPerson },
  mail: {
    find: noArguments,
    choose: { choice: object({ address: text, topics: texts, language: text }), options },
    confirm: { code: text, options },
    stop: noArguments,
  },
  messages: {
    conversation: {
      chart: optional(chartOrTarget),
      query: settings({ limit: maybeNumber, sinceMs: maybeNumber }),
      options,
    },
    send: { chart: chartOrTarget, message: object({ text, answers: maybeId, key: label }), options },
    dismiss: { chart: chartOrTarget, init: settings({ through: maybeId }), options },
  },
  news: {
    list: { query: optional(object({ patient: optionalId, limit: optional(number) })), options },
    markSeen: {
      list: object({ patient: maybeId, untilMs: numeric, charts: listOrSet(object({ patient: id })) }),
    },
  },
  outbox: {
    create: {
      init: either(
        'resources',
        'note',
        object({
          patient: id,
          resources: maybe(list(resource)),
          note: maybe(object({ title: maybeText, date: text, text })),
          share: maybe(object({ grant: id })),
          key: label,
        }),
      ),
      options,
    },
    save: { init: object({ ...UPLOAD, share: maybe(object({ grant: id })), key: label }), options },
    list: noArguments,
    flush: noArguments,
    retry: { id: text },
    discard: { id: text },
  },
  people: {
    listed: { homes: ids, roles: texts, options: newest },
    acts: { person: id, options: newest },
    register: { init: object({ role: text, home: id, profile: maybe(profile) }), options },
    myself: noArguments,
    find: { id, options },
    waiting: { home: id, options },
    move: { init: object({ home: id, profile: maybe(profile), patient: optionalId }), options },
    moveOptions: byPatient,
    moveOf: byPerson,
    moving: { home: id, options },
    accept: { patient: id, options: optionsWith({ profile: maybe(profile), allowMatches: flag }) },
    receive: { person: id, options: optionsWith({ identifiers, profile: maybe(profile) }) },
    approve: { person: id, options: optionsWith({ identifiers }) },
    correct: { id, details: profile, options: optionsWith({ identifiers: maybe(identifiers) }) },
    refuse: decision,
    suspend: decision,
    reinstate: decision,
  },
  profiles: { of: { person: object({ profile: orNull(cid) }), options } },
  records: {
    upload: {
      init: object({ ...UPLOAD, isProvisional: flag, isReplacing: flag, onUploaded: maybeCallback }),
      options,
    },
    anchored: { recordIds: ids, options },
    canWrite: { patient: id, place: object({ category: text, months: maybe(names) }), options },
    withoutAnchored: {
      init: object({ patient: id, records: list(object({ category: text })), isRestoring: flag }),
      options,
    },
    uploadOnce: { init: object({ ...UPLOAD, isRestoring: flag, onUploaded: maybeCallback }), options },
    search: {
      init: object({
        ...SEARCH,
        patient: id,
        categories: listOrSet(text),
        months: optional(texts),
        completeFromHeight: maybeNumber,
        isFiledNow: flag,
      }),
      options,
    },
    lookAhead: { patients: ids, options: object({ ...CALL_OPTIONS, sinceMs: maybeNumber }) },
    hasErasures: immediate({ patient: id }),
    writerRoles: { hits: list(object({ writer: id })), options },
    forget: immediate({ patient: id }),
    prepareSearches: { patients: ids, options },
    named: { name: object({ patient: id, category: text, name: text, writer: optionalId }), options },
    label: { hits, labels: listOrSet(text), options },
    open: { hit, options },
    digest: { hits, read: callback, options: optionsWith({ slot: label }) },
    openAll: byHits,
    openAvailable: byHits,
    openEach: streamed(byHits),
    reopened: { records: list(object({ recordId: id, patient: id })), options },
    disclosed: {
      disclosure: object({
        patient: id,
        records: ids,
        recipient: maybeObject,
        session: label,
        isExport: flag,
      }),
      options,
    },
    isWatched: noArguments,
    report: { patient: id, records: ids, action: text, options },
    flushReports: noArguments,
    printed: { patient: id, records: listOrSet(id), options },
  },
  recoveries: {
    deposit: { init: object({ passphrase: orNull(text), threshold: maybe(number) }), options },
    isDeposited: byPerson,
    withdrawDeposit: noArguments,
    regain: { passphrase: orNull(text), options: optionsWith({ startAnew: flag }) },
    regainWith: { root: orText(bytes), options: optionsWith({ startAnew: flag }) },
    outdated: { pairs: list(object({ patient: id, holder: id })), options },
    helpers: byPatient,
    startAnew: noArguments,
    start: { init: object({ person: id, keys: publicKeys, signature: bytes }), options },
    veto: byPerson,
    endorse: { recovery: object({ person: id, keys: object({ sign: bytes }) }), options },
    finish: byPerson,
    find: byPerson,
  },
  referrals: {
    send: {
      referral: object({
        patient: id,
        team: id,
        scope: maybeText,
        card: maybeText,
        isUrgent: flag,
        letter: maybeText,
        request: optional(object({ timeMs: numeric })),
      }),
      options,
    },
    list: { query: object({ patient: id, sinceMs: maybeNumber }), options },
    accept: { referral: object(REFERRAL), options },
    decline: { referral: object({ ...REFERRAL, reason: text }), options },
    dismiss: { referral: object(REFERRAL), options },
  },
  restarts: {
    check: { options: optionsWith({ all: flag }) },
    dismiss: { report: object({ term: numeric }), options },
    findLost: { recordIds: ids, options },
  },
  roster: {
    list: { team: id, options: optionsWith({ query: optionalText }) },
    details: { team: id, patients: ids, options },
    fill: byTeam,
  },
  rotation: {
    replaceKeys: { init: object({ recoveryCode: text, credential: maybe(credential) }), options },
    resume: noArguments,
    remaining: noArguments,
    obstacle: noArguments,
    rotate: { next: personKeys, options },
  },
  sharing: {
    requestAccess: { init: object({ patient: id, to: id, message: optionalText }), options },
    requests: noArguments,
    sent: noArguments,
    newestRequests: {
      direction: oneOf('received', 'sent', 'about'),
      options: optionsWith({ limit: maybeNumber, person: maybeId }),
    },
    refusal: { request: object(), options },
    message: { request: object({ from: id }), options },
    refuseRequest: { request: object({ id, from: id }), reason: label, options },
    grant: { init: object(LOW_LEVEL_GRANT), options },
    grantInParts: {
      init: object({
        ...LOW_LEVEL_GRANT,
        purpose: text,
        months: listOrSet(text),
        completeLists: optional(texts),
      }),
      options,
    },
    grantsOf: byPatient,
    given: byPatient,
    running: byPatient,
    received: noArguments,
    revoke: { grantId: id, options: optionsWith({ others: optional(listOrSet(id)) }) },
    open: { grantId: id, options },
    search: {
      init: object({ ...SEARCH, grant: id, categories: maybe(texts), months: maybe(texts) }),
      options,
    },
    openShared: { init: object({ grant: id, hits, purpose: maybeText, access: maybeObject }), options },
    openSharedEach: streamed({ init: object({ grant: id, hits: listOrSet(hit) }), options }),
  },
  studies: {
    invite: {
      init: object({
        patient: id,
        to: maybeId,
        study: object({
          protocol: text,
          title: text,
          summary: text,
          categories: texts,
          endsAtMs: time,
          managers: optional(ids),
        }),
      }),
      options,
    },
    invitation: { request: id, options },
    accept: { request: id, options: optionsWith({ basis: maybeText }) },
    decline: { request: id, options },
    joined: byPatient,
    list: noArguments,
    export: {
      protocol: text,
      options: object({
        ...CALL_OPTIONS,
        dates: maybeText,
        csv: maybeCallback,
        ndjson: maybeCallback,
        zip: optional(callback),
      }),
    },
  },
  teams: {
    propose: {
      init: object({
        team: maybeId,
        name: text,
        leads: ids,
        scope: optionalText,
        successor: maybeId,
        archive: maybeId,
      }),
      options,
    },
    pending: byInstitution,
    approve: { act: object({ kind: text, body: object() }), options },
    find: { ids, options },
    nameOf: namedBy,
    at: byInstitution,
    mine: noArguments,
    handOver: { team: id, options: optionsWith({ onDuplicate: maybeCallback }) },
    addMembers: {
      team: id,
      people: ids,
      options: optionsWith({ allowKeyLoss: flag, isLead: flag, job: maybeText }),
    },
    removeMember: { team: id, person: id, options: departure },
    renewKey: byTeam,
    keyStatus: byTeam,
    resetKey: byTeam,
  },
  worklist: {
    list: {
      query: optional(object({ kinds: optional(texts), patient: maybeId })),
      options: optionsWith({ onPartial: maybeCallback }),
    },
    acknowledge: { item: object({ patient: id }), options },
    beforeDischarge: { patient: id, team: id, options },
  },
};
