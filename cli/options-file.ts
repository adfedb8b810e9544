/** A JSON file with a command's options, by their long names. */
import { dirname, resolve } from 'node:path';
import { Option } from 'commander';
import { UsageError, type Command } from './command.ts';
import { readSmallJsonFile } from './files/small-file.ts';
import type { OptionValues } from './options.ts';

export const OPTIONS_FILE_OPTION = {
  '--options <file>': {
    description:
      'JSON file with any of the other options, such as {"port": 7500}; its paths are relative to it, and the command line overrides it',
    isOptionsFile: true,
  },
} as const;

/** @throws UsageError */
export function readJsonObject(file: string): Record<string, unknown> {
  const value = readSmallJsonFile(file);
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new UsageError(`${file} is not a JSON object`);
  return value as Record<string, unknown>;
}

/**
 * Reads the options as the command line would give them, with absolute paths. An unknown name is refused, so
 * that a misspelt option does not silently keep its default.
 *
 * @throws UsageError
 */
export function readOptionsFile(file: string, { options = {} }: Command): OptionValues {
  const values: OptionValues = {};
  for (const [name, value] of Object.entries(readJsonObject(file))) {
    const [flags, spec] = Object.entries(options).find(([one]) => new Option(one).name() === name) ?? [];
    if (flags === undefined || name === 'options') throw new UsageError(`${file}: unknown option "${name}"`);
    const textOf = (one: unknown): string => {
      if (typeof one !== 'number' && (typeof one !== 'string' || !/^\P{Cc}+$/u.test(one)))
        throw new UsageError(`${file}: "${name}" takes a number or one line of text`);
      return /<(?:file|directory)>/.test(flags) ? resolve(dirname(file), String(one)) : String(one);
    };
    if (flags.includes('<'))
      values[name] = typeof spec === 'object' && spec.repeatable ? [value].flat().map(textOf) : textOf(value);
    else if (typeof value === 'boolean') values[name] = value;
    else throw new UsageError(`${file}: "${name}" takes true or false`);
  }
  return values;
}
