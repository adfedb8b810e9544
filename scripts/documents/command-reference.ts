import { PERSON_HELP, PERSON_USAGE, phrCommandLine, RETRY_HELP } from '#cli';

/** What most commands say of an option that they all have. */
const JSON_HELP = /^ +--json +(?:the|its|one) .*(?:as|of) (?:one line of )?JSON.*$/m;

/** What every command says of this option that has it. */
const CONFIG_HELP = /^ +--config <file> +the node's configuration$/m;

/** Options that can be left out: they are listed below. */
const OPTIONAL = / \[--[^\]]*\](?:\.{3})?/g;

/** The help of every command of `phr`, with what many of them share said once. */
export function commandReference(): string {
  const { commands } = phrCommandLine(() => Promise.reject(new Error('no node is started here')));
  const shared = `## Who you are\n\nCommands with \`<person>\` in their usage act for a person and take these options; those that have much to do also take the last one.\n\n${blockOf(`${PERSON_HELP}${RETRY_HELP}`)}`;
  return [
    shared,
    ...commands.map(({ name, usage, help }) => {
      const words = `phr ${name} ${usage.replace(PERSON_USAGE, '<person>')}`.replaceAll(OPTIONAL, '');
      const said = [PERSON_HELP, RETRY_HELP, JSON_HELP, CONFIG_HELP];
      const text = said.reduce<string>(
        (rest, one) => rest.replace(one, ''),
        help.replace(PERSON_USAGE, '<person>'),
      );
      return `## phr ${name}\n\n${blockOf(`${words}\n\n${text.trim()}`)}`;
    }),
  ].join('\n\n');
}

/** Without the columns that a terminal shows. */
function blockOf(text: string): string {
  const plain = text
    .replace(/^\n+|\s+$/g, '')
    .replaceAll(/\n {8,}(?=\S)/g, '\n      ')
    .replaceAll(/(\S) {3,}/g, '$1  ')
    .replaceAll(/\n{3,}/g, '\n\n');
  return `\`\`\`text\n${plain}\n\`\`\``;
}
