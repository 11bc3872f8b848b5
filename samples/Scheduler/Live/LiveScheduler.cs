using System.Runtime.InteropServices;
using Coordination.Client;
using Coordination.Client.Hosting;
using Coordination.Scheduler.Configuration;
using Coordination.Scheduler.Coordinating;
using Coordination.Scheduler.Nodes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Spectre.Console;

namespace Coordination.Scheduler.Live;

/// <summary>A silo and three nodes, each a process, and a view of what they do.</summary>
internal static class LiveScheduler
{
    private const int NodeCount = 3;
    private static readonly TimeSpan _refresh = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan _freeze = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan _startTimeout = TimeSpan.FromSeconds(90);

    /// <summary>Runs it until somebody ends it.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var configuration = new ConfigurationManager();
        configuration.AddSettings(arguments);
        // No other process waits for what the view holds. So its session can outlast a slow start.
        configuration["Coordination:SessionTimeoutSeconds"] = "30";
        string folder = Path.GetFullPath(configuration.GetSection(SchedulerOptions.Section)["Folder"] ?? "data/scheduler");
        Directory.CreateDirectory(folder);
        using var over = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, context => End(context, over));
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context => End(context, over));

        var ports = configuration.GetValue("StartSilo", true) ? SiloPorts.Choose(configuration) : null;
        await using var silo = new ChildProcess("silo", folder, () => Programs.Silo(folder, ports!));
        string? failure = null;
        if (ports is not null)
        {
            configuration.AddCommandLine(ports.Settings);
            arguments = [.. arguments, .. ports.Settings];
            Console.WriteLine($"starting a silo; further nodes need {string.Join(' ', ports.Settings)}");
            silo.Start();
            _ = EndWithSiloAsync();
        }
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddConnection(configuration);
        using var host = builder.Build();
        using var starting = CancellationTokenSource.CreateLinkedTokenSource(over.Token);
        starting.CancelAfter(_startTimeout);
        bool isConnected = false;
        var nodes = Enumerable.Range(1, NodeCount)
            .Select(number => new ChildProcess($"node-{number}", folder, () => Programs.Node($"node-{number}", arguments)))
            .ToList();
        try
        {
            nodes.ForEach(static node => node.Start());
            AnsiConsole.MarkupLineInterpolated($"waiting for the service; what the processes say is in {folder}");
            await host.StartAsync(starting.Token);
            var client = host.Services.GetRequiredService<ICoordinationClient>();
            await client.ConnectedAsync(starting.Token);
            isConnected = true;
            configuration.AddCoordination(client, SchedulerPaths.Configuration);
            await using var view = await SchedulerView.StartAsync(client, configuration, nodes, over.Token);
            await ShowAsync(view, nodes, over);
        }
        catch (Exception) when (over.IsCancellationRequested || (!isConnected && starting.IsCancellationRequested))
        {
            // Orleans reports a cancelled start with exceptions of its own.
            if (!over.IsCancellationRequested)
                failure = $"no server has answered in {_startTimeout.TotalSeconds} s. Check the settings of Coordination";
        }
        finally
        {
            await over.CancelAsync();
            await Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));
            if (isConnected)
                await host.StopAsync();
        }
        if (failure is not null)
            await Console.Error.WriteLineAsync($"{failure}. The logs are in {folder}");
        return failure is null ? 0 : 1;

        async Task EndWithSiloAsync()
        {
            await silo.WaitForExitAsync(over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (over.IsCancellationRequested)
                return;
            failure = $"the silo has ended: {silo.LastLine?.TrimEnd('.')}";
            await over.CancelAsync();
        }
    }

    private static async Task ShowAsync(SchedulerView view, List<ChildProcess> nodes, CancellationTokenSource over)
    {
        using var timer = new PeriodicTimer(_refresh);
        if (!AnsiConsole.Profile.Capabilities.Interactive)
        {
            while (await timer.WaitForNextTickAsync(over.Token))
                AnsiConsole.Write(view.Render());
        }
        await AnsiConsole.Live(view.Render()).StartAsync(async live =>
        {
            while (await timer.WaitForNextTickAsync(over.Token))
            {
                while (Console.KeyAvailable)
                    Obey(Console.ReadKey(intercept: true).KeyChar, view, nodes, over);
                live.UpdateTarget(view.Render());
            }
        });
    }

    private static void Obey(char key, SchedulerView view, List<ChildProcess> nodes, CancellationTokenSource over)
    {
        var live = nodes.FindAll(static node => !node.HasExited && !node.IsFrozen);
        var victim = live.Find(node => view.IsWorking(node.Name)) ?? live.FirstOrDefault();
        switch (key)
        {
            case 'k':
                victim?.Kill();
                break;
            case 'f':
                _ = victim?.FreezeAsync(_freeze);
                break;
            case 's':
                nodes.FindAll(static node => node.HasExited).ForEach(static node => node.Start());
                break;
            case 'q':
                over.Cancel();
                break;
        }
    }

    private static void End(PosixSignalContext context, CancellationTokenSource over)
    {
        context.Cancel = true;
        over.Cancel();
    }
}
