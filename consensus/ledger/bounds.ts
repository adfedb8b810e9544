import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';

/** The ledger's limits. A transaction that exceeds one is refused and changes nothing. */
export const TRANSACTION_BYTES_MAX = 256 * 1024;
/** A transaction's expiry height may be at most this far above the block that includes it. */
export const EXPIRY_HEIGHTS_MAX = 100_000;
export const HEIGHT_MAX = 2 ** 48;
export const TIME_MS_MAX = 2 ** 48;
export const NONCE_MAX = 2 ** 48;
export const SIGNATURE_BYTES = 64;
/** Maximum number of member institutions, and therefore of receipts in an anchor and of shares in a grant. */
export const INSTITUTIONS_MAX = 64;
/** Maximum share index. Every institution that ever joins gets a new one. */
export const SEATS_MAX = 255;
/**
 * A consortium that started with at least this many members never drops below it, because three members
 * tolerate no faults.
 */
export const MEMBERS_MIN = 4;
/** A proposal to change the consortium is void after this much block time. */
export const PROPOSAL_LIFETIME_MS = 30 * DAY_MS;
/** How long an applicant's signed request to join can stay valid, in block time. */
export const ADMISSION_LIFETIME_MS_MAX = 60 * DAY_MS;
/** Maximum rules version, far higher than any network will reach. */
export const RULES_VERSION_MAX = 65_535;
/** How many blocks ahead a proposal may schedule its change. */
export const PROPOSAL_AHEAD_HEIGHTS_MAX = 100_000;
/**
 * If not all members confirm a re-sharing, a quorum can settle it this long (in block time) after its last deal. The
 * delay gives a member that was dealt a bad share time to object.
 */
export const RESHARE_WINDOW_MS = 30_000;
export const ADMINISTRATORS_MAX = 16;
/**
 * Maximum number of suspended administrators that the state lists for one institution. The oldest are dropped first.
 */
export const SUSPENDED_ADMINISTRATORS_MAX = 64;
/** How long a member can object to new administrators, in block time from the proposal. */
export const APPOINTMENT_WINDOW_MS = 7 * DAY_MS;
/**
 * How long a member can object to a new node key or address. This is shorter than for administrators, because the
 * member itself must agree and its node may be down.
 */
export const NODE_UPDATE_WINDOW_MS = DAY_MS;
/** Maximum number of open member updates that one institution may have proposed. */
export const OPEN_UPDATES_MAX = 4;
/** Maximum number of replaced node keys in a network. Each stays in the state, so that it cannot be used again. */
export const NODE_KEY_CHANGES_MAX = 255;
export const GENESIS_BYTES_MAX = 4 * 1024 * 1024;
export const KEYRING_ENTRIES_MAX = 32;
/**
 * Maximum boxes in one `keyring.start`: enough for the patient, all doctors, covers and guardians, and 256
 * devices.
 */
export const GENERATION_BOXES_MAX = 384;
/**
 * Maximum number of earlier generations that one `keyring.start` links to. Further broken links are repaired
 * by later starts.
 */
export const BACK_LINKS_MAX = 16;
/** Maximum number of supplements that a patient has at a time. Every reader fetches all of them. */
export const SUPPLEMENTS_MAX = 8;
export const TEAM_MEMBERS_MAX = 256;
/** Minimum number of members who hold a team's key, so that losing one account loses no records. */
export const TEAM_MEMBERS_MIN = 2;
/** Maximum number of boxes for one team key. When they are used up, a lead creates the next key. */
export const TEAM_BOXES_MAX = 512;
/** Maximum number of staff with an assigned job in one team: all its members, and as many receptionists. */
export const TEAM_STAFF_MAX = 2 * TEAM_MEMBERS_MAX;
/**
 * Maximum number of repair links to one earlier team key. Links cannot be verified, so a new link must not
 * evict an old one.
 */
export const TEAM_LINKS_MAX = 256;
/** Maximum number of fallback grounds for a team's care period, besides the current one. */
export const OTHER_GROUNDS_MAX = 4;
/**
 * Maximum number of a patient's live shares that depend on teams, in total and per team. Barring a team
 * revokes them in one block.
 */
export const TEAM_SHARES_MAX = 256;
export const SHARES_OF_TEAM_MAX = 64;
/** Maximum number of merged records that are erased together with the surviving one. */
export const DUPLICATES_MAX = 16;
/** Maximum number of teams that care for one patient at a time. */
export const CARE_PERIODS_MAX = 32;
/**
 * Maximum boxes with two locks in one transaction: enough for every team, the card's two scopes and the
 * emergency service.
 */
export const LOCKED_READERS_MAX = CARE_PERIODS_MAX + 3;
/** Maximum number of a patient's care periods at one institution, so that a copied card cannot fill the whole list. */
export const INSTITUTION_PERIODS_MAX = 24;
export const INSTITUTION_PERIODS_BEFORE_V5_MAX = 8;
export const BARRED_TEAMS_MAX = 64;
/** Number of a patient's most recent card uses that can be found without reading the whole audit list. */
export const CARD_USES_MAX = 8;
/** How long care lasts after the last consent, given by the patient or with the patient's card. */
export const CARE_LIFETIME_MS_MAX = 92 * DAY_MS;
/** Maximum number of boxes with two locks in one generation, in total and per reader and scope. */
export const LOCKED_BOXES_MAX = 160;
export const READER_BOXES_MAX = 4;
/** Maximum number of people who are recorded as having obtained one generation's secret through a team. */
export const REQUESTERS_MAX = 256;
/** Number of generations after which a former carer's late report is refused. */
export const LATE_REPORT_GENERATIONS = 16;
/** Maximum number of generations that a patient's teams may start within `GENERATION_AGE_MS`. */
export const TEAM_STARTS_MAX = 32;
/** The minimum age of a key generation at which a discharge or a departure from a team requires a new one. */
export const GENERATION_AGE_MS = DAY_MS;
/** How long the front desk may write to the record of a patient whom it has just enrolled. */
export const ENROLMENT_WINDOW_MS = HOUR_MS;
/** How long a joint act waits for its second sender. */
export const JOINT_ACT_LIFETIME_MS = 7 * DAY_MS;
export const JOINT_ACT_BYTES_MAX = 2048;
/** How long an erasure waits when the patient has no account with which to object. */
export const UNCLAIMED_ERASURE_WINDOW_MS = 30 * DAY_MS;
export const ANCHOR_RECORDS_MAX = 64;
export const RECORD_TAGS_MAX = 64;
/**
 * Maximum number of provisional records in one lane. The anchor that replaces them must name each, at 50 bytes apiece.
 */
export const PROVISIONAL_RECORDS_MAX = 1024;
/** A grant lasts at most five years. Longer access needs a new grant. */
export const GRANT_LIFETIME_MS_MAX = 5 * 366 * DAY_MS;
/** Maximum number of a patient's live running grants. Whoever starts a generation must extend all of them. */
export const RUNNING_GRANTS_MAX = 64;
/** Maximum number of grants, of 64 compartments each, that a running grant may use for one generation. */
export const GRANT_PARTS_MAX = 32;
/** Number of extensions that every running grant is allowed. A revocation rewrites all of them in one block. */
export const GRANT_EXTENSIONS_MAX = 512;
/**
 * From version 5, a grant gets further extensions while the patient's running grants have fewer than this in
 * total.
 */
export const PATIENT_EXTENSIONS_MAX = 8192;
export const ACCESS_ITEMS_MAX = 64;
export const KEY_REQUEST_ITEMS_MAX = 64;
/** Nodes answer a key request for this long, in block time. */
export const KEY_REQUEST_LIFETIME_MS = 10 * MINUTE_MS;
export const REPORT_RECORDS_MAX = 64;
export const ACKNOWLEDGE_RECORDS_MAX = 64;
/**
 * Maximum number of a patient's open notices. Further urgent records reuse the last slot, so a writer cannot grow the
 * state.
 */
export const NOTICES_MAX = 16;
export const MAILED_DOCTORS_MAX = 64;
/** Maximum number of devices that receive a patient's alert limits. */
export const LIMIT_BOXES_MAX = 256;
export const SILENCE_HOURS_MAX = 31 * 24;
export const CUSTODIANS_MAX = 32;
/**
 * Maximum number of writers for one patient. The list fits into one state value, so a client cannot miss part of it.
 */
export const WRITERS_MAX = 15_000;
export const WRITERS_BEFORE_V5_MAX = 4096;
/** The limit on writers before version 4. Care teams needed more, because each stay adds dozens of writers. */
export const EARLIER_WRITERS_MAX = 1024;
/** Number of recent writers that a chart head lists. A client that is further behind must check every lane. */
export const RECENT_WRITERS_MAX = 32;
/**
 * Number of buckets in a doctor's or team's change list, and of patients in each. A write rewrites only one bucket, and
 * a client reads only a few.
 */
export const CHANGE_BUCKETS = 64;
export const CHANGED_PATIENTS_MAX = 128;
export const ERASE_RECORDS_MAX = 64;
export const WITHHOLD_RECORDS_MAX = 256;
/** Each new mark rewrites the last page of its log, and a reader needs one proof for each page. */
export const MARKS_PER_PAGE = 64;
/** Maximum number of identity tags: name with date of birth, and a lifelong identifier, each with two witnesses. */
export const IDENTIFIERS_MAX = 4;
/** Maximum number of further identity tags of one patient. A full list refuses more, so that nobody can push a name out. */
export const ALIASES_MAX = 36;
/** Maximum number of patients who share one further tag. */
export const ALIAS_HOLDERS_MAX = 8;
/** Number of a patient's newest notes about her details that the state links. */
export const DETAIL_NOTES_MAX = 8;
/** Number of blocks for which a superseded writer kit is still accepted. */
export const KIT_GRACE_HEIGHTS = 256;
/** Maximum number of key changes for one person. All former keys stay in the state. */
export const KEY_CHANGES_MAX = 64;
/** A recovery can be finished this long after its start, in block time. */
export const RECOVERY_WINDOW_MS = 7 * DAY_MS;
/**
 * Waiting period before the new institution can receive a moving patient. It is skipped if the old
 * institution has left the network.
 */
export const MOVE_WINDOW_MS = 3 * DAY_MS;
/** Maximum number of open requests to move that one guardian has made. */
export const WARD_MOVES_MAX = 256;
export const COVER_DOCTORS_MAX = 16;
/** Maximum number of covers for one patient at a time. */
export const COVERS_MAX = 32;
export const COVER_LIFETIME_MS_MAX = 92 * DAY_MS;
/** Maximum number of guardians for one patient, including past ones. */
export const GUARDIANS_MAX = 16;
/** A guardianship must be renewed at least every two years, so that its end date does not reveal a birthday. */
export const GUARDIANSHIP_LIFETIME_MS_MAX = 2 * 366 * DAY_MS;
/**
 * The objection period, in block time, for a guardianship that nobody has accepted and for a requested
 * erasure.
 */
export const OBJECTION_WINDOW_MS = 7 * DAY_MS;
/** An erasure request lapses this long after it was made. */
export const ERASURE_REQUEST_LIFETIME_MS = 37 * DAY_MS;
/** Maximum number of open erasure requests for one patient. */
export const ERASURE_REQUESTS_MAX = 16;
/**
 * How long a doctor whom administrators removed from a patient's care can still object on the patient's
 * behalf.
 */
export const DISMISSED_STANDING_MS = 92 * DAY_MS;
/** An emergency request that was not countersigned within this time is void. */
export const COUNTERSIGN_WINDOW_MS = HOUR_MS;
/** Maximum number of reviews of one emergency, including those by institutions, the patient and guardians. */
export const REVIEWS_MAX = 24;
/** Number of an emergency's reviews that are reserved for the patient and guardians. */
export const REVIEWS_OF_PATIENT = 8;
/** Maximum number of waiting or open emergencies that are tracked for the renewal of a patient's deposit. */
export const RUNNING_EMERGENCIES_MAX = 32;
export const EMERGENCY_LIFETIME_MS_MAX = 72 * HOUR_MS;
/** Maximum size of two encoded, signed votes. */
export const EVIDENCE_BYTES_MAX = 1024;
/** Maximum size of a proxy's signed answer to the largest access request. */
export const PROXY_PAYLOAD_BYTES_MAX = 16 * 1024;
/** Maximum size of one evidence item in a block. It equals `EVIDENCE_BYTES_MAX` in block.ts. */
export const BLOCK_EVIDENCE_BYTES_MAX = 17 * 1024;
/** Maximum size of a state value. The largest is a grant for 64 institutions with the most rekeys. */
export const STATE_VALUE_BYTES_MAX = 512 * 1024;
/** Maximum number of keys, and of bytes, that a client accepts in one proof. */
export const PROOF_KEYS_MAX = 4096;
export const PROOF_BYTES_MAX = 8 * 1024 * 1024;
