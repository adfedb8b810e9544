import { EXIT, flagOption, JSON_OPTION, type Command } from '../command.ts';
import { EXPLAINED_ERROR_CODES, explainErrorCode } from '../errors/guide.ts';

export const explainCommand: Command = {
  name: 'explain',
  summary: 'explain an error code',
  description: 'Says what an error code means, what is still safe, and what you can do. Works offline.',
  arguments: { '<code>': 'an error code, or "list" to print all codes' },
  options: JSON_OPTION,
  run({ values, positionals, io }) {
    const [code = ''] = positionals;
    const json = flagOption(values, 'json');
    if (code === 'list') {
      io.out(json ? `${JSON.stringify(EXPLAINED_ERROR_CODES)}\n` : `${EXPLAINED_ERROR_CODES.join('\n')}\n`);
      return EXIT.ok;
    }
    const explanation = explainErrorCode(code);
    if (explanation === undefined)
      throw new Error(`unknown code "${code.slice(0, 64)}"; "phr explain list" prints all codes`);
    io.out(
      json
        ? `${JSON.stringify({ code, ...explanation })}\n`
        : `${code}\n  what   ${explanation.meaning}\n  safe   ${explanation.safe}\n  do     ${explanation.action}\n`,
    );
    return EXIT.ok;
  },
};
