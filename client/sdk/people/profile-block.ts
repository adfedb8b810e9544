import { encode, linkOf, personIdOf, sealBox, type CID, type PublicKeys } from '#crypto';
import type { PersonRole } from '#consensus/ledger';
import { ClientError, PROFILE_BYTES_MAX } from '#node/api';
import type { Connection } from '../connection.ts';
import { PROFILE_RECIPIENTS_MAX, profileBoxContext, profileSchema, type Profile } from './profile.ts';

/**
 * Professionals answer for their acts by name, to every member of the network: their name, speciality and number are in
 * the clear. Everything about a patient is sealed to the administrators who decide, and to herself.
 */
const isPublic = (role: PersonRole): boolean => role !== 'patient';

/**
 * The block that a registration links. Sealed to the first administrators of the home institution: others who join
 * later do not see it.
 * @throws ClientError `input-invalid`
 */
export function profileBlock(
  { backend, chainId, keys }: Connection,
  init: {
    readonly role: PersonRole;
    /** Of the home institution. */
    readonly administrators: readonly PublicKeys[];
    readonly profile: Profile;
  },
): Uint8Array {
  const parsed = profileSchema.safeParse(init.profile);
  if (!parsed.success) throw new ClientError('input-invalid', { what: 'profile' });
  const shown = { ...parsed.data, birthDate: '', sex: '', contact: '', message: '' } satisfies Profile;
  const boxes = [keys.publicKeys, ...init.administrators]
    .slice(0, PROFILE_RECIPIENTS_MAX)
    .map((recipient) => {
      const to = recipient === keys.publicKeys ? keys.id : personIdOf(recipient);
      const box = sealBox(backend, {
        sender: { id: keys.id, secretKey: keys.sign.secretKey },
        recipientSeal: recipient.seal,
        context: profileBoxContext(chainId, keys.id, to),
        plaintext: encode({ profile: parsed.data, salt: backend.random(16) }),
      });
      return { to, box };
    });
  const block = encode({ version: 1, shown: isPublic(init.role) ? shown : null, boxes });
  if (block.length > PROFILE_BYTES_MAX) throw new ClientError('input-invalid', { what: 'profile' });
  return block;
}

export const profileLink = (block: Uint8Array): CID => linkOf('raw', block);
