/** Predicts whether the ledger's rules let the caller end each kind of access, and who else can if they do not. */
import { equalBytes } from '#crypto';
import {
  findMember,
  isSameId,
  readCare,
  RULES,
  rulesAt,
  runningPeriods,
  standing,
  STATE,
  worksFor,
  type Act,
  type CarePeriod,
  type Get,
  type GuardianshipAt,
  type Moment,
  type Standing,
} from '#consensus/ledger';

/**
 * - `caller`: the person who asked for the list.
 * - `key-holder`: the patient, or a guardian who has her keys.
 * - `patient`: the patient, her doctors where she cannot act, or her institution's administrators.
 * - `doctor`: a doctor in charge or of the home team, or the administrators.
 * - `institution`: only the administrators.
 * - `new-home-team`: nobody, until another team becomes the home team. This team keeps the keys of a patient who has none.
 */
export type WhoCanEnd = 'caller' | 'key-holder' | 'patient' | 'doctor' | 'institution' | 'new-home-team';

/** The caller, and the proven state of one patient at one block. */
export interface AccessQuestion {
  readonly get: Get;
  readonly patient: Uint8Array;
  readonly caller: Uint8Array;
  readonly moment: Moment;
}

export class EndingRights {
  readonly #question: AccessQuestion;
  readonly #own: Standing;
  readonly #rules: number;

  constructor(question: AccessQuestion) {
    const { get, patient, caller, moment } = question;
    this.#question = question;
    this.#own = standing(get, patient, caller, moment);
    this.#rules = rulesAt(get, moment.height + 1);
  }

  /** Returns who can end an access. The caller can if she has the right `act` or is `party`. */
  by(act: Act, party?: Uint8Array): WhoCanEnd {
    return this.#own.acts.has(act) || this.#isCaller(party) ? 'caller' : 'key-holder';
  }

  emergencyAccess(): WhoCanEnd {
    return this.by(this.#own.acts.has('consent') ? 'consent' : 'manage');
  }

  /** A doctor can only withdraw cover that she named herself. */
  cover(doctor: Uint8Array, namedBy: readonly Uint8Array[]): WhoCanEnd {
    const mayEndAny = this.#rules >= RULES.oneModelOfCare && this.#own.acts.has('end-access');
    return mayEndAny || namedBy.every((id) => this.#isCaller(id)) ? 'caller' : this.by('manage', doctor);
  }

  guardianship({ guardian, status, agreedBy }: GuardianshipAt): WhoCanEnd {
    const { patient } = this.#question;
    const { acts, isActive } = this.#own;
    const isPatient = this.#isCaller(patient);
    if (this.#isCaller(guardian)) return 'caller';
    if (this.#rules < RULES.objections) return isPatient && status === 'proposed' ? 'caller' : 'institution';
    if (status !== 'active') return acts.has('object') ? 'caller' : 'patient';
    if (isSameId(agreedBy, patient)) return isPatient && isActive ? 'caller' : 'patient';
    return (isPatient ? agreedBy === null : acts.has('vouch')) ? 'caller' : 'doctor';
  }

  period({ team, untilMs, ground, openedBy }: CarePeriod): WhoCanEnd {
    const { get, caller } = this.#question;
    if (untilMs === null) {
      if (!this.#patientHasKeys()) return 'new-home-team';
      return findMember(get, team, caller) ? 'caller' : this.by('choose-care');
    }
    if (worksFor(get, team, caller)) return 'caller';
    return this.by('end-access', ground === 'referral' ? openedBy : undefined);
  }

  canBar(team: Uint8Array): boolean {
    const { get, patient, moment } = this.#question;
    const isHome = runningPeriods(readCare(get, patient), moment.timeMs).some(
      (period) => period.untilMs === null && equalBytes(period.team, team),
    );
    if (isHome && !this.#patientHasKeys()) return false;
    const keepsKeys = isHome || isSameId(STATE.dormantTeam.read(get, patient), team);
    return this.#own.acts.has(keepsKeys ? 'choose-care' : 'end-access');
  }

  #isCaller(id: Uint8Array | undefined): boolean {
    return isSameId(id, this.#question.caller);
  }

  #patientHasKeys(): boolean {
    const { get, patient, moment } = this.#question;
    return standing(get, patient, patient, moment).hasKeys;
  }
}
