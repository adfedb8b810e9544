/** The examples of docs/SDK.md, joined into the two programs that the guide tells its reader to save. */
import { readFileSync } from 'node:fs';

const GUIDE = readFileSync(new URL('../../../docs/SDK.md', import.meta.url), 'utf8');

const [first = '', ward = ''] = GUIDE.split('\n## Use a real network\n').map((part) =>
  [...part.matchAll(/^```(?:ts|js)\n(.*?)^```$/gms)].map(([, code]) => code).join('\n'),
);

/** `first` runs on the test network, and `ward` on real nodes. */
export const GUIDE_PROGRAMS = { first, ward };

/** The lines that a program prints, according to the comments after its `console.log` calls. */
export const commentedOutput = (program: string): string[] =>
  program.match(/(?<=console\.log.* \/\/ ).+/g) ?? [];
