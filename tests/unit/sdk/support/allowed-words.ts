/** The reference's table of the arguments whose type is a union of words. */
import { markdownTable } from '../../../../scripts/documents/markdown.ts';
import type { PublicCall, Shape } from './public-calls.ts';

/** The options of every call, and results of earlier calls, which a program passes on as they are. */
const NOT_LISTED =
  /\.(?:reports|summary)$| (?:item|request|person|list|lines|range|audit|input\.skipped|options\.resume)[.[]|^teams\.approve /;

export function allowedWordsTable(calls: readonly (readonly [title: string, call: PublicCall])[]): string {
  const found = calls.flatMap(([title, { parameters }]) =>
    parameters.flatMap(({ name, shape }, i) => wordsIn(`${title} ${name || `(argument ${i + 1})`}`, shape)),
  );
  const listed = found
    .filter(([path]) => !NOT_LISTED.test(path))
    .toSorted(([a], [b]) => a.localeCompare(b, 'en'));
  const rows = [...Map.groupBy(listed, ([, words]) => words)].map(([words, paths]) => [
    [
      ...new Set(
        paths.map(([path]) => path.replace(/^(\S+) (.*)/, '`$1`: $2').replace('`Chart.', '`chart.')),
      ),
    ].join('; '),
    words,
  ]);
  return `${markdownTable(['arguments', 'words'], rows)}\n`;
}

function wordsIn(path: string, shape: Shape): [path: string, words: string][] {
  const members = shape.kind === 'union' ? shape.members : [shape];
  const words = members.flatMap((one) =>
    one.kind === 'literal' && typeof one.value === 'string' ? `\`'${one.value}'\`` : [],
  );
  const nested = members.flatMap((one) => {
    if (one.kind === 'list') return wordsIn(`${path}[]`, one.item);
    return one.kind === 'object'
      ? one.fields.flatMap((field) => wordsIn(`${path}.${field.name}`, field.shape))
      : [];
  });
  return words.length > 1 ? [[path, words.join(', ')], ...nested] : nested;
}
