import { systemClock } from '#node/runtime/clock.ts';
import { ServedCertificate } from '#node/services/served-certificate.ts';
import type { CertificateFiles } from '#node/services/tls-certificate.ts';
import { jsonLine, type CliIo } from '../command.ts';

/** The certificate of a gateway or an HL7 listener, whose events go to the server's log. @throws CertificateError */
export function openCertificate(files: CertificateFiles, io: CliIo): ServedCertificate {
  const log = (facts: object, event: string): void => io.err(jsonLine({ event, ...facts }));
  return new ServedCertificate(files, { clock: systemClock, logger: { info: log, warn: log, error: log } });
}
