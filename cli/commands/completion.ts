/** Shell completion scripts, generated from the command tree. They are static, so pressing Tab starts no program. */
import type { Command as Commander } from 'commander';
import { allCommands, commandPath } from '../command-line.ts';
import { EXIT, type Command } from '../command.ts';

const SCRIPTS: Readonly<Record<string, (program: Commander) => string>> = {
  bash: bashScript,
  zsh: (program) =>
    `(( $+functions[compdef] )) || { autoload -U compinit && compinit; }\nautoload -U bashcompinit && bashcompinit\n${bashScript(program)}`,
  fish: fishScript,
};

export const completionCommand = (buildTree: () => Commander): Command => ({
  name: 'completion',
  summary: 'print a shell completion script',
  description: `
Prints a script that completes commands, options and file names. To load it, add a line to your shell's startup file.

In ~/.bashrc: eval "$(phr completion bash)"

In ~/.zshrc: eval "$(phr completion zsh)"

In ~/.config/fish/config.fish: phr completion fish | source`,
  arguments: { '<shell>': { description: 'your shell', choices: Object.keys(SCRIPTS) } },
  run({ positionals: [shell = ''], io }) {
    io.out(SCRIPTS[shell]?.(buildTree()) ?? '');
    return EXIT.ok;
  },
});

/** Lists the possible completions after each command. */
function completions(program: Commander) {
  return allCommands(program).map((command) => ({
    path: commandPath(command),
    options: command.createHelp().visibleOptions(command),
    words: [
      ...command.commands.map((subcommand) => ({ word: subcommand.name(), summary: subcommand.summary() })),
      ...(command.registeredArguments[0]?.argChoices ?? []).map((word) => ({ word, summary: '' })),
    ],
  }));
}

function bashScript(program: Commander): string {
  const all = completions(program);
  const commandCases = all.map(({ path, options, words }) => {
    const flags = options.map(({ long }) => long).join(' ');
    const valued = options.flatMap(({ long, required }) => (required ? long : [])).join(' ');
    return `    '${path}') flags='${flags}' valued='${valued}' offered='${words.map(({ word }) => word).join(' ')}' ;;`;
  });
  const choiceCases = all.flatMap(({ path, options }) =>
    options.flatMap(({ long, argChoices }) =>
      argChoices === undefined ? [] : `      '${path} ${long}') offered='${argChoices.join(' ')}' ;;`,
    ),
  );
  return `_phr() {
  local current=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD-1]} called=phr flags valued offered i
  for ((i = 1; i < COMP_CWORD; i++)); do
    case "$called \${COMP_WORDS[i]}" in
      ${all.map(({ path }) => `'${path}'`).join('|')}) called="$called \${COMP_WORDS[i]}" ;;
    esac
  done
  case $called in
${commandCases.join('\n')}
  esac
  if [[ " $valued " == *" $previous "* ]]; then
    case "$called $previous" in
${choiceCases.join('\n')}
      *) offered= ;;
    esac
  elif [[ $current == -* ]]; then
    offered=$flags
  fi
  COMPREPLY=($(compgen -W "$offered" -- "$current"))
}
complete -o default -F _phr phr
`;
}

function fishScript(program: Commander): string {
  const all = completions(program);
  const quote = (text: string): string => `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
  const rules = all.flatMap(({ path, options, words }) => {
    const rule = `complete -c phr -n '__phr_is "${path}"'`;
    return [
      ...words.map(({ word, summary }) => `${rule} -f -a ${word} -d ${quote(summary)}`),
      ...options.map((option) => {
        const value = option.argChoices ? ` -x -a '${option.argChoices.join(' ')}'` : ' -r -F';
        return `${rule} -l ${option.name()}${option.required ? value : ''} -d ${quote(option.description)}`;
      }),
    ];
  });
  return `function __phr_is
  set -l called phr
  for word in (commandline -opc)[2..]
    contains -- "$called $word" ${all.map(({ path }) => quote(path)).join(' ')}; and set called "$called $word"
  end
  test $called = $argv[1]
end
${rules.join('\n')}
`;
}
