using System.Text;

namespace Coordination.Engine.Tests.Structures;

/// <summary>The keys of the hash are random. The bounds are so wide that a random function fails less than once in a million
/// runs.</summary>
public sealed class PathHashTests
{
    [Theory]
    [InlineData("/{0}")]
    [InlineData("/queue/item-{0:D10}")]
    [InlineData("/services/{0}/instances/the-same-long-name-in-each-service")]
    public void Similar_paths_spread_over_buckets_and_filter_bits(string format)
    {
        const int Paths = 1 << 16, Buckets = 1 << 10;
        int[] low = new int[Buckets], high = new int[Buckets];
        for (int number = 0; number < Paths; number++)
        {
            uint hash = PathHash.Of(Encoding.UTF8.GetBytes(string.Format(null, format, number)));
            low[hash % Buckets]++;
            high[hash >> 22]++;
        }
        Assert.All([low, high], counts => Assert.InRange(counts.Max(), Paths / Buckets, 2.25 * Paths / Buckets));
    }

    [Fact]
    public void Hash_depends_on_each_byte_and_on_the_length()
    {
        var hashes = new List<uint>();
        for (int length = 0; length <= 50; length++)
        {
            hashes.Add(PathHash.Of(new byte[length]));
            for (int changed = 0; changed < length; changed++)
            {
                byte[] bytes = new byte[length];
                bytes[changed] = 1;
                hashes.Add(PathHash.Of(bytes));
            }
        }
        Assert.InRange(hashes.Count - hashes.Distinct().Count(), 0, 1);
    }
}
