import { DirectoryLists } from '../indexes/directory-lists.ts';
import { RecordLog } from '../indexes/record-log.ts';
import { withBlockSource } from '../ledger/block-cache.ts';
import {
  DIRECTORY_CONCURRENT_MAX,
  DIRECTORY_MESSAGE_BYTES_MAX,
  DIRECTORY_PROTOCOL,
  DirectoryService,
} from '../services/directory-service.ts';
import type { NodeContext } from './node-context.ts';
import type { NodeComponents } from './components.ts';

/** What a node makes of the committed blocks for those who ask: the logs of records, and the lists of people, which members sign for each other. */
export function openIndexes(
  member: NodeContext,
  { application, network, ...parts }: Pick<NodeComponents, 'application' | 'store' | 'network'>,
): Pick<NodeComponents, 'recordLog' | 'directory' | 'directoryLists'> {
  const { clock, logger } = member;
  const { decode } = application;
  const store = withBlockSource(parts.store, (at) => application.blockAt(at));
  const height = (): number => application.height;
  const recordLog = new RecordLog({ store, clock, logger, state: () => application.state, height, decode });
  const directoryLists = new DirectoryLists({ store, clock, logger, height, decode });
  const directory = new DirectoryService({
    ...member,
    lists: directoryLists,
    validatorsAt: (at) => application.validatorsAt(at),
    certifiedHead: () => application.certifiedHead(),
    request: (node, protocol, bytes, options) => network.request(node, protocol, bytes, options),
  });
  network.handle(DIRECTORY_PROTOCOL, (_from, bytes, signal) => directory.answer(bytes, signal), {
    requestBytesMax: DIRECTORY_MESSAGE_BYTES_MAX,
    responseBytesMax: DIRECTORY_MESSAGE_BYTES_MAX,
    concurrentMax: DIRECTORY_CONCURRENT_MAX,
  });
  return { recordLog, directory, directoryLists };
}
