name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions: {}

# Concurrent releases could move "latest" back to the older version.
concurrency: release

jobs:
  # The tests and the packaging tools run without write access.
  build:
    runs-on: ubuntu-26.04
    timeout-minutes: 45
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: scripts/publish "$GITHUB_REF_NAME" --check
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27" # the latest patch release, as in the Dockerfile; go.mod would select the first one
          check-latest: true
          cache: false
      - run: scripts/test
      - run: scripts/release "${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist/
          if-no-files-found: error
          retention-days: 7

  publish:
    needs: build
    runs-on: ubuntu-26.04
    timeout-minutes: 90 # the arm64 images are built under emulation
    permissions:
      contents: write # create the release
      packages: write # push the images
    env:
      IMAGE_REGISTRY: ghcr.io # GitHub's own registry, which accepts the job's token
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: docker/setup-qemu-action@v4
        with:
          platforms: arm64
          cache-image: false
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ${{ env.IMAGE_REGISTRY }}
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: scripts/publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
