import { useState } from 'preact/hooks';
import { CommitNotice, Literal, Panel, TextField } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { useConfirmation, type OnCommitted } from '../../state/use-confirmation.ts';
import { t } from '../../i18n/translate.ts';
import { parseAccountNumber, SCANNED_LENGTH_MAX } from '../common/account-number.ts';
import { DecisionButton, DecisionQuestion, type Proposal } from '../common/decision.tsx';
import { CallResult } from '../common/call-result.tsx';
import { shortId } from '../common/person-name.tsx';
import { DeskAction } from '../desk/desk-action.tsx';
import { actorLabel } from './actor-name.tsx';

/**
 * Lets an administrator decide on a disputed recovery, or on a claim or guardian without a card, for a person
 * at another institution.
 */
export function EndorseRecovery() {
  const [text, setText] = useState('');
  const { asked, ask, height, onClose, onDone } = useConfirmation<Proposal>(() => setText(''));
  const person = parseAccountNumber(text);
  return (
    <Panel title={t('administrator.recovery.endorse')}>
      <TextField
        name="disputed-account"
        label={t('account.number')}
        hint={t('administrator.recovery.endorse.hint')}
        value={text}
        onInput={setText}
        lengthMax={SCANNED_LENGTH_MAX}
      />
      {person === '' ? null : <Found person={person} onAsk={ask} onDone={onDone} />}
      <CommitNotice height={height} />
      {asked === undefined ? null : <DecisionQuestion proposal={asked} onClose={onClose} onDone={onDone} />}
    </Panel>
  );
}

function Found({
  person,
  onAsk,
  onDone,
}: {
  person: string;
  onDone: OnCommitted;
  onAsk: (proposal: Proposal) => void;
}) {
  const state = useCall('administrator.disputedRecovery', { person });
  const awaited = useCall('desk.listAwaitedConsents', { patient: person });
  const isOutsider = awaited.kind === 'ready' && !awaited.value.isOurs;
  const guardians = isOutsider ? awaited.value.rows.filter(({ kind }) => kind === 'guardian') : [];
  return (
    <div class="stack">
      <CallResult state={state}>
        {(found) =>
          found === null ? (
            guardians.length === 0 && (
              <CallResult state={awaited}>
                {() => <p class="soft">{t('administrator.recovery.endorse.none')}</p>}
              </CallResult>
            )
          ) : found.needsConsent ? (
            <DeskAction
              action="endorse"
              name={actorLabel(found.person)}
              call="desk.consent"
              input={{ patient: person, key: found.key }}
              onDone={onDone}
            >
              <p>{t('card.letters', { letters: found.fingerprint })}</p>
            </DeskAction>
          ) : (
            <DecisionButton
              decision={{ act: 'endorse-recovery', person, key: found.key }}
              name={actorLabel(found.person)}
              fingerprint={found.fingerprint}
              onAsk={onAsk}
            />
          )
        }
      </CallResult>
      {guardians.map(({ key }) => (
        <div class="actions" key={key}>
          <DeskAction
            action="endorse-guardian"
            name={shortId(key)}
            call="desk.consent"
            input={{ patient: person, key }}
            onDone={onDone}
          >
            <p>
              {t('alerts.guardian-number')}: <Literal isCode>{key}</Literal>
            </p>
          </DeskAction>
        </div>
      ))}
    </div>
  );
}
