import { Button, ErrorMessage, Link, Notice, PageLayout, Table, Tag, Time } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';

type Session = OutputOf<'account.listSessions'>[number];

const BROWSERS = ['chrome', 'firefox', 'safari', 'edge', 'opera', 'program'] as const;
const SYSTEMS = ['windows', 'macos', 'linux', 'android', 'ios'] as const;

/** Lists the account's sessions and lets the user end them. */
export function Page() {
  const sessions = useCall('account.listSessions', undefined);
  const end = useAction('account.endSession');
  const endOthers = useAction('account.endOtherSessions');
  return (
    <PageLayout isWide title={t('account.sessions.title')} lead={t('account.sessions.lead')}>
      <ErrorMessage error={end.error ?? endOthers.error} />
      <CallResult state={sessions}>
        {(all) => (
          <>
            <SessionTable sessions={all} onEnd={({ id }) => void end.run({ id }).then(sessions.reload)} />
            {all.length > 1 ? (
              <div class="actions">
                <Button
                  kind="danger"
                  isBusy={endOthers.isRunning}
                  onClick={() => void endOthers.run(undefined).then(sessions.reload)}
                >
                  {t('account.sessions.end-others')}
                </Button>
              </div>
            ) : (
              <p class="soft">{t('account.sessions.only')}</p>
            )}
          </>
        )}
      </CallResult>
      <Notice>
        <p>{t('account.sessions.stolen')}</p>
        <p>
          <Link to="/account/passkeys">{t('account.passkeys.title')}</Link>
        </p>
      </Notice>
    </PageLayout>
  );
}

function SessionTable({ sessions, onEnd }: { sessions: Session[]; onEnd: (session: Session) => void }) {
  return (
    <Table
      caption={t('account.sessions.title')}
      isCaptionHidden
      rows={sessions}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('account.sessions.device'),
          isHead: true,
          cell: (session) => (
            <>
              {deviceText(session)}{' '}
              {session.current ? <Tag tone="good">{t('account.sessions.here')}</Tag> : null}
            </>
          ),
        },
        { label: t('account.sessions.opened'), cell: ({ openedAtMs }) => <Time atMs={openedAtMs} /> },
        { label: t('account.sessions.used'), cell: ({ usedAtMs }) => <Time atMs={usedAtMs} /> },
        {
          label: t('account.sessions.action'),
          cell: (session) =>
            session.current ? null : (
              <Button
                kind="quiet"
                label={`${t('account.sessions.end')}: ${deviceText(session)}`}
                onClick={() => onEnd(session)}
              >
                {t('account.sessions.end')}
              </Button>
            ),
        },
      ]}
    />
  );
}

function deviceText({ browser, system }: Session): string {
  const knownBrowser = BROWSERS.find((each) => each === browser) ?? 'other';
  const knownSystem = SYSTEMS.find((each) => each === system) ?? 'other';
  return t('account.sessions.on', {
    browser: t(`account.browser.${knownBrowser}`),
    system: t(`account.system.${knownSystem}`),
  });
}
