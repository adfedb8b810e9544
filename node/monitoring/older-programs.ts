/**
 * The accounts that have signed in at this node with a program that newer ledger rules lock out, so that their operator can
 * find and update those programs. The list stays in the data directory, and `phr doctor` prints it.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { LASTING_CLIENT_RULES } from '#node/api';
import { tryReadJson, writeJson } from '../runtime/json-file.ts';

const FILE = 'older-clients.json';
export const OLDER_PROGRAM_DAYS = 30;
export const OLDER_PROGRAMS_MAX = 200;
/** Limits the addresses per account, so that one account cannot evict the others from the list. */
const ADDRESSES_PER_ACCOUNT_MAX = 8;
/** Addresses are not recorded for these roles, because they identify people's homes. */
const PRIVATE_ROLES: ReadonlySet<string> = new Set(['patient', 'device']);

const programSchema = z.object({
  /** The account number as shown in the web app. */
  account: z.string(),
  role: z.string(),
  address: z.optional(z.string()),
  /** Start of the last day (UTC) on which the program signed in. */
  dayMs: z.int(),
});
export type OlderProgram = z.infer<typeof programSchema>;

export interface SignIn {
  /** The newest version of the rules that the client knows. */
  readonly rules: number;
  readonly account: { readonly id: Uint8Array; readonly role: string };
  readonly address: string | undefined;
}

/** Returns the recorded programs, newest first. */
export function readOlderPrograms(dataDir: string, nowMs: number): OlderProgram[] {
  const programs = tryReadJson(join(dataDir, FILE), z.array(programSchema)) ?? [];
  return programs.filter(({ dayMs }) => dayMs >= nowMs - (OLDER_PROGRAM_DAYS + 1) * DAY_MS);
}

export class OlderPrograms {
  readonly #file: string;
  readonly #read: () => OlderProgram[];
  readonly #clock: { now(): number };
  #programs: OlderProgram[] = [];
  #dayMs = 0;

  constructor(dataDir: string, clock: { now(): number }) {
    this.#file = join(dataDir, FILE);
    this.#read = () => readOlderPrograms(dataDir, clock.now());
    this.#clock = clock;
  }

  /** Writes at most once a day for each program. The first sign-in of a day, by any client, drops expired entries. */
  signedIn({ rules, account: { id, role }, address }: SignIn): void {
    const dayMs = Math.floor(this.#clock.now() / DAY_MS) * DAY_MS;
    if (dayMs !== this.#dayMs) this.#save(this.#read());
    this.#dayMs = dayMs;
    if (rules >= LASTING_CLIENT_RULES) return;
    const account = toHex(id).slice(0, 8);
    const program = { account, role, dayMs, ...(address && !PRIVATE_ROLES.has(role) && { address }) };
    const own = this.#programs.filter((one) => one.account === account);
    const known = own.find((one) => one.address === program.address);
    const replaced = known ?? own[ADDRESSES_PER_ACCOUNT_MAX - 1];
    if (replaced?.dayMs === dayMs) return;
    this.#save([program, ...this.#programs.filter((one) => one !== replaced)].slice(0, OLDER_PROGRAMS_MAX));
  }

  #save(programs: OlderProgram[]): void {
    this.#programs = programs;
    try {
      if (programs.length > 0) writeJson(this.#file, programs);
      else rmSync(this.#file, { force: true });
    } catch {
      // A full disk must not stop a sign-in.
    }
  }
}
