import './patient-banner.css';
import type { BannerView } from '../worker/record/key-information.ts';
import { sharedCategoryName } from '../i18n/clinical-names.ts';
import { formatPhrase } from '../i18n/format-phrase.ts';
import { listText } from '../i18n/locale.ts';
import { t } from '../i18n/translate.ts';
import { IncompleteMark, isOnlyHistory } from './incomplete.tsx';
import { Literal } from './literal.tsx';
import { OutdatedMark } from './outdated.tsx';

/** Shown on every page of a record: the patient, directives, allergies and blood group. */
export function PatientBanner({ banner }: { banner: BannerView }) {
  const { name, hasDied, identity, directives, allergies, noAllergies, gap } = banner;
  const { omittedDirectives, allergyNotes, bloodGroup = [], contact, partialLists = [] } = banner;
  const isPartial = gap === 'unshared' && partialLists.includes('allergy');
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
            <dd>
              {gap === null ? formatPhrase(noAllergies) : t(`clinical.gap.${isPartial ? 'partial' : gap}`)}
            </dd>
          ) : (
            <dd class="is-grave">{listText(allergies.map(formatPhrase), '; ')}</dd>
          )}
          {allergyNotes.length === 0 ? null : <dd>{listText(allergyNotes.map(formatPhrase), '; ')}</dd>}
          <dd>
            <AllergyGaps banner={banner} />
          </dd>
        </div>
        {bloodGroup.length === 0 ? null : (
          <div>
            <dt>{formatPhrase({ word: 'section.blood-group' })}</dt>
            <dd>{listText(bloodGroup.map(formatPhrase), '; ')}</dd>
          </div>
        )}
        {contact === undefined ? null : (
          <div>
            <dt>{t('clinical.banner.contact')}</dt>
            <dd>
              <bdi dir="ltr" translate={false}>
                {contact}
              </bdi>
            </dd>
          </div>
        )}
      </dl>
      {banner.withheldOf === undefined ? null : <WithheldWarning patient={banner.withheldOf} />}
    </section>
  );
}

/** The mark after a banner's allergies. In a share, it also names the other lists that are cut. */
export function AllergyGaps({
  banner,
}: {
  banner: Pick<BannerView, 'allergies' | 'omittedAllergies' | 'gap' | 'partialLists'>;
}) {
  const { allergies, omittedAllergies, gap, partialLists = [] } = banner;
  const [omitted, isHistory] = [formatPhrase(omittedAllergies), isOnlyHistory(omittedAllergies)];
  const isCut = partialLists.length > 0;
  const lists = new Set(
    isCut && !(isHistory && gap === 'unshared') ? ['allergy', ...partialLists] : partialLists,
  );
  return (
    <>
      {isHistory && omitted !== '' && allergies.length === 0 ? (
        <span class="soft small">({omitted})</span>
      ) : null}
      <IncompleteMark
        lists={[...lists].map(sharedCategoryName)}
        reasons={[
          isCut ? t('clinical.partial.reason') : '',
          gap === null || allergies.length === 0 ? '' : t(`clinical.gap.rest.${gap}`),
          isHistory ? '' : omitted,
        ]}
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
