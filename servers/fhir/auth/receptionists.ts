/**
 * Detects receptionists at sign-in. The server reads with its own account, so the ledger's rules cannot
 * restrict them.
 */
import { loginOf } from '#node/api/openid.ts';
import type { PhrClient } from '#client/sdk';

/**
 * Whether an OpenID user is a receptionist in one of the server's teams and is not a regular member of any.
 * This works only if the user has linked an account to that provider.
 */
export async function isReceptionistLogin(
  client: PhrClient,
  issuer: string,
  subject: string,
): Promise<boolean> {
  const teams = await client.teams.mine();
  const login = loginOf(client.chainId, issuer, subject);
  const isAmong = async (people: Uint8Array[]): Promise<boolean> =>
    (await client.logins.of(people)).includes(login);
  return (
    (await isAmong(teams.flatMap(({ receptionists }) => receptionists))) &&
    !(await isAmong(teams.flatMap(({ members }) => members.map(({ person }) => person))))
  );
}
