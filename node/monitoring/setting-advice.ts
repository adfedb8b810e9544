import type { NodeStatus } from '#node/api';
import type { WatchedSetting } from '../runtime/setting-watcher.ts';

const CONSEQUENCES: Readonly<Record<string, string>> = {
  'api.tls':
    'It keeps a certificate that it has already loaded until it restarts. Without one, other machines cannot open the pages.',
  'monitor.port': 'Health checks and metrics are not served, so no other alert can fire.',
  'openid.clientSecretFile':
    'It keeps a secret that it has already read until it restarts. Without one, the provider counts as down.',
  'bucket.secretKeyFile':
    'It keeps a secret that it has already read until it restarts. Without one, older records are read from other members.',
} satisfies Record<WatchedSetting, string>;

const REMEDIES: Readonly<Record<string, string>> = {
  'certificate-unreadable': "Check that both files exist, and that the node's user can read them.",
  'certificate-malformed': 'Use a PEM file with the full chain, and a key without a passphrase.',
  'certificate-key-differs': 'Use the certificate and key from the same renewal.',
  'secret-malformed': 'The file must hold the secret as one line of ASCII text.',
  ENOENT: 'Put the file back.',
  EACCES: "Let the node's user read the file.",
  ETIMEDOUT: 'Check the disk that holds the file.',
  EADDRINUSE: 'Stop the program that uses the port; "ss -ltnp" names it.',
  EADDRNOTAVAIL: 'Give this machine the configured address.',
};

/** Says what an unusable setting costs, and how to repair it. */
export function describeUnusableSetting({
  setting,
  code,
}: NonNullable<NodeStatus['unusableSettings']>[number]): string {
  const isPrivilege = code === 'EACCES' && !setting.endsWith('File');
  const remedy = isPrivilege
    ? 'A port below 1024 needs a privilege, which the unit from "phr setup" grants.'
    : (REMEDIES[code] ?? 'Run "phr doctor" as the node\'s user.');
  return [`The node cannot use ${setting} (${code}), and keeps trying.`, CONSEQUENCES[setting], remedy]
    .filter((sentence) => sentence !== undefined)
    .join(' ');
}
