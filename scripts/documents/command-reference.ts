import { Help, type Command, type Option } from 'commander';
import { allCommands, buildProgram, commandPath, phrCommandLine, SIGN_IN_GROUP } from '#cli';
import { DEVNET_COMMAND_LINE } from '../devnet/commands/index.ts';
import { markdownText } from './markdown.ts';

const WIDTH = 110;

/** An option that this many commands describe in the same words is listed once. */
const COMMON_USES_MIN = 6;
/** A command that shares more text than this with the options of an earlier one links to that command. */
const REPEATED_CHARACTERS_MAX = 400;

const isSignIn = ({ helpGroupHeading }: Option): boolean => helpGroupHeading === SIGN_IN_GROUP;

/** The help of every command of `phr`. The common options and the sign-in options are listed once. */
export function commandReference(): string {
  const phr = buildProgram(phrCommandLine(() => Promise.reject(new Error('no node is started here'))));
  const devnet = buildProgram({ ...DEVNET_COMMAND_LINE, name: 'phr devnet' });
  const commands = phr.commands.map((command) => (command.name() === 'devnet' ? devnet : command));
  const signIn = phr.commands.find((command) => command.name() === 'export')?.options.filter(isSignIn) ?? [];
  const common = commonOptions(commands.flatMap((top) => allCommands(top)));
  const describedBy = new Map<string, string>();
  return [
    '## Overview',
    codeBlock(helpOf(phr)),
    '## Sign-in options',
    'Commands that act for a person take these options.',
    optionList(signIn.filter(({ hidden }) => !hidden)),
    '## Common options',
    'A command that takes any of these names them at the end of its section.',
    optionList(common),
    ...commands.flatMap((top) =>
      allCommands(top).flatMap((command) => [
        `${command === top ? '##' : '###'} ${commandPath(command)}`,
        ...commandSection(command, new Set(common.map(optionLine)), describedBy),
      ]),
    ),
  ].join('\n\n');
}

/** The options that most of the commands with their flag describe in the same words. */
function commonOptions(commands: readonly Command[]): Option[] {
  const options = commands
    .flatMap((command) => command.options)
    .filter((one) => !one.hidden && !isSignIn(one));
  return [...Map.groupBy(options, ({ long }) => long).values()]
    .flatMap((uses) => {
      const [most = []] = [...Map.groupBy(uses, optionLine).values()].toSorted((a, b) => b.length - a.length);
      return most.length >= COMMON_USES_MIN && most.length > uses.length / 2 ? most.slice(0, 1) : [];
    })
    .toSorted((a, b) => a.flags.localeCompare(b.flags, 'en'));
}

/** `describedBy` has the first command that printed each option, and gains this command's options. */
function commandSection(
  command: Command,
  commonLines: ReadonlySet<string>,
  describedBy: Map<string, string>,
): string[] {
  const isCommon = (option: Option): boolean => !isSignIn(option) && commonLines.has(optionLine(option));
  const options = command.options.filter(({ hidden }) => !hidden);
  const path = commandPath(command);
  const specific = options.filter((option) => !isCommon(option) && !isSignIn(option));
  const homes = [...Map.groupBy(specific, (option) => describedBy.get(optionLine(option)) ?? path)].filter(
    ([home, group]) => home !== path && optionList(group).length > REPEATED_CHARACTERS_MAX,
  );
  const own = specific.filter((option) => !homes.some(([, group]) => group.includes(option)));
  for (const line of own.map(optionLine)) if (!describedBy.has(line)) describedBy.set(line, path);
  const shared = [
    ...options.filter(isCommon).map(({ long }) => `\`${long}\``),
    ...(options.some(isSignIn) ? ['[sign-in options](#sign-in-options)'] : []),
  ];
  // The heading already gives the usage of a command without arguments.
  const help = helpOf(command).replace(/^Usage: [\w -]+(?:<command> )?\[options\]\n/, '');
  return [
    ...(help.trim() === '' ? [] : [codeBlock(help)]),
    ...[...Map.groupBy(own, ({ helpGroupHeading }) => helpGroupHeading)].flatMap(([heading, group]) => [
      ...(heading === undefined || heading === 'Options:' ? [] : [heading]),
      optionList(group),
    ]),
    ...homes.map(
      ([home, group]) =>
        `As for [${home}](#${home.replaceAll(' ', '-')}): ${group.map(({ long }) => `\`${long}\``).join(', ')}.`,
    ),
    ...(shared.length === 0 ? [] : [`Common options: ${shared.join(', ')}.`]),
  ];
}

/** A command's help without its options. */
function helpOf(command: Command): string {
  const help = Object.assign(new Help(), {
    helpWidth: WIDTH,
    subcommandTerm: (subcommand: Command) => subcommand.name(),
    visibleCommands: () => [...command.commands],
    visibleOptions: () => [],
  });
  return help.formatHelp(command, help);
}

const optionLine = (option: Option): string =>
  `- \`${option.flags}\`: ${markdownText(new Help().optionDescription(option))}`;
const optionList = (options: readonly Option[]): string => options.map(optionLine).join('\n');

const codeBlock = (text: string): string => `\`\`\`text\n${text.trim()}\n\`\`\``;
