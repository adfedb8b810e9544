import { useEffect, useState } from 'preact/hooks';
import { MATCH_MARK, type Phrase } from '#client/clinical';
import { Button, ErrorMessage, Literal, Notice, ProgressBar } from '../../design/index.ts';
import { partialDateText } from '../../i18n/format.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { InputOf } from '../../worker/calls.ts';
import type { TextCoverageView } from '../../worker/record/text-matches.ts';

/** A longer list of unread files starts collapsed. */
const FILES_SHOWN_MAX = 5;

/** The sentences in which a search found its words. */
export function MatchedSentences({
  sentences,
  isStruck,
}: {
  sentences: readonly Phrase[];
  isStruck: boolean;
}) {
  return (
    <>
      {sentences.map((sentence, i) => {
        const parts = formatPhrase(sentence)
          .split(MATCH_MARK)
          .map((part, n) => (n % 2 === 0 ? part : <mark key={n}>{part}</mark>));
        return (
          <span key={i} class="matched-sentence">
            <bdi translate={false}>{isStruck ? <s>{parts}</s> : parts}</bdi>
          </span>
        );
      })}
    </>
  );
}

/** Says how many records a search has left unread, and offers to search them. */
export function UnsearchedText(props: {
  count: number;
  input: InputOf<'record.buildRecordList'>;
  isReloading: boolean;
  onSearched: () => void;
}) {
  const { count, input, isReloading, onSearched } = props;
  const [stage, setStage] = useState<'offered' | 'searching' | 'searched'>('offered');
  // The worker keeps what this call opens, so the list only has to be loaded again.
  const state = useCall('record.buildRecordList', { ...input, isWhole: true }, stage === 'searching');
  const isDone = state.kind === 'ready' && state.isPart !== true;
  useEffect(() => {
    if (!isDone) return;
    onSearched();
    setStage('searched');
  }, [isDone]);
  const isBusy = stage === 'searching' ? state.kind !== 'failed' : stage === 'searched' && isReloading;
  return count === 0 ? null : (
    <Notice tone="busy" title={t('record.search.unsearched', { count })}>
      {state.kind === 'failed' ? <ErrorMessage error={state.error} /> : null}
      {isBusy ? (
        <ProgressBar
          step={state.kind === 'loading' ? state.step : undefined}
          label={t('record.search.reading')}
        />
      ) : (
        <div class="actions no-print">
          <Button
            kind="secondary"
            onClick={stage === 'searching' ? state.reload : () => setStage('searching')}
          >
            {t('record.search.rest')}
          </Button>
        </div>
      )}
    </Notice>
  );
}

/** Names the files whose text could not be searched. */
export function UnreadFiles({ files, base }: { files: TextCoverageView['unreadFiles']; base: string }) {
  return files.length === 0 ? null : (
    <details open={files.length <= FILES_SHOWN_MAX}>
      <summary>{t('record.search.files', { count: files.length })}</summary>
      <ul class="unread-files">
        {files.map(({ record, title, period, isPartly }, i) => (
          <li key={i}>
            <a href={`${base}/records/${record}`}>
              <Literal>{formatPhrase(title) || t('record.file')}</Literal>
            </a>{' '}
            <span class="soft">
              {listText(
                [
                  period === 'all' ? '' : partialDateText(period),
                  isPartly ? t('record.search.files.partly') : '',
                ].filter(Boolean),
              )}
            </span>
          </li>
        ))}
      </ul>
    </details>
  );
}
