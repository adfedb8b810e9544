import type { NodeStatus } from '#client/sdk';
import { Literal, Tag } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { institutionStatus } from './health.ts';

export function InstitutionList({ status }: { status: NodeStatus | undefined }) {
  const validators = status?.validators ?? [];
  const coming = status?.rules?.coming ?? 0;
  return (
    <section class="panel" aria-labelledby="institutions-title">
      <h2 id="institutions-title">{t('network.institutions')}</h2>
      <ul id="institutions" class="institutions">
        {validators.map((each) => {
          const isIn = each.self || each.connected;
          return (
            <li key={each.id} class={isIn ? 'is-in' : 'is-out'}>
              <span class="dot" aria-hidden="true" />
              <span class="institution-name">
                <Literal>{each.name}</Literal> {each.self ? <Tag>{t('network.self')}</Tag> : null}
              </span>
              <span class="reach">{t(isIn ? 'network.reach.in' : 'network.reach.out')}</span>
              <span class="standing">{institutionStatus(each, status?.height ?? 0)}</span>
              {(each.rules ?? 0) < coming ? (
                <span class="unready">{t('network.rules.unready', { version: coming })}</span>
              ) : null}
            </li>
          );
        })}
      </ul>
      {validators.length === 0 ? (
        <p id="institutions-empty" class="empty">
          {t('network.institutions.empty')}
        </p>
      ) : null}
    </section>
  );
}
