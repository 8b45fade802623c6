#!/bin/sh
# install.sh: installs the provider for this user, or updates it. pip fetches the libraries in requirements.txt.
set -eu

version=0.1.0
folder=$HOME/.local/share/ovm/terraform
if ! python3 -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; then
  echo "The provider needs Python 3.11 or later, with venv. On Debian, run: sudo apt install python3-venv" >&2
  exit 1
fi
"$folder/venv/bin/python" -c 'import pip' 2>/dev/null || python3 -m venv --clear "$folder/venv"
"$folder/venv/bin/python" -m pip install --quiet --disable-pip-version-check --only-binary :all: \
  --require-hashes --requirement "$(dirname "$0")/requirements.txt"
rm -rf "$folder/provider"
cp -R "$(dirname "$0")/provider" "$folder"

# Nobody can own a name that ends in .invalid, so `init` never fetches a stranger's program.
platform=$(uname -sm | tr 'A-Z ' 'a-z_' | sed 's/x86_64/amd64/; s/aarch64/arm64/')
plugins=$HOME/.terraform.d/plugins/ovm.invalid/ovm/ovm/$version/$platform
mkdir -p "$plugins"
# The text is the same for all users, because a shared .terraform.lock.hcl has its checksum.
cat >"$plugins/terraform-provider-ovm" <<'END'
#!/bin/sh
exec "$HOME/.local/share/ovm/terraform/venv/bin/python" -E "$HOME/.local/share/ovm/terraform/provider"
END
chmod +x "$plugins/terraform-provider-ovm"
echo "The provider ovm.invalid/ovm/ovm $version is installed."
