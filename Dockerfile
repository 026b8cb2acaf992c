# Builds an image that contains only the program, as a static binary. It has no shell, and does not run as root.
#
#   docker build -t namesrv .
#   docker run -p 9876:9876 -v namesrv:/data namesrv
#
# To build with another Go image, for example from a mirror, set the argument GO_IMAGE.
ARG GO_IMAGE=docker.io/library/golang:1.27
FROM ${GO_IMAGE} AS build
ARG GOPROXY
ARG GOSUMDB
ARG GOFLAGS
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION
ARG COMMIT
ARG DATE
# The build has no Git repository, so "namesrv version" shows these arguments. With the same values, this is the binary
# that scripts/release builds.
RUN CGO_ENABLED=0 go build -trimpath -buildvcs=false -ldflags "-s -w -X main.version=${VERSION} -X main.commit=${COMMIT} -X main.date=${DATE}" \
    -o /out/namesrv ./cmd/namesrv
# Docker gives a new named volume the owner and the contents of the directory that it is mounted on. The empty keys file
# lets a peer start with --access-keys-file before it has any keys, so that adding some needs no restart.
RUN mkdir -p /out/data /out/secrets /out/backups \
    && touch /out/secrets/access.keys && chmod 600 /out/secrets/access.keys

FROM scratch
COPY --from=build /out/namesrv /namesrv
COPY --from=build --chown=10001:10001 /out/data /data
COPY --from=build --chown=10001:10001 /out/secrets /secrets
COPY --from=build --chown=10001:10001 /out/backups /backups
USER 10001:10001
# With this PATH, "docker exec CONTAINER namesrv ..." finds the program.
ENV NAMESRV_DATA_DIR=/data HOME=/data PATH=/
VOLUME /data
EXPOSE 9876 9875 9874
HEALTHCHECK --interval=5s --timeout=3s --start-period=30s --retries=3 CMD ["/namesrv", "healthcheck", "--timeout", "2s"]
ENTRYPOINT ["/namesrv"]
CMD ["server"]
