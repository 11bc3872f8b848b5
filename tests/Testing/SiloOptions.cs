using System.Diagnostics;
using System.Net;

namespace Coordination.Testing;

/// <summary>The options of a <see cref="SiloProcess"/>.</summary>
public sealed record SiloOptions
{
    /// <summary>The arguments for a test that reads the console or the HTTP API, but is not about their logins.</summary>
    public static IReadOnlyList<string> AnonymousConsole { get; } = ["--console-anonymous-read", "true"];

    /// <summary>The program, which must accept the silo's arguments; null for the <see cref="SiloExecutable"/>.</summary>
    public string? Command { get; init; }

    /// <summary>Like <see cref="Command"/>, for a program that needs arguments before those of the silo.</summary>
    public Func<ProcessStartInfo>? Program { get; init; }

    /// <summary>The version at the first start.</summary>
    public SiloVersion Version { get; init; } = SiloVersion.Current;

    /// <summary>The network namespace; null for that of the test.</summary>
    public string? NetworkNamespace { get; init; }

    public IPAddress ClientAddress { get; init; } = IPAddress.Loopback;

    /// <summary>The tick; null for the default. Session timeouts are 2 to 20 ticks.</summary>
    public TimeSpan? TickTime { get; init; }

    /// <summary>The data folder; null for a temporary one.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>Whether a silo on PostgreSQL takes turns, unless an argument says otherwise. Released versions do that by default,
    /// and the oldest lack the option.</summary>
    internal bool TakesTurns { get; init; }

    /// <summary>Whether the test ignores the <see cref="DataDirectory"/> after the silo is disposed.</summary>
    internal bool DiscardsData { get; init; }

    /// <summary>Whether the silo chooses its HTTP port; otherwise it has none.</summary>
    public bool UsesDefaultPorts { get; init; }

    /// <summary>Whether the test is about the process: its start, its end or its memory. Otherwise the silo can run in a process
    /// that the silo of an earlier test has used.</summary>
    public bool NeedsNewProcess { get; init; }

    /// <summary>Additional environment variables.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>Additional arguments.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>The timeout for the start.</summary>
    public TimeSpan ReadyWithin { get; init; } = TimeSpan.FromSeconds(90);
}
