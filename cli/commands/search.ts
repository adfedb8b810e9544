import { toHex } from '#crypto';
import { buildDisplayContext, parseRecordResource, type ChartEntry, type MatchedSentence } from '#client/sdk';
import {
  displayResource,
  headPhrase,
  joinPhrases,
  readerMessages,
  renderPhraseInline,
  timePhrase,
  notedValuePhrase,
  type ResourceDisplay,
} from '#client/clinical';
import { JSON_OPTION, printResult, type Command, type CommandArgs, type ExitCode } from '../command.ts';
import { connectPerson, PERSON_OPTIONS } from '../connect.ts';
import { gapWarning, readSelection, SELECTION_OPTIONS } from '../filter-options.ts';
import { withProgress } from '../terminal/progress.ts';

const VALUE_CHARACTERS_MAX = 160;

export const searchCommand: Command = {
  name: 'search',
  summary: 'find entries by any word that they show',
  description: `
Lists the current entries that have all the words, also in a note, a letter or a PDF, with the sentences that have them.
The text is searched on this machine. It opens at most 64 records besides the results and says how many remain, unless you
give --all. It also names the files that have no readable text, such as scans.`,
  arguments: { '<words...>': 'words, codes such as loinc:4548-4, dates or ranges' },
  options: {
    '--all': 'search the text of every record, however many must be opened',
    '--exact': 'leave out the other forms of a word, such as "falls" for "fall"',
    ...SELECTION_OPTIONS,
    ...JSON_OPTION,
    ...PERSON_OPTIONS,
  },
  run: searchChart,
};

async function searchChart(args: CommandArgs): Promise<ExitCode> {
  const { options, positionals, io } = args;
  const { patient, grant, when } = readSelection(options, Date.now());
  const client = await connectPerson(args);
  const chart = client.chart(grant ? { grant } : { patient: patient ?? client.keys.id });
  const query = {
    text: positionals.join(' '),
    ...when,
    fullText: options.flag('all') ? ('all' as const) : true,
    wordForms: !options.flag('exact'),
  };
  const found = await withProgress(io, options.flag('json'), ({ show }) =>
    chart.search(query, {
      signal: io.signal,
      isExhaustive: true,
      onProgress: ({ what, done, total }) => show?.(() => `${what} ${done} of ${total}`),
    }),
  );
  const { opened } = chart.records;
  const context = buildDisplayContext([...opened.values()], undefined, { calendar: 'reader' });
  const titleOf = ({ recordId }: ChartEntry['hit']): string => {
    const record = opened.get(toHex(recordId));
    const display = record && displayResource(parseRecordResource(record), context);
    return display ? resultLine(display) : '';
  };
  const entries = found.entries.map(({ hit, sentences = [] }) => ({
    id: toHex(hit.recordId),
    title: titleOf(hit),
    sentences,
  }));
  const unreadFiles = (found.unreadFiles ?? []).map(({ entry, title, isPartly }) => ({
    id: toHex(entry.recordId),
    title: title || titleOf(entry),
    isPartly,
  }));
  const gaps = found.missing.map(({ reason }) => reason);
  const unsearched = found.missing.find(({ reason }) => reason === 'unsearched')?.records.length ?? 0;
  for (const reason of gaps) io.err(gapWarning(reason));
  if (unsearched > 0)
    io.err(
      `Records not searched: ${unsearched}.${query.fullText === 'all' ? '' : ' Add --all to search them.'}\n`,
    );
  for (const { id, title, isPartly } of unreadFiles)
    io.err(
      `${isPartly ? 'Searched in part' : 'No readable text'}: ${id}  ${title.replaceAll(/\s+/g, ' ')}\n`,
    );
  const lines = entries.flatMap(({ id, title, sentences }) => [
    `${id}  ${title}\n`,
    ...sentences.map((sentence) => `    ${markedText(sentence)}\n`),
  ]);
  const json = { entries, complete: found.complete, gaps, unsearched, unreadFiles };
  return printResult(args, json, lines.join('') || 'No entries found.\n');
}

/** An entry with the start of its value, which may negate its name. */
function resultLine(display: ResourceDisplay): string {
  const words = readerMessages();
  const value = renderPhraseInline(notedValuePhrase(display), words);
  const start =
    value.length > VALUE_CHARACTERS_MAX
      ? `${value.slice(0, VALUE_CHARACTERS_MAX).replace(/ \S*$/, '')} …`
      : value;
  const statement = joinPhrases([headPhrase(display), start], ': ');
  return renderPhraseInline(joinPhrases([statement, timePhrase(display.time)]), words);
}

const markedText = ({ text, marks }: MatchedSentence): string =>
  [0, ...marks.flat()].map((start, i) => text.slice(start, marks.flat()[i])).join('**');
