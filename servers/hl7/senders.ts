/**
 * The time of each sender's last message. It is persisted, because a restart would otherwise hide a silent
 * sender.
 */
import { DAY_MS } from '#base';
import type { InboxFile } from './inbox-file.ts';

/**
 * Maximum number of senders tracked. Each becomes a metric label, and anybody who can connect can invent
 * names.
 */
const SENDERS_MAX = 64;
const OTHERS = 'others';
/** A sender that has been silent for this long counts as retired. */
const SILENCE_MS_MAX = 7 * DAY_MS;

export class Senders {
  readonly #file: InboxFile;

  constructor(file: InboxFile) {
    this.#file = file;
    file.exec('CREATE TABLE IF NOT EXISTS senders (name TEXT PRIMARY KEY, atMs INTEGER NOT NULL) STRICT');
  }

  note(name: string): void {
    const [file, nowMs] = [this.#file, Date.now()];
    if (file.run('UPDATE senders SET atMs = ? WHERE name = ?', nowMs, name).changes > 0) return;
    file.run('DELETE FROM senders WHERE atMs < ?', nowMs - SILENCE_MS_MAX);
    const isFull = this.list().length >= SENDERS_MAX;
    file.run('INSERT OR REPLACE INTO senders VALUES (?, ?)', isFull ? OTHERS : name, nowMs);
  }

  list(): { name: string; atMs: number }[] {
    return this.#file.all('SELECT * FROM senders WHERE atMs >= ?', Date.now() - SILENCE_MS_MAX);
  }
}
