/**
 * The reference model: who must be able to read what, as the manual promises. It imports no product code and
 * does not model generations or boxes. It is plain data, so a script can be drawn and checked without a
 * network.
 *
 * Time is counted in whole days. A lifetime's blocks add up to less than a day, so anything that ends on day
 * n is over at every step of day n.
 */
import { CAST, PEOPLE } from './cast.ts';
import { SUMMARY_KINDS, type EntryKind } from './entries.ts';
import { Exposure } from './exposure.ts';

export const OLDEST_RULES = 3;
export const NEWEST_RULES = 8;
export const CARE_DAYS = 92;
export const ERASURE_WAIT_DAYS = 7;

export type Scope = 'full' | 'summary';

export interface Entry {
  /** The entry's position among all entries ever written, including those lost in a restart. */
  readonly number: number;
  readonly kind: EntryKind;
  readonly token: string;
  readonly day: number;
  /** The version of the rules under which it was written. */
  readonly rules: number;
  readonly writer: string | undefined;
  /** The author, if different from `writer`. */
  author?: string;
  /**
   * For a correction by the patient or a guardian: the number of the clinician's entry that it is attached
   * to.
   */
  corrects?: number;
  /** For a medicine that was changed: the number of its newest version, and its state. */
  versionNumber?: number;
  dose?: string;
  isStopped?: boolean;
  isGone?: boolean;
  isAcknowledged?: boolean;
  /** The patient's request to erase it, which covers the versions up to `versionNumber`. */
  request?: { day: number; versionNumber: number | undefined } | undefined;
  /** Who keeps the entry out of shares. */
  withheldBy?: 'family' | 'doctor' | undefined;
}

/** A doctor in charge, a covering doctor or a guardian. */
export interface Appointment {
  readonly role: 'doctor' | 'cover' | 'guardian';
  until: number;
  hasKeys: boolean;
  /**
   * The person who appointed this covering doctor. The cover lasts only while that person still has the right
   * to appoint one.
   */
  readonly namedBy?: string;
  /** The step at which this cover was named. */
  readonly step?: number;
  /** The cover had lapsed, and a client or the ledger has ended it, so it does not return with that person. */
  hasEnded?: true;
}

export type Job = 'clinician' | 'program' | 'receptionist';

export interface Team {
  readonly leads: Set<string>;
  readonly members: Map<string, Job>;
  /** Members who may lack the team's newest key, because it was made while they were suspended. */
  readonly behind: Set<string>;
  /** The step at which each member joined. */
  readonly since: Map<string, number>;
}

/** One legal basis for a team's care of the patient. The home team's period has no end. */
export interface Period {
  readonly team: string;
  readonly scope: Scope;
  readonly until: number;
  /** The step at which consent was given. It breaks ties between periods that end on the same day. */
  readonly consentStep: number;
  /** The teams whose referrals led to this period. */
  readonly via: readonly string[];
}

export interface Share {
  readonly by: string;
  readonly until: number;
  /** The last day that the share covers. Entries from later months are outside the share. */
  readonly lastDay: number;
  /** The teams whose barring would end the share. */
  readonly via: readonly string[];
  /**
   * The share must cover all entries up to this number. It may miss later entries if it reports itself as
   * incomplete.
   */
  promised: number;
  mayTreat?: boolean;
  isRevoked?: boolean;
  /**
   * Set when the delegate has changed keys since receiving the share, which must then be given again
   * (ACCOUNT.md).
   */
  isForFormerKeys?: boolean;
  /** Before rules version 6, a share cannot vouch for the allergies if an unread letter stays outside it. */
  omitsLetter?: boolean;
}

export class Model {
  rules: number;
  day = 0;
  step = 0;
  /** The first step under rules version 8. */
  stepOfVersion8: number;
  entriesWritten = 0;
  /**
   * The stage of the network's membership: only the founders, after a fifth institution has joined, or after
   * one has left.
   */
  consortium: 'founders' | 'joined' | 'left' = 'founders';
  /** The state that a restart will restore, and the one later revocation that a device will resend. */
  backup: { model: Model; revocation?: string } | undefined;

  readonly registered = new Set<string>();
  readonly suspended = new Set<string>();
  readonly teams = new Map<string, Team>();
  /** The teams that are their own archive, with the texts that each must keep. */
  readonly archives = new Map<string, string[]>();
  /** Those who were added to a team under version 8 and have not accepted it, as `team/name`. */
  readonly invited = new Set<string>();

  patient: 'unknown' | 'card-only' | 'account' | 'erased' = 'unknown';
  patientHasKeys = false;
  enrolledBy: string | undefined;
  hasCard = false;
  hasRecoveryDeposit = false;
  /** The patient's institution, and how often it has changed. */
  home = 0;
  moves = 0;
  isClosed = false;
  readonly entries: Entry[] = [];
  /** The names of the patient's duplicates. */
  readonly duplicates: string[] = [];
  /** The newest duplicate, with the tokens of its uncopied entries. `isLinked`: the ledger names it as the survivor's. */
  merge:
    | { stage: 'open' | 'closed' | 'merged'; uncopied: string[]; wardUntil: number; isLinked?: boolean }
    | undefined;
  readonly appointments = new Map<string, Appointment>();
  readonly everAppointed = new Set<string>();
  periods: Period[] = [];
  /**
   * The team that enrolled the patient for a stay that has ended. It keeps a key box, but has no right to
   * open it.
   */
  dormantTeam: string | undefined;
  /** Whether that team has cared for her ever since the enrolment. */
  isInFirstStay = false;
  readonly barred = new Set<string>();
  /** The newest share of each delegate. */
  readonly shares = new Map<string, Share>();
  emergencyAccess: 'off' | 'deposit' | 'box' = 'off';
  emergency: { doctor: string; until: number } | undefined;
  wearableUntil = 0;
  isMessageWaiting = false;

  /**
   * People who may lack some of the patient's keys until a key holder next acts. Their results must not be
   * falsely marked complete.
   */
  readonly behind = new Set<string>();
  /**
   * Whether the emergency summary may be outdated, as it can be after an interruption or a write by somebody
   * who cannot update it. See `emergencies.summaryStatus`.
   */
  summaryMayLag = false;
  /**
   * Whether running shares may be incomplete, as they can be after an interruption until the next writer
   * extends them. See "Running shares" in SDK.md.
   */
  sharesMayLag = false;
  exposure = new Exposure();

  constructor(rules: number) {
    this.rules = rules;
    this.stepOfVersion8 = rules >= 8 ? 0 : Infinity;
  }

  clone(): Model {
    const { backup, exposure, ...data } = this;
    return Object.assign(new Model(this.rules), structuredClone(data), {
      backup: backup && { ...backup },
      exposure: exposure.clone(),
    });
  }

  // People

  isActive(name: string): boolean {
    return !this.suspended.has(name) && (name !== 'pat' || this.patient === 'account');
  }

  /** A person's appointed role, regardless of suspension or keys. */
  roleOf(name: string): Appointment['role'] | undefined {
    const appointment = this.appointments.get(name);
    if (!appointment || appointment.until <= this.day || appointment.hasEnded) return undefined;
    const { role, namedBy } = appointment;
    return namedBy === undefined || this.#backsCover(namedBy, appointment) ? role : undefined;
  }

  /** What the client of `by` does before it accepts a doctor or a guardian. A suspension only pauses cover. */
  endLapsedCovers(by: string): void {
    const isPatientAbsent = !this.patientHasKeys || this.suspended.has('pat');
    if (this.isHerSide(by) || (this.rules >= 5 && isPatientAbsent)) this.#endLapsedCovers();
  }

  #endLapsedCovers(): void {
    const isInCharge = (name: string, cover: Appointment): boolean =>
      name === 'pat' ||
      (this.appointments.get(name)?.role !== 'cover' && this.roleOf(name) !== undefined) ||
      this.#backsAsHomeDoctor(name, cover);
    for (const one of this.appointments.values())
      if (one.namedBy !== undefined && !isInCharge(one.namedBy, one)) one.hasEnded = true;
  }

  /** From version 8, a doctor who joins a team backs no cover from before she joined. */
  #backsAsHomeDoctor(name: string, { step = 0 }: Appointment): boolean {
    return [...this.teams].some(([team, { since }]) => {
      const joined = since.get(name) ?? Infinity;
      const isMember = this.#isHome(this.periodOf(team)) && this.cliniciansOf(team).includes(name);
      return isMember && (joined <= step || joined < this.stepOfVersion8);
    });
  }

  #backsCover(name: string, cover: Appointment): boolean {
    if (name === 'pat') return this.isActive(name) || this.rules >= 5;
    const isHomeDoctor = this.rules >= 5 && this.isHomeDoctor(name) && this.#backsAsHomeDoctor(name, cover);
    const role = this.appointments.get(name)?.role === 'cover' ? undefined : this.roleOf(name);
    return isHomeDoctor || (this.isActive(name) && role !== undefined);
  }

  /** Whether this is the patient or an appointee who is active and has the keys. */
  isKeyHolder(name: string): boolean {
    if (!this.isActive(name)) return false;
    if (name === 'pat') return this.patientHasKeys;
    return this.roleOf(name) !== undefined && this.appointments.get(name)!.hasKeys;
  }

  /** Whether this is the patient or her guardian, and currently able to decide. */
  isHerSide(name: string): boolean {
    return this.isKeyHolder(name) && (name === 'pat' || this.roleOf(name) === 'guardian');
  }

  /**
   * Whether this person is in the patient's home team. If she has none, the team that enrolled her for a stay
   * counts as her home team while it cares for her.
   */
  isInHomeTeam(name: string): boolean {
    return this.periodsOf(name).some((period) => this.#isHome(period));
  }

  #isHome(period: Period | undefined): boolean {
    if (period === undefined) return false;
    return period.until === Infinity || (period.team === this.dormantTeam && period.scope === 'full');
  }

  isHomeDoctor(name: string): boolean {
    return isDoctor(name) && this.isInHomeTeam(name);
  }

  get homeTeam(): string | undefined {
    return this.periods.find(({ until }) => until === Infinity)?.team;
  }

  /** Whether this is a doctor in charge or a doctor of the home team. */
  isHerDoctor(name: string): boolean {
    return (this.roleOf(name) === 'doctor' && this.isKeyHolder(name)) || this.isHomeDoctor(name);
  }

  // Teams

  jobOf(name: string, team: string): Job | undefined {
    return this.isActive(name) ? this.teams.get(team)?.members.get(name) : undefined;
  }

  /** The members who hold a team's key: all but receptionists. */
  /** A team takes a patient only while two members have its newest key. */
  hasTwoKeyHolders(team: string): boolean {
    return this.cliniciansOf(team).filter((name) => !this.teams.get(team)!.behind.has(name)).length >= 2;
  }

  cliniciansOf(team: string): string[] {
    const members = [...(this.teams.get(team)?.members ?? [])];
    return members.filter(([, job]) => job !== 'receptionist').map(([name]) => name);
  }

  /**
   * Returns a team's effective care period: the one with the widest scope, and among those the longest. The
   * team's other periods end with it.
   */
  periodOf(team: string): Period | undefined {
    const [period] = this.periods
      .filter((one) => one.team === team)
      .toSorted(
        (a, b) => a.scope.localeCompare(b.scope) || b.until - a.until || b.consentStep - a.consentStep,
      );
    return period && period.until > this.day ? period : undefined;
  }

  /**
   * The teams whose barring would end the access that this person grants. Empty if the person has independent
   * access.
   */
  teamsBehind(name: string): string[] {
    const namedBy = this.roleOf(name) === 'cover' ? this.appointments.get(name)!.namedBy! : name;
    if (
      this.isKeyHolder(name) &&
      (namedBy === 'pat' || ['doctor', 'guardian'].includes(this.roleOf(namedBy)!))
    )
      return [];
    const periods = [name, namedBy]
      .flatMap((one) => this.periodsOf(one))
      .filter(({ scope }) => scope === 'full');
    return periods.flatMap(({ team, via }) => [team, ...via]);
  }

  /** Returns the care periods that give this person access to the patient. */
  periodsOf(name: string): Period[] {
    return [...this.teams.keys()]
      .filter((team) => ![undefined, 'receptionist'].includes(this.jobOf(name, team)))
      .flatMap((team) => this.periodOf(team) ?? []);
  }

  // Reading

  get isLiving(): boolean {
    return this.patient === 'card-only' || this.patient === 'account';
  }

  get isMerging(): boolean {
    return (
      this.merge?.stage === 'closed' || (this.merge?.stage === 'merged' && this.merge.uncopied.length > 0)
    );
  }

  get currentEntries(): Entry[] {
    return this.entries.filter(({ isGone }) => !isGone);
  }

  get emergencyDoctor(): string | undefined {
    return this.emergency && this.emergency.until > this.day ? this.emergency.doctor : undefined;
  }

  scopeOf(name: string): Scope | undefined {
    if (!this.isLiving || !this.isActive(name)) return undefined;
    const periods = this.periodsOf(name);
    if (this.isKeyHolder(name) || periods.some(({ scope }) => scope === 'full')) return 'full';
    const isInEmergency = this.emergencyDoctor === name && this.emergencyAccess === 'box';
    return periods.length > 0 || isInEmergency ? 'summary' : undefined;
  }

  readsAll(name: string): boolean {
    return this.scopeOf(name) === 'full';
  }

  entriesWithin(scope: Scope): Entry[] {
    return this.currentEntries.filter(({ kind }) => scope === 'full' || SUMMARY_KINDS.includes(kind));
  }

  isBehind(name: string): boolean {
    return this.behind.has(name) || [...this.teams.values()].some(({ behind }) => behind.has(name));
  }

  runningShareOf(delegate: string): Share | undefined {
    const share = this.shares.get(delegate);
    return share && this.isLiving && !share.isRevoked && share.until > this.day ? share : undefined;
  }

  /** Whether a share lets this person write now. */
  treats(name: string): boolean {
    const share = this.runningShareOf(name);
    if (!share?.mayTreat || share.isForFormerKeys || this.isClosed || !this.isActive(name)) return false;
    return share.by === 'pat' || this.readsAll(share.by);
  }

  /** Whether the patient's open items belong on this clinician's worklist. */
  isCarer(name: string): boolean {
    const isInTeam = this.periodsOf(name).some(
      ({ team, scope }) => scope === 'full' && this.jobOf(name, team) === 'clinician',
    );
    return this.isLiving && (isInTeam || (isDoctor(name) && this.isKeyHolder(name)));
  }

  answersMessages(name: string): boolean {
    return isDoctor(name) && (this.isKeyHolder(name) || this.isHomeDoctor(name));
  }

  /**
   * Whether, for every team and for the record, at least one person still holds all the keys. Honest users
   * keep this true.
   */
  get isViable(): boolean {
    const isKept = ([team, { leads, behind }]: [string, Team]): boolean =>
      leads.size > 0 && this.cliniciansOf(team).some((name) => this.isActive(name) && !behind.has(name));
    const holds = (name: string): boolean =>
      !this.isBehind(name) && (this.readsAll(name) || (name === 'pat' && this.patientHasKeys));
    return (
      [...this.teams].every(isKept) &&
      (!this.isLiving || PEOPLE.some(holds) || this.dormantTeam !== undefined)
    );
  }

  // State changes shared by several acts

  /** The token of the next entry. */
  nextToken(kind: EntryKind): string {
    return `zq${kind}${this.entriesWritten + 1}`;
  }

  /**
   * @param writer undefined for a wearable or a treating colleague
   * @param copier whose archives must keep it; null for a merge's copy
   */
  addEntry(kind: EntryKind, writer?: string, copier: string | null | undefined = writer): void {
    if (writer !== undefined && this.readsAll(writer)) this.keysRenewedBy(writer);
    this.entries.push({
      token: this.nextToken(kind),
      number: ++this.entriesWritten,
      kind,
      day: this.day,
      rules: this.rules,
      writer,
    });
    if (copier) this.archive(copier, this.entries.at(-1)!.token, SUMMARY_KINDS.includes(kind));
    if (writer !== undefined) this.summaryMayLag = !this.readsAll(writer) || this.isBehind(writer);
  }

  /** Notes a text that the writer's archives must keep. */
  archive(writer: string, text: string, isInSummary = true): void {
    for (const team of this.keepersOf(writer)) {
      const canOpen = isInSummary || this.periodOf(team)?.scope === 'full';
      if (canOpen || !this.invited.has(`${team}/${writer}`)) this.archives.get(team)!.push(text);
    }
  }

  /**
   * The archives that get what this person writes for the patient now ("Who gets a copy" in ARCHIVE.md).
   * @param named a later model, which says which teams have an archive, and whether she has accepted one or it can open the entry
   */
  keepersOf(writer: string, named: Model = this): string[] {
    const own = [...this.teams]
      .filter(([, { members }]) => members.has(writer))
      .toSorted(([, a], [, b]) => a.since.get(writer)! - b.since.get(writer)!)
      .map(([team]) => team);
    const archived = own.filter((team) => named.archives.has(team));
    const isAccepted = (team: string): boolean =>
      [this, named].some((one) => !one.invited.has(`${team}/${writer}`));
    if (!own.some((team) => this.periodOf(team)))
      return archived.filter((team) => isAccepted(team) || named.periodOf(team)).slice(0, 1);
    const inFull = archived.filter((team) => this.periodOf(team)?.scope === 'full');
    return inFull.length > 0 ? inFull : archived.filter((team) => this.periodOf(team));
  }

  /**
   * Records that somebody with the full scope has checked the keys, as every client does before it writes.
   */
  keysRenewedBy(name: string): void {
    // After a suspension or a bar, the keys change before the next custodian with the full scope writes
    // (docs/security/CARE.md).
    for (const other of this.suspended) this.exposure.hasten(other, this.day);
    this.exposure.renew(this.day, this.entriesWritten);
    if (this.isBehind(name)) return;
    for (const other of this.behind) if (this.scopeOf(other)) this.behind.delete(other);
    this.sharesMayLag = false;
  }

  /**
   * Records that a member has signed in or changed the team. A lead then renews the team key, and from
   * version 5 any holder passes it on.
   */
  teamKeyCheckedBy(member: string, team: string): void {
    const { leads, behind } = this.teams.get(team)!;
    const isHolder = this.cliniciansOf(team).includes(member) && !behind.has(member);
    if (isHolder && (leads.has(member) || this.rules >= 5))
      for (const name of behind) if (this.isActive(name)) behind.delete(name);
    this.teamKeyRenewedBy(member, team);
  }

  /** A lead's new team key leaves out the suspended members: "A team member has no such box" (docs/security/CARE.md). */
  teamKeyRenewedBy(member: string, team: string): void {
    const { leads, behind } = this.teams.get(team)!;
    if (!leads.has(member)) return;
    for (const name of this.cliniciansOf(team)) if (!this.isActive(name)) behind.add(name);
  }

  personalKeysChanged(name: string): void {
    this.exposure.changeKeys(name, this.day);
    if (name === 'pat') this.hasRecoveryDeposit = false;
    const share = this.shares.get(name);
    if (share) share.isForFormerKeys = true;
  }

  /** Applies the side effects of a step in which these people took part. */
  settle(before: Model, participants: readonly string[]): void {
    this.step += 1;
    this.periods = this.periods.filter(({ team, until }) => until > this.day && this.periodOf(team));
    this.isInFirstStay &&= this.dormantTeam !== undefined && this.periodOf(this.dormantTeam) !== undefined;
    if (this.rules >= 8) this.#endLapsedCovers();
    const isGapPassedOn = participants.some((name) => before.isBehind(name));
    for (const name of this.appointments.keys()) this.everAppointed.add(name);
    // A client that lacks earlier keys may be unable to extend a share. See "Running shares" in SDK.md.
    if (isGapPassedOn) this.sharesMayLag = true;
    const isWrittenOn = PEOPLE.some((name) => this.readsAll(name));
    for (const name of PEOPLE) {
      const [was, is] = [before.scopeOf(name), this.scopeOf(name)];
      const isAppointed = name === 'pat' || (this.appointments.get(name)?.until ?? 0) > this.day;
      // From version 5 on, a suspended reader gets boxes that open once she is reinstated.
      const isShutOut = this.suspended.has(name) && this.rules < 5;
      const isPaused = isAppointed && (isShutOut || (name !== 'pat' && !this.roleOf(name)));
      if ((isPaused && isWrittenOn) || (isGapPassedOn && is && is !== was && !this.isBehind(name)))
        this.behind.add(name);
      // docs/security/CARE.md, "Care teams and cards": after an ordinary end of care, a carer can read for up
      // to a day longer.
      const wasCarer = before.periodsOf(name).length > 0 || before.emergencyDoctor === name;
      this.exposure.follow(name, is, before.day + Number(wasCarer));
    }
    // A share is no longer extended to new keys once its issuer is no longer in charge
    // (docs/security/SHARING.md).
    for (const [delegate, share] of this.shares)
      if ((share.by !== 'pat' && !this.readsAll(share.by)) || !this.isActive(delegate))
        share.promised = Math.min(share.promised, this.entriesWritten);
    // The summary can become outdated if the keys change during an emergency, because an open emergency locks
    // the deposit (see `emergencies.summaryStatus`).
    if (this.emergencyAccess === 'deposit' && this.emergencyDoctor) this.summaryMayLag = true;
  }
}

export const isDoctor = (name: string): boolean => CAST[name]?.role === 'doctor';
