import { useState } from 'preact/hooks';
import { Button, Failure, Form, Link, Notice, Panel, Progress } from '../../design/index.ts';
import type { Problem } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import type { CallError } from '../../worker/call-error.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { listText } from '../../words/manner.ts';
import { t } from '../../words/translate.ts';
import { IdentityFields, missingIn } from '../parts/identity-fields.tsx';
import type { Identity } from '../parts/identity-fields.tsx';
import { Who } from './who.tsx';

type Detail = Pick<OutputOf<'administrator.move'>, 'id' | 'profile'>;
type Found = OutputOf<'administrator.look-for'>;

const LABELS = { family: 'family', given: 'given', birthDate: 'born' } as const;

/**
 * Asks all institutions, blinded, whether the identity of a document is registered under another number. `onKnown` gets
 * the tags of the identity: none of them when nobody could be asked, and the administrator receives a patient without.
 * An approval is possible before anybody was asked, so for one nothing has to be chosen.
 */
export function OtherRegistrations({
  detail: { id, profile },
  before,
  onKnown,
}: {
  detail: Detail;
  before: 'approval' | 'move';
  onKnown: (identifiers: Uint8Array[] | undefined) => void;
}) {
  const look = useAction('administrator.look-for');
  const [said, setSaid] = useState<Identity>({
    family: profile?.family ?? '',
    given: profile?.given ?? '',
    birthDate: profile?.birthDate ?? '',
  });
  const [found, setFound] = useState<Found>();
  const [problems, setProblems] = useState<readonly Problem[]>([]);
  const change = (next: Identity): void => {
    setSaid(next);
    setFound(undefined);
    onKnown(undefined);
  };
  const ask = async (): Promise<void> => {
    const next = await look.run({ id, ...said });
    setFound(next);
    onKnown(next?.identifiers);
  };
  const submit = (): void => {
    const missing = missingIn(said, t('administrator.move.missing'));
    setProblems(missing);
    if (missing.length === 0) void ask();
  };
  return (
    <Panel title={t('administrator.move.document')}>
      <div class="stack">
        <p class="soft">{t('administrator.move.document.text')}</p>
        <Form onSubmit={submit} problems={problems}>
          <IdentityFields
            labelOf={(field) => t(`administrator.profile.${LABELS[field]}`)}
            said={said}
            onChange={change}
            problems={problems}
          />
          {look.isRunning ? <Progress step={look.step} label={t('administrator.move.looking')} /> : null}
          <div class="actions">
            <Button type="submit" kind="secondary" isBusy={look.isRunning}>
              {t('administrator.move.look')}
            </Button>
          </div>
        </Form>
        {found === undefined ? null : <Answer found={found} before={before} />}
        {look.error === undefined ? null : (
          <Blind error={look.error} before={before} onChosen={() => onKnown([])} />
        )}
      </div>
    </Panel>
  );
}

function Answer({ found: { matches, unchecked }, before }: { found: Found; before: 'approval' | 'move' }) {
  return (
    <div role="status">
      {matches.length === 0 ? (
        <Notice tone={unchecked.length === 0 ? 'good' : 'wait'} title={t('administrator.move.clear')} />
      ) : (
        <Notice tone="halt" title={t('administrator.move.matches', { count: matches.length })}>
          <ul>
            {matches.map(({ id, institution }) => (
              <li key={id}>
                <Link to={`/administrator/people/${id}`}>
                  <Who id={id} name="" role="patient" home={institution} />
                </Link>
              </li>
            ))}
          </ul>
          <p>{t(before === 'move' ? 'administrator.move.matches.text' : 'administrator.decide.matches')}</p>
        </Notice>
      )}
      {unchecked.length === 0 ? null : (
        <p>{t('administrator.move.unchecked', { names: listText(unchecked) })}</p>
      )}
    </div>
  );
}

/** Nobody could be asked: going on without is the administrator's own decision. */
function Blind(props: { error: CallError; before: 'approval' | 'move'; onChosen: () => void }) {
  return (
    <>
      <Failure error={props.error} />
      {props.before === 'approval' ? (
        <p>{t('administrator.decide.blind')}</p>
      ) : (
        <>
          <p>{t('administrator.move.blind.text')}</p>
          <Button kind="quiet" onClick={props.onChosen}>
            {t('administrator.move.blind')}
          </Button>
        </>
      )}
    </>
  );
}
