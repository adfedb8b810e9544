import { Help, type Command } from 'commander';
import { allCommands, buildProgram, commandPath, phrCommandLine, SIGN_IN_GROUP } from '#cli';
import { DEVNET_COMMAND_LINE } from '../devnet/commands/index.ts';

const WIDTH = 110;

/** The help of every command of `phr`. The sign-in options are listed once. */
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
        const hasSignIn = command.options.some(({ helpGroupHeading }) => helpGroupHeading === SIGN_IN_GROUP);
        const note = hasSignIn ? '\n\nIt also takes the [sign-in options](#sign-in-options).' : '';
        return `${command === top ? '##' : '###'} ${commandPath(command)}\n\n${codeBlock(helpOf(command, false))}${note}`;
      }),
    ),
  ].join('\n\n');
}

function helpOf(command: Command, withSignIn: boolean): string {
  const help = Object.assign(new Help(), {
    helpWidth: WIDTH,
    subcommandTerm: (subcommand: Command) => subcommand.name(),
    visibleCommands: () => [...command.commands],
    visibleOptions: () =>
      command.options.filter(
        ({ hidden, helpGroupHeading }) => !hidden && (withSignIn || helpGroupHeading !== SIGN_IN_GROUP),
      ),
  });
  return help.formatHelp(command, help);
}

const codeBlock = (text: string): string => `\`\`\`text\n${text.trim()}\n\`\`\``;
