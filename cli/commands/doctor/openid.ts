import { statSync } from 'node:fs';
import { RULES } from '#consensus/ledger';
import { OpenIdError, PAGES_CALLBACK_PATH, RelyingParty } from '#node/api/openid.ts';
import { readClientSecret } from '#node/client-secret.ts';
import type { Config } from '#node/config';
import { diagnosticFromError, okDiagnostic, type Diagnostic } from './diagnostic.ts';

/** @param rules the version of the ledger rules in force, if the node is running */
export async function diagnoseOpenId({ openid, api, name }: Config, rules?: number): Promise<Diagnostic[]> {
  if (openid === undefined) return [];
  const { issuer, clientSecretFile } = openid;
  let party: RelyingParty;
  try {
    party = new RelyingParty({ ...openid, clientSecret: readClientSecret(clientSecretFile) });
  } catch (error) {
    return [diagnosticFromError('openid', error)];
  }
  const origin = api.publicOrigin ?? `http://${name}.localhost:${api.port}`;
  const diagnostics = [await diagnoseProvider(party, issuer, `${origin}${PAGES_CALLBACK_PATH}`)];
  if (process.platform !== 'win32' && (statSync(clientSecretFile).mode & 0o006) !== 0)
    diagnostics.push({
      part: 'openid',
      state: 'warning',
      text: 'other users of this machine have access to the client secret',
      mend: `Run "chmod 600 ${clientSecretFile}".`,
    });
  if (rules !== undefined && rules < RULES.logins)
    diagnostics.push({
      part: 'openid',
      state: 'failed',
      text: `disabling a user at the provider does not lock them out until version ${RULES.logins} of the ledger rules`,
      mend: 'Propose the rules with "phr member adopt".',
    });
  return diagnostics;
}

async function diagnoseProvider(
  party: RelyingParty,
  issuer: string,
  redirectUri: string,
): Promise<Diagnostic> {
  let problem = {
    text: `${issuer} gives no valid discovery document`,
    mend: 'Check openid.issuer, the connection and the provider’s certificate.',
  };
  try {
    await party.probe();
    problem = {
      text: `${issuer} does not accept this client`,
      mend: 'Check openid.clientId and the secret, and allow the client to use refresh tokens.',
    };
    await party.probeClient();
  } catch (error) {
    if (!(error instanceof OpenIdError)) throw error;
    if (error.code === 'unreachable')
      return {
        part: 'openid',
        state: 'failed',
        text: `${problem.text} (${error.reason})`,
        safe: 'Open sessions continue.',
        mend: problem.mend,
      };
  }
  return await diagnoseAuthorization(party, issuer, redirectUri);
}

async function diagnoseAuthorization(
  party: RelyingParty,
  issuer: string,
  redirectUri: string,
): Promise<Diagnostic> {
  const refusal = await party
    .tryAuthorization(redirectUri, { prompts: ['login'] })
    .catch((error: unknown) => {
      if (!(error instanceof OpenIdError)) throw error;
      return error.reason;
    });
  const { usable, unusable } = await party.algorithms();
  if (usable.length === 0 && unusable.length > 0)
    return {
      part: 'openid',
      state: 'failed',
      text: `${issuer} signs ID tokens only with ${unusable.join(', ')}, which the node cannot use`,
      mend: 'Give the provider a signing key for an asymmetric algorithm, such as RS256.',
    };
  const caution = unusable.length > 0 ? `. This client’s ID tokens must not use ${unusable.join(', ')}` : '';
  // The result is inconclusive: some providers show errors on an ordinary page, and a real sign-in needs a
  // password.
  if (refusal === undefined)
    return okDiagnostic(
      'openid',
      `${issuer} accepts this client and begins a sign-in for ${redirectUri}; finish one in a browser to confirm that it works${caution}`,
    );
  return {
    part: 'openid',
    state: 'failed',
    text: `${issuer} refuses to begin a sign-in (${refusal})`,
    mend: `Register the redirect URI ${redirectUri} at the provider, and check openid.scope. If the provider does not accept prompt=consent, set openid.consent to false.`,
  };
}
