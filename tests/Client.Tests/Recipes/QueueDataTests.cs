using System.Text;
using Coordination.Client.Recipes;
using Coordination.Client.Tests.Documentation.Examples;
using Coordination.Inspection.Scheduling;
using Coordination.Protocol;

namespace Coordination.Client.Tests.Recipes;

/// <summary>The parsers and texts of queues, which need no server.</summary>
public sealed class QueueDataTests
{
    [Fact]
    public void Damaged_typed_element_is_read_or_rejected()
    {
        const string Valid = """{"x":[{}],"value":{"Cpu":4},"traceparent":"00-ab-cd-01","tracestate":7}""";
        Assert.Equal(new Quota(4), Decode(Valid));
        foreach (string text in (string[])["", "4", "[]", "{}", """{"Cpu":4}""", """{"value":null}""", Valid + "{}", Valid[..^1]])
            Assert.Throws<InvalidDataException>(() => Decode(text));
        Assert.All(Mutate(Valid), text => Assert.True(Record.Exception(() => Decode(text)) is null or InvalidDataException));

        static Quota Decode(string text) => TypedElement.Decode(Encoding.UTF8.GetBytes(text), ExampleJson.Default.Quota).Value;
    }

    [Fact]
    public async Task Survey_accepts_any_name_and_claim()
    {
        string valid = $"|FFFFFFFFFFFFFFF|2147483647~180000000~{Guid.Empty:n}_7FFFFFFFFFFFFFFF_";
        foreach (var (middle, claim) in Mutate(valid).Zip(Mutate($"{Guid.Empty} 2147483647")))
        {
            string name = $"queue-{middle}0000000001";
            var survey = new QueueSurvey(
                DateTimeOffset.UtcNow, static _ => Task.FromResult<Stat?>(default(Stat)),
                _ => Task.FromResult<ReadOnlyMemory<byte>>(Encoding.UTF8.GetBytes(claim)));
            survey.Visit("/a", name, default(Stat));
            survey.Visit("/b", name, default(Stat) with { EphemeralOwner = 1 });
            Assert.True(await survey.FinishAsync() is [{ Length: 1, Claimed: 1, Overdue: 0, OldestAge.Ticks: >= 0 }], name);
            var id = ElementName.IdOf(name) ?? Guid.AllBitsSet;
            Assert.Equal(id, ElementName.IdOf(ElementName.Retry(name, 0, DateTimeOffset.UnixEpoch, 1, id)));
        }
    }

    [Theory]
    [InlineData("/a", "queue-0000000001", "/a")]
    [InlineData("/", "queue-0000000001", "/")]
    [InlineData("/a/entries", "queue-0000000001", "/a/entries")]
    [InlineData("/a", "qn-0000000001", "/a")]
    [InlineData("/a", "entry-100-0000000001", "/a")]
    [InlineData("/a/entries", "entry-100-0000000001", "/a")]
    [InlineData("/a", "entry-0000000001", null)]
    public async Task Survey_finds_the_queues_of_each_library(string parent, string name, string? path)
    {
        var survey = new QueueSurvey(
            DateTimeOffset.UtcNow, static _ => throw new IOException(), static _ => throw new IOException());
        Assert.True(QueueSurvey.MayConcern(Encoding.UTF8.GetBytes(name)));
        survey.Visit(parent, name, default(Stat));
        Assert.Equal(path, (await survey.FinishAsync()).SingleOrDefault()?.Path);
    }

    [Fact]
    public async Task Survey_reports_too_many_queues()
    {
        var survey = new QueueSurvey(
            DateTimeOffset.UtcNow, static _ => throw new IOException(), static _ => throw new IOException());
        for (int i = 0; i <= QueueSurvey.MaxQueues; i++)
            survey.Visit($"/{i}", "queue-0000000000", default(Stat));
        Assert.Equal((QueueSurvey.MaxQueues, true), ((await survey.FinishAsync()).Count, survey.IsTruncated));
    }

    [Fact]
    public void Failure_keeps_its_cause_behind_long_messages()
    {
        Exception failure = new IOException("duplicate key");
        Assert.Equal("duplicate key", FailureText.Of(new IOException(failure.Message, failure)));
        for (char outer = 'a'; outer < 'k'; outer++)
        {
            failure = new InvalidOperationException(new string(outer, 600), failure);
            Assert.Matches($"^{outer}.{{400,480}} ---> duplicate key$", FailureText.Of(failure));
        }
    }

    [Fact]
    public async Task Item_of_a_test_ends_once()
    {
        await using var completed = new QueueItem("a"u8.ToArray()) { Attempt = 3 };
        await using var failed = new QueueItem();
        await failed.FailAsync("down");
        Assert.Equal((true, false), (await completed.CompleteAsync(), await failed.CompleteAsync()));
        Assert.NotEqual(completed.Id, failed.Id);
    }

    private static IEnumerable<string> Mutate(string valid)
    {
        var random = new Random(1);
        for (int round = 0; round < 2000; round++)
        {
            string text = valid;
            for (int changes = random.Next(1, 4); changes > 0; changes--)
            {
                int at = random.Next(text.Length - 2);
                text = text.Remove(at, random.Next(3)).Insert(at, random.GetString(valid + "\\-é", random.Next(3)));
            }
            yield return text;
        }
    }
}
