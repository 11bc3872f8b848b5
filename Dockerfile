# A silo and the command-line tool. Small, and not as root: the client port is 2181, health and metrics are on 127.0.0.1:8080.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY . .
RUN sh docker/publish.sh /image linux-musl

FROM mcr.microsoft.com/dotnet/aspnet:11.0-alpine
LABEL org.opencontainers.image.title=Coordination org.opencontainers.image.version=0.9.0
# krb5-libs is for logins with Kerberos, tini for entrypoint.sh, and tzdata for the time zones of `coordination cron`.
RUN apk add --no-cache krb5-libs tini tzdata && mkdir /data && chown "$APP_UID" /data
COPY --from=build /image /
USER $APP_UID
WORKDIR /data
# The log and the checkpoint of a silo without a database; name a volume (-v NAME:/data) to keep them with another container.
VOLUME /data
# With SILO_IMAGE_VOLUME, the silo takes the defaults of the image: this folder, all addresses for clients, and a fixed HTTP port.
# They are no variables, because those would override a zoo.cfg. SILO_HEALTH_FILE tells the health check that file's HTTP port.
# Kerberos logins need a replay cache. Its default folder, /var/tmp, is read-only in the pods of the chart.
ENV SILO_IMAGE_VOLUME=/data SILO_HEALTH_FILE=/tmp/coordination-http KRB5RCACHEDIR=/tmp
EXPOSE 2181
HEALTHCHECK --interval=5s --timeout=3s --start-period=120s CMD ["sh", "/healthcheck.sh"]
ENTRYPOINT ["sh", "/entrypoint.sh"]
