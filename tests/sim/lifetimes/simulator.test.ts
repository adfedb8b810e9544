import { readFileSync } from 'node:fs';
import { describe, expect, it, vi } from 'vitest';
import { RULES_KNOWN } from '#consensus/ledger';
import { releasedClient } from '../../support/released-programs.ts';
import { byTier, IS_LONG } from '../../tier.ts';
import { play } from './lifetime.ts';
import { NEWEST_RULES } from './model.ts';
import { allowedPart, formatScript, parseScript } from './script.ts';
import { shrink } from './shrink.ts';
import { drawScript, FEATURES } from './swarm.ts';
import type { World } from './world.ts';

const seeds = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

async function failureOf(text: string, tamper?: (world: World) => void): Promise<string | undefined> {
  const script = parseScript(text);
  expect(formatScript(allowedPart(script))).toBe(formatScript(script));
  return (await play(script, { ...(tamper && { tamper }) })).failure?.kind;
}

describe('random lifetimes', () => {
  it.each(seeds(byTier(1, 60)))('the system matches the reference model for seed %i', async (seed) => {
    const { script, failure } = await play(drawScript(seed));
    expect(failure, `npm run lifetimes -- shrink '${formatScript(script)}'`).toBeUndefined();
  });
});

describe('scripts', () => {
  it('a script is determined by its seed, and can be printed and parsed back', () => {
    const text = formatScript(drawScript(7));
    expect(formatScript(drawScript(7))).toBe(text);
    expect(formatScript(drawScript(8))).not.toBe(text);
    expect(formatScript(allowedPart(parseScript(text)))).toBe(text);
  });

  it('generated scripts cover every kind of action and fault', () => {
    const unused = new Set(FEATURES);
    for (let seed = 1; seed < 1000 && unused.size > 0; seed++)
      for (const { name, fault } of drawScript(seed).steps)
        [name, fault?.name].forEach((one) => unused.delete(one!));
    expect([...unused]).toEqual([]);
  });

  it('parsing an invalid script reports what is wrong', () => {
    expect(() => parseScript('register; fly')).toThrow('"fly" is none of');
    expect(() => parseScript('measure loudly')).toThrow('should be: measure pulse|urgent');
  });
});

describe('the model', () => {
  it('supports the newest rules version', () => expect(NEWEST_RULES).toBe(RULES_KNOWN));

  it.each(['model', 'exposure', 'cast', 'entries'])('shares no code with the product in %s.ts', (name) => {
    const source = readFileSync(new URL(`${name}.ts`, import.meta.url), 'utf8');
    expect(source).not.toMatch(/from '(?!\.\/(?:model|exposure|cast|entries)\.ts')/);
  });
});

/** Alters the search results of one person's clients, regardless of what the network holds. */
const distortSearches =
  (name: string, distort: (found: Awaited<ReturnType<World['read']>>) => object) => (world: World) => {
    const read = world.read.bind(world);
    vi.spyOn(world, 'read').mockImplementation(async (by, query) => {
      const found = await read(by, query);
      return typeof by !== 'string' && String(by.keys.id) === String(world.people.get(name)?.id)
        ? { ...found, ...distort(found) }
        : found;
    });
  };

describe('the simulator’s self-checks', () => {
  const CARE = 'register; assign pat alice; write alice allergy';
  const loseEntries = distortSearches('alice', () => ({ tokens: [] }));

  it('the checks report no failure for a correct run', async () => {
    expect(await failureOf(`${CARE}; unassign office alice; write pat lab`)).toBeUndefined();
  });

  it('the checks detect a search that misses an entry but is marked complete', async () => {
    expect(await failureOf(CARE, loseEntries)).toBe('the full record misses entries and says "complete"');
  });

  it('the checks detect a read without an audit line', async () => {
    const addHit = distortSearches('alice', ({ hits }) => ({
      hits: [...hits, { recordId: new Uint8Array(32) }],
    }));
    expect(await failureOf(CARE, addHit)).toBe('a reading has no audit line');
  });

  it('the checks detect that a dismissed doctor can decrypt a new entry', async () => {
    const ignoreDismissal = (world: World): void =>
      void vi.spyOn(world.administrator(0).care, 'endAssignment').mockResolvedValue(undefined!);
    const script = `${CARE}; unassign office alice; write pat lab; sign-in alice`;
    expect(await failureOf(script, ignoreDismissal)).toBe('kept keys open a new entry');
  });

  it.runIf(IS_LONG)('the checks detect an archive that lacks an entry', async () => {
    const dropCopies = ({ network }: World): void =>
      void vi.spyOn(network.copies, 'withOffer').mockImplementation(async (receipts) => receipts);
    const script = 'register; found ward; archive ward; refer pat ward full; write nurse allergy';
    expect(await failureOf(script, dropCopies)).toBe('an archive lacks an entry');
  });

  const TWO_TEAMS =
    'register; found practice; found clinic; accept-team gp clinic; archive clinic; assign pat gp';

  it('the checks detect that 0.9.0 sends a doctor’s own work to both of her archives', async () => {
    const writeAsBefore = (world: World): void => {
      const write = world.write.bind(world);
      vi.spyOn(world, 'write').mockImplementation(async (by, ...rest) =>
        write(await releasedClient('0.9.0', world, by as string), ...rest),
      );
    };
    const script = `${TWO_TEAMS}; archive practice; write gp allergy`;
    expect(await failureOf(script, writeAsBefore)).toBe('an archive has an entry that is not its own');
  });

  it('the checks detect an archive that is told to leave an entry to a team without one', async () => {
    const excuseCopies = (world: World): void =>
      void vi.spyOn(world.archives, 'set').mockImplementation(function (team, archive) {
        const collect = archive.collect.bind(archive);
        const excused = (record) => ({
          ...record,
          content: undefined,
          writtenFor: [world.teams.get('practice')],
        });
        archive.collect = ({ archives }) =>
          collect({
            archives: {
              compare: (...args) => archives.compare(...args),
              collect: (id, save) => archives.collect(id, (records) => save(records.map(excused))),
            },
          });
        return Map.prototype.set.call(this, team, archive);
      });
    expect(await failureOf(`${TWO_TEAMS}; write gp allergy`, excuseCopies)).toBe('an archive lacks an entry');
  });

  it('the shrinker reduces a failing script to the steps that cause the failure', async () => {
    const script = parseScript(
      'register; write pat lab; wait 20; assign pat alice ! lose-answer 1; assign pat carl',
    );
    const options = { tamper: loseEntries };
    const { script: shortest } = await shrink(await play(script, options), options);
    expect(formatScript(shortest)).toBe(
      `rules ${NEWEST_RULES}; register; write pat lab; assign pat alice; check alice new`,
    );
  });
});
