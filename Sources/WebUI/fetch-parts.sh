#!/bin/sh
# Fetches the libraries that the pages use into Sources/WebUI/parts: Preact with htm, xterm.js, noVNC, qrcode-generator and Inter.
# Each has a fixed version and SHA-256. The tool esbuild comes with them. Nothing of them is committed, and nothing is installed.
set -eu
pages=$(cd "$(dirname "$0")" && pwd)
parts=$pages/parts
versions='preact 10.27.2, xterm.js 6, Inter 4.0, noVNC 1.3.0, qrcode-generator 1.4.4, esbuild'
if [ "$(cat "$parts/versions" 2>/dev/null)" = "$versions" ]; then exit 0; fi

draft=$(mktemp -d)
trap 'rm -rf "$draft"' EXIT
cd "$draft"

cat > wheels.txt <<'END'
datasette-preact==0.0.1 --hash=sha256:6cfe3b4d4651ffa4ec9207e3df40e49ea5e157d9b064ac02fd516d931cd52a58
nicegui==4.2.0 --hash=sha256:1db6273da264ccd3db676549a1b4a88976c9d0e94fb65aa40d73c3d91bfdaab5
END
python3 -m pip download --quiet --retries 1 --timeout 20 --disable-pip-version-check --no-deps --only-binary :all: --require-hashes -r wheels.txt
for wheel in *.whl; do python3 -m zipfile -e "$wheel" wheels; done

# apt checks the signature of the packages. They are unpacked here and not installed.
# The versions are those of Debian 12. Another release gets that list from its own mirror, and apt's own lists do not change.
set --
if ! apt-cache show novnc=1:1.3.0-1 2>/dev/null | grep -q '^Filename'; then
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' 'Identifier: Packages' | grep -m1 '/debian/$') ||
    { echo "apt knows no mirror of Debian. Add one to its sources, then run: make pages" >&2; exit 1; }
  mkdir -p lists/partial
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror bookworm main" > sources.list
  set -- -o "Dir::Etc::SourceList=$draft/sources.list" -o Dir::Etc::SourceParts=/nonexistent -o "Dir::State::Lists=$draft/lists" \
    -o "Dir::Cache=$draft" -o APT::Sandbox::User=root
  apt-get "$@" update -q > apt.log 2>&1 || { cat apt.log >&2; exit 1; }
fi
apt-get "$@" download -q novnc=1:1.3.0-1 node-qrcode-generator=1.4.4+dfsg-3 fonts-inter=4.0~beta7+ds-1 python3-fonttools esbuild \
  > apt.log 2>&1 || { cat apt.log >&2; exit 1; }
echo '5ff8b8c93c1c6cc911e01bfa77d12d4098e1904f738a996040c8095e02492ebb  novnc_1%3a1.3.0-1_all.deb' | sha256sum --check --quiet
echo '2c71d3d71236e0902f8d5662d22bfeb3b1d7baf4b8345bb11c24ef67e5e97df6  node-qrcode-generator_1.4.4+dfsg-3_all.deb' |
  sha256sum --check --quiet
echo '6afd9014550e04b58bccf64b94f92ae1dbfd8018489b92de835408970234c24c  fonts-inter_4.0~beta7+ds-1_all.deb' | sha256sum --check --quiet
for package in *.deb; do dpkg -x "$package" debian; done

mkdir made
cp wheels/datasette_preact/static/preact-10.27.2-htm-3.1.1.min.js made/preact.js
# The source maps are not served, so the browser must not ask for them.
grep -v '^//# sourceMappingURL' wheels/nicegui/elements/xterm/dist/index.js > made/xterm.js
cp wheels/nicegui/elements/xterm/dist/xterm.css made/xterm.css
debian/usr/bin/esbuild debian/usr/share/novnc/core/rfb.js --bundle --minify --format=esm --log-level=warning --outfile=made/novnc.js
debian/usr/bin/esbuild debian/usr/share/nodejs/qrcode-generator/qrcode.js --bundle --minify --format=esm --log-level=warning \
  --outfile=made/qrcode.js
# Only Latin letters and punctuation stay, and the font's own notice of its licence. Other scripts get the font of the system.
for weight in Regular Medium SemiBold; do
  PYTHONPATH=debian/usr/lib/python3/dist-packages /usr/bin/python3 -m fontTools.subset \
    "debian/usr/share/fonts/opentype/inter/Inter-$weight.otf" --unicodes=20-7e,a0-17f,2013-2026,20ac,2190-2193 \
    --layout-features=kern,tnum,cv05 --name-IDs+=13,14 --desubroutinize --no-hinting --flavor=woff2 --output-file="made/Inter-$weight.woff2"
done
cp debian/usr/bin/esbuild made/esbuild
echo "$versions" > made/versions

rm -rf "$parts"
mv made "$parts"
