#!/usr/bin/env bash
# `in-copy.sh COMMAND...` runs the command in a temporary copy of the working tree, without .git as in a source archive.
# The copy's path has spaces and parentheses. A symbolic link would not do, because Node resolves it.
set -euo pipefail
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
trap 'exit 1' HUP INT TERM
copy="$scratch/My Projects (1)/kafka-ha-exporter"
mkdir -p "$copy"/{.ci,node_modules}

# Other steps write to .ci/results and to the hidden caches in node_modules meanwhile.
find . -mindepth 1 -maxdepth 1 ! -name .git ! -name .ci ! -name node_modules -exec cp -a -t "$copy" {} +
find .ci -mindepth 1 -maxdepth 1 ! -name results -exec cp -a -t "$copy/.ci" {} +
packages=(node_modules/* node_modules/.bin)
# Hard links are quicker, but work only within one file system.
cp -al -t "$copy/node_modules" "${packages[@]}" 2>/dev/null ||
  cp -a --remove-destination -t "$copy/node_modules" "${packages[@]}"

cd "$copy"
"$@"
