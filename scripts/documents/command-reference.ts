import { Help, type Command, type Option } from 'commander';
import { allCommands, buildProgram, commandPath, phrCommandLine, SIGN_IN_GROUP } from '#cli';
import { DEVNET_COMMAND_LINE } from '../devnet/commands/index.ts';
import { markdownText } from './markdown.ts';

const WIDTH = 110;

/** Options that mean the same in most commands, so that the page's introduction describes them. */
const COMMON_OPTIONS = [
  "the node's configuration (required)",
  "the node's configuration (required without --options)",
  'the options file of a FHIR server or a gateway, to work on that server instead of a node',
  'print the result, or the error, as JSON',
];
const isCommon = ({ description }: Option): boolean => COMMON_OPTIONS.includes(description);
const isSignIn = ({ helpGroupHeading }: Option): boolean => helpGroupHeading === SIGN_IN_GROUP;

/** The help of every command of `phr`. The common options and the sign-in options are listed once. */
export function commandReference(): string {
  const phr = buildProgram(phrCommandLine(() => Promise.reject(new Error('no node is started here'))));
  const devnet = buildProgram({ ...DEVNET_COMMAND_LINE, name: 'phr devnet' });
  const commands = phr.commands.map((command) => (command.name() === 'devnet' ? devnet : command));
  const signIn = phr.commands.find((command) => command.name() === 'export')?.options.filter(isSignIn) ?? [];
  return [
    '## Overview',
    codeBlock(helpOf(phr)),
    '## Sign-in options',
    'Commands that act for a person take these options.',
    optionList(signIn.filter(({ hidden }) => !hidden)),
    ...commands.flatMap((top) =>
      allCommands(top).flatMap((command) => [
        `${command === top ? '##' : '###'} ${commandPath(command)}`,
        ...commandSection(command),
      ]),
    ),
  ].join('\n\n');
}

function commandSection(command: Command): string[] {
  const options = command.options.filter(({ hidden }) => !hidden);
  const own = options.filter((option) => !isCommon(option) && !isSignIn(option));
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

const optionList = (options: readonly Option[]): string =>
  options
    .map((option) => `- \`${option.flags}\`: ${markdownText(new Help().optionDescription(option))}`)
    .join('\n');

const codeBlock = (text: string): string => `\`\`\`text\n${text.trim()}\n\`\`\``;
