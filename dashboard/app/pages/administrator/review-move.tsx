import '../common/common.css';
import { useState } from 'preact/hooks';
import {
  Button,
  ErrorMessage,
  FocusOnMount,
  Link,
  Notice,
  PageLayout,
  Panel,
  SummaryList,
  Time,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { DuplicateCheck, useDuplicateCheck } from './duplicate-check.tsx';
import { profileRows } from './profile-rows.tsx';

type Detail = OutputOf<'administrator.getMove'>;

/**
 * Shows a patient's request to move to this institution, with the patient's details, the duplicate check and
 * the approval.
 */
export function MovePage({ id }: { id: string }) {
  const [height, setHeight] = useState<number>();
  return (
    <PageLayout title={t('administrator.move.title')} lead={t('administrator.move.lead')}>
      {height === undefined ? (
        <MoveRequestPanel id={id} onReceived={setHeight} />
      ) : (
        <FocusOnMount>
          <Received id={id} />
        </FocusOnMount>
      )}
      <p>
        <Link to="/administrator/moves">{t('administrator.move.back')}</Link>
      </p>
    </PageLayout>
  );
}

const needsDetails = ({ profile, isDuplicate }: Detail): boolean => profile === null && !isDuplicate;

function Received({ id }: { id: string }) {
  return (
    <Notice tone="good" title={t('administrator.move.done')}>
      <div class="actions">
        <Link kind="secondary" to={`/administrator/people/${id}`}>
          {t('administrator.move.done.person')}
        </Link>
      </div>
    </Notice>
  );
}

function MoveRequestPanel({ id, onReceived }: { id: string; onReceived: (height: number) => void }) {
  const pendingMove = useCall('administrator.getMove', { id });
  return (
    <CallResult state={pendingMove} what={t('administrator.reading')}>
      {(detail) => (
        <>
          {detail.isHanded ? <Notice {...titleAndText('administrator.move.handed')} /> : null}
          {detail.isInDoubt && !detail.isStopped ? (
            <Notice tone="wait" {...titleAndText('administrator.move.doubt')} />
          ) : null}
          {needsDetails(detail) ? <Notice {...titleAndText('administrator.move.unread')} /> : null}
          <SummaryList rows={profileRows(detail)} />
          <Signature detail={detail} onReceived={onReceived} />
        </>
      )}
    </CallResult>
  );
}

/** The duplicate check, and the approval once it is due. */
function Signature({ detail, onReceived }: { detail: Detail; onReceived: (height: number) => void }) {
  const act = useAction('administrator.acceptMove');
  const duplicateCheck = useDuplicateCheck(detail);
  const [isBlind, setBlind] = useState(false);
  const { found, hasFailed } = duplicateCheck;
  /** The identifiers from the check; none if it failed and the administrator continues without it. */
  const identifiers = detail.isDuplicate || (isBlind && hasFailed) ? [] : found?.identifiers;
  const { id, isStopped, isDue, receiveFromMs } = detail;
  if (isStopped) {
    return <Notice tone="halt" {...titleAndText('administrator.move.stopped')} />;
  }
  if (detail.lacksTeam) return <Notice tone="halt" {...titleAndText('administrator.move.no-team')} />;
  const sign = async (): Promise<void> => {
    if (identifiers === undefined) return;
    const done = await act.run({
      id,
      identifiers,
      ...(needsDetails(detail) && { profile: duplicateCheck.values }),
    });
    if (done !== undefined) onReceived(done.height);
  };
  return (
    <>
      {detail.isDuplicate ? (
        <Notice text={t('team.closed.duplicate')} />
      ) : (
        <DuplicateCheck duplicateCheck={duplicateCheck} onUnavailable={() => setBlind(true)} />
      )}
      <Panel title={t('administrator.move.does')}>
        <p>{t('administrator.move.does.text')}</p>
        {detail.isHanded ? null : <p class="soft">{t('administrator.move.refuse')}</p>}
        {found?.isHidden ? <Notice tone="wait" text={t('administrator.move.namesake')} /> : null}
        <ErrorMessage error={act.error} />
        {isDue ? (
          <div class="actions">
            <Button disabled={identifiers === undefined} isBusy={act.isRunning} onClick={() => void sign()}>
              {t('administrator.move.submit')}
            </Button>
          </div>
        ) : (
          <Notice tone="wait" title={t('administrator.move.early')}>
            <p>
              {t('administrator.move.early.text')} <Time atMs={receiveFromMs} />
            </p>
          </Notice>
        )}
      </Panel>
    </>
  );
}
