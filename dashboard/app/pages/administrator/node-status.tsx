import type { NodeStatus } from '#client/sdk';
import {
  CopyCode,
  Link,
  Literal,
  PageLayout,
  Panel,
  SummaryList,
  Table,
  Tag,
  Time,
  type SummaryRow,
} from '../../design/index.ts';
import { networkStatus } from '../../state/network.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { numberText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';

/** Shows the status of the administrator's node and the network's genesis settings. */
export function Page() {
  const settings = useCall('administrator.getSettings', undefined);
  const now = networkStatus.value;
  return (
    <PageLayout
      isWide
      title={t('administrator.node.title')}
      lead={t('administrator.node.lead')}
      actions={
        <Link kind="secondary" to="/network">
          {t('administrator.node.live')}
        </Link>
      }
    >
      <Panel title={t('administrator.node.now')}>
        {now === undefined ? (
          <p class="soft">{t('administrator.node.waiting')}</p>
        ) : (
          <SummaryList rows={rowsOf(now)} />
        )}
      </Panel>
      <CallResult state={settings} what={t('administrator.reading')}>
        {(agreed) => <Agreement agreed={agreed} />}
      </CallResult>
    </PageLayout>
  );
}

function rowsOf(now: NodeStatus): SummaryRow[] {
  return [
    { label: t('administrator.node.name'), value: <Literal>{now.name}</Literal> },
    { label: t('administrator.node.version'), value: <Literal>{now.version}</Literal> },
    { label: t('administrator.node.since'), value: <Time atMs={now.startedAtMs} /> },
    {
      label: t('administrator.node.condition'),
      value: (
        <Tag tone={now.condition === 'working' ? 'good' : now.condition === 'stopped' ? 'halt' : 'busy'}>
          {t(`administrator.node.condition.${now.condition}`)}
        </Tag>
      ),
    },
    { label: t('administrator.node.height'), value: <Literal>{numberText(now.height)}</Literal> },
    { label: t('administrator.node.mempool'), value: <Literal>{numberText(now.mempool)}</Literal> },
    {
      label: t('administrator.node.copies'),
      value: copiesOf(now),
    },
    {
      label: t('administrator.node.reach'),
      value: t('administrator.node.reach.text', {
        count: now.reachable,
        total: now.validators.length,
        quorum: now.quorum,
      }),
    },
    {
      label: t('administrator.node.chain'),
      value: <CopyCode code={now.chainId} label={t('administrator.node.chain')} />,
    },
  ];
}

function copiesOf({ copies }: NodeStatus): string {
  if (copies === undefined) return t('administrator.node.copies.none');
  const { records, short, lost, assumed = 0 } = copies;
  if (lost > 0) return t('administrator.node.copies.lost', { lost });
  if (short > 0) return t('administrator.node.copies.short', { short, records });
  return assumed > 0
    ? t('administrator.node.copies.assumed', { assumed, records })
    : t('administrator.node.copies.all', { records });
}

function Agreement({ agreed }: { agreed: OutputOf<'administrator.getSettings'> }) {
  const { grantThresholdMin, accessWindowHeights, receiptsNeeded, institutions } = agreed;
  return (
    <>
      <Panel title={t('administrator.node.members')}>
        <Table
          caption={t('administrator.node.members')}
          isCaptionHidden
          rows={institutions}
          keyOf={({ id }) => id}
          columns={[
            {
              label: t('administrator.column.institution'),
              isHead: true,
              cell: ({ name }) => <Literal>{name}</Literal>,
            },
            {
              label: t('administrator.count.administrator'),
              isNumber: true,
              cell: ({ administrators }) => <Literal>{numberText(administrators)}</Literal>,
            },
            { label: t('administrator.node.id'), cell: ({ id }) => <Literal isCode>{id}</Literal> },
          ]}
        />
      </Panel>
      <Panel title={t('administrator.node.parameters')}>
        <p class="soft">{t('administrator.node.parameters.text')}</p>
        <SummaryList
          rows={[
            { label: t('administrator.node.threshold'), value: <Literal>{grantThresholdMin}</Literal> },
            { label: t('administrator.node.receipts'), value: <Literal>{receiptsNeeded}</Literal> },
            { label: t('administrator.node.window'), value: <Literal>{accessWindowHeights}</Literal> },
          ]}
        />
      </Panel>
    </>
  );
}
