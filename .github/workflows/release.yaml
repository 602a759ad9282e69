# See "Making a release" in CONTRIBUTING.md. A manual run is a dry run: it publishes nothing.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}

jobs:
  test:
    uses: ./.github/workflows/ci.yaml

  files:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    container:
      image: node:26-trixie
      options: --init
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          generate-run-shell: false
      - run: git config --global --add safe.directory '*'
      - run: make packages
      - run: make release TAG="$TAG"
      - uses: actions/upload-artifact@v7
        with:
          name: files
          path: dist/artifacts
          if-no-files-found: error

  image:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: docker build --file deploy/Dockerfile --tag keyhold .
      - run: test "$(docker run --rm keyhold --version)" = "$(jq -r .version package.json)"
      - run: docker save --output image.tar keyhold
      - uses: actions/upload-artifact@v7
        with:
          name: image
          path: image.tar
          retention-days: 7

  # The jobs below see credentials, so they run no code of the repository or its dependencies.
  # Each has one destination, so that a failed job can run again alone.
  credentials:
    needs: [test, files, image]
    if: github.event_name == 'push' && vars.REGISTRY != ''
    runs-on: ubuntu-latest
    timeout-minutes: 5
    environment: release
    steps:
      - name: Publish nothing unless every secret is set
        env:
          IS_COMPLETE: ${{ secrets.REGISTRY_USERNAME != '' && secrets.REGISTRY_PASSWORD != '' }}
        run: |
          [ "$IS_COMPLETE" = true ] && exit 0
          echo "::error::Set REGISTRY_USERNAME and REGISTRY_PASSWORD in the environment 'release'."
          exit 1
      - uses: actions/download-artifact@v8
        with:
          name: files
      # npm would reject the packages only after the image has been pushed.
      - name: Publish nothing unless both packages name this repository
        run: |
          expected="git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
          for package in keyhold keyhold-client; do
            url=$(tar -xzOf "$package-${TAG#v}.tgz" package/package.json | jq -r '.repository.url?')
            [ "$url" = "$expected" ] && continue
            echo "::error::Set repository.url of $package to $expected. See 'Publishing' in CONTRIBUTING.md."
            exit 1
          done

  publish-image-and-chart:
    needs: credentials
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Log in
        env:
          USERNAME: ${{ secrets.REGISTRY_USERNAME }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          docker login "${REGISTRY%%/*}" --username "$USERNAME" --password-stdin <<< "$PASSWORD"
          helm registry login "${REGISTRY%%/*}" --username "$USERNAME" --password-stdin <<< "$PASSWORD"
      - run: docker load --input image.tar
      - run: docker tag keyhold "$REGISTRY/keyhold:${TAG#v}"
      - run: docker push "$REGISTRY/keyhold:${TAG#v}"
      - run: helm push "keyhold-chart-${TAG#v}.tgz" "oci://$REGISTRY/charts"

  # After the image, because npm never accepts a version twice.
  publish-package:
    needs: publish-image-and-chart
    strategy:
      fail-fast: false
      matrix:
        package: [keyhold, keyhold-client]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    # npm trusts this job by the names of this file and of this environment.
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: files
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          registry-url: https://registry.npmjs.org
          # A poisoned cache must not reach a job that may publish.
          package-manager-cache: false
      - run: npm publish "./${{ matrix.package }}-${TAG#v}.tgz" --access public --ignore-scripts

  publish-release:
    needs: publish-package
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: files
      - run: >-
          gh release create "$TAG" ./* --verify-tag --title "Keyhold ${TAG#v}"
          --notes "Read the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$TAG/CHANGELOG.md) before you upgrade."
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
