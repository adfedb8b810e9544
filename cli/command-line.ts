/** Runs a tree of commands with commander, for `phr` and for the devnet. */
import { resolve } from 'node:path';
import { styleText } from 'node:util';
import { Argument, Command as Commander, CommanderError, Option } from 'commander';
import {
  EXIT,
  jsonLine,
  UsageError,
  type CliIo,
  type Command,
  type CommandContext,
  type ExitCode,
  type OptionSpec,
  type TextStyle,
} from './command.ts';
import { stripControlCharacters, wrapLine, wrapWidth } from './terminal/text.ts';
import { Options, type OptionValues } from './options.ts';
import { readOptionsFile } from './options-file.ts';
import { mayIgnore } from './sibling-options.ts';

export interface CommandLine {
  readonly name: string;
  readonly description: string;
  readonly version?: string;
  readonly commands: readonly Command[];
  /** Completes the options of a command before it runs. */
  prepare?(command: Command, context: CommandContext): Promise<Options>;
  describeError(error: unknown): ErrorReport;
}

export interface ErrorReport {
  readonly code: string;
  readonly message: string;
  /** What the error means and what to do about it. */
  readonly advice?: string;
  readonly exitCode: ExitCode;
}

/**
 * Runs the command that `argv` names.
 *
 * @param argv the arguments after the program's name
 * @returns the exit code; never throws
 */
export async function runCommandLine(
  line: CommandLine,
  argv: readonly string[],
  terminal: CliIo,
): Promise<ExitCode> {
  // `--json` is detected before parsing, so that it also applies to parser errors.
  const isJson = argv.slice(0, argv.includes('--') ? argv.indexOf('--') : undefined).includes('--json');
  const io = sanitizedIo(terminal, terminal.hasColors === true && !isJson);
  let exitCode: ExitCode = EXIT.ok;
  const program = buildProgram(line, async (command, parsed) => {
    if (command.isService) terminal.startServiceLog?.();
    checkSiblingOptions(parsed, io);
    const given = new Options(optionValues(command, parsed, argv, io.cwd), io.cwd);
    const options = (await line.prepare?.(command, { options: given, io })) ?? given;
    exitCode = (await command.run?.({ options, positionals: parsed.args, io })) ?? EXIT.ok;
  });
  let current = program;
  for (const command of allCommands(program)) {
    command.exitOverride().hook('preSubcommand', (_, subcommand) => void (current = subcommand));
    command.configureOutput({
      // The help is trusted text, so its colour codes need not be stripped.
      writeOut: (text) => terminal.out(text),
      writeErr: (text) => (isJson ? undefined : io.err(text)),
      outputError: () => undefined,
      getOutHelpWidth: () => wrapWidth(io.outColumns),
      getErrHelpWidth: () => wrapWidth(io.columns),
      getOutHasColors: () => io.hasColors === true,
      getErrHasColors: () => false,
    });
  }
  try {
    await program.parseAsync(argv, { from: 'user' });
    return exitCode;
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) return EXIT.ok;
    const name = commandPath(current);
    const report = commonErrorReport(error, name, io.signal) ?? line.describeError(error);
    if (isJson) io.err(jsonLine({ error: report }));
    else if (!isHelpShown(error)) printError(io, name, report);
    return report.exitCode;
  }
}

type Action = (command: Command, parsed: Commander) => Promise<void>;

/**
 * Builds a program's commander tree. Without an action, the tree is used only for help, documentation and
 * shell completion.
 */
export function buildProgram(line: CommandLine, action?: Action): Commander {
  const program = new Commander(line.name)
    .description(line.description)
    .enablePositionalOptions()
    .helpOption('-h, --help', 'show this help')
    .configureHelp({
      minWidthToWrap: 20,
      subcommandTerm: (command) => command.name(),
      styleTitle: (text) => paint('bold', text),
      styleOptionTerm: (text) => paint('cyan', text),
      styleArgumentTerm: (text) => paint('cyan', text),
      styleSubcommandTerm: (text) => paint('cyan', text),
    });
  if (line.version !== undefined) program.version(line.version, '--version', 'show the version');
  addCommands(program, line.commands, action);
  return program;
}

/** A command and all its subcommands, in the order in which the help lists them. */
export const allCommands = (command: Commander): Commander[] => [
  command,
  ...command.commands.flatMap(allCommands),
];

/** The full invocation of a command, such as `phr member vote`. */
export const commandPath = (command: Commander): string =>
  command.parent === null ? command.name() : `${commandPath(command.parent)} ${command.name()}`;

function addCommands(parent: Commander, commands: readonly Command[], action: Action | undefined): void {
  for (const command of commands) {
    const { name, summary, description, group, subcommands } = command;
    const added = parent
      .command(name)
      .summary(summary)
      // Remove the source file's line breaks within a paragraph, since commander wraps the text to the
      // terminal.
      .description(description?.trim().replaceAll(/(?<!\n)\n(?!\n)/g, ' ') ?? asSentence(summary))
      .enablePositionalOptions(false);
    if (group !== undefined) added.helpGroup(group);
    for (const [syntax, spec] of specsOf(command.arguments)) {
      const argument = new Argument(syntax, spec.description);
      added.addArgument(spec.choices === undefined ? argument : argument.choices(spec.choices));
    }
    for (const [flags, spec] of specsOf(command.options)) added.addOption(visibleOption(flags, spec));
    if (command.passThrough) added.helpOption(false).allowUnknownOption().passThroughOptions();
    if (subcommands === undefined) added.action(() => action?.(command, added));
    else {
      addSubcommandOptions(added, subcommands);
      addCommands(added, subcommands, action);
    }
  }
  // The built-in help command is listed under the last group's heading.
  parent.commandsGroup(commands.at(-1)?.group ?? 'Commands:');
  parent.helpCommand('help [command]', 'show the help of a command').usage('<command> [options]');
}

/**
 * Gives the parent command a hidden copy of each subcommand option. Earlier releases accepted the options of
 * all subcommands before or after the subcommand's name, and commander does that only for the parent's
 * options.
 */
function addSubcommandOptions(parent: Commander, subcommands: readonly Command[]): void {
  for (const [flags, spec] of subcommands.flatMap(({ options }) => specsOf(options))) {
    const option = createOption(flags, spec).hideHelp();
    if (!parent.options.some(({ long }) => long === option.long)) parent.addOption(option);
  }
}

function createOption(flags: string, { description, required, repeatable, replacedBy }: OptionSpec): Option {
  const unless = replacedBy === undefined ? '' : ` without --${replacedBy.join(' or --')}`;
  const option = new Option(
    flags,
    `${description}${required ? ` (required${unless})` : ''}${repeatable ? ' (repeatable)' : ''}`,
  );
  return repeatable
    ? option.argParser((value, earlier: string[] | undefined) => [...(earlier ?? []), value])
    : option;
}

function visibleOption(flags: string, spec: OptionSpec): Option {
  const option = createOption(flags, spec);
  if (spec.env !== undefined) option.env(spec.env);
  if (spec.group !== undefined) option.helpGroup(spec.group);
  // The choices are used only for help and completion. The command itself validates the value.
  if (spec.choices !== undefined) option.argChoices = [...spec.choices];
  return option;
}

const specsOf = (specs: Command['options'] = {}): [string, OptionSpec][] =>
  Object.entries(specs).map(([key, spec]) => [key, typeof spec === 'string' ? { description: spec } : spec]);

const asSentence = (summary: string): string => `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`;

/** Refuses, or warns about, each given option that only the subcommand's siblings have. */
function checkSiblingOptions(parsed: Commander, io: CliIo): void {
  const { parent } = parsed;
  const has = (command: Commander, name: string): boolean =>
    command.options.some((option) => option.name() === name);
  const foreign = (parent?.options ?? [])
    .filter((option) => parent?.getOptionValueSource(option.attributeName()) === 'cli')
    .map((option) => option.name())
    // Every command prints its errors as JSON on request.
    .filter((name) => name !== 'json' && !has(parsed, name));
  const ownerOf = (name: string): string =>
    commandPath(parent?.commands.find((sibling) => has(sibling, name)) ?? parsed);
  const refused = foreign.find((name) => !mayIgnore(commandPath(parsed), name));
  if (refused !== undefined)
    throw new UsageError(
      `--${refused} is an option of "${ownerOf(refused)}", not of this command. Nothing was done`,
    );
  for (const name of foreign)
    io.err(`Warning: --${name} is ignored: it is an option of "${ownerOf(name)}".\n`);
}

/** The option values by long name. The command line overrides an options file, which overrides the environment. */
function optionValues(
  command: Command,
  parsed: Commander,
  argv: readonly string[],
  cwd: string,
): OptionValues {
  const given: OptionValues = {};
  for (const owner of [parsed.parent, parsed])
    for (const option of owner?.options ?? [])
      if (owner?.getOptionValueSource(option.attributeName()) === 'cli')
        given[option.name()] = owner.getOptionValue(option.attributeName()) as OptionValues[string];
  // Reject a value that is really an option: commander would parse `--out --json` as a file named "--json".
  for (const [name, value] of Object.entries(given))
    if (
      [value].flat().some((text) => typeof text === 'string' && text.startsWith('--') && argv.includes(text))
    )
      throw new UsageError(`--${name} needs a value`);
  const chosen = { ...fileValues(command, given, cwd), ...given };
  const values = { ...chosen };
  for (const [flags, { env, required, replacedBy = [] }] of specsOf(command.options)) {
    const option = new Option(flags);
    const name = option.name();
    if (replacedBy.some((other) => other in chosen)) continue;
    const fallback: unknown = parsed.getOptionValue(option.attributeName());
    if (typeof fallback === 'string' && fallback !== '') values[name] ??= fallback;
    if (required && values[name] === undefined)
      throw new UsageError(`--${name} is missing${env === undefined ? '' : `, and ${env} is not set`}`);
  }
  return values;
}

function fileValues(command: Command, given: OptionValues, cwd: string): OptionValues {
  const specs = new Map(specsOf(command.options).map(([flags, spec]) => [new Option(flags).name(), spec]));
  const file = Object.entries(given).find(([name]) => specs.get(name)?.isOptionsFile)?.[1];
  if (typeof file !== 'string') return {};
  const values = Object.entries(readOptionsFile(resolve(cwd, file), command));
  return Object.fromEntries(
    values.filter(([name]) => !specs.get(name)?.replacedBy?.some((other) => other in given)),
  );
}

/** Whether commander has printed the help, as it does on standard error when a subcommand is missing. */
const isHelpShown = (error: unknown): boolean =>
  error instanceof CommanderError && error.code === 'commander.help';

/** Reports usage errors and interruptions, which are the same in every program. */
function commonErrorReport(error: unknown, name: string, signal: AbortSignal): ErrorReport | undefined {
  if (!(error instanceof Error)) return undefined;
  if (signal.aborted && (error.name === 'AbortError' || ('code' in error && error.code === 'aborted')))
    return { code: 'aborted', message: 'interrupted', exitCode: EXIT.interrupted };
  if (!(error instanceof UsageError || error instanceof CommanderError)) return undefined;
  const message = isHelpShown(error)
    ? 'a command is missing'
    : error.message.replace(/^error: /, '').replace('\n(Did you', ' (did you');
  return { code: 'usage', message, advice: `Run "${name} --help" for usage.`, exitCode: EXIT.usage };
}

function printError(io: CliIo, name: string, { message, advice }: ErrorReport): void {
  const lines = `${name}: ${message}${advice === undefined ? '' : `\n  ${advice}`}`.split('\n');
  // Lines are wrapped only on a terminal, so that they stay whole in a log.
  for (const text of lines) io.err(`${io.columns === undefined ? text : wrapLine(text, io.columns)}\n`);
}

const paint = (style: TextStyle, text: string): string => styleText(style, text, { validateStream: false });

/** Strips control characters from everything that a command prints or asks; colours are added afterwards. */
function sanitizedIo(io: CliIo, hasColors: boolean): CliIo {
  const { ask, askSecret } = io;
  return {
    out: (text, style) => {
      const plain = stripControlCharacters(text);
      io.out(hasColors && style !== undefined ? paint(style, plain) : plain);
    },
    err: (text) => io.err(stripControlCharacters(text)),
    get columns() {
      return io.columns;
    },
    outColumns: io.outColumns,
    hasColors,
    ask: ask && ((question) => ask(stripControlCharacters(question))),
    askSecret: askSecret && ((question) => askSecret(stripControlCharacters(question))),
    stateDir: io.stateDir,
    cwd: io.cwd,
    signal: io.signal,
    killAtExit: io.killAtExit,
    droppedLines: io.droppedLines,
  };
}
