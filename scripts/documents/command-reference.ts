import { Help, type Command, type Option } from 'commander';
import { allCommands, buildProgram, commandPath, phrCommandLine, SIGN_IN_GROUP } from '#cli';
import { DEVNET_COMMAND_LINE } from '../devnet/commands/index.ts';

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
  const signIn = phr.commands.find((command) => command.name() === 'export');
  const signInHelp = signIn === undefined ? '' : helpOf(signIn, true);
  return [
    `## Overview\n\n${codeBlock(helpOf(phr, true))}`,
    `## Sign-in options\n\nCommands that act for a person take these options.\n\n${codeBlock(signInHelp.slice(signInHelp.indexOf(SIGN_IN_GROUP)).split('\n\n')[0] ?? '')}`,
    ...commands.flatMap((top) =>
      allCommands(top).map((command) => {
        const shared = [
          ...command.options.filter((one) => !one.hidden && isCommon(one)).map(({ long }) => `\`${long}\``),
          ...(command.options.some(isSignIn) ? ['[sign-in options](#sign-in-options)'] : []),
        ];
        // The heading already gives the usage of a command without arguments.
        const help = helpOf(command, false).replace(/^Usage: [\w -]+(?:<command> )?\[options\]\n/, '');
        return [
          `${command === top ? '##' : '###'} ${commandPath(command)}`,
          ...(help.trim() === '' ? [] : [codeBlock(help)]),
          ...(shared.length === 0 ? [] : [`Common options: ${shared.join(', ')}.`]),
        ].join('\n\n');
      }),
    ),
  ].join('\n\n');
}

function helpOf(command: Command, withShared: boolean): string {
  const help = Object.assign(new Help(), {
    helpWidth: WIDTH,
    subcommandTerm: (subcommand: Command) => subcommand.name(),
    visibleCommands: () => [...command.commands],
    visibleOptions: () =>
      command.options.filter(
        (option) => !option.hidden && (withShared || !(isSignIn(option) || isCommon(option))),
      ),
  });
  return help.formatHelp(command, help);
}

const codeBlock = (text: string): string => `\`\`\`text\n${text.trim()}\n\`\`\``;
