#!/usr/bin/env bash
# Builds the Dockerfile's two images with buildah, runs them and checks them (npm run suite -- image). Requires root on
# Debian and `npm ci`, but neither Docker nor an image registry. SOURCE overrides the label of that name.
#
# The two base images are stand-ins under the names that the Dockerfile uses: Debian from debootstrap, and Node's official
# build from npm. Do not publish the result. To renew the stand-ins, delete the cache.
set -euo pipefail
checkout=$(realpath "$(dirname "$0")/..")
cache=${XDG_CACHE_HOME:-$HOME/.cache}/kafka-ha-exporter/image
image=kafka-ha-exporter
ca_bundle=/etc/ssl/certs/ca-certificates.crt

fail() {
  echo "$1" >&2
  exit 1
}

install_tools() {
  [ "$(id -u)" = 0 ] || fail 'debootstrap needs root'
  if command -v buildah >/dev/null && command -v debootstrap >/dev/null; then return; fi
  apt-get update -q
  DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends buildah debootstrap
}

# A storage of its own keeps the stand-ins from replacing the real images on this machine.
use_own_storage() {
  # vfs copies every layer, but also works inside a container.
  local driver=vfs
  if grep -qw overlay /proc/filesystems && [[ $(stat -f -c %T .) =~ ^(ext|xfs) ]]; then driver=overlay; fi
  printf '[storage]\ndriver = "%s"\ngraphroot = "%s/graph"\nrunroot = "%s/run"\n' "$driver" "$PWD" "$PWD" >storage.conf
  # Only Docker's format has a HEALTHCHECK.
  export CONTAINERS_STORAGE_CONF=$PWD/storage.conf BUILDAH_ISOLATION=chroot BUILDAH_FORMAT=docker
}

# stand_in NAME FILL [FLAGS]: the image has what the function FILL writes to its root. FLAGS go to `buildah config`.
stand_in() {
  local name=$1 fill=$2 container root
  shift 2
  if buildah inspect --type image "$name" >/dev/null 2>&1; then return; fi
  container=$(buildah from scratch)
  root=$(buildah mount "$container")
  "$fill" "${root:?}"
  buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@" "$container"
  buildah commit --quiet --rm "$container" "$name"
}

fill_builder() {
  cp -a "$debian/." "$1"
  rm -f "$1"/var/cache/apt/archives/*.deb
  cp -a "$node" "$1/opt/node"
  ln -s /opt/node/bin/{node,npm,npx} "$1/usr/local/bin/"
  ln -s /opt/node/include/node "$1/usr/local/include/"
  # npm in the build trusts what this machine trusts.
  cp -L /etc/ssl/certs/ca-certificates.crt "$1/opt/node/ca.crt"
}

# No shell: Node with its libraries, the C library, the public CAs, and the users nonroot and nobody.
fill_runtime() {
  local libraries
  libraries=usr/lib/$(uname -m)-linux-gnu
  mkdir -p "$1"/{nodejs/bin,etc,home/nonroot,tmp,"$libraries",usr/lib64,usr/bin}
  ln -s usr/bin "$1/bin"
  ln -s usr/lib usr/lib64 "$1/"
  cp -L "$node/bin/node" "$1/nodejs/bin/"
  cp -a "$debian/$libraries"/{ld-linux*,lib{c,m,dl,rt,pthread,resolv,gcc_s,stdc++,atomic}.so.*} "$1/$libraries/"
  (cd "$debian" && cp -a --parents usr/lib*/ld-linux* "$1")
  printf 'root:x:0:0::/root:/sbin/nologin\nnonroot:x:65532:65532::/home/nonroot:/sbin/nologin\n' >"$1/etc/passwd"
  printf 'nobody:x:65534:65534::/nonexistent:/sbin/nologin\n' >>"$1/etc/passwd"
  printf 'root:x:0:\nnonroot:x:65532:\nnobody:x:65534:\n' >"$1/etc/group"
  install -D -m 644 "$debian/$ca_bundle" "$1/$ca_bundle"
  chown 65532:65532 "$1/home/nonroot"
  chmod 1777 "$1/tmp"
}

install_node() {
  local tarball
  tarball=$(npm pack --silent "node-linux-$(node -p process.arch)@$major" | tail -n 1)
  npm install --silent --global --prefix "$node" npm
  tar -xzf "$tarball" -C "$node" --strip-components=1
  rm "$tarball"
}

base_of() {
  awk -v stage="$1" '$1 == "FROM" && $(NF - 1) == "AS" && $NF == stage { print $(NF - 2) }' "$checkout/Dockerfile"
}

# build TAG [FLAGS]. With --layers, the second image reuses the stages of the first.
build() {
  buildah build --layers --pull-never --build-arg "REVISION=$revision" --build-arg "SOURCE=$source" --tag "$@" . 2>&1 |
    tee "$cache/build.log"
  if grep 'npm warn Unknown' "$cache/build.log"; then fail 'the build uses a setting that a later npm will refuse'; fi
}

builder=$(base_of build) runtime=$(base_of runtime)
[[ $builder =~ ^node:([0-9]+)-([a-z]+)-slim$ ]] || fail "there is no stand-in for $builder"
major=${BASH_REMATCH[1]} suite=${BASH_REMATCH[2]}
node=$cache/official-node-$major debian=$cache/debian-$suite

install_tools
mkdir -p "$cache"
cd "$cache"
use_own_storage
[ -x "$node/bin/node" ] || install_node
if [ ! -d "$debian" ]; then
  rm -rf --one-file-system "$debian.part"
  debootstrap --variant=minbase --include=ca-certificates,libatomic1 "$suite" "$debian.part"
  mv "$debian.part" "$debian"
fi
stand_in "$builder" fill_builder --env NODE_EXTRA_CA_CERTS=/opt/node/ca.crt
stand_in "$runtime" fill_runtime --user 65532 --workingdir /home/nonroot --entrypoint '["/nodejs/bin/node"]' \
  --env "SSL_CERT_FILE=$ca_bundle"

cd "$checkout"
revision=$(git rev-parse --short=12 HEAD 2>/dev/null || echo unknown)
source=${SOURCE:-file://$checkout}
build "$image"
build "$image:kafka_exporter" --target kafka_exporter
buildah rmi --prune >/dev/null
node testbed/image/check.ts "$image" "$revision" "$source"
node testbed/image/check-drop-in.ts "$image:kafka_exporter"
echo "built and checked in $SECONDS s"
