import { CodedError } from '#base';
import type { DroppedLines } from '#node/runtime/logger.ts';
import type { Options } from './options.ts';

/** The exit codes of `phr`. */
export const EXIT = { ok: 0, error: 1, usage: 2, degraded: 3, unavailable: 4, interrupted: 130 } as const;
export type ExitCode = (typeof EXIT)[keyof typeof EXIT];

export type TextStyle = 'bold' | 'cyan' | 'green' | 'red' | 'yellow';

/** The environment of one run, injected so that tests can supply their own. */
export interface CliIo {
  /** Writes to standard output. The style applies only where colours are on. */
  out(text: string, style?: TextStyle): void;
  /** Writes to standard error. */
  err(text: string): void;
  /** Width of standard error; undefined unless it is a terminal. */
  readonly columns?: number | undefined;
  /** Width of standard output; undefined unless it is a terminal. */
  readonly outColumns?: number | undefined;
  /** Whether standard output supports colours. */
  readonly hasColors?: boolean;
  /** Prompts for a line; undefined without a terminal. */
  readonly ask?: ((question: string) => Promise<string>) | undefined;
  /** Like `ask`, but hides what is typed. */
  readonly askSecret?: ((question: string) => Promise<string>) | undefined;
  /** The directory for state that persists between runs. If unset, nothing is saved. */
  readonly stateDir?: string | undefined;
  /** The directory against which relative paths are resolved. */
  cwd: string;
  /** Aborted on SIGINT or SIGTERM. */
  signal: AbortSignal;
  /** Makes the process end by SIGKILL. An ordinary exit waits for every thread, even one that a disk has blocked. */
  readonly killAtExit?: (() => void) | undefined;
  /** Turns both outputs into a log, which drops the lines that it cannot write. */
  readonly startServiceLog?: (() => void) | undefined;
  /** What that log has dropped, if anything. */
  readonly droppedLines?: (() => DroppedLines | undefined) | undefined;
}

export interface Command {
  readonly name: string;
  /** The one-line description in the list of commands. */
  readonly summary: string;
  /** The paragraphs of the command's help. Defaults to the summary. */
  readonly description?: string;
  /** The help heading under which the command is listed. */
  readonly group?: string;
  /** Keyed by commander's syntax: `<file>`, `[node]`, `<files...>`. A string is the description. */
  readonly arguments?: Readonly<Record<string, string | Pick<OptionSpec, 'description' | 'choices'>>>;
  /** Keyed by commander's syntax: `--json`, `--out <file>`. A string is the description. */
  readonly options?: Readonly<Record<string, string | OptionSpec>>;
  /** Passes all arguments to the command unparsed, as positionals. */
  readonly passThrough?: true;
  /** The command runs until it is stopped, so an output that fails must not end it or hold it up. */
  readonly isService?: true;
  /** A command has either subcommands or `run`. */
  readonly subcommands?: readonly Command[];
  readonly run?: (args: CommandArgs) => Promise<ExitCode> | ExitCode;
}

export interface OptionSpec {
  readonly description: string;
  readonly required?: true;
  readonly repeatable?: true;
  readonly choices?: readonly string[];
  /** The help heading under which the option is listed. */
  readonly group?: string;
  /** The environment variable that supplies the option's default. */
  readonly env?: string;
  /** Options that take this one's place: it is then not required, and has no default. */
  readonly replacedBy?: readonly string[];
  /** The option names a file with values for the command's other options. */
  readonly isOptionsFile?: true;
}

export const required = (description: string): OptionSpec => ({ description, required: true });

export const JSON_OPTION = { '--json': 'print the result, or the error, as JSON' };
export const CONFIG_OPTION = {
  '--config <file>': { ...required("the node's configuration"), env: 'PHR_CONFIG' },
};

export interface CommandContext {
  options: Options;
  io: CliIo;
}

export interface CommandArgs extends CommandContext {
  positionals: string[];
}

/** Wrong arguments or options: exit code 2. */
export class UsageError extends CodedError<'usage'> {
  override readonly name = 'UsageError';

  constructor(message: string, options?: ErrorOptions) {
    super('usage', { message, cause: options?.cause });
  }
}

/** Also escapes the control characters that JSON allows, since the output would be stripped of them. */
export const jsonLine = (value: unknown): string =>
  `${JSON.stringify(value)}\n`.replaceAll(
    /[\u007F-\u009F]/g,
    (one) => `\\u00${one.charCodeAt(0).toString(16)}`,
  );

/** Finishes a successful command by printing the result as JSON with `--json`, and otherwise the text. */
export function printResult({ options, io }: CommandContext, result: unknown, text: string): ExitCode {
  io.out(options.flag('json') ? jsonLine(result) : text);
  return EXIT.ok;
}
