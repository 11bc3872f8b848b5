namespace Coordination.WebConsole.Tests.Formats;

/// <summary>Random changes of valid data, for parsers that must accept any input.</summary>
internal static class Mutations
{
    public static IEnumerable<(byte[] Sample, byte[] Changed)> Of(byte[][] samples, int count, ITestOutputHelper output)
    {
        int seed = int.TryParse(Environment.GetEnvironmentVariable("COORDINATION_TEST_SEED"), out int set) ? set : 1;
        output.WriteLine($"COORDINATION_TEST_SEED={seed}");
        var random = new Random(seed);
        byte[] syntax = [.. "{}[]<>&*!%?:,-#|'\"\\ \t\r\n"u8];
        for (int i = 0; i < count; i++)
        {
            byte[] sample = samples[i % samples.Length];
            List<byte> data = [.. sample];
            for (int changes = random.Next(1, 5); changes > 0 && data.Count > 0; changes--)
            {
                int at = random.Next(data.Count), rest = data.Count - at;
                switch (random.Next(5))
                {
                    case 0:
                        data[at] = (byte)random.Next(random.Next(2) == 0 ? 128 : 256);
                        break;
                    case 1:
                        data.RemoveRange(at, random.Next(4) == 0 ? rest : 1);
                        break;
                    case 2:
                        data.InsertRange(random.Next(data.Count), data.GetRange(at, random.Next(rest)));
                        break;
                    default:
                        data.Insert(at, syntax[random.Next(syntax.Length)]);
                        break;
                }
            }
            yield return (sample, [.. data]);
        }
    }
}
