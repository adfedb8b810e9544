/** `npm run faulty-writer`: plays a range of seeds, and goes on after a failure. */
import { Command, InvalidArgumentError } from 'commander';
import { play } from './play.ts';
import { openScene } from './scene.ts';
import { BoundedMap } from '#base';
import { toHex, type Backend } from '#crypto';

const processorSeconds = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;

function parseSeeds(text: string): { first: number; last: number } {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  if (!first || Number(last) < Number(first))
    throw new InvalidArgumentError('Give a seed such as 7, or a range such as 1-200.');
  return { first: Number(first), last: Number(last) };
}

function cached<Input extends unknown[], Output>(compute: (...input: Input) => Output): typeof compute {
  const results = new BoundedMap<string, Output>(20_000);
  const textOf = (_: string, value: unknown): unknown =>
    value instanceof Uint8Array ? toHex(value) : typeof value === 'bigint' ? String(value) : value;
  return (...input) => {
    const key = JSON.stringify(input, textOf);
    const result = results.get(key) ?? compute(...input);
    results.set(key, result);
    // A caller may wipe its result.
    return (result instanceof Uint8Array ? result.slice() : result) as Output;
  };
}

/** Every seed checks the scene's signatures and capsules again, which takes a fifth of its time. */
function cacheArithmetic(backend: Backend): void {
  const { group, signatures } = backend;
  Object.assign(backend, {
    group: {
      ...group,
      multiply: cached(group.multiply.bind(group)),
      multiplyBase: cached(group.multiplyBase.bind(group)),
      sum: cached(group.sum.bind(group)),
    },
    signatures: { ...signatures, verify: cached(signatures.verify.bind(signatures)) },
  });
}

async function run({ first, last }: ReturnType<typeof parseSeeds>): Promise<void> {
  using world = (await openScene()).world;
  cacheArithmetic(world.network.backend);
  const startSeconds = processorSeconds();
  let failed = 0;
  for (let seed = first; seed <= last; seed += 1) {
    const { story, failure } = await play(seed);
    const played = seed - first + 1;
    if (failure) {
      failed += 1;
      console.log(`seed ${seed} FAILED: ${failure.message}\n  ${story.join('\n  ')}`);
      console.log(first === last ? failure : `  replay: npm run faulty-writer -- ${seed}`);
    } else if (first === last) console.log(story.join('\n'));
    if (played % 100 === 0 || seed === last) {
      const each = ((processorSeconds() - startSeconds) / played).toFixed(2);
      console.log(`${played} seeds, ${each} processor seconds each: ${failed} failed`);
    }
  }
  process.exitCode = failed === 0 ? 0 : 1;
}

await new Command('npm run faulty-writer --')
  .description(
    'Writes what the nodes accept but no honest program makes, and checks what the readers then see.',
  )
  .argument('[seeds]', 'such as 7 or 1-200', parseSeeds, { first: 1, last: 100 })
  .action(run)
  .parseAsync();
