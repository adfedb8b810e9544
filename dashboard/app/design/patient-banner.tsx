import './patient-banner.css';
import { Fragment } from 'preact';
import type { BannerView } from '../worker/record/key-information.ts';
import { formatPhrase } from '../i18n/format-phrase.ts';
import { listText } from '../i18n/locale.ts';
import { t } from '../i18n/translate.ts';
import { IncompleteMark, isOnlyHistory } from './incomplete.tsx';
import { Literal } from './literal.tsx';
import { OutdatedMark } from './outdated.tsx';
import { PhoneNumber } from './phone-number.tsx';

/** Shown on every page of a record: the patient, directives, allergies and blood group. `base` is the path of those pages. */
export function PatientBanner({ banner, base }: { banner: BannerView; base?: string }) {
  const { name, hasDied, identity, directives, allergies, allergyEntries } = banner;
  const { omittedDirectives, allergyNotes, bloodGroup = [], contact, otherContact } = banner;
  return (
    <section class="patient-banner" aria-label={t('clinical.banner.label')}>
      <p class="patient-name">{name === '' ? t('clinical.banner.unnamed') : <Literal>{name}</Literal>}</p>
      <OutdatedMark />
      {identity.length === 0 ? null : (
        <p class={hasDied ? 'patient-facts sentence is-grave' : 'patient-facts sentence'}>
          {listText(identity.map(formatPhrase))}
        </p>
      )}
      {directives.map((directive, i) => (
        <p key={i} class="is-grave">
          {formatPhrase(directive)}
        </p>
      ))}
      <dl>
        {omittedDirectives === '' ? null : (
          <div>
            <dt>{formatPhrase({ word: 'section.directives' })}</dt>
            <dd>{formatPhrase(omittedDirectives)}</dd>
          </div>
        )}
        <div>
          <dt>{formatPhrase({ word: 'section.allergies' })}</dt>
          {allergies.length === 0 ? (
            <dd>{noAllergiesText(banner)}</dd>
          ) : (
            <dd class="is-grave">
              {base === undefined || allergyEntries === undefined
                ? listText(allergies.map(formatPhrase), '; ')
                : allergies.map((allergy, i) => (
                    <Fragment key={i}>
                      {i > 0 && t('design.semicolon')}
                      <a href={`${base}/records/${allergyEntries[i]}`}>{formatPhrase(allergy)}</a>
                    </Fragment>
                  ))}
            </dd>
          )}
          {allergyNotes.length === 0 ? null : <dd>{listText(allergyNotes.map(formatPhrase), '; ')}</dd>}
          <dd>
            <AllergyGaps {...{ banner, base }} />
          </dd>
        </div>
        {bloodGroup.length === 0 ? null : (
          <div class="patient-detail">
            <dt>{formatPhrase({ word: 'section.blood-group' })}</dt>
            <dd>{listText(bloodGroup.map(formatPhrase), '; ')}</dd>
          </div>
        )}
        {contact === undefined ? null : (
          <div class="patient-detail">
            <dt>{t('clinical.banner.contact')}</dt>
            <dd>
              <PhoneNumber phone={contact} />
              {otherContact && t('design.comma')}
              {otherContact && <PhoneNumber phone={otherContact} />}
            </dd>
          </div>
        )}
      </dl>
      {banner.withheldOf === undefined ? null : <WithheldWarning patient={banner.withheldOf} />}
    </section>
  );
}

type AllergyBanner = Pick<
  BannerView,
  'allergies' | 'allergyNotes' | 'noAllergies' | 'omittedAllergies' | 'gap' | 'partialLists' | 'toOpen'
>;

/** Stands in for the allergies if there are none to show. */
export function noAllergiesText({ noAllergies, allergyNotes, gap, partialLists }: AllergyBanner): string {
  if (gap === null || gap === 'unopened')
    return formatPhrase(noAllergies) || (allergyNotes.length === 0 ? t('clinical.gap.unknown') : '');
  return t(`clinical.gap.${gap === 'unshared' && partialLists?.includes('allergy') ? 'partial' : gap}`);
}

/** The mark after a banner's allergies. It does not repeat a gap that `noAllergiesText` states. */
export function AllergyGaps({ banner, base }: { banner: AllergyBanner; base: string | undefined }) {
  const { allergies, omittedAllergies, gap, toOpen } = banner;
  const history = isOnlyHistory(omittedAllergies) ? formatPhrase(omittedAllergies) : '';
  const isMarked = gap !== null && (allergies.length > 0 || gap === 'unopened');
  return (
    <>
      {history !== '' && allergies.length === 0 ? <span class="soft small">({history})</span> : null}
      <IncompleteMark
        gap={isMarked ? t(`clinical.gap.rest.${gap}`) : ''}
        omitted={[omittedAllergies]}
        {...{ toOpen, base }}
      />
    </>
  );
}

/** Tells a treating colleague that he cannot see every allergy or medicine. */
export function WithheldWarning({ patient }: { patient: string }) {
  return (
    <p class="is-grave">
      {t('clinical.withheld')}{' '}
      <a href={`/doctor/emergency?patient=${patient}`}>{t('clinical.withheld.emergency')}</a>
    </p>
  );
}
