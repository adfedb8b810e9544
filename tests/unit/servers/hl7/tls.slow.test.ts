import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect, getCACertificates, setDefaultCACertificates } from 'node:tls';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ServedCertificate } from '#node/services';
import { MllpServer } from '../../../../servers/hl7/mllp.ts';
import { hasUnusedAuthority } from '../../../../servers/hl7/trust-anchors.ts';
import { ManualClock, recordingLogger } from '../../dashboard/harness.ts';

/** Each certificate's issuer. The other hospital's authority has the same name as that of the senders. */
const ISSUERS = {
  root: '',
  senders: 'root',
  laptops: 'root',
  localhost: 'root',
  'other-localhost': 'root',
  lab: 'senders',
  laptop: 'laptops',
  'other-senders': '',
  visitor: 'other-senders',
};
const CHAINS = ['lab', 'lab senders root', 'laptop laptops', 'visitor other-senders', ''];

describe.skipIf(spawnSync('openssl', ['version']).status !== 0)('a listener', () => {
  let cwd: string;
  const pem = (names: string): string =>
    names
      .split(' ')
      .map((name) => readFileSync(join(cwd, name), 'utf8'))
      .join('');
  const identity = (chain: string) =>
    chain ? { cert: pem(chain), key: pem(`${chain.split(' ')[0]}.key`) } : {};

  beforeAll(() => {
    cwd = mkdtempSync(join(tmpdir(), 'phr-authorities-'));
    for (const [name, issuer] of Object.entries(ISSUERS)) {
      const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
      const line = `req -x509 ${key} -subj /CN=${name.replace('other-', '')} -out ${name}${issuer && ` -CA ${issuer} -CAkey ${issuer}.key`}`;
      execFileSync('openssl', line.split(' '), { cwd, stdio: 'ignore' });
    }
    // The machine trusts every authority, which must admit no sender.
    const usual = getCACertificates();
    setDefaultCACertificates([pem('root'), pem('other-senders')]);
    return () => {
      setDefaultCACertificates(usual);
      rmSync(cwd, { recursive: true });
    };
  });

  it('warns only about a file with an authority that admits nobody', () => {
    const files = ['root', 'senders laptops', 'root other-senders', 'senders root'];
    expect(files.filter((names) => hasUnusedAuthority(pem(names)))).toEqual(['senders root']);
  });

  it.each([
    ['senders', CHAINS.slice(0, 2)],
    ['senders root', CHAINS.slice(0, 2)],
    ['root senders laptops', CHAINS.slice(0, 3)],
    ['root', CHAINS.slice(1, 3)],
  ])('that trusts "%s" admits %j, also after a renewal, and logs the others', async (trusted, expected) => {
    const refused = new Set<unknown>();
    const [clock, files] = [
      new ManualClock(),
      { certificate: join(cwd, 'served'), key: join(cwd, 'served.key') },
    ];
    const install = (name: string): void => {
      for (const ending of ['', '.key']) copyFileSync(join(cwd, name + ending), files.certificate + ending);
      clock.advance(60_000);
    };
    install('localhost');
    const certificate = new ServedCertificate(files, { clock, logger: recordingLogger() });
    const server = new MllpServer({
      host: '127.0.0.1',
      port: 0,
      tls: {
        certificate,
        ca: pem(trusted),
      },
      receive: (bytes) => bytes,
      onDropped: (address) => void refused.add(address),
    });
    onTestFinished(() => server.stop());
    const address = {
      host: '127.0.0.1',
      port: await server.start(),
      servername: 'localhost',
      ca: pem('root'),
    };
    for (const name of ['localhost', 'other-localhost']) {
      install(name);
      await expect.poll(() => certificate.current.cert).toBe(readFileSync(join(cwd, name), 'utf8'));
      const served = new Set<unknown>();
      const admitted: string[] = [];
      for (const chain of CHAINS) {
        let session: Buffer | undefined;
        // The second connection resumes the session of the first, if it got one.
        for (let i = 0; i < 2; i += 1) {
          const socket = connect({ ...address, ...identity(chain), session }).on(
            'session',
            (one) => (session = one),
          );
          socket.on(
            'secureConnect',
            () => i === 0 && served.add(socket.getPeerX509Certificate()?.toString()),
          );
          if (await text(socket.end('\vMSH|\u001C\r')).catch(() => '')) admitted.push(chain);
        }
      }
      expect(admitted).toEqual(expected.flatMap((chain) => [chain, chain]));
      expect([...served]).toEqual([pem(name)]);
      const weak = connect({
        ...address,
        ...identity('lab senders'),
        maxVersion: 'TLSv1.2',
        ciphers: 'ECDHE-ECDSA-AES128-SHA',
      });
      await expect(text(weak)).rejects.toThrow(/handshake failure/);
    }
    expect([...refused]).toEqual(['127.0.0.1']);
  });
});
