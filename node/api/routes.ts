import {
  BASE64URL,
  bool,
  choice,
  facts,
  int,
  list,
  nullable,
  object,
  optional,
  text,
  type ShapeOf,
} from './wire-shape.ts';

/**
 * The wire of the node's HTTP API, shared by the server and every client.
 *
 * Ids, hashes and state keys travel as lowercase hex; longer binaries as base64url without padding.
 * Everything that a client must trust carries a proof: the schema only gives the shape.
 */
export const API_PREFIX = '/api/v1';
export const STATE_KEYS_MAX = 512;
/** Changes of the validators that a client follows; each puts or takes one institution. */
export const SET_CHANGES_MAX = 1024;
/** As the ledger's: institutions that ever belonged. */
const INSTITUTIONS_LISTED_MAX = 255;
export const STORE_REQUEST_BYTES_MAX = 4 * 1024 * 1024;
export const STORE_CONTENT_TYPE = 'application/vnd.ipld.dag-cbor';
export const JSON_BODY_BYTES_MAX = 512 * 1024;
export const SESSION_COOKIE = '__Host-phr-session';

export const hex32 = text({ pattern: /^[0-9a-f]{64}$/ });
export const base64Url = text({ pattern: BASE64URL });
/** Blocks that one request reads, and bytes after which no further one is added to the answer. */
export const STORE_READ_LINKS_MAX = 128;
export const STORE_READ_BYTES_MAX = 1024 * 1024;
export const cidText = text({ pattern: /^b[a-z2-7]{20,120}$/ });

/** How the records are held: numbers of records. */
const copiesSchema = object({
  /** Records that are to be kept. */
  records: int(),
  /** With fewer copies than there are to be; those that are away or lost are among them. */
  short: int(),
  /** Held by no institution in reach, while some are away. */
  away: int(),
  /** Held by nobody: every institution was asked. */
  lost: int(),
  /** Until all copies are there, at the present pace; null while it is not known. */
  secondsLeft: nullable(int()),
  /** Sealed blocks beside records (keyrings, shares of keys) that this node still lacks, counted to 1,000. */
  attachments: optional(int()),
});
export type CopyStatus = ShapeOf<typeof copiesSchema>;

const LOST_PARTS = ['ledger', 'journal', 'accounts', 'blocks'] as const;
export type LostPart = (typeof LOST_PARTS)[number];

const basicValidatorSchema = object({
  id: hex32,
  name: text(),
  self: bool(),
  connected: bool(),
  /** Height of the newest signed head statement heard from it, or null. */
  height: nullable(int()),
});

/** The answer of `GET /status`. It must not gain a field: clients of release 0.1.0 reject fields that they do not know. */
export const basicStatusSchema = object({
  node: hex32,
  name: text(),
  version: text(),
  chainId: hex32,
  network: text(),
  devnet: bool(),
  height: int(),
  hash: hex32,
  stateRoot: hex32,
  timeMs: int(),
  round: int(),
  phase: text(),
  /** `working`: a quorum is in reach; `stopped`: it is not, nothing is lost; `syncing`: this node catches up. */
  condition: choice(['working', 'stopped', 'syncing']),
  quorum: int(),
  reachable: int(),
  validators: list(basicValidatorSchema),
  mempool: int(),
  startedAtMs: int(),
  /** Present once two certified blocks of one height were seen: `evidence` proves it to anybody with the genesis. */
  fork: optional(object({ height: int(), evidence: base64Url })),
});

/** The answer of `GET /status/details`. New fields of the status go here. */
export const statusSchema = object({
  ...basicStatusSchema.fields,
  validators: list(
    object({
      ...basicValidatorSchema.fields,
      /** The newest version of the ledger's rules that its node says it knows, and its release; null: it has not said. */
      rules: optional(nullable(int())),
      release: optional(nullable(text())),
    }),
  ),
  /** How far the others' clocks are ahead of this node's. */
  othersAheadMs: optional(int()),
  /** Versions of the ledger's rules: of the next block, the newest that this node knows, and a change to come. */
  rules: optional(
    object({
      inForce: int(),
      known: int(),
      next: nullable(object({ version: int(), fromHeight: int() })),
      /** What follows those in force: as decided, else the newest that any member's node knows; null when there is none. */
      coming: nullable(int()),
    }),
  ),
  /** Once this node has counted. */
  copies: optional(copiesSchema),
  /** What was missing on this node's disk when it started, and is not there again. */
  lost: optional(list(choice(LOST_PARTS))),
  /** What a node that began without a ledger still takes from others: parts of the state, then the older blocks. */
  joining: optional(object({ part: choice(['state', 'blocks']), done: int(), all: int() })),
  /** The end of the certificate for TLS, where the node itself serves one. */
  certificateExpiresAtMs: optional(int()),
});
export type NodeStatus = ShapeOf<typeof statusSchema>;

export const challengeRequestSchema = object({ person: hex32 });
export const challengeSchema = object({ challenge: base64Url, expiresAtMs: int() });
/** `signature` = signTagged(DOMAIN.session, chainId | node id | person id | challenge). */
export const sessionRequestSchema = object({
  person: hex32,
  challenge: base64Url,
  signature: base64Url,
  /** A suspended account gets a session only by asking for it, so that a running program stops at a suspension. */
  toObject: optional(bool()),
});
export const sessionSchema = object({ token: base64Url, expiresAtMs: int() });
/** Whose session it is, and 32 bytes under which a browser may keep that account for its next page. */
export const wrappingKeySchema = object({ person: hex32, key: base64Url });

/** Largest block that a registration may bring along. */
export const PROFILE_BYTES_MAX = 24 * 1024;
/** `profile`: the block that a `person.register` links. Whoever registers can not store anything yet. */
export const submitRequestSchema = object({
  transaction: base64Url,
  profile: optional(text({ pattern: BASE64URL, max: Math.ceil((PROFILE_BYTES_MAX * 4) / 3) })),
});
export const submittedSchema = object({ hash: hex32, height: int() });

export const certifiedHeadSchema = object({ header: base64Url, certificate: base64Url });
/** Changes of the validators since the genesis, oldest first: each with the last header that the old ones certified. */
export const setChangesSchema = object({
  changes: list(
    object({
      ...certifiedHeadSchema.fields,
      validators: list(object({ id: hex32, publicKey: hex32 }), { min: 1, max: 64 }),
    }),
    { max: SET_CHANGES_MAX },
  ),
});
export const genesisSchema = object({ genesis: base64Url });
export const stateRequestSchema = object({
  keys: list(hex32, { min: 1, max: STATE_KEYS_MAX }),
});
/** `proof` holds the values and covers every key of the request, present or proven absent. */
export const provenStateSchema = object({
  ...certifiedHeadSchema.fields,
  proof: base64Url,
});

/** Every institution that ever belonged, the proposals that admitted some, and the proof of `rosterKeys` of both. */
export const institutionsSchema = object({
  ...provenStateSchema.fields,
  institutions: list(hex32, { max: INSTITUTIONS_LISTED_MAX }),
  admissions: list(hex32, { max: INSTITUTIONS_LISTED_MAX }),
});

export const ledgerBlockSchema = object({ block: base64Url, certificate: base64Url });
/** Blocks in one answer, and bytes of them: the first comes whatever its size. */
export const CHAIN_BLOCKS_MAX = 64;
export const CHAIN_BYTES_MAX = 4 * 1024 * 1024;
/** In order, without a hole, the first of the height that was asked for. */
export const ledgerBlocksSchema = object({
  blocks: list(ledgerBlockSchema, { min: 1, max: CHAIN_BLOCKS_MAX }),
});

/** What the node's own proxy refused, the newest of it: the node's word, not proven. Times of the first and last try. */
export const refusalsSchema = object({
  refusals: list(
    object({
      access: hex32,
      code: text(),
      about: nullable(object({ grant: hex32, patient: hex32, delegate: hex32 })),
      firstMs: int(),
      lastMs: int(),
      count: int(),
    }),
  ),
});
export type NodeRefusal = ShapeOf<typeof refusalsSchema>['refusals'][number];

export const sessionsSchema = object({
  sessions: list(
    object({
      /** Names the session to its owner; opens nothing. */
      id: text({ pattern: /^[0-9a-f]{32}$/ }),
      openedAtMs: int(),
      usedAtMs: int(),
      /** The one that asks. */
      current: bool(),
      /** Words of a fixed list, out of what the browser said of itself. */
      browser: text(),
      system: text(),
    }),
  ),
});
export type SessionInfo = ShapeOf<typeof sessionsSchema>['sessions'][number];

export const errorSchema = object({
  error: object({
    code: text(),
    message: text(),
    /** What is safe in spite of the error. */
    safe: text(),
    /** What the person can do. */
    action: text(),
    facts: optional(facts()),
  }),
});
export type ApiErrorBody = ShapeOf<typeof errorSchema>['error'];

/**
 * Server-sent events of `GET /events`: `event: block|status|peer`, data as below, and `event: session` with
 * `{"state":"ended"}` when the session that the view was opened with is over: whoever sees it locks; `"closed"` when the
 * account, or the key that opened it, may hold none any more: then nothing of it stays in the window.
 */
export const blockEventSchema = object({
  height: int(),
  hash: hex32,
  timeMs: int(),
  round: int(),
  proposer: hex32,
  transactions: int(),
  signers: int(),
});
export type BlockEvent = ShapeOf<typeof blockEventSchema>;

/** Every route: the OpenAPI document, the authorization matrix and the router-table tests are made from this. */
export const ROUTES = [
  { method: 'GET', path: '/status', access: 'public', response: 'basicStatusSchema' },
  { method: 'GET', path: '/status/details', access: 'public', response: 'statusSchema' },
  { method: 'GET', path: '/events', access: 'public', response: 'event-stream' },
  { method: 'GET', path: '/genesis', access: 'public', response: 'genesisSchema' },
  { method: 'GET', path: '/head', access: 'public', response: 'certifiedHeadSchema' },
  { method: 'GET', path: '/changes', access: 'public', response: 'setChangesSchema' },
  { method: 'GET', path: '/institutions', access: 'public', response: 'institutionsSchema' },
  { method: 'GET', path: '/openapi.json', access: 'public', response: 'openapi' },
  {
    method: 'POST',
    path: '/session/challenge',
    access: 'public',
    request: 'challengeRequestSchema',
    response: 'challengeSchema',
  },
  {
    method: 'POST',
    path: '/session',
    access: 'public',
    request: 'sessionRequestSchema',
    response: 'sessionSchema',
  },
  { method: 'DELETE', path: '/session', access: 'any-session', response: 'none' },
  { method: 'GET', path: '/session/wrapping-key', access: 'any-session', response: 'wrappingKeySchema' },
  { method: 'GET', path: '/sessions', access: 'session', response: 'sessionsSchema' },
  /** Ends all sessions of the account but the one that asks. */
  { method: 'DELETE', path: '/sessions', access: 'session', response: 'none' },
  { method: 'DELETE', path: '/sessions/:session', access: 'session', response: 'none' },
  /** Ends all sessions of a person at this node: one's own, or as an administrator of her institution. */
  { method: 'DELETE', path: '/people/:person/sessions', access: 'active', response: 'none' },
  { method: 'GET', path: '/wraps', access: 'session', response: 'wrapsSchema' },
  { method: 'POST', path: '/wraps', access: 'session', request: 'wrapRequestSchema', response: 'none' },
  /** The id fetches the sealed root, so it stands in the body: what is in a path lies in the logs of proxies. */
  {
    method: 'POST',
    path: '/wraps/removal',
    access: 'session',
    request: 'wrapRemovalRequestSchema',
    response: 'none',
  },
  /** What pages said last, for the next device of who read them. */
  { method: 'GET', path: '/views/:view', access: 'session', response: 'keptViewSchema' },
  { method: 'POST', path: '/views', access: 'active', request: 'viewRequestSchema', response: 'none' },
  /** Sealed notes between the two people of a grant. */
  { method: 'GET', path: '/advice', access: 'active', response: 'adviceThreadsSchema' },
  { method: 'POST', path: '/advice', access: 'active', request: 'adviceRequestSchema', response: 'none' },
  {
    method: 'POST',
    path: '/advice/read',
    access: 'active',
    request: 'adviceReadRequestSchema',
    response: 'adviceNotesSchema',
  },
  /** What the institution mails to a person, and where. */
  { method: 'GET', path: '/mail', access: 'active', response: 'mailSchema' },
  {
    method: 'POST',
    path: '/mail',
    access: 'active',
    request: 'mailRequestSchema',
    response: 'mailAskedSchema',
  },
  {
    method: 'POST',
    path: '/mail/confirmation',
    access: 'active',
    request: 'mailCodeSchema',
    response: 'mailAskedSchema',
  },
  { method: 'DELETE', path: '/mail', access: 'active', response: 'none' },
  {
    method: 'POST',
    path: '/unlock',
    access: 'public',
    request: 'unlockRequestSchema',
    response: 'unlockedSchema',
  },
  {
    method: 'POST',
    path: '/unlock/evaluations',
    access: 'public',
    request: 'hardeningRequestSchema',
    response: 'hardeningSchema',
  },
  {
    method: 'POST',
    path: '/unlock/recovered',
    access: 'public',
    request: 'recoveredRequestSchema',
    response: 'recoveredSchema',
  },
  /** Only `person.register` is taken without a session; everything else needs the sender's own session. */
  {
    method: 'POST',
    path: '/transactions',
    access: 'register-or-session',
    request: 'submitRequestSchema',
    response: 'submittedSchema',
  },
  {
    method: 'POST',
    path: '/state',
    access: 'any-session',
    request: 'stateRequestSchema',
    response: 'provenStateSchema',
  },
  /** Who registered where, and what was decided about whom, by pages, newest first. */
  {
    method: 'POST',
    path: '/directory',
    access: 'session',
    request: 'directoryRequestSchema',
    response: 'directorySchema',
  },
  /** The anchors of a patient's records, to search them where the keys are. */
  { method: 'POST', path: '/log', access: 'session', request: 'logRequestSchema', response: 'octet-stream' },
  /** Which tags are in that log, for who can not hold it. */
  {
    method: 'POST',
    path: '/log/tags',
    access: 'session',
    request: 'tagsRequestSchema',
    response: 'tagsFoundSchema',
  },
  /** For a device: the answer waits a while for somebody to look at its patient's record. */
  { method: 'GET', path: '/watched', access: 'session', response: 'watchedSchema' },
  { method: 'GET', path: '/ledger/:height', access: 'any-session', response: 'ledgerBlockSchema' },
  /** The block of this height and some that follow it. */
  { method: 'GET', path: '/chain/:height', access: 'session', response: 'ledgerBlocksSchema' },
  { method: 'POST', path: '/store', access: 'active', request: 'dag-cbor', response: 'storedSchema' },
  { method: 'GET', path: '/store/:cid', access: 'active', response: 'octet-stream' },
  {
    method: 'POST',
    path: '/store/read',
    access: 'active',
    request: 'storeReadRequestSchema',
    response: 'octet-stream',
  },
  {
    method: 'POST',
    path: '/receipts',
    access: 'active',
    request: 'receiptsRequestSchema',
    response: 'receiptsSchema',
  },
  {
    method: 'POST',
    path: '/conversions',
    access: 'active',
    request: 'conversionsRequestSchema',
    response: 'conversionsSchema',
  },
  /** Each answer is a signed release, see release-answer.ts: its box opens for the requester alone. */
  {
    method: 'POST',
    path: '/releases',
    access: 'active',
    request: 'releasesRequestSchema',
    response: 'conversionsSchema',
  },
  { method: 'GET', path: '/refusals', access: 'active', response: 'refusalsSchema' },
  /** The service wants an administrator of the node's institution. */
  { method: 'GET', path: '/backups', access: 'active', response: 'backupsSchema' },
  { method: 'GET', path: '/identity/key', access: 'active', response: 'identityKeySchema' },
  /** The service wants an administrator of the node's institution, or a doctor of it who asks for herself. */
  {
    method: 'POST',
    path: '/identity/evaluations',
    access: 'active',
    request: 'identitiesRequestSchema',
    response: 'identitiesSchema',
  },
] as const;
