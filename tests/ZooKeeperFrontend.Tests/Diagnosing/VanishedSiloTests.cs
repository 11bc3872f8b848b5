using Coordination.Server.Cluster;
using Coordination.Storage;

namespace Coordination.ZooKeeperFrontend.Tests.Diagnosing;

public sealed class VanishedSiloTests
{
    private readonly ManualTimeProvider _time = new();
    private readonly List<SiloRecord> _table = [];
    private readonly HashSet<Guid> _dead = [];
    private readonly VanishedSilos _vanished;
    private readonly ClusterView _view = new(Guid.NewGuid(), SiloRole.Participant, []);
    private int _starts;

    public VanishedSiloTests() => _vanished = new(new SiloLease(TimeSpan.FromSeconds(10)), _time);

    // Each step starts (+), kills (!) or stops (-) the silo on a host, waits until the dead ones are removed (.), or waits for a
    // day (~). Steps before the bar precede the start of the observing silo.
    [Theory]
    [InlineData("+a +b +c | !c .", "c")]
    [InlineData("+a +b +c | -c .", "")]
    [InlineData("+a +b +c | !c . +c", "")]
    [InlineData("+a +b +c | !c . +d", "")]
    [InlineData("+a +b +c | !c +c .", "")]
    [InlineData("+a +b +c | !c +d .", "")]
    [InlineData("+a +b +c | !c . -b +b", "c")]
    [InlineData("+a +b +c | !c . +d -d", "")]
    [InlineData("+a +b +c | !b . !c .", "b c")]
    [InlineData("+a +b +c | !b . !c . +c", "b")]
    [InlineData("+a +b +c | !b . !c . +d", "c")]
    [InlineData("+a +b +c | !c . ~", "")]
    [InlineData("+a +b +c !a !b !c +a +b | .", "c")]
    [InlineData("+a +b +c !a !b !c +d +e +f | .", "")]
    public void Silo_is_reported_from_its_death_until_it_is_replaced(string story, string reported)
    {
        bool isObserving = false;
        foreach (string step in story.Split(' '))
        {
            isObserving |= step == "|";
            Apply(step[0], $"{step[1..]}:2181");
            if (isObserving)
                Observe(seconds: 2);
        }
        Assert.Equal(reported, string.Join(' ', _vanished.All.Select(static silo => ConfigText.HostOf(silo.Address))));
    }

    // All silos have the same address. Each + after ! is a restart, and any other is another machine.
    [Theory]
    [InlineData("+++", 3, 0)]
    [InlineData("+++!.", 2, 1)]
    [InlineData("+++!.+", 3, 0)]
    [InlineData("+++!+.", 3, 0)]
    [InlineData("+!+", 1, 0)]
    public void Silos_with_one_loopback_address_count_separately(string story, int present, int vanished)
    {
        foreach (char step in story)
        {
            Apply(step, "127.0.0.1:2181");
            Observe(seconds: 2);
        }
        Assert.Equal((present, vanished), (_view.Present.Count, _vanished.All.Count));
    }

    private void Apply(char action, string address)
    {
        switch (action)
        {
            case '+':
                _starts++;
                var entry = new SiloEntry(Guid.NewGuid(), address, SiloRole.Participant, 1) { IsUnpublished = true };
                _table.Add(new SiloRecord(entry, _starts, _starts, 0));
                break;
            case '!':
                _dead.Add(_table.Last(silo => silo.Entry.ClientAddress == address).Identity);
                break;
            case '-':
                _table.RemoveAll(silo => silo.Entry.ClientAddress == address);
                break;
            case '.':
                Observe(seconds: 8);
                _table.RemoveAll(silo => _dead.Contains(silo.Identity));
                break;
            case '~':
                _time.Advance(TimeSpan.FromDays(1));
                break;
        }
    }

    private void Observe(int seconds)
    {
        for (int second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            for (int i = 0; i < _table.Count; i++)
                _table[i] = _table[i] with { Heartbeat = _table[i].Heartbeat + (_dead.Contains(_table[i].Identity) ? 0 : 1) };
            _vanished.Observe(_table);
            _view.Update([.. _table]);
        }
    }
}
