import { SaxesParser } from 'saxes';

export interface XmlElement {
  readonly name: string;
  readonly children: XmlElement[];
  text: string;
}

/** The root element of an S3 response; undefined unless the whole document is well-formed. */
export function parseXml(bytes: Uint8Array): XmlElement | undefined {
  const document: XmlElement = { name: '', children: [], text: '' };
  const open = [document];
  const current = (): XmlElement => open.at(-1) ?? document;
  const parser = new SaxesParser();
  parser.on('opentag', ({ name }) => {
    const element: XmlElement = { name, children: [], text: '' };
    current().children.push(element);
    open.push(element);
  });
  parser.on('text', (text) => void (current().text += text));
  parser.on('closetag', () => void open.pop());
  try {
    parser.write(new TextDecoder().decode(bytes)).close();
  } catch {
    return undefined;
  }
  return document.children[0];
}

export const childText = (element: XmlElement | undefined, name: string): string | undefined =>
  element?.children.find((child) => child.name === name)?.text;
