namespace Coordination.Spelling;

/// <summary>Measures how much a mistyped name differs from a known one. The silo and the hosted client both compile this
/// file, because a silo that reads its options should not have to load the client.</summary>
internal static class EditDistance
{
    /// <summary>The Levenshtein distance.</summary>
    public static int Between(string one, string other)
    {
        int[] above = [.. Enumerable.Range(0, other.Length + 1)];
        int[] here = new int[other.Length + 1];
        for (int i = 1; i <= one.Length; i++)
        {
            here[0] = i;
            for (int j = 1; j <= other.Length; j++)
            {
                int replaced = above[j - 1] + (one[i - 1] == other[j - 1] ? 0 : 1);
                here[j] = Math.Min(replaced, Math.Min(above[j], here[j - 1]) + 1);
            }
            (above, here) = (here, above);
        }
        return above[other.Length];
    }
}
