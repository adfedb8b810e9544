/** Every bound of the ledger: what exceeds one is refused before anything is executed. LEDGER.md refers here. */
export const TRANSACTION_BYTES_MAX = 256 * 1024;
/** A transaction may name an expiry height at most this far above the block that takes it. */
export const EXPIRY_HEIGHTS_MAX = 100_000;
export const HEIGHT_MAX = 2 ** 48;
export const TIME_MS_MAX = 2 ** 48;
export const NONCE_MAX = 2 ** 48;
export const SIGNATURE_BYTES = 64;
/** Institutions of one consortium, so receipts of one anchor and shares of one grant. */
export const INSTITUTIONS_MAX = 64;
/** Share indices: one for each institution that ever belonged, none given twice. */
export const SEATS_MAX = 255;
/** A consortium that began with so many, or more, never falls below: three tolerate no fault. */
export const MEMBERS_MIN = 4;
/** A proposal to change the consortium is void after this much block time. */
export const PROPOSAL_LIFETIME_MS = 30 * 24 * 3_600_000;
/** What an applicant signs to join is good for so long at most, in block time. */
export const ADMISSION_LIFETIME_MS_MAX = 60 * 24 * 3_600_000;
/** Far more changes of the rules than a network will see. */
export const RULES_VERSION_MAX = 65_535;
/** A change may be stated for at most this many blocks ahead. */
export const PROPOSAL_AHEAD_HEIGHTS_MAX = 100_000;
/**
 * A re-sharing that not all members confirm is settled by a quorum of them this long, in block time, after its last
 * deal: whoever was dealt something false has that long to say so.
 */
export const RESHARE_WINDOW_MS = 30_000;
export const ADMINISTRATORS_MAX = 16;
/** Suspended administrators of one institution that the state lists; the oldest give way. */
export const SUSPENDED_ADMINISTRATORS_MAX = 64;
/** How long a member can object to new administrators, in block time from the proposal. */
export const APPOINTMENT_WINDOW_MS = 7 * 24 * 3_600_000;
/** The same for a new node key or address. It is shorter, because the member itself must agree and its node may be down. */
export const NODE_UPDATE_WINDOW_MS = 24 * 3_600_000;
/** Open updates of members that one institution has proposed. */
export const OPEN_UPDATES_MAX = 4;
/** Replaced node keys of one network. Each stays in the state, so that it cannot return. */
export const NODE_KEY_CHANGES_MAX = 255;
export const GENESIS_BYTES_MAX = 4 * 1024 * 1024;
export const KEYRING_ENTRIES_MAX = 32;
/** Boxes in one `keyring.start`: enough for the patient with all her doctors, covers and guardians, and 256 devices. */
export const GENERATION_BOXES_MAX = 384;
/** Earlier generations that one start links to. A chain with more breaks is repaired in several starts. */
export const BACK_LINKS_MAX = 16;
/** Supplements of one patient at a time. Every reader fetches them all. */
export const SUPPLEMENTS_MAX = 8;
export const TEAM_MEMBERS_MAX = 256;
/** Members who hold a team's key, so that one lost account loses no records. */
export const TEAM_MEMBERS_MIN = 2;
/** Boxes of one team key. A lead makes the next key when they are used up. */
export const TEAM_BOXES_MAX = 512;
/** Staff of one team whose job a lead has chosen: all its members, and as many receptionists. */
export const TEAM_STAFF_MAX = 2 * TEAM_MEMBERS_MAX;
/** Repairs of the link to one earlier team key. They cannot be verified, so a false one must not displace a true one. */
export const TEAM_LINKS_MAX = 256;
/** Grounds of one team's care period besides the one that it shows. */
export const OTHER_GROUNDS_MAX = 4;
/** Live shares of one patient that rest on a team's care, and those that one team gave. A bar revokes them in one block. */
export const TEAM_SHARES_MAX = 256;
export const SHARES_OF_TEAM_MAX = 64;
/** Merged records that are erased together with the surviving one. */
export const DUPLICATES_MAX = 16;
/** Teams that care for one patient at a time. */
export const CARE_PERIODS_MAX = 32;
/** Boxes with two locks in one transaction: enough for every team, the card's two scopes and the emergency service. */
export const LOCKED_READERS_MAX = CARE_PERIODS_MAX + 3;
/** Those of one institution, so that a copied card cannot take all the places. */
export const INSTITUTION_PERIODS_MAX = 24;
export const INSTITUTION_PERIODS_BEFORE_V5_MAX = 8;
export const BARRED_TEAMS_MAX = 64;
/** The latest uses of a patient's cards that can be found without reading her whole audit list. */
export const CARD_USES_MAX = 8;
/** How long care lasts after the last consent of the patient or her card. */
export const CARE_LIFETIME_MS_MAX = 92 * 24 * 3_600_000;
/** Boxes with two locks in one generation, and those of one reader and scope. */
export const LOCKED_BOXES_MAX = 160;
export const READER_BOXES_MAX = 4;
/** People who got one generation's secret through a team. */
export const REQUESTERS_MAX = 256;
/** Generations after which a former carer's late report is no longer taken. */
export const LATE_REPORT_GENERATIONS = 16;
/** Generations of one patient that her teams may start within `GENERATION_AGE_MS`. */
export const TEAM_STARTS_MAX = 32;
/** The age from which a discharge or a departure makes a generation stale. */
export const GENERATION_AGE_MS = 24 * 3_600_000;
/** How long the desk may write for a patient whom it has enrolled. */
export const ENROLMENT_WINDOW_MS = 3_600_000;
/** How long an act waits for its second sender. */
export const JOINT_ACT_LIFETIME_MS = 7 * 24 * 3_600_000;
export const JOINT_ACT_BYTES_MAX = 2048;
/** How long an erasure waits when the patient has no account with which to object. */
export const UNCLAIMED_ERASURE_WINDOW_MS = 30 * 24 * 3_600_000;
export const ANCHOR_RECORDS_MAX = 64;
export const RECORD_TAGS_MAX = 64;
/** Provisional records of one lane, which one anchor has to name when it replaces them: 50 bytes each. */
export const PROVISIONAL_RECORDS_MAX = 1024;
/** A grant may run at most five years; a longer need is a new decision. */
export const GRANT_LIFETIME_MS_MAX = 5 * 366 * 24 * 3_600_000;
/** Running grants of one patient that have not ended. Whoever starts a generation extends each of them. */
export const RUNNING_GRANTS_MAX = 64;
/** Grants of 64 compartments each that a running grant may take for one generation. */
export const GRANT_PARTS_MAX = 32;
/** Extensions that every running grant may have. Its revocation rewrites them all in one block. */
export const GRANT_EXTENSIONS_MAX = 512;
/** From version 5, a grant gets further extensions while the patient's running grants have fewer than this together. */
export const PATIENT_EXTENSIONS_MAX = 8192;
export const ACCESS_ITEMS_MAX = 64;
export const KEY_REQUEST_ITEMS_MAX = 64;
/** Nodes answer a key request for this long, in block time. */
export const KEY_REQUEST_LIFETIME_MS = 10 * 60_000;
export const REPORT_RECORDS_MAX = 64;
export const ACKNOWLEDGE_RECORDS_MAX = 64;
/** Open notices of one patient. Further urgent records share the last place, so a writer cannot grow the state. */
export const NOTICES_MAX = 16;
export const MAILED_DOCTORS_MAX = 64;
/** Devices of one patient that are given her limits. */
export const LIMIT_BOXES_MAX = 256;
export const SILENCE_HOURS_MAX = 31 * 24;
export const CUSTODIANS_MAX = 32;
/** Writers of one patient: as many as fit into one state value, so that a client cannot miss part of the list. */
export const WRITERS_MAX = 15_000;
export const WRITERS_BEFORE_V5_MAX = 4096;
/** Before care teams, which bring dozens of writers with each stay. */
export const EARLIER_WRITERS_MAX = 1024;
/** Writers that a chart's head names. A client that is further behind counts every lane. */
export const RECENT_WRITERS_MAX = 32;
/** Buckets of a doctor's or a team's change list, and patients in each. A write rewrites one bucket, and a client reads few. */
export const CHANGE_BUCKETS = 64;
export const CHANGED_PATIENTS_MAX = 128;
export const ERASE_RECORDS_MAX = 64;
/** Tags of one identity: names with birthday, and a number for life, each with two witnesses. */
export const IDENTIFIERS_MAX = 4;
/** A superseded writer kit is taken for this many blocks more. */
export const KIT_GRACE_HEIGHTS = 256;
/** How often one person may change keys; each change stays readable. */
export const KEY_CHANGES_MAX = 64;
/** A recovery can be finished this long after its start, in block time. */
export const RECOVERY_WINDOW_MS = 7 * 24 * 3_600_000;
/** A patient is received by another institution this long after she asked, unless hers belongs no more. */
export const MOVE_WINDOW_MS = 3 * 24 * 3_600_000;
export const COVER_DOCTORS_MAX = 16;
/** Doctors who cover for one patient at a time. */
export const COVERS_MAX = 32;
export const COVER_LIFETIME_MS_MAX = 92 * 24 * 3_600_000;
/** Guardians of one patient, past ones included. */
export const GUARDIANS_MAX = 16;
/** A guardianship is decided anew at least every two years, so that its end tells no birthday. */
export const GUARDIANSHIP_LIFETIME_MS_MAX = 2 * 366 * 24 * 3_600_000;
/** How long a guardianship that nobody accepted, or a requested erasure, waits for objections, in block time. */
export const OBJECTION_WINDOW_MS = 7 * 24 * 3_600_000;
/** An erasure request lapses this long after it was made. */
export const ERASURE_REQUEST_LIFETIME_MS = 37 * 24 * 3_600_000;
/** Open erasure requests for one patient. */
export const ERASURE_REQUESTS_MAX = 16;
/** How long a doctor whom administrators took off a patient's care can still object on her behalf. */
export const DISMISSED_STANDING_MS = 92 * 24 * 3_600_000;
/** An emergency request that was not countersigned within this time is void. */
export const COUNTERSIGN_WINDOW_MS = 3_600_000;
/** Reviews of one emergency, those of institutions and those of the patient's side. */
export const REVIEWS_MAX = 24;
/** Of these, places that institutions leave to the patient and her guardians. */
export const REVIEWS_OF_PATIENT = 8;
/** Waiting or open emergencies of one patient that a renewal of her deposit takes into account. */
export const RUNNING_EMERGENCIES_MAX = 32;
export const EMERGENCY_LIFETIME_MS_MAX = 72 * 3_600_000;
/** Two signed votes as the protocol writes them. */
export const EVIDENCE_BYTES_MAX = 1024;
/** A proxy's signed answer to the largest access request. */
export const PROXY_PAYLOAD_BYTES_MAX = 16 * 1024;
/** One item of evidence in a block: as `EVIDENCE_BYTES_MAX` of block.ts. */
export const BLOCK_EVIDENCE_BYTES_MAX = 17 * 1024;
/** Largest state value: a grant for 64 institutions with the most rekeys. */
export const STATE_VALUE_BYTES_MAX = 512 * 1024;
/** Keys of one proof and bytes of one proof that a client will read. */
export const PROOF_KEYS_MAX = 4096;
export const PROOF_BYTES_MAX = 8 * 1024 * 1024;
