# Build from the repository root:
#   docker build -f examples/deploy/Dockerfile -t cocache:dev .
# A release does not use this file: .ci/image builds its image, with the paths and settings of the last stage.
FROM --platform=$BUILDPLATFORM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG TARGETARCH
RUN CGO_ENABLED=0 GOARCH=$TARGETARCH go build -trimpath \
    -ldflags "-s -w" -o /cocache-run ./cmd/cocache-run
RUN cp LICENSE / && mkdir /build && .ci/licenses > /build/THIRD_PARTY_LICENSES

# This image has CA certificates but no shell or C library, so process plug-ins must be statically linked.
FROM gcr.io/distroless/static-debian13:nonroot
COPY --from=build /cocache-run /usr/local/bin/cocache-run
COPY --from=build /LICENSE /build/THIRD_PARTY_LICENSES /usr/share/doc/cocache/
USER 65532:65532
# The large responses of routes are kept below the home directory. Mount a volume there, or set disk.dir.
WORKDIR /home/nonroot
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
ENV COCACHE_ADMIN=127.0.0.1:9090
EXPOSE 6380 8000 8080 9090
HEALTHCHECK --interval=10s --timeout=6s --start-period=60s CMD ["cocache-run", "healthcheck"]
ENTRYPOINT ["cocache-run"]
CMD ["serve", "--json", "/etc/cocache/config.yaml"]
