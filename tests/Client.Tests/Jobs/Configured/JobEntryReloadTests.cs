using Coordination.Client.Hosting;
using Coordination.Client.Recipes;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Tests.Jobs.Configured;

public sealed class JobEntryReloadTests
{
    [Fact]
    public void Entry_is_never_read_from_two_reloads()
    {
        using var settings = new ConfigurationRoot([new ChangingProvider(new Random(1))]);
        var reader = new SectionReader(settings, null, new SchedulingLog(null));
        var seen = Enumerable.Range(0, 10_000).SelectMany(_ => reader.Refresh() is null ? reader.TakeChanges() : [])
            .Select(static read => read.Entry?.ToSettings()).OfType<IConfiguration>()
            .Select(static entry => $"{entry["a"]} {entry["b"]}");
        Assert.Equal(["1 1", "2 2"], seen.Distinct().Order());
    }

    [Fact]
    public void Reload_lists_only_the_changed_entries()
    {
        var source = new SharedSettings();
        for (int job = 0; job < 500; job++)
            source.Set($"Jobs:{job}:Cron=@daily", $"Jobs:{job}:Table=t");
        using var settings = new ConfigurationManager();
        ((IConfigurationBuilder)settings).Add(source);
        var reader = new SectionReader(settings.GetSection("Jobs"), settings, new SchedulingLog(null));
        Assert.Null(reader.Refresh());
        Assert.Equal(500, reader.TakeChanges().Count);

        int before = source.Lists;
        source.Set("Jobs:7:Table=other", "Jobs:8:Retries=1", "Jobs:9:Cron", "Jobs:9:Table", "Jobs:10:Table", "Jobs:10:View=t");
        Assert.Null(reader.Refresh());
        Assert.Equal(["10", "7", "8", "9"], reader.TakeChanges().Select(static change => change.Name).Order());
        Assert.InRange(source.Lists - before, 1, 10);
    }

    /// <summary>Changes or removes its entry between any two reads, and reports that as late as a provider can.</summary>
    private sealed class ChangingProvider(Random random) : ConfigurationProvider
    {
        public override bool TryGet(string key, out string? value)
        {
            ChangeSometimes();
            return base.TryGet(key, out value);
        }

        public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
        {
            ChangeSometimes();
            return base.GetChildKeys(earlierKeys, parentPath);
        }

        private void ChangeSometimes()
        {
            if (random.Next(4) > 0)
                return;
            OnReload();
            Data.Clear();
            int version = random.Next(3);
            if (version > 0)
                Data["job:a"] = Data["job:b"] = $"{version}";
        }
    }
}
