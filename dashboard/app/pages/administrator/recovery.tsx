import { useRef, useState } from 'preact/hooks';
import {
  Button,
  CommitNotice,
  ErrorMessage,
  fieldErrorIf,
  FileField,
  FocusOnMount,
  Literal,
  Notice,
  PageLayout,
  Panel,
  SummaryList,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCheck } from '../../state/use-check.ts';
import { useCall } from '../../state/use-call.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { EndorseRecovery } from './endorse-recovery.tsx';
import { OpenRecoveries } from './open-recoveries.tsx';
import { ActorName } from './actor-name.tsx';
import { useLimit } from '../common/show-more.tsx';

const FILE_BYTES_MAX = 64 * 1024;

/**
 * Recovers the account of a user who has lost all credentials. It needs two administrators, and can be
 * cancelled for seven days.
 */
export function Page() {
  const [limit, more] = useLimit();
  const open = useCall('administrator.listRecoveries', { limit });
  return (
    <PageLayout isWide title={t('administrator.recovery.title')} lead={t('administrator.recovery.lead')}>
      <Start onStarted={open.reload} />
      <Panel title={t('administrator.recovery.open')}>
        <CallResult state={open} what={t('administrator.reading')}>
          {({ rows, older }) => (
            <>
              {rows.length === 0 && older !== 0 ? (
                <p class="soft">{t('administrator.none-checked')}</p>
              ) : (
                <OpenRecoveries rows={rows} onDone={open.reload} />
              )}
              {more(older)}
            </>
          )}
        </CallResult>
      </Panel>
      <EndorseRecovery />
      <Notice {...titleAndText('administrator.recovery.limit')} />
    </PageLayout>
  );
}

function Start({ onStarted }: { onStarted: () => void }) {
  const [request, setRequest] = useState<{ text: string }>();
  const [isTooLarge, setTooLarge] = useState(false);
  const [height, setHeight] = useState<number>();
  const [hasFailed, setFailed] = useState(false);
  const read = useCheck('administrator.readRecoveryFile', request);
  const act = useAction('administrator.actOnRecovery');
  const file = read.answer;
  const latest = useRef<File>(undefined);
  const choose = async ([chosen]: File[]): Promise<void> => {
    latest.current = chosen;
    setRequest(undefined);
    setHeight(undefined);
    setFailed(false);
    setTooLarge(chosen !== undefined && chosen.size > FILE_BYTES_MAX);
    if (chosen === undefined || chosen.size > FILE_BYTES_MAX) return;
    const text = await chosen.text();
    if (latest.current === chosen) setRequest({ text });
  };
  return (
    <Panel title={t('administrator.recovery.start')}>
      <FileField
        name="recovery-file"
        label={t('administrator.recovery.file')}
        hint={t('administrator.recovery.file.hint')}
        accept=".json,application/json"
        problems={fieldErrorIf(isTooLarge, 'recovery-file', t('administrator.recovery.file.large'))}
        isDisabled={act.isRunning}
        onChoose={(files) => void choose(files)}
      />
      <ErrorMessage error={read.error} />
      {request === undefined || file === undefined ? null : (
        <>
          <SummaryList
            rows={[
              {
                label: t('administrator.column.name'),
                value: <ActorName {...file.person} />,
              },
              {
                label: t('administrator.recovery.fingerprint'),
                value: <Literal isCode>{file.fingerprint}</Literal>,
              },
            ]}
          />
          <p>{t('administrator.recovery.compare')}</p>
          {height === undefined ? (
            <Button
              isBusy={act.isRunning}
              onClick={() =>
                void act.run({ act: 'start', ...request }).then((done) => {
                  setFailed(done === undefined);
                  if (done === undefined) return;
                  setHeight(done.height);
                  onStarted();
                })
              }
            >
              {t('administrator.recovery.submit')}
            </Button>
          ) : (
            <FocusOnMount>
              <CommitNotice height={height} />
            </FocusOnMount>
          )}
          <ErrorMessage error={hasFailed ? act.error : undefined} />
        </>
      )}
    </Panel>
  );
}
