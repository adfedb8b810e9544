/** What `phr` answers to the shell. */
export const EXIT = { ok: 0, error: 1, usage: 2, degraded: 3, unavailable: 4, interrupted: 130 } as const;
export type ExitCode = (typeof EXIT)[keyof typeof EXIT];

export type TextStyle = 'bold' | 'cyan' | 'green' | 'red' | 'yellow';

/** The surroundings of one run, injected so that tests can supply their own. */
export interface CliIo {
  /** Writes to standard output. The style applies only where colours are on. */
  out(text: string, style?: TextStyle): void;
  /** Writes to standard error. */
  err(text: string): void;
  /** Width of standard error; undefined unless it is a terminal. */
  readonly columns?: number | undefined;
  /** Width of standard output; undefined unless it is a terminal. */
  readonly outColumns?: number | undefined;
  /** Whether standard output takes colours. */
  readonly hasColors?: boolean;
  /** Prompts for a line; undefined without a terminal. */
  readonly ask?: ((question: string) => Promise<string>) | undefined;
  /** Like `ask`, but hides what is typed. */
  readonly askSecret?: ((question: string) => Promise<string>) | undefined;
  /** The base of relative paths. */
  cwd: string;
  /** Aborted on SIGINT or SIGTERM. */
  signal: AbortSignal;
}

export interface Command {
  readonly name: string;
  /** Its line in the list of commands. */
  readonly summary: string;
  /** Paragraphs for its own help; defaults to the summary. */
  readonly description?: string;
  /** The heading under which it is listed. */
  readonly group?: string;
  /** Keyed by commander's syntax: `<file>`, `[node]`, `<files...>`. A string is the description. */
  readonly arguments?: Readonly<Record<string, string | Pick<OptionSpec, 'description' | 'choices'>>>;
  /** Keyed by commander's syntax: `--json`, `--out <file>`. A string is the description. */
  readonly options?: Readonly<Record<string, string | OptionSpec>>;
  /** Hands all its arguments on unparsed, as positionals. */
  readonly passThrough?: true;
  /** A command has either subcommands or `run`. */
  readonly subcommands?: readonly Command[];
  readonly run?: (args: CommandArgs) => Promise<ExitCode> | ExitCode;
}

export interface OptionSpec {
  readonly description: string;
  readonly required?: true;
  readonly repeatable?: true;
  readonly choices?: readonly string[];
  /** The heading under which it is listed. */
  readonly group?: string;
  /** The environment variable that holds its default. */
  readonly env?: string;
  /** Options that switch that default off when they are on the command line. */
  readonly replacedBy?: readonly string[];
}

export const required = (description: string): OptionSpec => ({ description, required: true });

export const JSON_OPTION = { '--json': 'print the result, or the error, as JSON' };
export const CONFIG_OPTION = {
  '--config <file>': { ...required("the node's configuration"), env: 'PHR_CONFIG' },
};

/** Option values by long name, without the dashes. */
export type OptionValues = Record<string, string | boolean | string[] | undefined>;

export interface CommandArgs {
  values: OptionValues;
  positionals: string[];
  io: CliIo;
}

/** Wrong arguments or options: exit code 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly code = 'usage';
}

/** The text value of an option, or undefined when it was not given. */
export function textOption(values: OptionValues, name: string): string | undefined {
  const value = values[name];
  return typeof value === 'string' ? value : undefined;
}

/** @throws UsageError when the option was not given */
export function requiredOption(values: OptionValues, name: string): string {
  const value = textOption(values, name);
  if (value === undefined || value === '') throw new UsageError(`--${name} is missing`);
  return value;
}

/** A whole number from `min` to `max`. @throws UsageError */
export function numberOption(
  values: OptionValues,
  name: string,
  bounds: { min: number; max: number },
): number | undefined {
  const text = textOption(values, name);
  if (text === undefined) return undefined;
  const value = /^[0-9]{1,9}$/.test(text) ? Number(text) : Number.NaN;
  if (!(value >= bounds.min && value <= bounds.max)) {
    throw new UsageError(`--${name} takes a whole number from ${bounds.min} to ${bounds.max}`);
  }
  return value;
}

export function flagOption(values: OptionValues, name: string): boolean {
  return values[name] === true;
}

/** Every text of an option that may be given several times. */
export function textListOption(values: OptionValues, name: string): string[] {
  const value = values[name];
  return Array.isArray(value) ? value : [];
}
