import { html } from "../base/preact.js";
import { Card, Heading } from "../components/basics.js";
import { Table } from "../components/table.js";

const PARTS = [
  ["Preact", "10", "MIT", "Copyright 2015 Jason Miller", "https://github.com/preactjs/preact"],
  ["htm", "3.1", "Apache-2.0", "Copyright 2018 Google Inc.", "https://github.com/developit/htm"],
  [
    "xterm.js",
    "6",
    "MIT",
    "Copyright 2017–2025 The xterm.js authors; 2014–2016 SourceLair; 2012–2013 Christopher Jeffrey",
    "https://github.com/xtermjs/xterm.js",
  ],
  ["Inter", "4.0", "OFL-1.1", "Copyright 2016–2022 The Inter Project Authors", "https://github.com/rsms/inter"],
  ["qrcode-generator", "1.4", "MIT", "Copyright 2009 Kazuhiko Arase", "https://github.com/kazuhikoarase/qrcode-generator"],
  ["noVNC", "1.3", "MPL-2.0", "Copyright 2022 The noVNC authors", "https://github.com/novnc/noVNC"],
  [
    "pako, part of noVNC",
    "1",
    "MIT and Zlib",
    "Copyright 2014–2016 Vitaly Puzrin; 2012 imaya",
    "https://github.com/nodeca/pako",
  ],
];
const MIT = `Permission is hereby granted, free of charge, to any person obtaining a copy of this software and associated documentation files
(the "Software"), to deal in the Software without restriction, including without limitation the rights to use, copy, modify,
merge, publish, distribute, sublicense, and/or sell copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF
MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE AUTHORS OR COPYRIGHT HOLDERS BE
LIABLE FOR ANY CLAIM, DAMAGES OR OTHER LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM, OUT OF OR IN
CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE SOFTWARE.`;

/** @type {Column<string[]>[]} */
const COLUMNS = [
  { id: "name", title: "Part", value: ([name]) => name },
  { title: "Version", draw: ([, version]) => version },
  { title: "Licence", value: ([, , licence]) => licence },
  {
    title: "Copyright and source", draw: ([, , , copyright]) => copyright,
    note: ([, , , , source]) => html`<a href=${source} target="_blank" rel="noreferrer">${source}</a>`,
  },
];

export const LicencesScreen = () => html`
  <${Heading} title="Licences" note="The parts of these pages that others have written" />
  <${Card}>
    <${Table} label="Parts" items=${PARTS} columns=${COLUMNS} />
  <//>
  <${Card} title="MIT licence">
    ${MIT.split("\n\n").map((paragraph) => html`<p class="licence" key=${paragraph}>${paragraph}</p>`)}
  <//>
  <${Card} title="Other licences">
    <p>
      <a href="https://www.mozilla.org/MPL/2.0/" target="_blank" rel="noreferrer">
        MPL-2.0
      </a>
      ,${" "}
      <a href="https://www.apache.org/licenses/LICENSE-2.0" target="_blank" rel="noreferrer">
        Apache-2.0
      </a>
      , <a href="https://openfontlicense.org" target="_blank" rel="noreferrer">OFL-1.1</a>
      . noVNC is unchanged; its source is at the address above.
    </p>
  <//>
`;
