import { useSignal } from '@preact/signals';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Button, ErrorMessage, Link, Notice, ProgressBar, Table, Tag } from '../../design/index.ts';
import { lastPerson } from '../../state/session.ts';
import { trackWrite } from '../../state/unsaved-writes.ts';
import { call } from '../../worker/rpc/call.ts';
import { CallError } from '../../worker/rpc/call-error.ts';
import type { InputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { participantText } from './participant.ts';

type Request = InputOf<'researcher.sendStudyRequest'>;
/** The height of a request's block, or the reason why this patient cannot be asked. */
type Result = number | CallError;

/**
 * Sends the requests one at a time. An error that would affect them all pauses sending until `goOn`. Once the
 * page is left, any error does, because nobody would see it in the table.
 */
function useSending(requests: readonly Request[], onFinished: () => void) {
  const [results, setResults] = useState<readonly Result[]>([]);
  const [stopped, setStopped] = useState<CallError>();
  const isMounted = useSignal(true);
  const sendRest = async (): Promise<void> => {
    const sender = lastPerson.peek()?.id;
    let isAnySent = results.some((result) => typeof result === 'number');
    for (const request of requests.slice(results.length)) {
      if (lastPerson.peek()?.id !== sender) throw new CallError({ code: 'no-keys', facts: {} });
      const result = await call('researcher.sendStudyRequest', request).then(
        ({ height }) => height,
        (error: CallError) => (isOfThePatient(error) && isMounted.peek() ? error : Promise.reject(error)),
      );
      isAnySent ||= typeof result === 'number';
      setResults((before) => [...before, result]);
    }
    // Only an invitation stores the study, so its draft stays until one is sent.
    if (isAnySent) onFinished();
  };
  const goOn = (): void => {
    setStopped(undefined);
    trackWrite({ change: JSON.stringify(requests), isFormOpen: () => isMounted.value }, sendRest).catch(
      setStopped,
    );
  };
  useLayoutEffect(() => {
    goOn();
    return () => void (isMounted.value = false);
  }, []);
  return { results, stopped, isRunning: stopped === undefined && results.length < requests.length, goOn };
}

const isOfThePatient = ({ code, refusal }: CallError): boolean =>
  code === 'not-found' || (refusal !== undefined && !refusal.startsWith('sender-'));

/** Shows the progress and outcome of each request. */
export function SendRequests(props: {
  requests: readonly Request[];
  onFinished: () => void;
  onMore: () => void;
}) {
  const { requests, onFinished, onMore } = props;
  const { results, stopped, isRunning, goOn } = useSending(requests, onFinished);
  const [sent, total] = [results.filter((result) => typeof result === 'number').length, requests.length];
  return (
    <>
      <div role="status">
        {isRunning ? null : (
          <Notice tone={sent === total ? 'good' : 'wait'} title={t('researcher.ask.done', { sent, total })}>
            <p>
              {t('researcher.ask.done.text')}{' '}
              <Link to="/researcher/requests">{t('researcher.requests.title')}</Link>
            </p>
            <Button kind="secondary" onClick={onMore}>
              {t('researcher.study.more')}
            </Button>
          </Notice>
        )}
      </div>
      {isRunning ? (
        <ProgressBar
          step={{ what: 'asked', done: results.length, total }}
          label={t('researcher.ask.sending')}
        />
      ) : null}
      <ErrorMessage error={stopped} onRetry={goOn} />
      <Table
        caption={t('researcher.ask.results')}
        pageSize={total}
        rows={requests.map(({ patient }, at) => ({ patient, result: results[at] }))}
        keyOf={({ patient }) => patient}
        columns={[
          {
            label: t('researcher.shared.patient'),
            isHead: true,
            cell: ({ patient }) => participantText(patient),
          },
          { label: t('researcher.shared.state'), cell: ({ result }) => <SendStatusTag result={result} /> },
        ]}
      />
    </>
  );
}

function SendStatusTag({ result }: { result: Result | undefined }) {
  if (result === undefined) return <Tag>{t('researcher.ask.unsent')}</Tag>;
  if (typeof result === 'number') return <Tag tone="good">{t('researcher.ask.sent')}</Tag>;
  return (
    <>
      <Tag tone="halt">{t('researcher.ask.failed')}</Tag>{' '}
      {result.code === 'not-found' ? t('researcher.ask.nobody') : result.what}
    </>
  );
}
