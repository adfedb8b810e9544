/**
 * Faults that can be injected into a step. A fault lasts until it makes a call fail, and the user then
 * repeats that call.
 */
import { setTimeout } from 'node:timers/promises';
import { ClientError, ledgerRefusalOf, type PhrClient } from '#client/sdk';
import { refusalResponse } from '../../unit/sdk/support/fake-responses.ts';
import { PEOPLE } from './cast.ts';
import type { Model } from './model.ts';
import type { Step } from './script.ts';
import type { World } from './world.ts';

interface Transition {
  readonly before: Model;
  readonly after: Model;
  readonly step: Step;
}

interface Fault {
  readonly args: readonly (readonly string[])[];
  /** Changes what the model promises after the step. Returns false if the fault does not fit the step. */
  apply(transition: Transition, ...args: string[]): boolean;
  /** Starts the fault. May return a function to run after the step. */
  inject(world: World, transition: Transition, ...args: string[]): unknown;
}

const HOLD_MS_MAX = 2_000;
/** Which of a step's transactions the fault hits. */
const NTH = ['1', '1', '2', '2', '3', '4'];

/**
 * Models an interrupted step. A failure in key maintenance does not fail the call; the next writer finishes
 * the work.
 */
function interrupt({ before, after, step }: Transition): boolean {
  // A sign-in does nothing but key maintenance, so an interrupted one may not have revoked anybody's keys.
  if (step.name === 'sign-in') after.exposure = before.exposure.clone();
  after.summaryMayLag = after.sharesMayLag = true;
  for (const name of before.behind) after.behind.add(name);
  for (const [team, { behind }] of before.teams)
    for (const name of behind)
      if (after.teams.get(team)!.members.has(name)) after.teams.get(team)!.behind.add(name);
  return true;
}

/** Breaks the connection at the nth transaction, before or after the node has received it. */
function breakConnection(world: World, nth: string, moment: 'before' | 'after'): void {
  let sent = 0;
  world.wire.intercept = async (path, send) => {
    const isHit = sent < Number(nth) && path === '/transactions' && ++sent === Number(nth);
    if (isHit && moment === 'after') await send();
    if (sent === Number(nth)) throw new TypeError('fetch failed');
    return await send();
  };
}

export const FAULTS: Readonly<Record<string, Fault>> = {
  'lose-request': {
    args: [NTH],
    apply: interrupt,
    inject: (world, _transition, nth) => breakConnection(world, nth, 'before'),
  },

  'lose-answer': {
    args: [NTH],
    apply: interrupt,
    inject: (world, _transition, nth) => breakConnection(world, nth, 'after'),
  },

  /** From the nth transaction on, the network stops committing but still answers reads. */
  'lose-quorum': {
    args: [NTH],
    apply: interrupt,
    inject(world, _transition, nth) {
      let sent = 0;
      world.wire.intercept = async (path, send) =>
        path === '/transactions' && ++sent >= Number(nth) ? refusalResponse(503, 'no-quorum') : await send();
    },
  },

  /** The link is very slow and the network very busy. Every call must still succeed at its first attempt. */
  congestion: {
    args: [],
    apply: () => true,
    inject: ({ network }) => void (network.conditions = { roundTripMs: 1000, otherBlocksPerSecond: 12 }),
  },

  /** Some nodes return no key shares. The network must tolerate one such node. */
  'nodes-down': {
    args: [['1', '2']],
    apply: (transition, count) => count === '1' || interrupt(transition),
    inject(world, _transition, count) {
      const down = world.network.nodes.slice(1, 1 + Number(count));
      world.network.tampering = { isLate: (node) => down.includes(node) };
    },
  },

  /** The acting person is on a new device, and the node cannot get the nth stored block that it is asked for. */
  'block-unavailable': {
    args: [['1', '2', '3', '4', '6', 'all']],
    apply(transition) {
      const { before, after } = transition;
      // docs/security/CARE.md: a writer whose box is unavailable skips that generation, and so may readers
      // who got their keys later.
      for (const name of after.appointments.keys()) after.behind.add(name);
      return !before.backup && interrupt(transition);
    },
    async inject(world, { before, step }, nth) {
      const [actor = ''] = step.args;
      if (before.registered.has(actor) && before.isActive(actor)) await world.changeDevice(actor);
      const stored = new Set(world.network.blocks.keys());
      const asked = new Set<string>();
      const isAtHand = (cid: string): boolean =>
        !stored.has(cid) || (nth !== 'all' && [...asked.add(cid)].indexOf(cid) + 1 !== Number(nth));
      world.network.tampering = { isAtHand };
      world.wire.intercept = async (path, send) =>
        /^\/store\/(?!read$)/.test(path) && !isAtHand(path.slice('/store/'.length))
          ? refusalResponse(404, 'block-unavailable')
          : await send();
    },
  },

  /**
   * Somebody else writes an allergy just before the step's nth transaction arrives, or concurrently if n is
   * 0.
   */
  race: {
    args: [['0', '0', ...NTH], PEOPLE],
    apply(transition, _nth, writer) {
      const { before, after, step } = transition;
      const isFree =
        !step.args.includes(writer) &&
        !before.isBehind(writer) &&
        !['erase', 'acknowledge'].includes(step.name);
      if (!isFree || !before.scopeOf(writer) || after.scopeOf(writer) !== before.scopeOf(writer))
        return false;
      if (writer === 'pat' && step.name === 'correct') return false;
      // The entry may be written before the step takes effect, so the model assumes that this write renews no
      // keys.
      after.addEntry('allergy');
      after.entries.at(-1)!.author = writer;
      return interrupt(transition);
    },
    inject(world, { after }, nth, writer) {
      let writing: Promise<unknown> | undefined;
      const write = (): Promise<unknown> =>
        (writing ??= world.write(writer, 'allergy', after.entries.at(-1)!.token));
      // Ignore a failure here, because the step awaits the write later and reports it.
      if (nth === '0') write().catch(() => undefined);
      let sent = 0;
      world.wire.intercept = async (path, send) => {
        // If the writer also sent the held transaction, her client queues the write behind it.
        if (!writing && path === '/transactions' && ++sent === Number(nth))
          await Promise.race([write().catch(() => undefined), setTimeout(HOLD_MS_MAX)]);
        return await send();
      };
      return write;
    },
  },
};

/**
 * Runs a step under its fault, as a user would: a call that fails or reports an incomplete result is retried
 * once.
 */
export async function withFault(world: World, transition: Transition, run: () => unknown): Promise<void> {
  const { name, args } = transition.step.fault!;
  const { conditions } = world.network;
  const heal = (): void => {
    world.network.conditions = conditions;
    world.wire.intercept = undefined;
    world.network.tampering = {};
  };
  const isTolerated = name === 'congestion' || (name === 'nodes-down' && args[0] === '1');
  if (!isTolerated) world.operate = (client) => repeating(client, (call) => repeatOnce(world, call, heal));
  try {
    const finish = await FAULTS[name]!.inject(world, transition, ...args);
    await run();
    heal();
    if (typeof finish === 'function') await finish();
  } finally {
    heal();
    world.operate = (client) => client;
  }
}

async function repeatOnce(world: World, call: () => Promise<unknown>, heal: () => void): Promise<unknown> {
  const { height } = world.network;
  try {
    const result = await call();
    if ((result as { complete?: boolean } | undefined)?.complete !== false) return result;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
  }
  heal();
  const wasPartlyDone = world.network.height > height;
  return await call().catch((error: unknown) => {
    // The retry may report that the action is already done. The later checks verify that it was done
    // completely.
    const isDone =
      error instanceof ClientError && (ledgerRefusalOf(error) !== undefined || error.code === 'not-found');
    if (!wasPartlyDone || !isDone) throw error;
  });
}

/**
 * Wraps the client so that every asynchronous method, including those of its parts, goes through `around`.
 */
function repeating<T extends object = PhrClient>(
  target: T,
  around: (call: () => Promise<unknown>) => unknown,
): T {
  return new Proxy(target, {
    get(_, property) {
      const value = Reflect.get(target, property);
      if (property === 'chart') return (...args: unknown[]) => repeating(value(...args), around);
      if (typeof value === 'function') return (...args: unknown[]) => around(() => value.apply(target, args));
      const isPart =
        value?.constructor === Object && Object.values(value).some((one) => typeof one === 'function');
      return isPart && property !== 'backend' ? repeating(value, around) : value;
    },
  });
}
