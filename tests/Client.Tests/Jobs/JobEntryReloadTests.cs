using Coordination.Client.Hosting;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Tests.Jobs;

public sealed class JobEntryReloadTests
{
    [Fact]
    public void Entry_is_never_read_from_two_reloads()
    {
        using var settings = new ConfigurationRoot([new ChangingProvider(new Random(1))]);
        var seen = Enumerable.Range(0, 10_000).SelectMany(_ => JobEntry.ReadAll(settings))
            .Select(static read => read.Entry?.ToJob().Settings).OfType<IConfiguration>()
            .Select(static entry => $"{entry["a"]} {entry["b"]}");
        Assert.Equal(["1 1", "2 2"], seen.Distinct().Order());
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
