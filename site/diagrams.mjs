import mermaid from 'mermaid';

/**
 * Replaces the mermaid listings of a page with SVG. So a wrong diagram fails the build, and browsers need no library.
 *
 * @param {string} path
 * @param {string} markdown
 */
export async function drawDiagrams(path, markdown) {
  for (const { 0: listing, 1: source, index } of markdown.matchAll(/^```mermaid\n([^]*?)^```$/gm)) {
    const { svg } = await mermaid.render(`diagram-${index}`, source).catch((cause) => {
      throw new Error(`${path} has a wrong diagram`, { cause });
    });
    // As a string, because Vue refuses a style element in a template.
    const html = JSON.stringify(svg).replace(/[&"<>]/g, (char) => `&#${char.charCodeAt(0)};`);
    const width = /viewBox="\S+ \S+ ([\d.]+)/.exec(svg)?.[1];
    const figure = `<figure class="diagram" style="--width: ${width}px" tabindex="0" v-html="${html}"></figure>`;
    markdown = markdown.replace(listing, () => figure);
  }
  return markdown;
}
