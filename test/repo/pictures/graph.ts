import { instance } from '@viz-js/viz';

/** The look that all diagrams share, and their layout by Graphviz. */

export const colors = {
  text: '#1f2328',
  muted: '#59636e',
  plain: '#f6f8fa',
  blue: '#ddf4ff',
  green: '#dafbe1',
  amber: '#fff8c5',
  error: '#cf222e',
} as const;

/** A node's label: a bold title above lines of smaller text. */
export const formatLabel = (title: string, ...lines: string[]): string => {
  const details = lines.map((line) => `<tr><td><font point-size="11">${line}</font></td></tr>`);
  const rows = [`<tr><td><b>${title}</b></td></tr>`, ...details].join('');
  return `<<table border="0" cellspacing="0" cellpadding="1">${rows}</table>>`;
};

/** The background is white, so that the text stays readable on a dark page. */
export const renderGraph = async (statements: string): Promise<string> => {
  const font = `fontname="Helvetica" fontcolor="${colors.text}"`;
  const dot = `digraph {
    graph [${font} bgcolor=white pad=0.2 fontsize=12];
    node [${font} fontsize=13 shape=box style="rounded,filled" margin="0.26,0.08"
      fillcolor="${colors.plain}" color="${colors.muted}"];
    edge [${font} fontsize=11 arrowsize=0.7 color="${colors.muted}"];
    ${statements}
  }`;
  const svg = (await instance()).renderString(dot, { format: 'svg' });
  return svg.slice(svg.indexOf('<svg')).replaceAll(/<!--.*?-->\n/gs, '');
};
