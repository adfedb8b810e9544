import './printable-card.css';
import { useState } from 'preact/hooks';
import { Button, Literal, QrCode, TextField } from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { bidiIsolate, t } from '../../i18n/translate.ts';
import { homeOrigin } from '../../state/guest.ts';
import { lastPerson } from '../../state/session.ts';

const PHONE_KEY = 'phr-card-phone';

/** A patient's card with its instructions. While it is shown, printing leaves out the rest of the page. */
export function PrintableCard(props: {
  /** The text from `cards.enrol` or `cards.issue`. */
  card: string;
  name: string;
  /** The institution or team to contact if the card is lost. */
  home: string;
  /** Adds instructions for claiming the account. */
  isUnclaimed?: boolean;
  /** Adds an explanation for a patient who has no home team. */
  isForStay?: boolean;
  /** The check letters of a card that an administrator has yet to approve. */
  letters?: string;
}) {
  const { card, name, isUnclaimed, isForStay, letters } = props;
  // A patient may be at a shared computer, so only a desk's number is remembered.
  const key = lastPerson.value?.role === 'patient' ? undefined : `${PHONE_KEY} ${props.home}`;
  const [phone, setPhone] = useState((key && localStorage.getItem(key)) ?? '');
  const unbroken = phone.trim().replaceAll(' ', '\u00A0');
  const home = listText([props.home, unbroken && bidiIsolate(unbroken)].filter(Boolean));
  return (
    <>
      <div class="no-print">
        <TextField
          name="card-phone"
          type="tel"
          width="medium"
          label={t('card.phone')}
          hint={t('card.phone.hint')}
          isOptional
          lengthMax={30}
          value={phone}
          onInput={(text) => {
            setPhone(text);
            if (key) localStorage.setItem(key, text);
          }}
        />
      </div>
      <div class="card-sheet">
        <div class="card-faces">
          <div class="card-face is-front">
            <div>
              <p>{t('card.title')}</p>
              <p class="card-holder">
                <Literal>{name}</Literal>
              </p>
              <p>
                <Literal>{props.home}</Literal>
              </p>
              <p>{t('card.printed', { date: dateText(Date.now()) })}</p>
              {letters === undefined ? null : <p>{t('card.letters', { letters })}</p>}
            </div>
            <QrCode text={card} />
          </div>
          <div class="card-face">
            <p>{t('card.type')}</p>
            <p class="card-code" translate={false} dir="ltr">
              {card.replaceAll(/(.{4})(?=.)/g, '$1 ')}
            </p>
            <p>{t('card.found', { home })}</p>
          </div>
        </div>
        <ul>
          <li>{t('card.show')}</li>
          <li>{t('card.keep')}</li>
          {isForStay ? <li>{t('card.stay')}</li> : null}
          <li>{t(isForStay ? 'card.lost.stay' : 'card.lost', { home })}</li>
          {isUnclaimed ? <li>{t('card.claim', { address: `${homeOrigin()}/claim` })}</li> : null}
        </ul>
      </div>
      <div class="actions">
        <Button icon="print" onClick={() => window.print()}>
          {t('card.print')}
        </Button>
      </div>
    </>
  );
}
