import { resolve } from 'node:path';
import { configSchema, listSettings, traceConfig } from '#node/config';
import { EXIT, flagOption, requiredOption, UsageError, type Command } from '../command.ts';

export const configCommand: Command = {
  name: 'config',
  summary: "show a node's configuration in force, and where each value comes from",
  usage: 'show --config <file> [--json]',
  help: `
Prints every setting with its value and its source: the file, a variable of the environment, which wins over the file,
or the default. A running node has what was in force when it started.

  --config <file>   the node's configuration
  --json            the settings as one line of JSON`,
  options: { config: { type: 'string' }, json: { type: 'boolean' } },
  positionals: { min: 1, max: 1 },
  run({ values, positionals, io }) {
    if (positionals[0] !== 'show') throw new UsageError('"show" is all that it does');
    const { config, inFile, variables } = traceConfig(resolve(io.cwd, requiredOption(values, 'config')));
    const rows = listSettings(configSchema).map(({ name }) => {
      const value = valueAt(config, name);
      const source =
        value === undefined ? 'not set' : valueAt(inFile, name) === undefined ? 'default' : 'file';
      return { name, value, from: variables.get(name) ?? source };
    });
    if (flagOption(values, 'json')) {
      io.out(`${JSON.stringify(rows)}\n`);
      return EXIT.ok;
    }
    const shown = rows.map((row) => ({ ...row, text: JSON.stringify(row.value) ?? '' }));
    const width = Math.max(...rows.map(({ name }) => name.length));
    for (const { name, text, from } of shown) io.out(`${name.padEnd(width)}  ${text}  (${from})\n`);
    return EXIT.ok;
  },
};

function valueAt(config: unknown, name: string): unknown {
  return name
    .split('.')
    .reduce<unknown>(
      (value, key) =>
        typeof value === 'object' && value !== null && Object.hasOwn(value, key)
          ? (value as Record<string, unknown>)[key]
          : undefined,
      config,
    );
}
