import {
  CopyCode,
  EmptyState,
  Literal,
  Notice,
  PageLayout,
  Panel,
  Table,
  Tag,
  Time,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { fileSizeText, numberText, relativeTimeText } from '../../i18n/format.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';

type Backup = OutputOf<'administrator.getBackups'>['backups'][number];

/** The age after which a backup is shown with a warning. */
const OLD_MS = 7 * 86_400_000;

/** This node's backups and their verification status, and the declared release of its pages. */
export function Page() {
  const state = useCall('administrator.getBackups', undefined);
  return (
    <PageLayout isWide title={t('administrator.backups.title')} lead={t('administrator.backups.lead')}>
      <CallResult state={state} what={t('administrator.reading')}>
        {(view) => (
          <>
            <Backups backups={view.backups} />
            <Panel title={t('administrator.backups.pages')}>
              <p class="soft">{t('administrator.backups.pages.text')}</p>
              {view.declared === '' ? (
                <p>{t('administrator.backups.pages.none')}</p>
              ) : (
                <>
                  <CopyCode code={view.declared} label={t('administrator.backups.pages.hash')} />
                  <p>{t('administrator.backups.pages.since', { height: view.declaredHeight })}</p>
                </>
              )}
            </Panel>
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

function Backups({ backups }: { backups: readonly Backup[] }) {
  const [newest] = backups;
  if (newest === undefined) {
    return (
      <EmptyState {...titleAndText('administrator.backups.none')}>
        <p>
          <Literal isCode>{'phr backup create --config <file> --backup <directory>'}</Literal>
        </p>
      </EmptyState>
    );
  }
  const ageMs = Date.now() - newest.createdAtMs;
  return (
    <>
      {ageMs > OLD_MS ? (
        <Notice tone="wait" title={t('administrator.backups.old', { ago: relativeTimeText(ageMs) })} />
      ) : null}
      <Panel title={t('administrator.backups.list')}>
        <Table
          caption={t('administrator.backups.list')}
          isCaptionHidden
          rows={backups}
          keyOf={({ createdAtMs }) => String(createdAtMs)}
          columns={[
            {
              label: t('administrator.backups.made'),
              isHead: true,
              cell: ({ createdAtMs }) => <Time atMs={createdAtMs} />,
              sort: ({ createdAtMs }) => createdAtMs,
            },
            {
              label: t('administrator.node.height'),
              isNumber: true,
              cell: ({ height }) => <Literal>{numberText(height)}</Literal>,
            },
            {
              label: t('administrator.backups.size'),
              isNumber: true,
              cell: ({ bytes }) => <Literal>{fileSizeText(bytes)}</Literal>,
            },
            { label: t('administrator.backups.verified'), cell: (one) => <Verified one={one} /> },
          ]}
        />
        <p class="soft">{t('administrator.backups.word')}</p>
      </Panel>
    </>
  );
}

function Verified({ one }: { one: Backup }) {
  const { verifiedAtMs, isWhole } = one;
  if (verifiedAtMs === null) return <Tag tone="wait">{t('administrator.backups.unverified')}</Tag>;
  return (
    <>
      <Tag tone={isWhole === true ? 'good' : 'halt'}>
        {t(isWhole === true ? 'administrator.backups.whole' : 'administrator.backups.damaged')}
      </Tag>{' '}
      <Time atMs={verifiedAtMs} />
    </>
  );
}
