# The image for silos of all roles, with the bloom client: docker build -t bloomcoin .
# docs/install.md explains how to run it, and deploy/verify-image tests it.
# It uses no feature of BuildKit, such as FROM --platform or TARGETARCH, because az acr build has none.
ARG DOTNET=10.0

# Only the files that a restore reads, so that packages are downloaded again only when one of these changes.
FROM mcr.microsoft.com/dotnet/sdk:${DOTNET} AS projects
WORKDIR /source
COPY src src
RUN find src -type f ! -name '*.csproj' ! -name '*.props' ! -name packages.lock.json -delete && find src -type d -empty -delete

FROM mcr.microsoft.com/dotnet/sdk:${DOTNET} AS build
WORKDIR /source
COPY global.json Directory.Build.props Directory.Packages.props BannedSymbols.txt .editorconfig ./
COPY deploy/publish deploy/publish
COPY --from=projects /source/src src
# The Azure CLI of Windows drops the executable bit.
RUN bash deploy/publish restore "$(dpkg --print-architecture)"
COPY src src
COPY sql sql
COPY appsettings appsettings
RUN bash deploy/publish into /app "$(dpkg --print-architecture)" && mkdir /data

# The base image has no shell and no package manager. The runtime is part of /app. The node writes only to /data, and only if it uses SQLite.
FROM mcr.microsoft.com/dotnet/runtime-deps:${DOTNET}-noble-chiseled
COPY --from=build /app /app
COPY --from=build --chown=1654:1654 /data /data
ENV PATH=/app:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    Bloom__DataDirectory=/data \
    Bloom__Gateway__Listen=0.0.0.0:8333 \
    Bloom__Http__Listen=0.0.0.0:8080
USER 1654:1654
WORKDIR /data
VOLUME /data
# The ports for peers, HTTP, other silos and client applications.
EXPOSE 8333 8080 11111 30000
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s CMD ["BloomCoin.Node", "--health"]
ENTRYPOINT ["BloomCoin.Node"]
