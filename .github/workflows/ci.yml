name: CI
on:
  push: { branches: [main], tags: ['v*'] }
  pull_request:
  # GitHub disables this in a public repository after 60 days without activity: gh workflow enable ci.yml
  schedule: [{ cron: '23 1 * * *' }]

# Jobs that publish request their additional permissions themselves.
permissions: { contents: read }

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # As a user runs it: without root, and without the tools of .ci/run.
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: { persist-credentials: false }
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-java@be666c2fcd27ec809703dec50e508c2fdc7f6654 # v5.2.0
        with: { distribution: temurin, java-version: 25 }
      - run: npm ci
      - run: npm test
        env: { REQUIRE_KAFKA: '1' }

  chart:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: { persist-credentials: false }
      - run: helm package deploy/helm/kafka-ha-exporter
      - run: helm lint --strict kafka-ha-exporter-*.tgz --set 'config.kafka.server={broker1:9092},rules.enabled=true,dashboards.enabled=true'

  audit:
    uses: ./.github/workflows/audit.yml

  version:
    if: startsWith(github.ref, 'refs/tags/v')
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: { persist-credentials: false }
      - run: node scripts/version.mjs check "$GITHUB_REF_NAME"

  # Lists the steps of .ci/run: the gate for every change, a release's checks for a tag, and all steps each night.
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs: { steps: '${{ steps.list.outputs.steps }}' }
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: { persist-credentials: false }
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: { node-version: 26, cache: npm }
      - id: list
        shell: bash
        env:
          SETS: ${{ github.event_name == 'schedule' && 'gate release nightly' || github.ref_type == 'tag' && 'gate release' || 'gate' }}
        run: |
          steps=$(.ci/run --list | jq -Rnc '[inputs | [splits(" +")] | select(.[1] | inside(env.SETS)) | .[0]]')
          echo "steps=$steps" >>"$GITHUB_OUTPUT"

  ci:
    needs: [plan]
    runs-on: ubuntu-24.04
    # A step's own deadline comes first, so that its evidence is uploaded.
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix: { step: '${{ fromJSON(needs.plan.outputs.steps) }}' }
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        # The upgrade tests build earlier releases from the history.
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-java@be666c2fcd27ec809703dec50e508c2fdc7f6654 # v5.2.0
        with: { distribution: temurin, java-version: 25 }
      - name: Install micromamba, with which the steps outside the gate install Kubernetes
        if: github.event_name == 'schedule' || github.ref_type == 'tag'
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/micromamba" --override-channels --channel conda-forge micromamba
          sudo ln -s "$RUNNER_TEMP/micromamba/bin/micromamba" /usr/local/bin/
      # Needs root to install packages and to cut networks in drills. Ubuntu's chromium is a snap, so the runner's
      # Chrome is used instead.
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" CI=true CHROMIUM=/usr/bin/google-chrome .ci/run --only "$STEP"
        env:
          STEP: ${{ matrix.step }}
      - if: always()
        run: if [ -e .ci/results/${{ matrix.step }}/problems.txt ]; then sudo tar -czf evidence.tar.gz -C .ci results; fi
      - if: always() && hashFiles('evidence.tar.gz') != ''
        uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with: { name: 'evidence-${{ matrix.step }}-${{ github.run_attempt }}', path: evidence.tar.gz }

  image:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: [version, test, plan, ci, chart, audit]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions: { contents: read, packages: write, id-token: write }
    strategy:
      fail-fast: false
      matrix:
        # Without a target, Docker builds the last stage.
        include: [{ target: '', suffix: '' }, { target: kafka_exporter, suffix: -kafka_exporter }]
    env:
      SUFFIX: ${{ matrix.suffix }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: { persist-credentials: false }
      # Kerberos is compiled for each platform.
      - uses: docker/setup-qemu-action@ce360397dd3f832beb865e1373c09c0e9f86d70a # v4.0.0
      - uses: docker/setup-buildx-action@4d04d5d9486b7bd6fa91e7baf45bbb4f8b9deedd # v4.0.0
      - uses: docker/login-action@b45d80f862d83dbcd57f89517bcf500b2ab88fb2 # v4.0.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - name: Refuse to overwrite a released image, which a rollback needs
        id: candidate
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}"
          if found=$(docker buildx imagetools inspect "$image:${GITHUB_REF_NAME#v}$SUFFIX" 2>&1); then
            echo "::error::$GITHUB_REF_NAME has an image already: release a new version"
            exit 1
          fi
          # Before the first push, the registry may deny access to the package instead of reporting it as missing.
          if ! grep -qiE 'not found|(manifest|name) unknown|denied|403 Forbidden' <<<"$found"; then
            echo "::error::Cannot tell whether $GITHUB_REF_NAME has an image: $found"
            exit 1
          fi
          echo "tag=$image:sha-$GITHUB_SHA$SUFFIX" >>"$GITHUB_OUTPUT"
      - uses: docker/metadata-action@030e881283bb7a6894de51c315a6bfe6a94e05cf # v6.0.0
        id: names
        with:
          images: ghcr.io/${{ github.repository }}
          flavor: suffix=${{ matrix.suffix }},onlatest=true
          tags: |
            type=semver,pattern={{version}}
            type=semver,pattern={{major}}.{{minor}}
      - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
      - uses: docker/build-push-action@d08e5c354a6adb9ed34480a06d141179aa583294 # v7.0.0
        id: image
        with:
          context: .
          target: ${{ matrix.target }}
          platforms: linux/amd64,linux/arm64
          build-args: REVISION=${{ github.sha }}
          push: true
          provenance: mode=max
          sbom: true
          tags: ${{ steps.candidate.outputs.tag }}
          labels: ${{ steps.names.outputs.labels }}
      - name: Run the image
        env:
          DIGEST: ${{ steps.image.outputs.digest }}
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}@$DIGEST"
          docker run --rm --network=none "$image" --config.check
          docker run --rm --network=none --entrypoint=/nodejs/bin/node "$image" -e 'require("/app/node_modules/kerberos")'
      # The digest is that of the image index, so the signature also covers the provenance and the SBOM.
      - name: Sign the image with the identity of this workflow
        env:
          DIGEST: ${{ steps.image.outputs.digest }}
        run: cosign sign --yes "ghcr.io/${GITHUB_REPOSITORY,,}@$DIGEST"
      - name: Publish the chart, with this image as its default
        if: matrix.target == ''
        env:
          TOKEN: ${{ github.token }}
        run: |
          export IMAGE="ghcr.io/${GITHUB_REPOSITORY,,}" VERSION="${GITHUB_REF_NAME#v}"
          yq -i '.image.repository = strenv(IMAGE)' deploy/helm/kafka-ha-exporter/values.yaml
          helm package deploy/helm/kafka-ha-exporter
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm push "kafka-ha-exporter-$VERSION.tgz" "oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
      # This comes last, so that the job can be repeated after an earlier step has failed.
      - name: Tag the image with its version
        env:
          DIGEST: ${{ steps.image.outputs.digest }}
          TAGS: ${{ steps.names.outputs.tags }}
        run: |
          mapfile -t tags <<<"$TAGS"
          docker buildx imagetools create "${tags[@]/#/--tag=}" "ghcr.io/${GITHUB_REPOSITORY,,}@$DIGEST"

  # Uses a trusted publisher on npmjs.com instead of a token. npm allows a trusted publisher only for an existing
  # package, so publish the first version manually.
  package:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: [version, test, plan, ci, chart, audit]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions: { contents: read, id-token: write }
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: { persist-credentials: false }
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: { node-version: 26, registry-url: 'https://registry.npmjs.org' }
      - run: npm ci
      - name: Set the package's repository, which the provenance must match
        run: npm pkg set "repository.url=git+https://github.com/$GITHUB_REPOSITORY.git"
      - name: Publish, with pre-releases such as 1.0.0-rc.1 under the dist-tag next
        run: npm publish --provenance --access public --tag "$([[ $GITHUB_REF_NAME == *-* ]] && echo next || echo latest)"

  release:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: [image]
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions: { contents: write }
    steps:
      - name: Draft the release on GitHub, unless the tag has one
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          gh release view "$GITHUB_REF_NAME" ||
            gh release create "$GITHUB_REF_NAME" --draft --verify-tag --prerelease="$IS_PRERELEASE" \
              --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."

  archive:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: [release]
    strategy:
      matrix: { runner: [ubuntu-24.04, ubuntu-24.04-arm] }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    permissions: { contents: write }
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: { persist-credentials: false }
      # This Node goes into the archive.
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: { node-version: 26, check-latest: true }
      - run: npm ci --ignore-scripts
      - run: npx vitest run --project integration test/suites/integration/archive.test.ts
      - run: node scripts/archive.mjs
      - run: gh release upload "$GITHUB_REF_NAME" --clobber kafka-ha-exporter-*.tar.gz*
        env:
          GH_TOKEN: ${{ github.token }}

  # This comes last, because an immutable release accepts no files once it is published.
  publish:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: [archive]
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions: { contents: write }
    steps:
      - run: gh release edit "$GITHUB_REF_NAME" --draft=false
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
