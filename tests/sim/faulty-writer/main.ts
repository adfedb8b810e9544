/** `npm run faulty-writer`: plays a range of seeds, and goes on after a failure. */
import { Command, InvalidArgumentError } from 'commander';
import { play } from './play.ts';
import { openScene } from './scene.ts';

const processorSeconds = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;

function parseSeeds(text: string): { first: number; last: number } {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  if (!first || Number(last) < Number(first))
    throw new InvalidArgumentError('Give a seed such as 7, or a range such as 1-200.');
  return { first: Number(first), last: Number(last) };
}

async function run({ first, last }: ReturnType<typeof parseSeeds>): Promise<void> {
  (await openScene()).world[Symbol.dispose]();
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
