/** Counts sign-ins by clients that do not know this node's newest ledger rules, for the members who vote on those rules. */
import { DAY_MS } from '#base';
import { decode, encode, equalBytes, toHex, utf8 } from '#crypto';
import { RULES_KNOWN } from '#consensus/ledger';
import { clientReportSchema, type ClientReport, type OlderClients } from '#node/api';
import { StorageError, type LedgerStore } from '#storage';
import type { OlderPrograms, SignIn } from '../monitoring/older-programs.ts';
import { ServiceError } from '../services/service-types.ts';
import type { Network } from './network.ts';

const PROTOCOL = '/phr/clients/1.0.0';
const LIMITS = { requestBytesMax: 16, responseBytesMax: 8192, concurrentMax: 4 };
const TIMEOUT_MS = 3_000;
const ROW = ['older-clients', utf8(`rules-${RULES_KNOWN}`)] as const;
const ROW_BYTES_MAX = 256 * 1024;
const DAYS_KEPT = 30;
/** Stored counts are limited by number, not by age, so that a clock that runs far ahead deletes none. */
const COUNTS_KEPT = (DAYS_KEPT + 1) * 2 * RULES_KNOWN;
/** Daily cap on counted sign-ins, so that a busy program does not cause a write for every sign-in. */
export const DAILY_SIGN_INS_MAX = 1_000;

type Count = ClientReport['clients'][number];

interface ClientCensusInit {
  readonly self: Uint8Array;
  readonly members: () => readonly { readonly id: Uint8Array; readonly name: string }[];
  readonly network: Pick<Network, 'handle' | 'request'>;
  readonly rows: Pick<LedgerStore, 'get' | 'put'>;
  readonly programs: Pick<OlderPrograms, 'signedIn'>;
  readonly clock: { now(): number };
}

/** Other members receive only a count per version and kind of account, and nothing about who signed in. */
export class ClientCensus {
  readonly #init: ClientCensusInit;
  #daily: ClientReport;

  constructor(init: ClientCensusInit) {
    this.#init = init;
    const stored = init.rows.get(...ROW);
    this.#daily = stored
      ? (decode(stored, ROW_BYTES_MAX) as ClientReport)
      : { sinceMs: init.clock.now(), clients: [] };
    if (stored === undefined) this.#save();
    init.network.handle(PROTOCOL, () => Promise.resolve(encode(this.#report())), LIMITS);
  }

  signedIn(signIn: SignIn): void {
    const { rules, account } = signIn;
    this.#init.programs.signedIn(signIn);
    if (rules >= RULES_KNOWN) return;
    const by: Count['by'] = account.role === 'device' ? 'devices' : 'people';
    const lastDayMs = this.#todayMs();
    const { sinceMs, clients } = this.#daily;
    const today = clients.find((one) => one.rules === rules && one.by === by && one.lastDayMs === lastDayMs);
    const signIns = (today?.signIns ?? 0) + 1;
    if (signIns > DAILY_SIGN_INS_MAX) return;
    this.#daily = {
      sinceMs,
      clients: [...clients.filter((one) => one !== today), { rules, by, signIns, lastDayMs }].slice(
        -COUNTS_KEPT,
      ),
    };
    this.#save();
  }

  /** Asks every member. @throws ServiceError `forbidden` */
  async collect(reader: { readonly role: string }, signal: AbortSignal): Promise<OlderClients[]> {
    if (reader.role !== 'administrator') throw new ServiceError('forbidden');
    const { members, self } = this.#init;
    return await Promise.all(
      members().map(async ({ id, name }) => ({
        node: toHex(id),
        name,
        report: equalBytes(id, self) ? this.#report() : await this.#ask(id, signal),
      })),
    );
  }

  async #ask(node: Uint8Array, signal: AbortSignal): Promise<ClientReport | null> {
    const options = { signal, bytesMax: LIMITS.responseBytesMax, timeoutMs: TIMEOUT_MS };
    try {
      const answer = await this.#init.network.request(node, PROTOCOL, encode([]), options);
      return clientReportSchema.parse(decode(answer, options.bytesMax));
    } catch {
      // The member is offline, runs an earlier release, or sent an invalid response.
      return null;
    }
  }

  #report(): ClientReport {
    const { sinceMs, clients } = this.#recent();
    const totals = new Map<string, Count>();
    for (const day of clients) {
      const key = `${day.rules}/${day.by}`;
      totals.set(key, { ...day, signIns: day.signIns + (totals.get(key)?.signIns ?? 0) });
    }
    return { sinceMs, clients: [...totals.values()] };
  }

  #recent(): ClientReport {
    const firstDayMs = this.#todayMs() - DAYS_KEPT * DAY_MS;
    const { sinceMs, clients } = this.#daily;
    return {
      sinceMs: Math.max(sinceMs, firstDayMs),
      clients: clients.filter((one) => one.lastDayMs >= firstDayMs),
    };
  }

  #todayMs(): number {
    return Math.floor(this.#init.clock.now() / DAY_MS) * DAY_MS;
  }

  #save(): void {
    try {
      this.#init.rows.put(...ROW, encode(this.#daily));
    } catch (error) {
      // A full disk must not stop a sign-in. The count stays in memory until the next write.
      if (!(error instanceof StorageError)) throw error;
    }
  }
}
