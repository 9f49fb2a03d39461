# Rebuilds the images of the latest release, so that they get the fixes of Node and Debian. Each rebuild has a tag of its
# own. The tag of the release, such as 1.1.0, never moves, because a rollback needs that image.
name: Rebuild the image
on:
  # GitHub disables this in a public repository after 60 days without activity: gh workflow enable rebuild.yml
  schedule: [{ cron: '43 5 * * 3' }]
  workflow_dispatch:

permissions: { contents: read }

jobs:
  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions: { contents: read, packages: write, id-token: write }
    strategy:
      fail-fast: false
      matrix:
        # Without a target, Docker builds the last stage.
        include: [{ target: '', suffix: '' }, { target: kafka_exporter, suffix: -kafka_exporter }]
    env:
      GH_REPO: ${{ github.repository }}
      SUFFIX: ${{ matrix.suffix }}
    steps:
      - name: Find the latest release
        id: release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          tag=$(gh release view --json tagName --jq .tagName)
          echo "tag=$tag" >>"$GITHUB_OUTPUT"
          echo "image=ghcr.io/${GITHUB_REPOSITORY,,}:${tag#v}-$(date -u +%Y%m%d%H%M%S)$SUFFIX" >>"$GITHUB_OUTPUT"
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        id: source
        with: { ref: 'refs/tags/${{ steps.release.outputs.tag }}', persist-credentials: false }
      - uses: docker/setup-qemu-action@ce360397dd3f832beb865e1373c09c0e9f86d70a # v4.0.0
      - uses: docker/setup-buildx-action@4d04d5d9486b7bd6fa91e7baf45bbb4f8b9deedd # v4.0.0
      - uses: docker/login-action@b45d80f862d83dbcd57f89517bcf500b2ab88fb2 # v4.0.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
      - uses: docker/build-push-action@d08e5c354a6adb9ed34480a06d141179aa583294 # v7.0.0
        id: image
        with:
          context: .
          target: ${{ matrix.target }}
          platforms: linux/amd64,linux/arm64
          build-args: |
            REVISION=${{ steps.source.outputs.commit }}
            SOURCE=${{ github.server_url }}/${{ github.repository }}
          pull: true
          push: true
          provenance: mode=max
          sbom: true
          tags: ${{ steps.release.outputs.image }}
      - name: Try the image, sign it, and move the tags MAJOR.MINOR and latest
        if: steps.image.outcome == 'success'
        env:
          DIGEST: ${{ steps.image.outputs.digest }}
          GH_TOKEN: ${{ github.token }}
          TAG: ${{ steps.release.outputs.tag }}
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}" version="${TAG#v}"
          docker run --rm --network=none "$image@$DIGEST" --config.check
          docker run --rm --network=none --entrypoint=/nodejs/bin/node "$image@$DIGEST" -e 'require("/app/node_modules/kerberos")'
          cosign sign --yes "$image@$DIGEST"
          # A release that appeared during the build keeps these tags.
          test "$(gh release view --json tagName --jq .tagName)" = "$TAG"
          docker buildx imagetools create --tag "$image:${version%.*}$SUFFIX" --tag "$image:latest$SUFFIX" "$image@$DIGEST"
