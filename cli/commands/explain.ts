import { JSON_OPTION, printResult, type Command } from '../command.ts';
import { EXPLAINED_ERROR_CODES, explainErrorCode, explainSdkReason } from '../errors/guide.ts';

export const explainCommand: Command = {
  name: 'explain',
  summary: 'explain an error code',
  description: 'Says what an error code means, what is still safe, and what you can do. Works offline.',
  arguments: { '<code>': 'an error code, or "list" to print all codes' },
  options: JSON_OPTION,
  run({ options, positionals, io }) {
    const [code = ''] = positionals;
    if (code === 'list')
      return printResult({ options, io }, EXPLAINED_ERROR_CODES, `${EXPLAINED_ERROR_CODES.join('\n')}\n`);
    const explanation = explainErrorCode(code) ?? explainSdkReason(code);
    if (explanation === undefined)
      throw new Error(`unknown code "${code.slice(0, 64)}"; "phr explain list" prints all codes`);
    const text = `${code}\n  what   ${explanation.meaning}\n  safe   ${explanation.safe}\n  do     ${explanation.action}\n`;
    return printResult({ options, io }, { code, ...explanation }, text);
  },
};
