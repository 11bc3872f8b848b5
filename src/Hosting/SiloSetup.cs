using Coordination.Hosting.Options;
using Coordination.Hosting.Options.Images;
using Coordination.Hosting.Ports;
using Coordination.Inspection.Control;
using Coordination.Logging;

namespace Coordination.Hosting;

/// <summary>What a silo gets from the program that runs it. A silo uses no signals, console or exit code itself.</summary>
internal sealed record SiloSetup(SiloOptions Options)
{
    /// <summary>The server that the silo replaces; null if there is none.</summary>
    public ZooCfgOptions? ZooCfg { get; init; }

    /// <summary>Adds the providers of the log.</summary>
    public Action<ILoggingBuilder>? ConfigureLogging { get; init; }

    public Action<IServiceCollection>? ConfigureServices { get; init; }

    /// <summary>Changes the services of Orleans, at each of its starts.</summary>
    public Action<IServiceCollection>? ConfigureOrleans { get; init; }

    /// <summary>Whether the silo runs Orleans. Without it, there are no grains, and the console shows only this silo.</summary>
    public bool RunsOrleans { get; init; } = true;

    /// <summary>How long a requested stop waits for requests, other silos and the log; null for the default.</summary>
    public TimeSpan? StopGrace { get; init; }

    /// <summary>The folders for the file of the <see cref="LocalSuperuser"/>. The first writable one gets it.</summary>
    public IReadOnlyList<string> SuperuserFolders { get; init; } = SuperuserFile.SharedFolders;

    /// <summary>The password of the <see cref="LocalSuperuser"/>; null for a random one.</summary>
    public string? LocalPassword { get; init; }

    /// <summary>Receives lines for the operator before the log exists. They can quote files.</summary>
    public Action<string> Report { get; init; } = static _ => { };

    /// <summary>Called when the options and the data folder are usable, and the start begins to wait for other servers.</summary>
    public Action? Waiting { get; init; }

    /// <summary>Called with the ports that the silo has opened, which differ from the defaults if those are in use.</summary>
    public Action<SiloOptions>? PortsOpened { get; init; }

    /// <summary>Called with the services when the silo has started, and after each restart.</summary>
    public Action<IServiceProvider>? Started { get; init; }

    /// <summary>Reads and checks the options. It changes no data.</summary>
    /// <exception cref="OptionException">An option is invalid, a port is in use, or an empty service would take the place
    /// of a ZooKeeper server.</exception>
    public static async Task<SiloSetup> ReadAsync(OptionSources sources, Action<string> report, CancellationToken cancellationToken)
    {
        var options = SiloOptionsReader.Read(sources.Configuration);
        foreach (string warning in sources.Warnings)
            report(warning);
        ListenEndpoints.ExpectFree(options);
        options = await FindDataAsync(options, sources, report, cancellationToken);
        ImageDefaults.PublishHttpPort(sources.Container, options, isOpen: false, report);
        return new SiloSetup(options)
        {
            ZooCfg = sources.ZooCfg,
            Report = report,
            PortsOpened = opened => ImageDefaults.PublishHttpPort(sources.Container, opened, isOpen: true, report),
        };
    }

    /// <summary>Checks that the silo would not begin empty by mistake. It writes nothing.</summary>
    /// <returns>The options, with the folder that contains the data.</returns>
    public static async Task<SiloOptions> FindDataAsync(
        SiloOptions options, OptionSources sources, Action<string> report, CancellationToken cancellationToken)
    {
        options = await EarlierData.FindAsync(options, sources, cancellationToken);
        if (sources is { ZooCfg.File: var file, IsFollower: false })
            await MissingDiskCheck.RunAsync(file, options, cancellationToken);
        if (!sources.BeginsWithZooKeeper)
            await new EmptyStartCheck(sources.Container, sources.ZooCfg?.File, options).RunAsync(report, cancellationToken);
        return options;
    }

    public void AddLogging(ILoggingBuilder logging)
    {
        logging.AddConfiguration(Options.Values.GetSection("Logging"));
        logging.Services.AddSingleton<LoggerFactory>()
            .AddSingleton(static provider => new RepetitionLimit(provider.GetRequiredService<LoggerFactory>(), TimeProvider.System))
            .AddSingleton<ILoggerFactory>(static provider => provider.GetRequiredService<RepetitionLimit>());
        ConfigureLogging?.Invoke(logging);
    }
}
