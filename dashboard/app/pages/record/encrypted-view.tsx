import './document.css';
import { Link, Literal, PageLayout, Panel, ProofStatus, SummaryList } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { EncryptedView } from '../../worker/record/record-view.ts';
import { numberText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { chartLocation } from './chart-location.ts';
import { RecordAccessGuard } from './access-guard.tsx';

/** Shows a record as the institutions store it, encrypted, beside its readable form. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const id = parameters['id'] ?? '';
  const state = useCall('record.encryptedView', { ...chart.chartRef, record: id });
  return (
    <PageLayout title={t('record.node.title')} lead={t('record.node.lead')} isWide>
      <RecordAccessGuard state={state} chart={chart}>
        {(view) => <Sealed view={view} />}
      </RecordAccessGuard>
      <p>
        <Link to={`${chart.base}/records/${id}`}>{t('design.back')}</Link>
      </p>
    </PageLayout>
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
        <h3>{t('record.node.cipher')}</h3>
        <pre class="source" dir="ltr" tabIndex={0} translate={false}>
          {rowsOfHex(view.cipherHex)}
        </pre>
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

/** 32 bytes per row, in groups of four. */
function rowsOfHex(hex: string): string {
  const groups = hex.match(/.{1,8}/g) ?? [];
  return groups.map((group, i) => `${group}${i % 8 === 7 ? '\n' : ' '}`).join('');
}
