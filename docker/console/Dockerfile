# The proxy that publishes the console of the Compose files. It has the base of the silo's image, which is already downloaded.
FROM mcr.microsoft.com/dotnet/aspnet:11.0-alpine
RUN apk add --no-cache nginx
COPY --chown=$APP_UID nginx.conf /console.conf
USER $APP_UID
ENTRYPOINT ["nginx", "-e", "stderr", "-c", "/console.conf"]
