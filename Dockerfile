# A silo and the command-line tool. Small, and not as root: the client port is 2181, health and metrics are on 127.0.0.1:8080.
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /source
COPY . .
RUN sh docker/publish.sh /image linux-musl

FROM mcr.microsoft.com/dotnet/aspnet:10.0-alpine
LABEL org.opencontainers.image.title=Coordination org.opencontainers.image.version=0.6.0
# krb5-libs is for logins with Kerberos, tini for entrypoint.sh, and tzdata for the time zones of `coordination cron`.
RUN apk add --no-cache krb5-libs tini tzdata && mkdir /data && chown "$APP_UID" /data
COPY --from=build /image /
USER $APP_UID
WORKDIR /data
# The log and the checkpoint of a silo without a database; name a volume (-v NAME:/data) to keep them with another container.
VOLUME /data
# The HTTP port is set, so that it does not move away from the health check where it is in use.
# Kerberos logins need a replay cache. Its default folder, /var/tmp, is read-only in the pods of the chart.
ENV COORDINATION_CLIENT_ADDRESS=0.0.0.0 COORDINATION_DATA_DIR=/data COORDINATION_HTTP_PORT=8080 KRB5RCACHEDIR=/tmp
EXPOSE 2181
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s CMD ["sh", "/healthcheck.sh"]
ENTRYPOINT ["sh", "/entrypoint.sh"]
