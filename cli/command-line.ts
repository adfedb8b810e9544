import { parseArgs } from 'node:util';
import { EXIT, UsageError, type CliIo, type Command, type ExitCode } from './command.ts';
import {
  stripControlCharacters,
  usageTokens,
  wrapHelp,
  wrapLine,
  wrapUsage,
  wrapWidth,
} from './terminal/text.ts';

/** A program of several verbs: `phr`, and the devnet. */
export interface CommandLine {
  program: string;
  about: string;
  /** What `--version` prints. */
  version?: string;
  commands: readonly Command[];
  /** The sentences a thrown error deserves; the first line says what is wrong. */
  describeError(error: unknown): string;
  /** Exit code for a thrown error; 1 without it. */
  exitCodeFor?(error: unknown): ExitCode;
}

/**
 * Runs one command line.
 *
 * @param argv the words after the program's name
 * @returns the exit code; never throws
 */
export async function runCommandLine(
  line: CommandLine,
  argv: readonly string[],
  terminal: CliIo,
): Promise<ExitCode> {
  const io = sanitizedIo(terminal);
  const [verb, ...rest] = argv;
  if (verb === undefined || isHelp(verb) || verb === 'help') {
    return printHelp(line, verb === 'help' ? rest[0] : undefined, verb === undefined, io);
  }
  if (verb === '--version' && line.version !== undefined) {
    io.out(`${line.version}\n`);
    return EXIT.ok;
  }
  const command = line.commands.find((candidate) => candidate.name === verb);
  if (command === undefined) {
    io.err(`${line.program}: no command "${verb.slice(0, 64)}"; ${line.program} --help lists them\n`);
    return EXIT.usage;
  }
  try {
    if (command.takesWordsAsTheyAre === true && !isHelp(rest[0]))
      return await command.run({ values: {}, positionals: rest, io });
    const { values, positionals } = parseCommand(command, rest);
    if (values['help'] === true) {
      io.out(formatHelp(line, command, io));
      return EXIT.ok;
    }
    return await command.run({ values, positionals, io });
  } catch (error) {
    return printError(line, command, error, io);
  }
}

/** Whatever a command says, and asks, steers no terminal. */
function sanitizedIo(io: CliIo): CliIo {
  const { ask } = io;
  return {
    out: (text) => io.out(stripControlCharacters(text)),
    err: (text) => io.err(stripControlCharacters(text)),
    get columns() {
      return io.columns;
    },
    ask: ask && ((question) => ask(stripControlCharacters(question))),
    cwd: io.cwd,
    signal: io.signal,
  };
}

function printError(line: CommandLine, command: Command, error: unknown, io: CliIo): ExitCode {
  const name = `${line.program} ${command.name}`;
  const say = (text: string): void => {
    // Whoever reads a log has its lines whole.
    const { columns } = io;
    const lines = text.split('\n');
    const folded = columns === undefined ? lines : lines.map((one) => wrapLine(one, wrapWidth(columns)));
    io.err(`${folded.join('\n')}\n`);
  };
  if (io.signal.aborted && isAbort(error)) {
    say(`${name}: stopped, as you asked`);
    return EXIT.interrupted;
  }
  if (error instanceof UsageError) {
    say(`${name}: ${error.message}`);
    io.err(`${wrapUsage(name, command.usage, wrapWidth(io.columns))}\n`);
    return EXIT.usage;
  }
  say(`${name}: ${line.describeError(error)}`);
  return line.exitCodeFor?.(error) ?? EXIT.error;
}

const isAbort = (error: unknown): boolean =>
  error instanceof Error && (error.name === 'AbortError' || ('code' in error && error.code === 'aborted'));

function parseCommand(command: Command, words: readonly string[]) {
  let parsed: ReturnType<typeof parseArgs>;
  try {
    parsed = parseArgs({
      args: [...words],
      options: { ...command.options, help: { type: 'boolean', short: 'h' } },
      allowPositionals: true,
      strict: true,
    });
  } catch (cause) {
    throw new UsageError(
      cause instanceof Error ? (cause.message.split('. ')[0] ?? 'unknown option') : 'unknown option',
    );
  }
  const { min, max } = command.positionals;
  const given = parsed.positionals.length;
  if (parsed.values['help'] !== true && (given < min || given > max)) {
    throw new UsageError(
      given < min
        ? `${missingArgumentName(command.usage, given)} is missing`
        : `unexpected word "${(parsed.positionals[max] ?? '').slice(0, 64)}"`,
    );
  }
  return parsed;
}

const isHelp = (word: string | undefined): boolean => word === '--help' || word === '-h';

/** What the usage calls the word that is not there. */
function missingArgumentName(usage: string, given: number): string {
  const words = usageTokens(usage).filter((word) => word.startsWith('<'));
  return words[given] ?? `another ${words.at(-1) ?? 'word'}`;
}

function printHelp(line: CommandLine, verb: string | undefined, missing: boolean, io: CliIo): ExitCode {
  if (verb !== undefined) {
    const command = line.commands.find((candidate) => candidate.name === verb);
    if (command === undefined) {
      io.err(`${line.program}: no command "${verb.slice(0, 64)}"\n`);
      return EXIT.usage;
    }
    io.out(formatHelp(line, command, io));
    return EXIT.ok;
  }
  const width = Math.max(...line.commands.map((command) => command.name.length));
  const rows = line.commands.map((command) => `  ${command.name.padEnd(width)}  ${command.summary}`);
  const list = wrapHelp(rows.join('\n'), wrapWidth(io.columns));
  const text = `${wrapHelp(line.about, wrapWidth(io.columns))}\n\nusage: ${line.program} <command> [options]\n\n${list}\n\n${line.program} <command> --help says more.\n`;
  if (missing) io.err(text);
  else io.out(text);
  return missing ? EXIT.usage : EXIT.ok;
}

function formatHelp(line: CommandLine, command: Command, { columns }: CliIo): string {
  const width = wrapWidth(columns);
  const usage = wrapUsage(`${line.program} ${command.name}`, command.usage, width);
  return `${usage}\n\n${wrapHelp(command.help.replace(/^\n+|\s+$/g, ''), width)}\n`;
}
