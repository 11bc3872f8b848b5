using Coordination.Storage.Addresses;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

public sealed class ConnectionSettingsTests
{
    [Theory]
    [InlineData("Search Path=app", "Search Path")]
    [InlineData("CommandTimeout=60", "Command Timeout")]
    [InlineData("Cancellation Timeout=0", "Cancellation Timeout")]
    [InlineData("Pooling=false", "Pooling")]
    [InlineData("MinPoolSize=1", "Minimum Pool Size")]
    [InlineData("Maximum Pool Size=100", "Maximum Pool Size")]
    [InlineData("No Reset On Close=false", "No Reset On Close")]
    [InlineData("Target Session Attributes=prefer-standby", "Target Session Attributes")]
    [InlineData("Load Balance Hosts=true", "Load Balance Hosts")]
    [InlineData("Host Recheck Seconds=1", "Host Recheck Seconds")]
    [InlineData("Options=-c jit=on --search-path=app", "the option search_path")]
    [InlineData("Options=-csynchronous_commit=off", "the option synchronous_commit")]
    [InlineData("Options=-c default_transaction_isolation=serializable", "the option default_transaction_isolation")]
    public async Task Ignored_setting_is_reported(string setting, string name)
    {
        await using var connections = PostgresConnections.To($"Host=db;{setting}", "cluster");

        Assert.StartsWith($"ignoring {name} in", Assert.Single(WarningsOf($"Host=db;{setting}")));
    }

    [Theory]
    [InlineData("Host=db")]
    [InlineData("Host=a,b;Search Path=cluster;Pooling=true;Target Session Attributes=primary;Timeout=30")]
    [InlineData(@"Host=db;Options=-c lock_timeout=1s -c default_transaction_isolation=read\ committed")]
    [InlineData("postgresql://db/data?sslmode=require&target_session_attrs=read-write")]
    public void Setting_that_holds_is_not_reported(string text) => Assert.Empty(WarningsOf(text));

    [Theory]
    [InlineData("Timeout", "30")]
    [InlineData("TCP Keepalive", "False")]
    [InlineData("TCP Keepalive Time", "60")]
    [InlineData("TCP Keepalive Interval", "20")]
    [InlineData("Connection Lifetime", "600")]
    [InlineData("Max Auto Prepare", "0")]
    [InlineData("Read Buffer Size", "16384")]
    public async Task Setting_reaches_each_kind_of_connection(string name, string value)
    {
        await using var connections = PostgresConnections.To($"Host=db;{name}={value}", "cluster");

        Assert.All(
            [
                connections.Pool.ConnectionString, connections.Tail.ConnectionString, connections.Silos.ConnectionString,
                connections.Orleans.ConnectionString, connections.Dedicated.ConnectionString,
            ],
            text => Assert.Equal(value, $"{new NpgsqlConnectionStringBuilder(text)[name]}"));
    }

    [Theory]
    [InlineData("Host=db", "db:5432")]
    [InlineData("Host=db:6432", "db:6432")]
    [InlineData("Host=db1, db2:6432;Port=1", "db1:1,db2:6432")]
    [InlineData("Host=::1,[::2],[::3]:1", "[::1]:5432,[::2]:5432,[::3]:1")]
    [InlineData("Host=/run/postgresql", "/run/postgresql:5432")]
    public async Task Description_has_one_port_for_each_server(string servers, string expected)
    {
        await using var connections = PostgresConnections.To($"{servers};Database=data", "cluster");

        Assert.Equal($"{expected}/data schema cluster", connections.Description);
    }

    [Fact]
    public void Option_is_found_by_its_whole_name() => Assert.Null(new StartupOptions("-c deadlock_timeout=1s")["lock_timeout"]);

    private static List<string> WarningsOf(string text)
    {
        var warnings = new List<string>();
        ConnectionStringCheck.ExpectValid(text, "cluster", warnings.Add);
        return warnings;
    }
}
