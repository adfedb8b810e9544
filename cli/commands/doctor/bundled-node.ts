/** Finds installed units that name the Node.js that came with the packages up to 0.10.0. An update removes it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Diagnostic } from './diagnostic.ts';

const BUNDLED_NODE = /\/node_modules\/(?:node-linux-\w+\/bin|\.bin)\/node(?![^\s"])/;

/** Covers every service of ours in `directory`, whoever wrote it and whatever its name. */
export function diagnoseBundledNode(directory: string): Diagnostic[] {
  const names = namesIn(directory, '.service').filter((name) =>
    commandsOf(join(directory, name)).some(
      (command) => BUNDLED_NODE.test(command) && `${name} ${command}`.includes('phr'),
    ),
  );
  if (names.length === 0) return [];
  return [
    {
      part: 'units',
      state: 'failed',
      text: `started with a third party's copy of Node.js, which the package no longer has: ${names.join(', ')}`,
      safe: 'A running service keeps running, but cannot start again.',
      mend: 'Install Node.js 26 and renew the units, as "Update Node.js" in OPERATING.md describes.',
    },
  ];
}

/** A unit's commands after the changes of `systemctl edit`, in which an empty `ExecStart=` drops the earlier ones. */
function commandsOf(unit: string): string[] {
  const files = [unit, ...namesIn(`${unit}.d`, '.conf').map((name) => join(`${unit}.d`, name))];
  const commands = files.flatMap((file) =>
    Array.from(
      textOf(file)
        .replaceAll('\\\n', ' ')
        .matchAll(/^ExecStart=(.*)$/gm),
      ([, command = '']) => command.trim(),
    ),
  );
  return commands.slice(commands.lastIndexOf('') + 1);
}

function namesIn(directory: string, ending: string): string[] {
  try {
    return readdirSync(directory)
      .filter((name) => name.endsWith(ending))
      .toSorted();
  } catch {
    return [];
  }
}

/** `diagnoseUnits` reports the units of `phr setup` that cannot be read. */
function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
