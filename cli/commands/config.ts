import { configSchema, listSettings, traceConfig } from '#node/config';
import {
  CONFIG_OPTION,
  JSON_OPTION,
  printResult,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../command.ts';

export const configCommand: Command = {
  name: 'config',
  summary: "show the node's settings and where each one comes from",
  subcommands: [
    {
      name: 'show',
      summary: 'print every setting with its value and source',
      description: `
Prints every setting with its value and source: an environment variable, the file or the default, in that order of
precedence. A running node keeps the settings that it started with.`,
      options: { ...CONFIG_OPTION, ...JSON_OPTION },
      run: showConfig,
    },
  ],
};

function showConfig({ options, io }: CommandArgs): ExitCode {
  const { config, inFile, variables } = traceConfig(options.requiredPath('config'));
  const rows = listSettings(configSchema).map(({ name }) => {
    const value = valueAt(config, name);
    const source = value === undefined ? 'not set' : valueAt(inFile, name) === undefined ? 'default' : 'file';
    return { name, value, from: variables.get(name) ?? source };
  });
  const width = Math.max(...rows.map(({ name }) => name.length));
  const lines = rows.map(
    ({ name, value, from }) => `${name.padEnd(width)}  ${JSON.stringify(value) ?? ''}  (${from})\n`,
  );
  return printResult({ options, io }, rows, lines.join(''));
}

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
