# An image that contains only todod, todo and root certificates. From the repository root:
#
#   docker build -f deploy/Dockerfile -t todod .
#   docker run --name todod -p 5454:5454 -v todod:/data todod serve --advertise-http https://localhost:5454
#   docker exec todod /todod user add ann    # prints a link for you
#
# For other devices, advertise an address that they reach, such as https://192.168.1.20:5454.
FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION
RUN CGO_ENABLED=0 go build -trimpath -ldflags="-s -X todod/cmd/internal/cli.version=$VERSION" -o /out/ ./cmd/todo ./cmd/todod
# A volume inherits the owner of its mount point. Create that folder here, because scratch has no mkdir.
RUN mkdir /out/data

FROM scratch
COPY --from=build /out/todod /out/todo /
# Reminders and Let's Encrypt need root certificates.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build --chown=65532:65532 /out/data /data
USER 65532:65532
VOLUME /data
EXPOSE 5454 7454
# 'todod restore -' needs a temporary file, and only the volume is writable.
ENV TMPDIR=/data
# Clients need HTTPS and an account. The commands that create accounts use the admin socket.
ENV TODOD_DATA=/data TODOD_HTTP=0.0.0.0:5454 TODOD_RAFT=0.0.0.0:7454 TODOD_SOCKET=/data/todod.sock
ENTRYPOINT ["/todod"]
CMD ["serve"]
