# Two images with the same programs. Build them in the root of the repository (docs/operate/deployment.md):
#   docker build -f deploy/Dockerfile --target streamhouse -t streamhouse:0.7.0 .
#   docker build -f deploy/Dockerfile --target streamhouse-agent -t streamhouse-agent:0.7.0 .

FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY . .
RUN ./build.sh

FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS runtime
# The health check needs curl.
RUN apt-get update \
    && apt-get install -y --no-install-recommends curl \
    && rm -rf /var/lib/apt/lists/* \
    && install -d -o 1654 -g 1654 /data
COPY --from=build /source/artifacts/streamhouse /source/artifacts/streamctl /source/artifacts/libe_sqlite3.so /usr/local/bin/
# The base image's user "app". Kubernetes needs the number to see that it is not root.
USER 1654
ENV STREAMHOUSE_BIND=*
# The base image sets a port for web applications. The server has its own settings for ports.
ENV ASPNETCORE_HTTP_PORTS=
# This port serves only the health checks, without TLS.
ENV STREAMHOUSE_HEALTH_PORT=8079
EXPOSE 8080 9092 50051
HEALTHCHECK --interval=5s --timeout=5s --start-period=90s CMD ["curl", "-fsS", "http://127.0.0.1:8079/health/ready"]
ENTRYPOINT ["streamhouse"]

# A server of a fleet that leads partitions. It needs no volume.
FROM runtime AS streamhouse-agent
ENV STREAMHOUSE_MODE=Distributed
ENV STREAMHOUSE_ROLE=Agent

# A unified server, which needs a volume at /data. STREAMHOUSE_MODE and STREAMHOUSE_ROLE make it an API server or a node of a cluster.
FROM runtime AS streamhouse
ENV STREAMHOUSE_DATA_DIR=/data
