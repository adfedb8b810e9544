import type { Resource } from '#client/clinical';
import type { ResourceView } from '../account/resource-view.ts';
import { historyEntry } from '../handlers/response-bundles.ts';
import { SUBSCRIPTION_TOPIC, type SubscriptionSettings } from './subscription-parser.ts';

const PROFILE = 'http://hl7.org/fhir/uv/subscriptions-backport/StructureDefinition';

export interface SubscriptionState {
  /** Address of the Subscription. */
  readonly subscription: string;
  readonly status: 'requested' | 'active' | 'error' | 'off';
  /** The number of events since the subscription began. */
  readonly count: number;
  /** Describes a gap in the notifications. */
  readonly error: string | undefined;
}

export type SubscriptionNotificationKind = 'handshake' | 'event-notification' | 'query-status';

/** http://hl7.org/fhir/uv/subscriptions-backport/StructureDefinition/backport-subscription-status-r4 */
export function subscriptionStatus(
  { subscription, status, count, error }: SubscriptionState,
  kind: SubscriptionNotificationKind,
  events: readonly object[] = [],
): Resource {
  return {
    resourceType: 'Parameters',
    id: crypto.randomUUID(),
    meta: { profile: [`${PROFILE}/backport-subscription-status-r4`] },
    parameter: [
      { name: 'subscription', valueReference: { reference: subscription } },
      { name: 'topic', valueCanonical: SUBSCRIPTION_TOPIC },
      { name: 'status', valueCode: status },
      { name: 'type', valueCode: kind },
      { name: 'events-since-subscription-start', valueString: String(count) },
      ...events,
      ...(error === undefined ? [] : [{ name: 'error', valueCodeableConcept: { text: error } }]),
    ],
  };
}

/**
 * The notification for a subscriber: the subscription's status, then each event in the requested level of
 * detail.
 */
export function notificationBundle(
  base: string,
  notified: SubscriptionState,
  kind: SubscriptionNotificationKind,
  { content, changed = [] }: { content: SubscriptionSettings['content']; changed?: readonly ResourceView[] },
): Resource {
  const first = notified.count - changed.length + 1;
  const events = changed.map(({ key, updatedMs }, i) => ({
    name: 'notification-event',
    part: [
      { name: 'event-number', valueString: String(first + i) },
      { name: 'timestamp', valueInstant: new Date(updatedMs).toISOString() },
      ...(content === 'empty' ? [] : [{ name: 'focus', valueReference: { reference: `${base}/${key}` } }]),
    ],
  }));
  const status = subscriptionStatus(notified, kind, events);
  return {
    resourceType: 'Bundle',
    id: crypto.randomUUID(),
    meta: { profile: [`${PROFILE}/backport-subscription-notification-r4`] },
    type: 'history',
    timestamp: new Date().toISOString(),
    entry: [
      {
        fullUrl: `urn:uuid:${String(status['id'])}`,
        resource: status,
        request: { method: 'GET', url: `${notified.subscription}/$status` },
        response: { status: '200' },
      },
      ...(content === 'empty'
        ? []
        : changed.map((view) => historyEntry(base, view, content === 'full-resource'))),
    ],
  };
}
