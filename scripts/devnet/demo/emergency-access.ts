import { readFileSync } from 'node:fs';
import { nobleBackend, toHex } from '#crypto';
import { verifyEmergencyReceipt } from '#client/sdk';
import { genesisFile } from '../prepare.ts';
import { waitForAgreement } from './network-state.ts';
import { assertEqual, assertSameItems, assertThat, digestsOf } from './step.ts';
import { assertRefused, requireResult, type DemoContext } from './context.ts';

/** The text of Ove's emergency card, which no node may see unencrypted. */
const CARD = ['allergic to penicillin: anaphylaxis', 'blood group 0 negative', 'has a pacemaker'];

/** Ove stores an emergency card that any three institutions can open together. */
export async function prepareEmergencyCard(demo: DemoContext): Promise<void> {
  const ove = demo.actor('ove');
  const patient = ove.person;
  await ove.call('shareForEmergency', patient);
  for (const text of CARD) {
    const note = { patient, category: 'emergency', month: 'all', text, keywords: ['card'] };
    const { records } = await ove.call('uploadNote', note);
    demo.results.oves.push(...records);
  }
}

/**
 * With one institution down, Bob needs Ove's card but has no grant for it. His request alone opens nothing;
 * the card opens once his institution countersigns. Ove sees the access, and after it ends Bob can open
 * nothing.
 */
export async function playEmergencyAccess(demo: DemoContext, awake: readonly string[]): Promise<string[]> {
  const [ove, bob] = [demo.actor('ove'), demo.actor('bob')];
  const patient = ove.person;
  const emergency = await bob.call('requestEmergency', { patient, text: 'found unconscious in the street' });
  await waitForAgreement(demo, awake);
  await assertRefused(
    bob.call('openEmergency', emergency),
    ['no-access'],
    'emergency access without a countersignature',
  );
  await assertRefused(
    demo.actor('north-admin-1').call('countersignEmergency', emergency),
    ['other-institution'],
    'a countersignature from another institution',
  );
  await demo.actor('east-admin-1').call('countersignEmergency', emergency);
  await waitForAgreement(demo, awake);
  const opening = await bob.call('openEmergency', emergency);
  const card = demo.results.oves.filter(({ category }) => category === 'emergency');
  const ofCard = opening.opened.filter((one) => card.some(({ digest }) => digest === one.digest));
  assertEqual(opening.opened.length - ofCard.length, 1, 'automatic summaries besides the emergency card');
  assertSameItems(digestsOf(ofCard), digestsOf(card), 'the emergency card that Bob opens, byte for byte');
  const genesis = new Uint8Array(readFileSync(genesisFile(demo.dataDir)));
  const [, receipt] = opening.receipts;
  const shown = verifyEmergencyReceipt(nobleBackend, genesis, requireResult(receipt, 'a receipt'));
  assertEqual(toHex(shown.emergency), emergency, 'the emergency of the receipt');
  assertSameItems(
    shown.nodes.map(
      (node) => demo.genesis.institutions.find(({ id }) => toHex(id) === toHex(node))?.name ?? '',
    ),
    awake,
    'releasing institutions named in the receipt',
  );
  const [notice] = await ove.call('emergencyNotices');
  assertEqual(
    `${notice?.phase} by ${notice?.doctor}`,
    `open by ${bob.person}`,
    'the notification that Ove receives',
  );
  await bob.call('endEmergency', emergency);
  await waitForAgreement(demo, awake);
  await assertRefused(
    bob.call('openEmergency', emergency),
    ['not-enough-conversions'],
    'an attempt after the emergency ended',
  );
  const [review] = await demo.actor('north-admin-1').call('emergencyNotices');
  assertThat(
    review?.duty === 'review',
    'a review due at the institution of the patient',
    review?.duty ?? 'nothing',
  );
  const moved = await ove.call('renewEmergency', patient);
  assertEqual(moved, opening.opened.length, 'emergency records in a new generation');
  return [
    'Meanwhile, Bob asked for emergency access, and an administrator countersigned.',
    `He opened Ove's summary and ${card.length} emergency records in ${opening.ms.toFixed(0)} ms through ${awake.join(', ')}.`,
    'Ove was told, the receipt was verified offline, and his access ended with the emergency.',
  ];
}
