/**
 * Tells each care team how many held messages may be about its patients, so that they appear on its members' worklists.
 * It reports even when nothing is held, because the node takes silence to mean that the server has stopped.
 */
import { setTimeout } from 'node:timers/promises';
import { sha256, toHex, utf8 } from '#crypto';
import type { HeldGroup } from '#client/sdk';
import { codeOf, type Hl7FeedInit } from './feed-init.ts';
import type { Hl7Feed } from './feed.ts';
import { HeldOwners } from './held-owners.ts';
import type { InboxEntry } from './inbox.ts';

const CHECK_MS = 2_000;
const REPEAT_MS = 30_000;
const LAST_REPORT_MS_MAX = 2_000;

export class HeldReporter {
  readonly #init: Hl7FeedInit;
  readonly #owners: HeldOwners;
  #last: { readonly json: string; readonly atMs: number } | undefined;
  #problem: string | undefined;

  constructor(feed: Hl7Feed, init: Hl7FeedInit) {
    this.#init = init;
    this.#owners = new HeldOwners(feed, init);
  }

  /** Why worklists may not show the held messages. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** @param url the address of the queue's page */
  async run(url: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.report(url, signal).then(
        () => (this.#problem = undefined),
        (error: unknown) => signal.aborted || this.#noteFailure(error),
      );
      await setTimeout(CHECK_MS, undefined, { signal }).catch(() => undefined);
    }
    // If the last report fails, the node notices the silence two minutes later.
    await this.report(url, AbortSignal.timeout(LAST_REPORT_MS_MAX), true).catch(() => undefined);
  }

  /** Reports to all teams if any count has changed, or if the last report is getting old. */
  async report(url: string, signal: AbortSignal, isStopping = false): Promise<void> {
    const { inbox, repository } = this.#init;
    const held = inbox.held(0, -1);
    const { everybody, ownersOf } = await this.#owners.find(held, signal);
    const groups = new Map(everybody.map((id): [string, HeldGroup[]] => [id, []]));
    for (const [owners, entries] of Map.groupBy(held, (entry) => ownersOf(entry).join())) {
      const group = groupOf(owners, entries);
      for (const owner of owners.split(',')) groups.get(owner)?.push(group);
    }
    const [json, atMs] = [JSON.stringify([...groups, isStopping]), Date.now()];
    if (json === this.#last?.json && Math.abs(atMs - this.#last.atMs) < REPEAT_MS) return;
    const server = toHex(sha256(utf8(inbox.file.blind('server id'))));
    this.#last = undefined;
    await repository.account.clientFor('').heldMessages.post({ server, url, groups, isStopping }, { signal });
    this.#last = { json, atMs };
  }

  #noteFailure(error: unknown): void {
    const code = codeOf(error);
    const text =
      `Worklists may not show the held messages, because the server could not report them (${code}). ${ADVICE[code] ?? ''}`.trim();
    if (text !== this.#problem) this.#init.onEvent({ event: 'hl7-held-not-reported', text });
    this.#problem = text;
  }
}

const ADVICE: Readonly<Record<string, string>> = {
  'not-found': 'Update the node.',
  'no-access': "A lead must give the server's account the team's key.",
  'quota-reached': 'A lead must remove the servers that are no longer in use from Home.',
};

const groupOf = (owners: string, entries: readonly InboxEntry[]): HeldGroup => ({
  id: Buffer.from(sha256(utf8(owners))).readUIntBE(0, 6),
  messages: entries.length,
  urgent: entries.filter(({ urgent }) => urgent === 1).length,
  oldestMs: entries.reduce((oldest, { receivedMs }) => Math.min(oldest, receivedMs), Infinity),
});
