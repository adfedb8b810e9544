import type { DatabaseSync } from 'node:sqlite';
import { concatBytes, decode, encode, expectList, expectText, utf8 } from '#crypto';
import { MAIL_LANGUAGES, MAIL_TOPICS, type MailLanguage, type MailTopic } from '#node/api';
import { UNVERIFIED_ADDRESS, type Clock, type NodeServices } from '#node/services';
import { createVerifiedSelect, type VerifiedSelect } from '../accounts/verified-select.ts';
import { blob, inTransaction, openAccounts, truncateLog } from '../sqlite.ts';

const ENTRY_BYTES_MAX = 1024;
const CONTEXT = utf8('mail');

export interface Subscriber {
  readonly address: string;
  readonly language: MailLanguage;
  readonly topics: readonly MailTopic[];
}

/** A person's pending notifications. */
export interface PendingNotifications {
  readonly person: Uint8Array;
  readonly urgent: number;
  readonly news: number;
}

const bitsOf = (topics: readonly MailTopic[]): number =>
  MAIL_TOPICS.reduce((bits, topic, i) => bits | (topics.includes(topic) ? 1 << i : 0), 0);

interface SubscriberStoreInit {
  /** The accounts database, or `:memory:`. */
  readonly file: string;
  readonly services: Pick<NodeServices, 'selfSealer' | 'reportDamage'>;
  readonly clock: Pick<Clock, 'now'>;
  /** Called when an address is set or removed, to update the copy that the other members keep. */
  readonly onAddressChange: (person: Uint8Array) => void;
}

/**
 * Stores each subscriber's address and topics. Every change is on disk when the call returns. The address and
 * language are encrypted with the node's key. Pending notifications are stored only as counts, which anybody
 * with the ledger could compute.
 */
export class SubscriberStore {
  readonly #database: DatabaseSync;
  readonly #boxes: NodeServices['selfSealer'];
  readonly #select: VerifiedSelect;
  readonly #init: SubscriberStoreInit;

  constructor(init: SubscriberStoreInit) {
    this.#database = openAccounts(init.file);
    this.#boxes = init.services.selfSealer;
    this.#select = createVerifiedSelect(this.#database, init.services.reportDamage);
    this.#init = init;
  }

  find(person: Uint8Array): Subscriber | undefined {
    const [row] = this.#select('mail', 'person = ?', person);
    if (row === undefined) return undefined;
    const bits = Number(row['topics']);
    try {
      const box = this.#boxes.open(concatBytes(CONTEXT, person), blob(row['box']));
      const [address, language] = expectList(decode(box, ENTRY_BYTES_MAX), 2, 2, 'mail');
      return {
        address: expectText(address, ENTRY_BYTES_MAX, 'address'),
        language: MAIL_LANGUAGES.find((one) => one === language) ?? 'en',
        topics: MAIL_TOPICS.filter((_, i) => (bits & (1 << i)) !== 0),
      };
    } catch {
      // A damaged row waits for the other members' copy. Any other was encrypted with a key that is lost.
      if (row['changed'] !== UNVERIFIED_ADDRESS) this.forget(person);
      return undefined;
    }
  }

  /** @param isOffice whether the subscriber is an administrator of this institution */
  put(person: Uint8Array, { address, language, topics }: Subscriber, isOffice: boolean): void {
    const box = this.#boxes.seal(concatBytes(CONTEXT, person), encode([address, language]));
    this.#database
      .prepare(
        `INSERT INTO mail (person, box, office, topics, changed) VALUES (?, ?, ?, ?, ?)
         ON CONFLICT (person) DO UPDATE SET box = excluded.box, topics = excluded.topics, changed = excluded.changed`,
      )
      .run(person, box, Number(isOffice), bitsOf(topics), this.#init.clock.now());
    this.#init.onAddressChange(person);
    truncateLog(this.#database);
  }

  forget(person: Uint8Array): void {
    const gone = this.#database.prepare('DELETE FROM mail WHERE person = ?').run(person);
    if (Number(gone.changes) === 0) return;
    this.#init.onAddressChange(person);
    truncateLog(this.#database);
  }

  people(): Uint8Array[] {
    return this.#database
      .prepare('SELECT person FROM mail')
      .all()
      .map((row) => blob(row['person']));
  }

  hasChosen(person: Uint8Array, topic: MailTopic): boolean {
    const select = this.#database.prepare('SELECT 1 FROM mail WHERE person = ? AND topics & ? != 0');
    return select.get(person, bitsOf([topic])) !== undefined;
  }

  /** The subscribers who are administrators. */
  office(): Uint8Array[] {
    return this.#database
      .prepare('SELECT person FROM mail WHERE office = 1')
      .all()
      .map((row) => blob(row['person']));
  }

  get isEmpty(): boolean {
    return this.#database.prepare('SELECT 1 FROM mail LIMIT 1').get() === undefined;
  }

  /** The last block whose notifications were counted; undefined at the first start. */
  get height(): number | undefined {
    const row = this.#database.prepare('SELECT height FROM mail_height').get();
    return row === undefined ? undefined : Number(row['height']);
  }

  /** Counts notifications for their subscribers and saves the height, atomically. */
  count(
    height: number,
    found: readonly { topic: MailTopic | 'alert'; people: readonly Uint8Array[]; isForOffice: boolean }[],
  ): void {
    inTransaction(this.#database, () => {
      for (const { topic, people, isForOffice } of found) {
        const column = isUrgentTopic(topic) ? 'urgent' : 'news';
        // Not objecting counts as consent, so an alert goes to every address regardless of topic preferences.
        const isWanted = topic === 'alert' ? 'TRUE' : `topics & ${bitsOf([topic])} != 0`;
        const one = `UPDATE mail SET ${column} = ${column} + 1 WHERE ${isWanted}`;
        for (const person of people) this.#database.prepare(`${one} AND person = ?`).run(person);
        if (isForOffice) this.#database.prepare(`${one} AND office = 1`).run();
      }
      this.#database.prepare('INSERT OR REPLACE INTO mail_height VALUES (1, ?)').run(height);
    });
  }

  /**
   * The people to notify now: all with urgent items, and those with other news who have had no mail between
   * `sinceMs` and `nowMs`. A later time comes from a clock that has been set back.
   */
  untold(sinceMs: number, nowMs: number): PendingNotifications[] {
    const rows = this.#database
      .prepare(`SELECT person, urgent, iif(told <= ? OR told > ?, news, 0) AS due FROM mail
         WHERE urgent > 0 OR due > 0 ORDER BY urgent = 0`)
      .all(sinceMs, nowMs);
    return rows.map((row) => ({
      person: blob(row['person']),
      urgent: Number(row['urgent']),
      news: Number(row['due']),
    }));
  }

  /**
   * Records a sent e-mail, keeping any notifications that arrived meanwhile. Only a news e-mail starts the
   * digest delay; an urgent one does not.
   */
  told({ person, urgent, news }: PendingNotifications, nowMs: number): void {
    this.#database
      .prepare(
        `UPDATE mail SET urgent = max(0, urgent - ?), news = max(0, news - ?), told = iif(?, ?, told) WHERE person = ?`,
      )
      .run(urgent, news, Number(news > 0), nowMs, person);
  }

  /** The number of people with pending notifications. */
  get waiting(): number {
    return Number(
      this.#database.prepare('SELECT count(*) AS n FROM mail WHERE urgent + news > 0').get()?.['n'],
    );
  }

  close(): void {
    this.#database.close();
  }
}

export const isUrgentTopic = (topic: MailTopic | 'alert'): boolean =>
  topic === 'emergency' || topic === 'alert';
