import { runDevnetCommandLine } from './commands/index.ts';

await runDevnetCommandLine(process.argv.slice(2));
