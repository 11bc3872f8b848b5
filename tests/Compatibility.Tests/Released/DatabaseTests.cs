using System.Globalization;

namespace Coordination.Compatibility.Tests.Released;

/// <summary>The PostgreSQL schema of a cluster of the released version, restored from a dump.</summary>
[Trait("Length", "long")]
public abstract class DatabaseTests(string name) : ReleasedDataTests($"{name}.json.gz")
{
    private PostgresServer? _database;

    protected override SiloOptions Options => new()
    {
        ReadyWithin = MaxStart,
        Arguments =
        [
            "--database", _database!.ConnectionString,
            "--cluster", "coordination",
            "--silo-address", "127.0.0.1",
            "--silo-port", FreePort.Take().ToString(CultureInfo.InvariantCulture),
            "--gateway-port", FreePort.Take().ToString(CultureInfo.InvariantCulture),
        ],
    };

    public override async ValueTask InitializeAsync()
    {
        _database = await PostgresServer.StartAsync();
        await using var dump = ReleasedContents.OpenFile($"{name}.sql.gz");
        await _database.RunScriptAsync(dump);
    }

    public override async ValueTask DisposeAsync()
    {
        if (_database is not null)
            await _database.DisposeAsync();
    }

    public sealed class FirstRelease() : DatabaseTests("database");

    public sealed class SecondRelease() : DatabaseTests("d91c693/database");

    public sealed class ThirdRelease() : DatabaseTests("bb7997ad/database");

    public sealed class FourthRelease() : DatabaseTests("ad3b60ab/database");

    public sealed class FifthRelease() : DatabaseTests("d4f0b3ed/database");

    public sealed class SixthRelease() : DatabaseTests("fda70cc3/database");

    public sealed class SeventhRelease() : DatabaseTests("5578a7aa/database");

    public sealed class EighthRelease() : DatabaseTests("e62092d6/database");

    public sealed class NinthRelease() : DatabaseTests("2a6ad46c/database");
}
