using Microsoft.Extensions.Configuration;
using static Coordination.Client.Tests.Jobs.Configured.SharedSettings;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>Random edits of a file, of an application's own provider and of znodes, with failures of the first two.</summary>
internal sealed class RandomHistory(CoordinationClient client, string root, int seed)
{
    /// <summary>The name of an entry that only one section has. The others can depend on it.</summary>
    public const string OnlyInJobs = "extract";

    private const string Invalid = "oops";

    private readonly Random _random = new(seed);
    private readonly SharedSettings _file = new();
    private readonly SharedSettings _own = new();
    private readonly Dictionary<string, string> _znodes = [];

    public List<string> Trace { get; } = [];

    /// <summary>Znodes whose paths differ only in case must agree.</summary>
    public bool IsValid(IConfigurationSection entry) => entry["cron"] is not (null or Invalid)
        && _znodes.Where(znode => znode.Key.StartsWith($"{entry.Path}:", StringComparison.OrdinalIgnoreCase))
            .GroupBy(static znode => znode.Key.ToUpperInvariant(), static znode => znode.Value)
            .All(static values => values.Distinct().Count() == 1);

    public void AddSources(IConfigurationBuilder builder) => _file.AddAsFile(builder.Add(_own));

    public void Recover()
    {
        _file.Become(Health.Intact);
        _own.Become(Health.Intact);
    }

    /// <returns>Whether the instance should restart.</returns>
    public async Task<bool> StepAsync()
    {
        // The instance sees some states, and skips others.
        await Task.Delay(Pick(0, 0, 5, 20));
        var (name, source) = Pick(("file", _file), ("provider", _own));
        switch (_random.Next(20))
        {
            case < 2:
                source.Become(Pick(Health.Intact, Health.Missing, Health.Damaged));
                Trace.Add($"{name} is {source.State}");
                break;
            case < 4:
                Recover();
                Trace.Add("recovery");
                break;
            // No application starts with a syntax error.
            case 4 when _file.State != Health.Damaged:
                Trace.Add("restart");
                return true;
            case < 15:
                Edit(name, source);
                break;
            default:
                await EditZnodesAsync();
                break;
        }
        return false;
    }

    private void Edit(string name, SharedSettings source)
    {
        var (entry, key, value) = PickEdit();
        string[] pairs = value is null
            ? [.. source.Keys.Where(one => one.StartsWith($"{entry}:", StringComparison.OrdinalIgnoreCase))]
            : [$"{entry}:{key}={value}"];
        source.Set(pairs);
        Trace.Add($"{name}: {string.Join(", ", pairs)}");
    }

    private async Task EditZnodesAsync()
    {
        var (entry, key, value) = PickEdit();
        string path = $"{root}/{entry.Replace(':', '/')}";
        await client.EnsurePathAsync(value is null ? path : $"{path}/{key}");
        if (value is null)
        {
            await client.DeleteRecursiveAsync(path);
            foreach (string deleted in _znodes.Keys.Where(one => one.StartsWith($"{entry}:", StringComparison.Ordinal)).ToList())
                _znodes.Remove(deleted);
        }
        else
        {
            _znodes[$"{entry}:{key}"] = value;
            await client.SetDataAsync($"{path}/{key}", value);
        }
        Trace.Add($"znode: {entry}:{key}={value}");
    }

    /// <returns>A value of null deletes the entry.</returns>
    private (string Entry, string Key, string? Value) PickEdit()
    {
        string name = Pick(OnlyInJobs, "orders", "orders", "users");
        string entry = $"{(name == OnlyInJobs ? "Jobs" : Pick("Jobs", "Imports"))}:{Spell(name)}";
        return _random.Next(10) switch
        {
            < 4 => (entry, "cron", Pick("0 3 * * *", "0 4 * * *", "@daily", "@weekly", Invalid)),
            4 when name != OnlyInJobs => (entry, "dependsOn", Spell(OnlyInJobs)),
            < 6 => (entry, "table", $"t{_random.Next(100)}"),
            _ => (entry, "", null),
        };
    }

    private string Spell(string name) => Pick(name, name, name.ToUpperInvariant());

    private T Pick<T>(params T[] items) => items[_random.Next(items.Length)];
}
