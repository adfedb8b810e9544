import './document.css';
import { Link, Literal, Notice, PageLayout, Panel, ProofStatus, SummaryList } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { EncryptedView, RecordView } from '../../worker/record/record-view.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { numberText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { chartLocation } from './chart-location.ts';
import { RecordAccessGuard } from './access-guard.tsx';
import { ChartBanner, useFrameBanner } from './record-banner.tsx';
import { ResourceTitle, TaggedValue } from './resource-row.tsx';

const TEXT_LENGTH_MAX = 300;

/** Shows a record as the institutions store it, encrypted, beside its readable form. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const id = parameters['id'] ?? '';
  const state = useCall('record.encryptedView', { ...chart.chartRef, record: id });
  const readable = useCall('record.recordView', { ...chart.chartRef, record: id });
  useFrameBanner(readable);
  return (
    <PageLayout title={t('record.node.title')} lead={t('record.node.lead')} isWide>
      <RecordAccessGuard state={state} chart={chart} isOneEntry>
        {(view) => (
          <>
            {readable.kind === 'ready' ? <ChartBanner banner={readable.value.banner} chart={chart} /> : null}
            <div class="grid is-halves">
              <Panel title={t('record.node.readable')}>
                <CallResult state={readable}>{(record) => <Readable record={record} />}</CallResult>
              </Panel>
              <Panel title={t('record.node.cipher')}>
                <pre class="source cipher" dir="ltr" tabIndex={0} translate={false}>
                  {view.cipherHex.replaceAll(/.{8}/g, '$& ')}
                </pre>
              </Panel>
            </div>
            <Sealed view={view} />
          </>
        )}
      </RecordAccessGuard>
      <p>
        <Link to={`${chart.base}/records/${id}`}>{t('design.back')}</Link>
      </p>
    </PageLayout>
  );
}

/** The entry's line, or the name of its file. A document's text is cut short, as its bytes are. */
function Readable({ record: { read, files, attachments, mayBeOtherPatient } }: { record: RecordView }) {
  const text = attachments[0]?.text ?? '';
  return (
    <div class="stack">
      {mayBeOtherPatient && <Notice tone="wait" text={formatPhrase({ word: 'other-patient' })} />}
      <h3>
        {read === null ? (
          <Literal>{files[0]?.title || t('clinical.untitled')}</Literal>
        ) : (
          <ResourceTitle read={read} />
        )}
      </h3>
      {read === null ? null : (
        <>
          <div class="readable-value">
            <TaggedValue read={read} />
          </div>
          {read.medicine ? null : <p class="soft">{formatPhrase(read.time)}</p>}
        </>
      )}
      {text === '' ? null : (
        <p class="said">
          <Literal>{text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}…` : text}</Literal>
        </p>
      )}
    </div>
  );
}

function Sealed({ view }: { view: EncryptedView }) {
  const code = (text: string) => <Literal isCode>{text}</Literal>;
  return (
    <>
      <Panel title={t('record.node.stored')}>
        <SummaryList
          rows={[
            { label: t('record.node.header'), value: code(view.header) },
            { label: t('record.node.body'), value: code(view.body) },
            {
              label: t('record.size'),
              value: t('record.node.size', { header: view.headerBytes, body: numberText(view.bodyBytes) }),
            },
            { label: t('record.node.slots'), value: t('record.node.slots.text', { count: view.slots }) },
          ]}
        />
      </Panel>
      <Panel title={t('record.node.ledger')}>
        <SummaryList
          rows={[
            { label: t('record.node.account'), value: code(view.patient) },
            { label: t('record.node.writer'), value: code(view.writer) },
            { label: t('record.node.sequence'), value: <Literal>{view.sequence}</Literal> },
            { label: t('record.node.block'), value: <Literal>{view.anchoredHeight}</Literal> },
            { label: t('record.node.hash'), value: code(view.blockHash) },
            { label: t('record.node.root'), value: code(view.stateRoot) },
            { label: t('record.node.signers'), value: <Literal>{listText(view.signers)}</Literal> },
          ]}
        />
        <ProofStatus {...view.proof} />
      </Panel>
      <Panel title={t('record.node.hidden')}>
        <p>{t('record.node.hidden.text')}</p>
      </Panel>
    </>
  );
}
