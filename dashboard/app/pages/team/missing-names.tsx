import { useState } from 'preact/hooks';
import { Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { CallResult } from '../common/call-result.tsx';
import { ConfirmButton } from './confirm-button.tsx';

/** Shows how many patients the team cannot find by name, and lets a member add the names. */
export function MissingNames({ team, onFilled }: { team: string; onFilled?: () => void }) {
  const state = useCall('team.countMissingNames', { team });
  const [isTried, setTried] = useState(false);
  const onDone = (): void => {
    setTried(true);
    state.reload();
    onFilled?.();
  };
  return (
    <CallResult state={state}>
      {(patients) => {
        if (patients === 0) return isTried ? <Notice tone="good" text={t('team.fill.done')} /> : null;
        return (
          <Notice
            tone="wait"
            title={t('team.roster.missing', { patients })}
            text={t(isTried ? 'team.fill.left' : 'team.fill.why')}
          >
            <div class="actions">
              <ConfirmButton action="fill" call="team.fillRoster" input={{ team }} onDone={onDone} />
            </div>
          </Notice>
        );
      }}
    </CallResult>
  );
}
