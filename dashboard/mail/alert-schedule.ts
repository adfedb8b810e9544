/**
 * Decides who is due an e-mail about a patient's urgent values. The ledger says which alerts are open. This
 * module stores only which patients to check and what was sent, on disk, so that a restart neither loses nor
 * repeats an e-mail.
 */
import type { DatabaseSync } from 'node:sqlite';
import { MINUTE_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import type { NodeServices, OpenAlert } from '#node/services';
import { blob, inTransaction, openAccounts } from '../sqlite.ts';
import type { SubscriberStore } from './subscriber-store.ts';
import type { MailContent } from './templates.ts';

/** After this long without an acknowledgement, everybody is reminded and the doctors' administrators are told. */
export const ESCALATE_AFTER_MS = 15 * MINUTE_MS;
/** Minimum time between two mails to one person about one patient, while nothing is acknowledged. */
export const ALERT_MAIL_GAP_MS = 10 * MINUTE_MS;

/** One e-mail to one person, covering all the patients for whom one is due. */
export interface AlertMail {
  readonly person: Uint8Array;
  readonly content: MailContent;
  readonly about: readonly Due[];
}

interface Due {
  readonly person: Uint8Array;
  readonly role: 'doctor' | 'nurse' | 'family' | 'office';
  readonly patient: Uint8Array;
  readonly alert: OpenAlert;
  readonly isOverdue: boolean;
}

export class AlertSchedule {
  readonly #database: DatabaseSync;
  readonly #services: Pick<NodeServices, 'openAlert' | 'account'>;

  /** @param file the accounts database, or `:memory:` */
  constructor(file: string, services: Pick<NodeServices, 'openAlert' | 'account'>) {
    this.#database = openAccounts(file);
    this.#services = services;
  }

  watch(patient: Uint8Array): void {
    this.#database.prepare('INSERT OR IGNORE INTO alert_patients VALUES (?)').run(patient);
  }

  /** Forgets the e-mails about blocks that a restart of the network may have given up. */
  forgetAbove(height: number): void {
    this.#database.prepare('DELETE FROM alert_mails WHERE height > ?').run(height);
  }

  due(nowMs: number, subscribers: Pick<SubscriberStore, 'office' | 'hasChosen'>): AlertMail[] {
    const office = subscribers.office();
    const all = this.#patients().flatMap((patient): Due[] => {
      const alert = this.#services.openAlert(patient);
      if (alert === undefined) {
        // A node that is restoring its ledger has no accounts yet.
        if (this.#services.account(patient) !== undefined) this.#close(patient);
        return [];
      }
      const isOverdue = nowMs >= alert.sinceMs + ESCALATE_AFTER_MS;
      // The person who entered the value has already seen the alert on the page.
      const family = alert.family.filter((id) => isOverdue || !alert.writer || !equalBytes(id, alert.writer));
      // Staff are never notified of emergency access, so for them this topic means urgent values.
      const nurses = alert.nurses.filter((id) => subscribers.hasChosen(id, 'emergency'));
      return [
        ...alert.doctors.map((person) => ({ person, role: 'doctor' as const })),
        ...nurses.map((person) => ({ person, role: 'nurse' as const })),
        ...family.map((person) => ({ person, role: 'family' as const })),
        ...(isOverdue && alert.doctors.length > 0 ? office : []).map((person) => ({
          person,
          role: 'office' as const,
        })),
      ]
        .map((one) => ({ ...one, patient, alert, isOverdue }))
        .filter((one) => this.#isDue(one, nowMs));
    });
    return [...Map.groupBy(all, ({ person }) => toHex(person)).values()].flatMap((about) => {
      const [first] = about;
      return first === undefined ? [] : [{ person: first.person, content: contentOf(first, about), about }];
    });
  }

  /**
   * @param isDelivered false if the address does not exist, in which case retrying is pointless and the
   * doctor was not notified
   */
  sent({ about }: AlertMail, nowMs: number, isDelivered: boolean): void {
    const insert = this.#database.prepare('INSERT OR REPLACE INTO alert_mails VALUES (?, ?, ?, ?, ?, ?)');
    inTransaction(this.#database, () => {
      for (const { patient, person, role, alert, isOverdue } of about)
        insert.run(
          patient,
          person,
          alert.lastHeight,
          nowMs,
          Number(isOverdue),
          Number(isDelivered && role === 'doctor'),
        );
    });
  }

  /**
   * The e-mails to doctors that have not been reported to the ledger yet, and for which it would still accept
   * a report.
   */
  unreported(): { patient: Uint8Array; doctors: Uint8Array[]; sentMs: number }[] {
    const select = this.#database.prepare(
      'SELECT person, sent FROM alert_mails WHERE patient = ? AND unreported = 1 AND height >= ?',
    );
    return this.#patients().flatMap((patient) => {
      const alert = this.#services.openAlert(patient);
      if (alert === undefined) return [];
      const rows = select.all(patient, alert.firstHeight);
      const sentMs = Math.max(...rows.map((row) => Number(row['sent'])));
      const doctors = rows
        .map((row) => blob(row['person']))
        .filter((id) => alert.doctors.some((doctor) => equalBytes(doctor, id)));
      return doctors.length === 0 ? [] : [{ patient, doctors, sentMs }];
    });
  }

  /** @param sentMs when the report's newest e-mail was sent; a later one needs a report of its own */
  reported({ patient, doctors }: { patient: Uint8Array; doctors: Uint8Array[] }, sentMs: number): void {
    const update = this.#database.prepare(
      'UPDATE alert_mails SET unreported = 0 WHERE patient = ? AND person = ? AND sent <= ?',
    );
    for (const doctor of doctors) update.run(patient, doctor, sentMs);
  }

  close(): void {
    this.#database.close();
  }

  #isDue({ patient, person, alert, isOverdue }: Due, nowMs: number): boolean {
    const last = this.#database
      .prepare('SELECT * FROM alert_mails WHERE patient = ? AND person = ?')
      .get(patient, person);
    // Everything that the last e-mail covered has been acknowledged.
    if (last === undefined || Number(last['height']) < alert.firstHeight) return true;
    // A time in the future means that the clock has been set back, and must not delay anything.
    const sentMs = Number(last['sent']) > nowMs ? 0 : Number(last['sent']);
    // An earlier reminder was about an older value, which has since been acknowledged.
    const isReminded = last['overdue'] === 1 && sentMs >= alert.sinceMs + ESCALATE_AFTER_MS;
    if (isOverdue && !isReminded) return true;
    return alert.lastHeight > Number(last['height']) && nowMs - sentMs >= ALERT_MAIL_GAP_MS;
  }

  #patients(): Uint8Array[] {
    return this.#database
      .prepare('SELECT patient FROM alert_patients')
      .all()
      .map((row) => blob(row['patient']));
  }

  #close(patient: Uint8Array): void {
    inTransaction(this.#database, () => {
      this.#database.prepare('DELETE FROM alert_mails WHERE patient = ?').run(patient);
      this.#database.prepare('DELETE FROM alert_patients WHERE patient = ?').run(patient);
    });
  }
}

/** The e-mail to a patient does not mention health, because others may read the inbox. */
function contentOf({ role }: Due, about: readonly Due[]): MailContent {
  if (role === 'family') return { kind: 'urgent' };
  if (role !== 'office') return { kind: about.some(({ isOverdue }) => isOverdue) ? 'reminder' : 'alert' };
  const numbers = about.flatMap(({ alert }) => alert.doctors.map((id) => toHex(id).slice(0, 8)));
  return { kind: 'escalation', accounts: [...new Set(numbers)].join(', ') };
}
