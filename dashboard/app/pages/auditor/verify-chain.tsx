import '../common/common.css';
import { useState } from 'preact/hooks';
import {
  Button,
  CopyCode,
  ErrorMessage,
  FocusOnMount,
  Literal,
  Notice,
  PageLayout,
  Panel,
  ProgressBar,
  SummaryList,
  Table,
  Tag,
  Time,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { numberText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';

type Report = OutputOf<'auditor.replayAndReport'>;

/** Replays the ledger from the genesis, and compares the result with what the institutions signed. */
export function Page() {
  const verify = useAction('auditor.replayAndReport');
  const [report, setReport] = useState<Report>();
  const start = (): void => {
    setReport(undefined);
    void verify.run(undefined).then(setReport);
  };
  return (
    <PageLayout isWide title={t('auditor.chain.title')} lead={t('auditor.chain.lead')}>
      <div class="actions">
        <Button isBusy={verify.isRunning} onClick={start}>
          {t('auditor.chain.start')}
        </Button>
        {verify.isRunning ? (
          <Button kind="quiet" onClick={verify.stop}>
            {t('design.cancel')}
          </Button>
        ) : null}
      </div>
      {verify.isRunning ? <ProgressBar step={verify.step} label={t('auditor.replaying')} /> : null}
      <ErrorMessage error={verify.error} onRetry={start} />
      {report === undefined ? null : (
        <FocusOnMount>
          <Verified report={report} />
        </FocusOnMount>
      )}
      <Panel title={t('auditor.chain.what')}>
        <ul class="bullets">
          {(['certificates', 'links', 'signatures', 'rules', 'roots'] as const).map((each) => (
            <li key={each}>{t(`auditor.chain.what.${each}`)}</li>
          ))}
        </ul>
        <p class="soft">{t('auditor.chain.limit')}</p>
      </Panel>
    </PageLayout>
  );
}

function Verified({ report }: { report: Report }) {
  const { blocks, transactions, signersMin, signersMax, validators, quorum, tookMs } = report;
  return (
    <>
      <Notice
        tone={report.isWhole ? 'good' : 'wait'}
        title={t(report.isWhole ? 'auditor.chain.holds' : 'auditor.chain.part')}
      >
        <p>{t('auditor.chain.holds.text', { blocks, transactions })}</p>
        {report.isWhole ? null : <p>{t('auditor.chain.part.text')}</p>}
        <p class="small">{t('auditor.chain.took', { seconds: numberText(tookMs / 1000, 1) })}</p>
      </Notice>
      <SummaryList
        rows={[
          {
            label: t('auditor.chain.signers'),
            value: t(
              signersMin === signersMax ? 'auditor.chain.signers.same' : 'auditor.chain.signers.text',
              {
                least: signersMin,
                most: signersMax,
                total: validators,
                quorum,
              },
            ),
          },
          { label: t('auditor.chain.rounds'), value: <Literal>{numberText(report.laterRounds)}</Literal> },
          { label: t('auditor.chain.newest'), value: <Time atMs={report.timeMs} withSeconds /> },
          {
            label: t('auditor.chain.hash'),
            value: <CopyCode code={report.hash} label={t('auditor.chain.hash')} />,
          },
          {
            label: t('auditor.chain.root'),
            value: <CopyCode code={report.stateRoot} label={t('auditor.chain.root')} />,
          },
        ]}
      />
      <Panel title={t('auditor.nodes.title')}>
        <p class="soft">{t('auditor.nodes.text')}</p>
        <Nodes report={report} />
      </Panel>
    </>
  );
}

function Nodes({ report }: { report: Report }) {
  // The replay may have stopped long before the newest block.
  const height = Math.max(report.height, report.nodes.find(({ isSelf }) => isSelf)?.heard ?? 0);
  return (
    <Table
      caption={t('auditor.nodes.title')}
      isCaptionHidden
      rows={report.nodes}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('auditor.nodes.name'),
          isHead: true,
          cell: ({ name, isSelf }) => (
            <>
              <Literal>{name}</Literal> {isSelf ? <Tag>{t('auditor.nodes.self')}</Tag> : null}
            </>
          ),
        },
        {
          label: t('auditor.nodes.signed'),
          isNumber: true,
          sort: ({ signed }) => signed,
          cell: ({ signed }) => <Literal>{numberText(signed)}</Literal>,
        },
        {
          label: t('auditor.nodes.last'),
          isNumber: true,
          cell: ({ lastSigned }) => <Literal>{numberText(lastSigned)}</Literal>,
        },
        {
          label: t('auditor.nodes.proposed'),
          isNumber: true,
          cell: ({ proposed }) => <Literal>{numberText(proposed)}</Literal>,
        },
        {
          label: t('auditor.nodes.heard'),
          cell: ({ heard, isConnected, isSelf }) => (
            <NodeStatusTag heard={heard} isIn={isConnected || isSelf} height={height} />
          ),
        },
      ]}
    />
  );
}

/**
 * A node's current status. A lagging node is not shown as faulty, and an unresponsive node has its own label.
 */
function NodeStatusTag({ heard, isIn, height }: { heard: number | null; isIn: boolean; height: number }) {
  if (!isIn || heard === null) return <Tag tone="halt">{t('auditor.nodes.silent')}</Tag>;
  return heard >= height ? (
    <Tag tone="good">{t('auditor.nodes.level', { height: heard })}</Tag>
  ) : (
    <Tag tone="busy">{t('auditor.nodes.behind', { count: height - heard })}</Tag>
  );
}
