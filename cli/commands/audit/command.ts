import { resolve } from 'node:path';
import { toHex, type Backend } from '#crypto';
import {
  AUDIT_FILE_BYTES_MAX,
  ClientError,
  emergencyFacts,
  readProofFile,
  verifyEmergencyReceipt,
  verifyFalseConversion,
  verifyReceipt,
  verifyTwoCertificates,
} from '#client/sdk';
import { compareAudit, exportAudit } from './export.ts';
import { countAudit, openFileSource, type AuditFile } from './render.ts';
import { saveAudit } from './save.ts';
import {
  EXIT,
  flagOption,
  requiredOption,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../../command.ts';
import { readGenesisFile } from '../../membership/genesis-file.ts';
import { PERSON_OPTIONS } from '../../connect.ts';
import { withProgress, type ProgressContext } from '../../terminal/progress.ts';

export const auditCommand: Command = {
  name: 'audit',
  summary: 'save an audit; verify receipts, audits and evidence offline; write audits as tables',
  usage:
    'verify <file>... --genesis <file> [--json] | export <file> --genesis <file> [--format ndjson|csv|fhir] [--from <height>] [--to <height>] [--out <file>] | compare <file> <export> --genesis <file> [--format <name>] [--from <height>] [--to <height>] | save --genesis <file> --node <url> --out <file> [--patient <id>]',
  help: `
All but save need no network and no node: everything is checked against the genesis file alone. An audit may have any
size, since it is read piece by piece.

verify   says what each file proves. A receipt: one delegated access, its block, the grant and what each proxy did for
         it; or one emergency, who asked, who approved it, and which institutions released what. An audit: every line about a patient up to a block, none left out. Evidence: a proxy that signed a false
         conversion; two certified blocks of one height. Exit code 1 when a file does not hold.
export   verifies an audit file and writes its lines. A range of blocks is whole because the list is.
compare  says whether an exported file is what an audit proves for this format and range, with nothing changed, added or
         left out. Exit code 1 when it is not.
save     fetches the audit of a patient, by default your own, into a file. You sign in as for "phr export".
         Broken off, it goes on within a day where it was.

  --genesis <file>   the network's genesis, from a source that you trust
  --json             what is proven as JSON, one line for each file
  --format <name>    ndjson (default), csv, or fhir: a Bundle of AuditEvent (IHE BALP) and Consent
  --from, --to       first and last block of the range
  --out <file>       write there; a file that exists is not touched`,
  options: {
    ...PERSON_OPTIONS,
    patient: { type: 'string' },
    json: { type: 'boolean' },
    format: { type: 'string' },
    from: { type: 'string' },
    to: { type: 'string' },
    out: { type: 'string' },
  },
  positionals: { min: 1, max: 1024 },
  async run(args) {
    const [verb = '', ...files] = args.positionals;
    if (verb === 'save' && files.length === 0) return await saveAudit(args);
    if (verb === 'save') throw new UsageError('save takes its file as --out');
    if (files.length === 0) throw new UsageError('<file> is missing');
    const genesis = readGenesisFile(resolve(args.io.cwd, requiredOption(args.values, 'genesis')));
    const { createNativeBackend } = await import('#crypto/native');
    const backend = await createNativeBackend();
    if (verb === 'verify') return await verifyFiles(backend, genesis, files, args);
    const [name = '', exported = ''] = files;
    if ((verb === 'export' && files.length === 1) || (verb === 'compare' && files.length === 2)) {
      using source = openFileSource(resolve(args.io.cwd, name));
      const file = { backend, genesis, source };
      return await (verb === 'export' ? exportAudit(file, args) : compareAudit(file, exported, args));
    }
    if (verb === 'compare') throw new UsageError('compare takes an audit and its export');
    throw new UsageError(verb === 'export' ? 'export takes one file' : `no "audit ${verb.slice(0, 32)}"`);
  },
};

type VerifiedFile = Readonly<Record<string, string | number | readonly string[]>>;

async function verifyFiles(
  backend: Backend,
  genesis: Uint8Array,
  files: readonly string[],
  { values, io }: CommandArgs,
): Promise<ExitCode> {
  let exit: ExitCode = EXIT.ok;
  for (const name of files) {
    try {
      using source = openFileSource(resolve(io.cwd, name));
      const proven = await withProgress(io, flagOption(values, 'json'), (work) =>
        verifyEvidenceFile({ backend, genesis, source }, work),
      );
      if (flagOption(values, 'json')) io.out(`${JSON.stringify({ file: name, ok: true, ...proven })}\n`);
      else io.out(`${name}: holds\n${resultRows(proven)}`);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      exit = EXIT.error;
      const { code, message } = error;
      if (flagOption(values, 'json'))
        io.out(`${JSON.stringify({ file: name, ok: false, code, reason: message })}\n`);
      else io.err(`${name}: does not hold (${message})\n`);
    }
  }
  return exit;
}

/** What a file of any kind proves. @throws ClientError */
async function verifyEvidenceFile(given: AuditFile, work: ProgressContext): Promise<VerifiedFile> {
  const { backend, genesis, source } = given;
  // A proof file is JSON and begins with a brace; an audit is a CBOR map and never does.
  if (source.read(0, 1)[0] !== 0x7b) {
    const { patient, height, timeMs, total } = await countAudit(given, {}, work);
    const time = new Date(timeMs).toISOString();
    return { format: 'phr-mesh-audit', patient: toHex(patient), height, time, lines: total };
  }
  if (source.size > AUDIT_FILE_BYTES_MAX)
    throw new ClientError('input-invalid', { what: 'a file that is too large' });
  const file = source.read(0, source.size);
  const { format } = readProofFile(file);
  switch (format) {
    case 'phr-mesh-receipt': {
      const { access, height, timeMs, patient, delegate, grant, records, proxies, proxyNames } =
        verifyReceipt(backend, genesis, file);
      return {
        format,
        access: toHex(access),
        height,
        time: new Date(timeMs).toISOString(),
        patient: toHex(patient),
        delegate: toHex(delegate),
        grant: toHex(grant),
        records: records.map(toHex),
        proxies: proxies.map(toHex),
        institutions: proxyNames,
      };
    }
    case 'phr-mesh-emergency-receipt': {
      const receipt = verifyEmergencyReceipt(backend, genesis, file);
      return { format, ...emergencyFacts(receipt), nodes: receipt.nodes.map(toHex) };
    }
    case 'phr-mesh-false-conversion': {
      const { node, nodeName, access, item, height } = verifyFalseConversion(backend, genesis, file);
      return { format, node: toHex(node), institution: nodeName, access: toHex(access), item, height };
    }
    case 'phr-mesh-two-certificates': {
      const proven = verifyTwoCertificates(backend, genesis, file);
      return {
        format,
        height: proven.height,
        blocks: proven.blocks.map(toHex),
        signedBoth: proven.signedBoth.map(toHex),
        institutions: proven.signedBothNames,
      };
    }
  }
}

function resultRows(proven: VerifiedFile): string {
  const rows = Object.entries(proven).flatMap(([label, value]) =>
    [value].flat().map((one, i) => `  ${(i === 0 ? label : '').padEnd(10)} ${one}\n`),
  );
  return rows.join('');
}
