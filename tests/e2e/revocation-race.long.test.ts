import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { nobleBackend, toHex } from '#crypto';
import {
  ClientError,
  ledgerRefusalOf,
  verifyAudit,
  verifyReceipt,
  type Hit,
  type Submitted,
} from '#client/sdk';
import { signalNode, stopNodes } from '../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet } from '../../scripts/devnet/plan.ts';
import { poll } from '../../scripts/devnet/poll.ts';
import { findFreeBasePort } from '../../scripts/devnet/ports.ts';
import { readDevnetState } from '../../scripts/devnet/state-file.ts';
import { startDevnet } from '../../scripts/devnet/commands/up.ts';
import { ApiRefusedError, openRaceFixture, type RaceFixture } from './support/revocation-race-fixture.ts';

const READS = 200;
/** Limit on requests in flight. A node queues at most 64 transactions from one sender. */
const UNDER_WAY_MAX = 32;
/** The revocation is sent after this many successful reads, or this many reads with any outcome. */
const READ_BEFORE = 50;
const ENDED_BEFORE = 150;
const BANKED = 3;
/** Nodes that convert during the race; west is stopped, as if it were cut off. */
const AWAKE = ['north', 'east', 'south'] as const;

type Outcome =
  | { kind: 'read'; receipt: Uint8Array; access: Submitted; begunAfter: boolean }
  | { kind: 'refused'; code: string; begunAfter: boolean };

const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-race-'));
const dataDir = join(scratch, 'data');
let fixture: RaceFixture;
let passed = false;

beforeAll(async () => {
  const plan = planDevnet({ seed: 'race', nodes: 4, basePort: await findFreeBasePort(4, 26_000) });
  const signal = new AbortController().signal;
  await startDevnet(dataDir, plan, { fresh: true, io: { out: () => undefined, signal } });
  fixture = await openRaceFixture(dataDir, plan);
});

afterAll(async () => {
  if (readDevnetState(dataDir) !== undefined) {
    await signalNode(dataDir, 'west', 'SIGCONT').catch(() => undefined);
    await stopNodes(dataDir);
  }
  // Keep the files of a failed run for debugging.
  if (passed) rmSync(scratch, { recursive: true, force: true });
});

it('each of 200 reads that race a revocation either fails or has a receipt that predates the revocation', async () => {
  const { bob, maria, grant } = fixture;
  for (const name of [...AWAKE, 'west']) await bob.at(name).signIn();
  await Promise.all([...AWAKE, 'west'].map((name) => bob.at(name).sharing.open(grant)));
  const banked = await bank(BANKED);
  await signalNode(dataDir, 'west', 'SIGSTOP');

  const outcomes: Outcome[] = [];
  let revocation: Submitted | undefined;
  let revoking: Promise<Submitted> | undefined;
  const startMs = performance.now();
  let seconds = 0;
  const runner = readerOf(() => revocation !== undefined);
  const reads = Array.from({ length: READS }, async (_, i) => {
    const outcome = await runner(i);
    outcomes.push(outcome);
    const read = outcomes.filter(({ kind }) => kind === 'read').length;
    if (read < READ_BEFORE && outcomes.length < ENDED_BEFORE) return;
    revoking ??= maria
      .at('north')
      .submit('grant.revoke', { grant })
      .then((submitted) => {
        seconds = (performance.now() - startMs) / 1000;
        return (revocation = submitted);
      });
  });
  await Promise.all(reads);
  const revoked = await revoking;
  if (revoked === undefined) throw new Error('never revoked');

  const read = outcomes.filter((outcome) => outcome.kind === 'read');
  const refused = outcomes.filter((outcome) => outcome.kind === 'refused');
  expect(read.length + refused.length).toBe(READS);
  expect(read.length, codesOf(refused)).toBeGreaterThan(0);
  expect(refused.filter(({ begunAfter }) => begunAfter).length).toBeGreaterThan(0);
  // No read succeeded after the revocation, by height or by start time.
  expect(read.filter(({ begunAfter }) => begunAfter)).toEqual([]);
  for (const { receipt, access } of read) {
    const shown = verifyReceipt(nobleBackend, fixture.genesis, receipt);
    expect(toHex(shown.access)).toBe(toHex(access.hash));
    expect(shown.height).toBeLessThan(revoked.height);
    expect(shown.proxies.length).toBeGreaterThanOrEqual(3);
  }
  expect(new Set(read.map(({ access }) => toHex(access.hash))).size).toBe(read.length);

  await signalNode(dataDir, 'west', 'SIGCONT');
  await claimBankedRefused(banked);
  await claimAuditHolds(read, revoked.height);
  passed = true;
  const [codes, heights] = [codesOf(refused), read.map(({ access }) => access.height)];
  process.stdout.write(
    `${read.length} read in blocks ${Math.min(...heights)} to ${Math.max(...heights)}, revoked in ${revoked.height} after ${seconds.toFixed(1)} s; ${codes}\n`,
  );
});

/** Commits access requests before the revocation, so that the test can try to use them afterwards. */
async function bank(count: number): Promise<{ access: Submitted; hit: Hit }[]> {
  const { bob, grant, hits, rekey } = fixture;
  const kept: { access: Submitted; hit: Hit }[] = [];
  for (const hit of hits.slice(0, count)) {
    const nonce = await bob.nonce('east');
    const { height } = await bob.at('east').head();
    kept.push({ access: await bob.request('east', { grant, hit, rekey, nonce, height }), hit });
  }
  return kept;
}

/**
 * Returns a reader that submits its access request in nonce order, and then opens the records through the
 * proxies.
 */
function readerOf(isRevoked: () => boolean): (i: number) => Promise<Outcome> {
  const { bob, grant, hits, rekey } = fixture;
  const turns = new Turns(UNDER_WAY_MAX);
  let next: Promise<{ nonce: number; height: number }> | undefined;
  const numbered = async (name: string): Promise<{ nonce: number; height: number }> => {
    // After the revocation no request is accepted, so the nonce stops advancing.
    if (isRevoked()) return { nonce: await bob.nonce(name), height: (await bob.at(name).head()).height };
    next = next
      ? next.then(({ nonce, height }) => ({ nonce: nonce + 1, height }))
      : (async () => ({ nonce: await bob.nonce(name), height: (await bob.at(name).head()).height }))();
    return await next;
  };
  return async (i) => {
    const [name, hit] = [AWAKE[i % AWAKE.length] ?? 'north', hits[i % hits.length]];
    if (hit === undefined) throw new Error('no record');
    let begunAfter = false;
    await turns.take();
    try {
      const access = await bob.request(name, { grant, hit, rekey, ...(await numbered(name)) });
      begunAfter = isRevoked();
      const { receipts, records } = await bob.at(name).sharing.openShared({ grant, hits: [hit], access });
      expect(records).toHaveLength(1);
      return { kind: 'read', receipt: receipts[0] ?? new Uint8Array(), access, begunAfter };
    } catch (error) {
      return { kind: 'refused', code: codeOf(error), begunAfter: begunAfter || isRevoked() };
    } finally {
      turns.give();
    }
  };
}

/**
 * Checks that no proxy re-encrypts for an earlier request, including the proxy that was paused during the
 * revocation. Each proxy must give the revocation as its reason, since any other reason (an expired request,
 * a stale view) would prove nothing.
 */
async function claimBankedRefused(banked: { access: Submitted; hit: Hit }[]): Promise<void> {
  const { bob, grant } = fixture;
  for (const name of [...AWAKE, 'west']) {
    const at = bob.at(name);
    for (const { access, hit } of banked) {
      const isRefused = await poll(
        async () => {
          const outcome = await at.sharing.openShared({ grant, hits: [hit], access }).then(
            () => 'read',
            (error: unknown) => codeOf(error),
          );
          expect(outcome, `${name} after the revocation`).not.toBe('read');
          const refusals = await at.audit.refusals().catch(() => []);
          return refusals.some(
            ({ code, access: of }) => code === 'grant-revoked' && of === toHex(access.hash),
          )
            ? true
            : undefined;
        },
        { timeoutMs: 90_000 },
      );
      expect(isRefused, `${name} names the revocation`).toBe(true);
    }
  }
}

/**
 * Checks that Maria's audit lists exactly the successful reads, and no accepted request after her revocation.
 */
async function claimAuditHolds(read: readonly { access: Submitted }[], revokedHeight: number): Promise<void> {
  const { maria, genesis } = fixture;
  const file = await maria.at('north').audit.export(maria.keys.id);
  const { lines } = verifyAudit(nobleBackend, genesis, file);
  const asked = lines.filter(({ kind }) => kind === 'access.request');
  expect(asked.every(({ height }) => height <= revokedHeight)).toBe(true);
  const listed = new Set(asked.map(({ transaction }) => toHex(transaction)));
  expect(read.filter(({ access }) => !listed.has(toHex(access.hash)))).toEqual([]);
}

function codeOf(error: unknown): string {
  if (error instanceof ApiRefusedError) return error.code;
  if (error instanceof ClientError) return ledgerRefusalOf(error) ?? error.api?.code ?? error.code;
  throw error;
}

function codesOf(refused: readonly { code: string }[]): string {
  const counts = new Map<string, number>();
  for (const { code } of refused) counts.set(code, (counts.get(code) ?? 0) + 1);
  return [...counts].map(([code, count]) => `${count} ${code}`).join(', ');
}

/** A first-in, first-out concurrency limit. */
class Turns {
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor(count: number) {
    this.#free = count;
  }

  async take(): Promise<void> {
    if (this.#free > 0) this.#free -= 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  give(): void {
    const next = this.#waiting.shift();
    if (next) next();
    else this.#free += 1;
  }
}
