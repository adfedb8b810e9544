// oxlint-disable-next-line no-restricted-imports -- Keys and revocations must survive a power cut as a node's do.
export { replaceFileNow, syncDirectoryNow } from '#storage';
