// An application with its own bundle of SQLite. It prints what it observes of that, after running all our servers.
using Coordination.Client;
using Coordination.Embedded;
using Coordination.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using SQLitePCL;

Batteries_V2.Init();
var builder = Host.CreateEmptyApplicationBuilder(null);
builder.AddCoordinationServer();
builder.Services.AddLocalOrleans(static options => options.ReminderDatabasePath = "reminders.db");
using var host = builder.Build();
await host.StartAsync();
await host.Services.GetRequiredService<ICoordinationClient>().CreateAsync("/orders");
await using var silo = await TestSilo.StartAsync();

// SQLite accepts this only before its first use.
Console.WriteLine($"unused: {raw.sqlite3_config(raw.SQLITE_CONFIG_SERIALIZED) == raw.SQLITE_OK}");
Console.WriteLine($"library: {raw.GetNativeLibraryName()}");
using (var orders = new SqliteConnection("Data Source=orders.db;Pooling=false"))
{
    orders.Open();
    using var command = orders.CreateCommand();
    command.CommandText = "PRAGMA key = 'secret'; CREATE TABLE orders (customer)";
    command.ExecuteNonQuery();
}
Console.WriteLine($"encrypted: {!File.ReadAllText("orders.db").Contains("customer")}");
await host.StopAsync();
