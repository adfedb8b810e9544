/** Finds the source that most entries of a list have, so that it is stated only once. */
import { attributionPhrase, authorNamePhrase, joinPhrases, type Phrase } from '#client/clinical';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import type { KeyInformationSectionView } from '../../worker/record/key-information.ts';

type Line = KeyInformationSectionView['lines'][number];
/** `source` is '' if the list's common source applies. */
export type SourcedLine = Line & { source: string };

/** @param names the authors' names by hex id */
export function withSources(
  lines: readonly Line[],
  names: Readonly<Record<string, string>> = {},
): { lines: SourcedLine[]; common: string } {
  const all = lines.map((line) => sourced(line, names));
  const entries = all.filter(({ kind, isCorrection }) => kind === 'entry' && !isCorrection);
  const groups = [...Map.groupBy(entries, ({ source }) => source).values()];
  // Among other people's entries, a patient's own statement always keeps its label.
  const [most = []] = groups
    .filter((same) => groups.length === 1 || (same.length > 1 && !same.some(isSelfStated)))
    .toSorted((a, b) => b.length - a.length);
  const source = most[0]?.source;
  if (source === undefined || entries.some((one) => one.source === '')) return { lines: all, common: '' };
  return {
    lines: all.map((line) => (most.includes(line) ? { ...line, source: '' } : line)),
    common:
      most.length < all.filter(({ kind }) => kind === 'entry').length
        ? t('record.source.most', { source })
        : most.length > 1
          ? t('record.source.all', { source })
          : source,
  };
}

const isSelfStated = ({ authors = [] }: Line): boolean =>
  authors.some(({ kind, isImported }) => !isImported && (kind === 'patient' || kind === 'guardian'));

function sourced(line: Line, names: Readonly<Record<string, string>>): SourcedLine {
  const { kind, medicine, table } = line;
  const authors = line.authors?.map((one) => ({ ...one, name: names[one.writer] ?? '' })) ?? [];
  if (table && authors[0])
    return { ...line, source: t('record.quote.added', { who: formatPhrase(authorNamePhrase(authors[0])) }) };
  const [details, origin] = splitOrigin(medicine?.details ?? '');
  const source = formatPhrase(joinPhrases([attributionPhrase({ kind, authors }), origin]));
  return { ...line, ...(medicine && { medicine: { ...medicine, details } }), source };
}

/** Takes a closing "from North Hospital" off a medicine's details. */
function splitOrigin(details: Phrase): [rest: Phrase, origin: Phrase] {
  const parts = typeof details === 'object' && 'length' in details ? details : [];
  const last = parts.at(-1);
  return typeof last === 'object' && 'word' in last && last.word === 'from-source'
    ? [parts.slice(0, -2), last]
    : [details, ''];
}
