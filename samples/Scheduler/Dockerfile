# A node of the sample scheduler, for docker-compose.yml. The context is the root of the repository.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY . .
RUN dotnet publish samples/Scheduler -c Release -p:UseAppHost=false -p:NodeOnly=true -o /scheduler

FROM mcr.microsoft.com/dotnet/aspnet:11.0-alpine
RUN mkdir /results && chown "$APP_UID" /results
COPY --from=build /scheduler /scheduler
USER $APP_UID
ENTRYPOINT ["dotnet", "/scheduler/Coordination.Scheduler.dll", "node", "--Scheduler:Folder", "/results"]
